# shellcheck shell=bash
# The vocabulary of twin stories. It is loaded after shell/*.sh, and changes the cluster with the tools of the stack under test.

## The configuration

# add STATEMENT...: adds statements in the crm shell's syntax, or the shorthands of `expand_statement`, in one change.
add() {
  local statement statements=()
  for statement; do statements+=("$(expand_statement "$statement")"); done
  configure "${statements[@]}"
}

# Prints a shorthand in the crm shell's syntax, and any other statement as it is.
#
#   service NAME [WORDS]      a recording primitive; unless WORDS define an operation, it has a monitor every 2 s
#   database NAME [WORDS]     a recording primitive with a monitor for each role, in the promotable clone NAME-clone. The clone gets the
#                             words after `clone-meta`. With `params scores=1`, a start sets the score 300, 200 or 100 on node1 to node3
#   address NAME DATABASE     a service that runs beside the promoted instance, and starts after the promotion
#   device NAME [PARAMETERS]  a recording fence device
#   prefer NAME... [on A B]   the resources prefer node A, then node B (node1, node2); the constraints' ids are NAME-NODE
#   alerts KIND...            the recording alert agent, for nodes, fencing, resources or attributes
expand_statement() {
  local kind name words first=node1 second=node2
  read -r kind name words <<<"${1//$'\n'/ }"
  case $kind in
  service)
    [[ " $words" == *" op "* ]] || words+=" op monitor interval=2s"
    echo "primitive $name ocf:twin:Rec $words"
    ;;
  database)
    [[ $words == *clone-meta* ]] || words+=" clone-meta"
    [[ $words == *role=Promoted* ]] || words=${words/clone-meta/op monitor interval=2s role=Promoted clone-meta}
    echo "primitive $name ocf:twin:Rec ${words%clone-meta*} op monitor interval=3s role=Unpromoted"
    echo "clone $name-clone $name meta promotable=true ${words#*clone-meta}"
    ;;
  address)
    expand_statement "service $name"
    echo "colocation $name-with-$words inf: $name $words-clone:Promoted"
    echo "order $words-then-$name Mandatory: $words-clone:promote $name:start"
    ;;
  device) echo "primitive $name stonith:fence_twin params device=$name $words" ;;
  prefer)
    words="$name $words"
    [[ $words != *" on "* ]] || read -r first second <<<"${words#* on }"
    for name in ${words% on *}; do
      echo "location $name-$first $name 20: $first"
      echo "location $name-$second $name 10: $second"
    done
    ;;
  alerts) echo "alert recorder /usr/bin/alert_twin select $name $words" ;;
  *) echo "$kind $name $words" ;;
  esac
}

# fencing [PARAMETERS]: turns fencing on, with the device F. By default, F lists node1 to node3.
fencing() {
  add "device F ${*:-pcmk_host_list=node1,node2,node3}" 'prefer F' 'property stonith-enabled=true'
}

# meta RESOURCE NAME VALUE, param RESOURCE NAME VALUE, property NAME VALUE: set a meta attribute, a parameter, a cluster option.
meta() { crm_resource -r "$1" --meta -p "$2" -v "$3"; }
param() { crm_resource -r "$1" -p "$2" -v "$3"; }
property() { crm_attribute -n "$1" -v "$2"; }

# standby NODE [on|off]
standby() { crm_attribute -N "$1" -n standby -v "${2:-on}"; }

# score NODE VALUE [DATABASE]: sets the promotion score of db until the node restarts, and returns when the CIB has it.
score() {
  crm_attribute -N "$1" -l reboot -n "master-${3:-db}" -v "$2"
  await has_attribute "$1" "master-${3:-db}" "$2"
}

# scores [DATABASE]: gives node1 to node3 the permanent promotion scores 300, 200 and 100. Scores that agents write as they start and
# stop race with the transition; these do not. `score` overrides them.
scores() {
  local number
  for number in 1 2 3; do crm_attribute -N "node$number" -n "master-${1:-db}" -v $((400 - 100 * number)); done
}

# modify XML: merges attributes and children into the element with that id.
modify() { cibadmin --modify --xml-text "$1"; }

# delete ID: deletes this element of the configuration and the constraints that place it, in one change.
delete() { cibadmin --delete-all --force --xpath "//configuration//*[@id='$1' or @rsc='$1']"; }

# erase_history ARGUMENT...: runs crm_resource with --refresh or --cleanup, and returns when its requests are sent. Pacemaker does not
# answer them while an action of the resource is held.
erase_history() {
  : >/run/erasing
  setsid -f sh -c 'stdbuf -oL crm_resource "$@" && echo Done' sh "$@" </dev/null >/run/erasing 2>&1
  await grep -qE '^(Waiting for|Done)' /run/erasing
}

## The status

