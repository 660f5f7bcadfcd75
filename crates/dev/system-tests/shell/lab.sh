# shellcheck shell=bash
# Clusters on namespaces that notice a lost host soon. The file $SHARED/nodes names their nodes.

CONSOLE=/var/log/pacemaker/console
COROSYNC_LOG=/var/log/corosync/corosync.log

# Early fencing needs this TOTEM.
# shellcheck disable=SC2034
QUICK_PINGS=$'interface {\nlinknumber: 0\nknet_ping_interval: 200\n}'

# A QUORUM with a device that asks node3.
# shellcheck disable=SC2034
QUORUM_DEVICE=$'device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.77.0.3\ntls: off\nalgorithm: ffsplit\n}\n}'

configure_lab() { TOKEN=1000 TOTEM=${TOTEM-} configure_corosync "$@"; }

# form_lab NODE...: on all of them at once. They become an idle cluster without fencing.
form_lab() { configure_lab "$@"; join_lab "$@"; }

join_lab() {
    [ "$HOSTNAME" != "$1" ] || echo "$*" >"$SHARED/nodes"
    start_node
    [ "$HOSTNAME" = "$1" ] || return 0
    PAUSE=0.1 online "$@"
    # Pacemaker slows down with this machine's load
    configure 'property stonith-enabled=false stonith-action=off load-threshold=2000%'
    settle
}

# Starts the cluster on a host that has booted. It does not wait.
start_node() {
    local address
    [ -e "$RUN/stack" ] || install_stack "$PEER"
    while read -r address; do ip address replace "$address/24" dev eth0; done < \
        <(grep -soP "^ring[1-9]_addr: \K.*\.${HOSTNAME#node}$" /etc/corosync/corosync.conf)
    launch_corosync
    if grep -qs ^device /etc/corosync/corosync.conf; then
        await_corosync
        mkdir -p /run/corosync-qdevice
        background device corosync-qdevice -f
    fi
    start_daemon
}

# start_daemon [PROGRAM]: its output goes to $CONSOLE. Every second host runs $SHARED/other/systole, if that exists.
# shellcheck disable=SC2120
start_daemon() {
    local program=systole OUTPUT=$CONSOLE
    : >"$OUTPUT"
    if ! is_systole; then PAUSE=0.02 await_corosync; start_manager; return; fi
    if [[ $HOSTNAME == *[2468] && -e $SHARED/other/systole ]]; then program=$SHARED/other/systole; fi
    start_manager "${1:-$program}" daemon
}

# Waits until all nodes are online and idle.
all_online() { PAUSE=0.1 online "$(<"$SHARED/nodes")"; settle; }
rejoin_lab() { start_node; all_online; }

# Names three nodes 'dc', 'victim' and 'other'. Of two, the DC is also the other.
cast() {
    local dc node
    dc=$(crm_mon -1 | grep -oP 'Current DC: \Knode\d')
    name dc "$dc"
    name victim "$dc"
    for node in $(<"$SHARED/nodes"); do
        [ "$node" = "$dc" ] || { name other "$(named victim)"; name victim "$node"; }
    done
}

# power_switch NAME [PARAMETER...]: prints the statement of a fence device for all nodes.
power_switch() { echo "primitive $1 stonith:fence_lab pcmk_host_list=$(tr ' ' , <"$SHARED/nodes") ${*:2}"; }

# place NODE [PARAMETER...]: d1 runs there, with fencing by a device that has these parameters. A new story begins.
place() {
    configure 'primitive d1 ocf:lab:timed op monitor interval=10s' "location d1-home d1 100: $1" "$(power_switch fence "${@:2}")" \
        'property stonith-enabled=true'
    await is_located d1 "$1"
    settle
    forget_story
}

# fail_here RESOURCE: a 'timed' service of this node is reported as failed. Returns when it runs here again.
fail_here() {
    test -e "/run/Dummy-$1.state"
    touch /run/failed
    crm_resource --fail -r "$1" -N "$HOSTNAME"
    await test "/run/Dummy-$1.state" -nt /run/failed
}

