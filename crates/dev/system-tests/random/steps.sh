# shellcheck shell=bash
# What the random test does on a node.

stop_node() { systemctl stop pacemaker corosync; }

start_node() {
    exec 8>/run/start-node.lock
    flock 8
    [ "$(dpkg --audit | wc -l)" = 0 ] || reinstall_manager
    systemctl start corosync pacemaker
}

await_manager() { timeout 60 sh -c 'until systemctl is-active --quiet pacemaker; do sleep 0.2; done'; }

# The standbys that stream from the primary, and could take over.
streaming() {
    local node wanted='streaming votes'
    [ "$1" != 2 ] || wanted+=' stands-alone'
    for node in $(sql postgresql "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming' AND application_name LIKE 'node%'"); do
        [[ $(report "$node") != *"\"$wanted\""* ]] || echo "$node"
    done
}

reinstall_manager() { if [ "$PEER" = systole ]; then reinstall_package; else dpkg -i /var/cache/apt/archives/pacemaker_*.deb; fi; }

decider_pid() { if [ "$PEER" = systole ]; then daemon_pid; else pgrep -x pacemaker-contr; fi; }

# kill_process ID: nothing happens without one.
kill_process() { ((${1:-0} > 1)) && kill -KILL "$1"; }

# signal_service web|db SIGNAL: to all its processes.
signal_service() { if [ "$1" = web ]; then pkill "-$2" -x apache2; else pkill "-$2" -x postgres; fi; }

# Prints 'stopped', 'busy', or 'idle' with the DC and the online nodes.
state_of_node() {
    local status dc
    case $(systemctl show -P ActiveState pacemaker) in
    inactive | failed) echo stopped; return ;;
    active)
        status=$(timeout 10 crm_mon -1 --output-as=xml) || status=''
        dc=$(grep -oP '<current_dc present="true".*? name="\K[^"]+' <<<"$status") || dc=''
        if [[ $dc && $(timeout 10 crmadmin -t 5s -S "$dc" 2>&1) == *S_IDLE* ]]; then
            echo "idle $dc $(grep -oP '<node name="\K[^"]+(?=".* online="true")' <<<"$status" | sort | xargs)"
            return
        fi
        ;;
    esac
    echo busy
}

# Prints an id of the daemon's run, its memory in KiB, its descriptors, and the manager's files, without the series that have a limit.
usage() {
    local pids pid memory=0 descriptors=0 files
    if [ "$PEER" = systole ]; then pids=$(daemon_pid); else pids=$(pgrep '^pacemaker'); fi
    for pid in $pids; do
        memory=$((memory + $(awk '/^RssAnon/ { print $2 }' "/proc/$pid/status")))
        descriptors=$((descriptors + $(find "/proc/$pid/fd" -mindepth 1 -ignore_readdir_race | wc -l)))
    done
    files=$(find /var/lib/{systole,pacemaker} /run/{systole,crm} /tmp /dev/shm ! -type d \
        ! -name 'pe-*' ! -name 'cib-[0-9]*' ! -path '*/recordings/*' 2>/dev/null | wc -l) || true
    echo "$(cut -d' ' -f22 "/proc/$(decider_pid)/stat") $memory $descriptors $files"
}