# Makes another node the DC, if this one is. Any node may win the first election, and the loss of the DC takes a different course.
resign() {
  shows "Current DC: $HOSTNAME " || return 0
  stop_manager
  start_manager
  online node1 node2 node3
}

# runs_on RESOURCE NODE [Promoted]
runs_on() { crm_resource --locate -r "$1" 2>/dev/null | grep -q "running on: $2 *${3-}"; }

# has_attribute NODE NAME [VALUE]: whether the CIB's status section has this node attribute.
has_attribute() {
  local value=
  [ $# = 2 ] || value="[@value='$3']"
  cibadmin -Q --xpath "//node_state[@uname='$1']//nvpair[@name='$2']$value" >/dev/null 2>&1
}

# Returns when the undampened node attributes that this node has set are in the CIB. It follows an attribute of its own there and back.
# Hooks can call it too, so it is plain sh.
written() {
  attrd_updater -n "written-$$" -U 1
  until crm_attribute -l reboot -n "written-$$" -G >/dev/null 2>&1; do sleep 0.1; done
  attrd_updater -n "written-$$" -D
  while crm_attribute -l reboot -n "written-$$" -G >/dev/null 2>&1; do sleep 0.1; done
}

# show_attribute NAME: prints this node's value as attrd_updater and as the CIB have it.
show_attribute() {
  written
  attrd_updater -Q -n "$1" || echo "attrd_updater exits with $?"
  crm_attribute -l reboot -n "$1" -G -q || echo "crm_attribute exits with $?"
}

## The recording agents
#
# OPS is a comma list of actions. Notifications are called pre-start, post-promote and so on, and a monitor without an interval is
# called probe. Without NODE, a hook applies on any node. A call runs only one hook: that of its node before that of any node, and
# among these, one from `once` first.

# hook NAME OPS [NODE] TEXT: the agent runs this shell text first, in every such call. If the text exits, that is the call's result.
# It can use $NODE, $STATE (a file that contains "started" or "promoted", or is missing), `say COMMAND`, `pause` and `written`.
hook() { write_hook '' "$@"; }

# once NAME OPS [NODE] TEXT: the same, for the next call only.
once() { write_hook .once "$@"; }

write_hook() {
  local op node=any
  [ $# = 4 ] || node=$4
  for op in ${3//,/ }; do
    # An agent must not read half a hook.
    printf '%s\n' "$(declare -f written)" "${!#}" >"$SHARED/hooks/new.$HOSTNAME"
    mv "$SHARED/hooks/new.$HOSTNAME" "$SHARED/hooks/$2.$op.$node$1"
  done
}

# unhook NAME OPS [NODE]: removes what `hook` has set.
unhook() {
  local op
  for op in ${2//,/ }; do rm "$SHARED/hooks/$1.$op.${3:-any}"; done
}

# taken NAME OP [NODE]: returns when a call has taken the hook from `once`.
taken() { await test ! -e "$SHARED/hooks/$1.$2.${3:-any}.once"; }

# says [COMMAND...]: prints a hook that records the output and exit code of each command, or of each line of standard input.
says() {
  local command commands=("$@")
  [ $# != 0 ] || mapfile -t commands
  for command in "${commands[@]}"; do printf 'say %s\n' "${command@Q}"; done
}

# in_monitor NAME [NODE] TEXT: the next recurring monitor runs this text. Returns when that monitor has begun.
in_monitor() {
  once "$1" monitor "${@:2}"
  taken "$1" monitor "${@:2:$#-2}"
}

# monitored NAME NODE: returns when a recurring monitor has begun after the last action. `settle` alone is not enough: it can
# return before one of Systole's additional probes, which the CIB does not call for.
monitored() {
  settle
  await is_dc_idle
  in_monitor "$1" "$2" true
}

is_dc_idle() { [[ $(snapshot) == '<snapshot idle="true">'* ]]; }

# fail NAME CODE [NODE]: the next recurring monitor exits with this code. Returns when that monitor has begun.
fail() { in_monitor "$1" "${3:-any}" "echo ocf-exit-reason:told to fail >&2; exit $2"; }

# becomes NAME stopped|started|promoted [NODE]: the service changes by itself. Returns when the monitor that finds this has begun.
becomes() {
  local text="echo $2 >\$STATE"
  [ "$2" != stopped ] || text="rm \$STATE"
  in_monitor "$1" "${3:-any}" "$text"
}

# hold NAME OP [NODE]: the next such call waits until `release`. Its timeout still applies, so add 'op_defaults timeout=300s'.
hold() { once "$1" "$2" "${3:-any}" pause; }

# held NAME OP [NODE]: returns when such a call is waiting.
held() { await compgen -G "$SHARED/held/$1.$2.${3:-*}" >/dev/null; }

# release NAME OP [NODE]: lets the waiting calls go on.
release() {
  local call
  for call in $(compgen -G "$SHARED/held/$1.$2.${3:-*}"); do rm "$call"; done
  [ -n "${call-}" ]
}