# Makes five changes, one after the other. Each replaces a resource with a new one.
five_changes() {
    local round id group="<group id='changing'><primitive id='ID' class='ocf' provider='pacemaker' type='Dummy'>"
    group+="<operations><op id='ID-monitor' name='monitor' interval='10s'/></operations></primitive></group>"
    for round in 1 2 3 4 5; do
        id=x$round-$EPOCHSECONDS
        cibadmin -Q -o resources | sed "/<group/,/<\/group>/d; s|</resources>|${group//ID/$id}&|" | cibadmin --replace -o resources --xml-pipe
        settle
        is_located "$id" node
    done
    all_online
}

# Prints the ids of the daemon and its supervisor, and fails unless both run.
lab_pids() {
    kill -0 "$(daemon_pid)"
    echo "daemon $(daemon_pid)"
    pgrep -ax systole | awk '/ daemon/ && !/--supervisor=/ { print "supervisor", $1 }' | grep .
}

# Each node gets a service of-NODE, and a power switch that takes 0.3 s for every answer. Systole gets early fencing.
prepare_early() {
    local node digest statements=() early=''
    echo delay=0.3 >"$SHARED/switch"
    for node in $(<"$SHARED/nodes"); do
        statements+=("primitive of-$node ocf:lab:timed op monitor interval=10s" "location $node-home of-$node 100: $node")
    done
    if is_systole; then early=pcmk_early_fencing=true; fi
    configure "${statements[@]}" "$(power_switch fence $early)" 'property stonith-enabled=true'
    if is_systole; then
        # as 'systole fence test' leaves it, which would cost a reboot of each host
        while read -r node digest; do
            crm_attribute -N "$node" -n fence-proven -v "2026-01-01T00:00:00Z off by fence on lab$EPOCHSECONDS digest=$digest"
        done < <(systole fence status --json | jq -r '.nodes[] | "\(.node) \(.digests[0])"')
        configure 'property early-fencing=if-off early-fencing-hurry=true'
    fi
    await_early
}

# status_has FILTER: this filter of jq is true of the node's status.
status_has() {
    local status
    status=$(curl -sSf --unix-socket /run/systole/api.sock http://node/v1/status) && jq -e "$1" <<<"$status" >/dev/null
}

# Waits until all services are at home, the cluster is idle, and the switch is believed about every host.
await_early() {
    local node
    for node in $(<"$SHARED/nodes"); do await is_located "of-$node" "$node"; done
    settle
    if is_systole; then
        await status_has ".settled and $(wc -w <"$SHARED/nodes") == ([.failover.forecasts[] |
            select(.silent_for_ms == null and (.reason | strings | endswith(\"as soon as the host is silent\")))] | length)"
    fi
}

# Waits until the cluster is idle after a pause. A change is answered when the ring turns again, with or without the paused host.
await_ring() {
    curl -sSf --unix-socket /run/systole/api.sock http://node/v1/attributes \
        --json "{\"name\": \"lab\", \"value\": \"$EPOCHREALTIME\", \"private\": true}"
    await status_has '.settled and all(.fencing[]?; .state == "done" or .state == "failed")'
}

# After 'mark_survivor', 'has_survived NODE' fails if this host has lost quorum, its own service, or another node than that one.
mark_survivor() { : >"$COROSYNC_LOG"; stat -c %y "/run/Dummy-of-$HOSTNAME.state" >/run/survivor; }
has_survived() {
    stat -c %y "/run/Dummy-of-$HOSTNAME.state" | diff /run/survivor -
    lacks 'non-primary component' cat "$COROSYNC_LOG"
    silent sed -n "/A new membership.*left: /{/left: ${1#node} *\$/!p}" "$COROSYNC_LOG"
    [ ! -e "/run/Dummy-of-$1.state" ] || grep -q 'A new membership.*left: ' "$COROSYNC_LOG"
}

# waited_for_corosync EVENT MILLISECONDS: after this recorded event, no fencing has begun sooner, and no service has started without one.
waited_for_corosync() {
    awk -v event="$1" -v least="$2" '{ print }
        $3 == event { since = $1 }
        $3 == "fence-begun" { is_fenced = 1; is_early += $1 - since < least }
        $3 == "start" { is_early += !is_fenced }
        END { exit !since || is_early }' "$SHARED/record"
}
