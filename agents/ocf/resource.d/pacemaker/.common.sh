# shellcheck shell=bash
# Shared by the agents in this folder. Licence: GPL-2.0-or-later. Part of Systole.
#
# An agent declares its parameters, sets $marker and defines validate and update; then it calls main.
# validate runs before every action that uses the parameters, and puts them into the form that the agent needs.
# Only validate-all rejects a value. Other actions ignore it with a warning: exit code 6 would stop the resource on all nodes.
# Parameters, attributes and state files have the names that Pacemaker's agents use, so a running resource is found again.

[[ ${OCF_TRACE_RA:-} != 1 ]] || set -x
export LC_ALL=C
set -f
readonly ERR_GENERIC=1 ERR_UNIMPLEMENTED=3 ERR_INSTALLED=5 ERR_CONFIGURED=6 NOT_RUNNING=7
action=$1
: "${HA_VARRUN:=/run}" "${HA_RSCTMP:=/run/resource-agents}"
instance=${OCF_RESOURCE_INSTANCE:-default}
declare -A param
parameters_xml=
marker=

is_true() { [[ ${1,,} =~ ^(1|y|yes|true|on)$ ]]; }
is_unique() { is_true "${OCF_RESKEY_CRM_meta_globally_unique:-}"; }
is_recurring() { [[ $action == monitor && ${OCF_RESKEY_CRM_meta_interval:-0} != 0 ]]; }
is_unique || instance=${instance%:*}

# fail CODE REASON
fail() {
    echo "${OCF_EXIT_REASON_PREFIX:-ocf-exit-reason:}$2" >&2
    exit "$1"
}
# invalid REASON: fails only in validate-all
invalid() {
    [[ $action != validate-all ]] || fail $ERR_CONFIGURED "$1"
    echo "warning: $1" >&2
}
need_program() { command -v "$1" >/dev/null || fail $ERR_INSTALLED "$1 is not installed"; }

# integer NAME [FALLBACK]: makes ${param[NAME]} a plain decimal number, or else the fallback
integer() {
    if [[ ${param[$1]} =~ ^\ *([+-]?)0*([0-9]{1,10})\ *$ ]]; then
        param[$1]=$((${BASH_REMATCH[1]}10#${BASH_REMATCH[2]}))
    else
        [[ -z ${param[$1]} ]] || invalid "$1 must be an integer, not '${param[$1]}'"
        param[$1]=${2:-}
    fi
}

# duration NAME FALLBACK: replaces ${param[NAME]} if the tools would reject it
duration() {
    [[ ${param[$1],,} =~ ^\ *\+?[0-9]+(\.[0-9]*)?\ *((s|m|us|h).*)?$ || ${param[$1]} =~ ^P[0-9YMWDTHS]+$ ]] && return
    invalid "$1 must be a duration such as 5s, not '${param[$1]}'"
    param[$1]=$2
}

# dampening DEFAULT: declares the delay of a health agent under both of its names, and sets ${param[dampening]}
dampening() {
    parameter dampening string "$1" 'Delay before a change takes effect' reloadable
    parameter dampen string '' 'Another name for dampening' reloadable
    param[dampening]=${OCF_RESKEY_dampening:-${param[dampen]:-$1}}
}

# parameter NAME TYPE DEFAULT DESCRIPTION [required | reloadable | unique]: sets ${param[NAME]}
parameter() {
    local variable=OCF_RESKEY_$1 flag=${5:+ $5=\"1\"}
    [[ $5 != unique ]] || flag=" unique-group=\"$1\""
    param[$1]=${!variable:-$3}
    parameters_xml+="
    <parameter name=\"$1\"$flag>
      <longdesc lang=\"en\">$4.</longdesc>
      <shortdesc lang=\"en\">${4%%[.;:]*}</shortdesc>
      <content type=\"$2\"${3:+ default=\"$3\"}/>
    </parameter>"
}

# metadata DESCRIPTION TIMEOUT INTERVAL [ACTION...]
metadata() {
    cat <<END
<?xml version="1.0"?>
<resource-agent name="${0##*/}" version="2.1">
  <version>1.1</version>
  <longdesc lang="en">$1.</longdesc>
  <shortdesc lang="en">${1%%[.;:]*}</shortdesc>
  <parameters>$parameters_xml
  </parameters>
  <actions>
$(printf "    <action name=\"%s\" timeout=\"$2\"/>\n" start stop validate-all "${@:4}")
    <action name="monitor" timeout="$2" interval="$3" depth="0"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
END
}

# publish NAME VALUE [DELAY]: a start or a probe writes at once, so that the next plan has the value
publish() {
    local how=--update-both
    ! is_recurring || how=--update
    attrd_updater --name "$1" "$how=$2" --delay "${3:-0}" || fail $ERR_GENERIC "cannot set the node attribute $1"
}

# withdraw NAME DELAY: a failed stop would get the node fenced, so an error is only logged
withdraw() { attrd_updater --name "$1" --delete --delay "$2" || echo "cannot delete the node attribute $1" >&2; }

# cpu_percent FIELD: the share of one second that went to this field of /proc/stat (4: idle, 5: I/O wait)
cpu_percent() {
    { head -n 1 /proc/stat; sleep 1; head -n 1 /proc/stat; } | awk -v field="$1" '
        { sign = NR == 1 ? -1 : 1; part += sign * $(field + 1); for (i = 2; i <= 9; i++) all += sign * $i }
        END { print (all > 0 ? int(100 * part / all) : 0) }'
}

# An agent may replace these four.
is_running() { [[ -f $marker ]]; }
on_start() { [[ -f $marker ]] || echo 0 >"$marker" || fail $ERR_GENERIC "cannot write $marker"; }
on_stop() { :; }
update() { :; }

# Takes the arguments of metadata.
main() {
    [[ " start stop monitor validate-all meta-data ${*:4} " == *" $action "* ]] || {
        echo "usage: $0 start|stop|monitor|validate-all|meta-data" >&2
        [[ $action == usage || $action == help ]] && exit 0
        exit $ERR_UNIMPLEMENTED
    }
    case $action in
        meta-data) metadata "$@" ;;
        validate-all | reload-agent) validate ;;
        start | migrate_from | reload) validate; on_start; update ;;
        monitor) is_running || exit $NOT_RUNNING; validate; update ;;
        stop | migrate_to) validate 2>/dev/null; on_stop; rm -f "$marker" || fail $ERR_GENERIC "cannot remove $marker" ;;
    esac
    exit 0
}
