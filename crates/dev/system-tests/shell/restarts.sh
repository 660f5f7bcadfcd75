# shellcheck shell=bash
# Killing and replacing the daemon of a container, and checking what the services have noticed.

daemon_pid() { if [ -e /run/systole/daemon.pid ]; then cat /run/systole/daemon.pid; else cat /var/lib/systole/daemon.pid; fi; }
supervisor_pid() { systemctl show -P MainPID pacemaker; }

# Prints the ids of both, and fails unless both run.
manager_pids() {
    local daemon supervisor
    daemon=$(daemon_pid) supervisor=$(supervisor_pid)
    ((supervisor > 0))
    grep -qz '^--supervisor=' "/proc/$daemon/cmdline"
    echo "daemon $daemon"
    echo "supervisor $supervisor"
}

# After 'mark_manager', 'same_manager' fails if the daemon or the supervisor is another process, and 'is_replaced daemon|supervisor'
# if that one is not.
mark_manager() { manager_pids >/run/manager.new; mv /run/manager.new /run/manager.before; }
same_manager() { manager_pids | diff /run/manager.before -; }
is_replaced() { lacks "^$(grep "^$1 " /run/manager.before)\$" manager_pids >/dev/null; }

# restart_by WAY: runs one of the functions below, and returns when the process is replaced. Tools that are called meanwhile must succeed.
restart_by() {
    local callers=() process=daemon
    [ "$1" != kill_supervisor ] || process=supervisor
    mark_manager
    : >/run/tools.failed
    : >/run/tools.wanted
    # a request that a killed daemon has already read has no answer
    case $1 in kill_*) "$1"; call_tools ;; *) call_tools; "$1" ;; esac
    PATIENCE=60 await is_replaced $process
    rm /run/tools.wanted
    wait "${callers[@]}"
    diff /dev/null /run/tools.failed
}

# The values never change, so that the calls cause no transitions.
call_tools() {
    local call
    for call in 'cibadmin -Q' 'crm_attribute -l reboot -n called -v 1' 'attrd_updater -n updated -U 1' 'crm_node -l'; do
        while true; do
            # shellcheck disable=SC2086
            said=$(timeout 60 $call 2>&1) || echo "$call: exit status $?: $said" >>/run/tools.failed
            [ -e /run/tools.wanted ] || break
            sleep 0.2
        done &>/dev/null &
        callers+=($!)
    done
}

kill_daemon() { kill -KILL "$(daemon_pid)"; }
kill_supervisor() { kill -KILL "$(supervisor_pid)"; }
kill_both() { kill -KILL "$(supervisor_pid)" "$(daemon_pid)"; }
reinstall_package() { dpkg -i target/dist/systole_*.deb; }

# On node1 and node2 at once. No new daemon starts before both old ones are dead.
kill_all_daemons() {
    local supervisor
    supervisor=$(supervisor_pid)
    meet ready
    kill -STOP "$supervisor"
    kill_daemon
    meet killed
    kill -CONT "$supervisor"
}

# meet NAME: returns when two hosts have called it with this name. They may use it again after another meeting.
meet() {
    echo "$HOSTNAME" >>"$SHARED/meet-$1"
    PAUSE=0.02 await awk 'END { exit NR % 2 }' "$SHARED/meet-$1"
}

# release_later: ends the holds of the agent 'gated' when a restart has been in progress for three seconds. An upgrade waits for
# running agents, so the test cannot wait for its end.
release_later() {
    mark_manager
    {
        PAUSE=0.3 await is_restarting
        sleep 3
        rm -f /run/*.hold
    } &>/dev/null &
}
is_restarting() { pgrep -x replace-daemon || not same_manager; }

# story_is RESOURCE TEXT: the test agents have recorded exactly this since 'forget_story'.
story_is() { diff <(echo "$1: $2") <(echo "$1: $(story "$1")"); }

# has_begun ACTION RESOURCE...: the agent 'gated' has recorded that.
has_begun() {
    local resource
    for resource in "${@:2}"; do grep -q " $resource $1-begun " "$SHARED/record"; done
}

# follows FIRST SECOND: the record has both texts, in this order.
follows() { [[ $(<"$SHARED/record") == *" $1 "*" $2 "* ]] || { cat "$SHARED/record"; return 1; }; }

# attribute_is NODE NAME VALUE: a transient one
attribute_is() { diff <(echo "$2=$3") <(echo "$2=$(crm_attribute -N "$1" -l reboot -n "$2" -G -q)"); }

# fail_count_is NODE RESOURCE COUNT
fail_count_is() { diff <(echo "$2 failed $3 times") <(echo "$2 failed $(crm_failcount -N "$1" -r "$2" -G -q) times"); }

# helpers_named TEXT: prints the command lines that 'pgrep -f' would find, except those of test agents and of the test's own shell.
# While an agent exits or calls exec, 'ps' shows only its name, in brackets.
helpers_named() {
    local commands
    commands=$(ps -eww -o args=)
    awk -v text="$1" 'index($0, text) && !/shell\/all\.sh/ && !/^\/bin\/bash \/usr\/lib\/ocf\// && !/^\[gated\]/' <<<"$commands"
}

# crash_and_recover RESOURCE: a 'gated' service of this node ends. The cluster restarts it here.
crash_and_recover() {
    rm "/run/$1.up"
    PATIENCE=${PATIENCE:-60} await test -e "/run/$1.up"
}
