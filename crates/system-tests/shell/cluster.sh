# shellcheck shell=bash
# Starting a cluster of either stack, and waiting for it.

# not COMMAND...: it must fail. 'set -e' ignores the shell's own '!'.
not() { if "$@"; then echo "did not fail: $*"; return 1; fi; }

# await COMMAND...: repeats it until it succeeds, for up to PATIENCE seconds.
# Processes are expensive on VMs, so the pause starts none, and there it grows with the command's time.
await() {
    local patience=180 pause=0.1 end never begun
    [ "$HOSTS" != vms ] || patience=900
    end=$((SECONDS + ${PATIENCE:-$patience}))
    exec {never}<> <(:)
    until begun=$SECONDS; "$@"; do
        if ((SECONDS > end)); then echo "timeout: $*"; return 1; fi
        [ "$HOSTS" != vms ] || pause=$((SECONDS - begun > 4 ? 20 : 3 + 4 * (SECONDS - begun)))
        read -r -t "$pause" -u "$never" || true
    done
    exec {never}>&-
}

# start_cluster NODE...: this host becomes one of these nodes, with the installed stack.
start_cluster() { start_corosync "$@"; start_manager; }

# start_corosync NODE...: TOKEN is its timeout in milliseconds, and QUORUM a line for that section.
start_corosync() {
    local node
    {
        printf 'totem {\nversion: 2\ncluster_name: lab\ntoken: %s\ntoken_coefficient: 0\n' "${TOKEN:-20000}"
        # links come up at once, however long the token is
        printf 'interface {\nlinknumber: 0\nknet_ping_interval: 400\nknet_ping_timeout: 8000\nknet_pong_count: 1\n}\n}\n'
        printf 'quorum {\nprovider: corosync_votequorum\n%s\n}\n' "${QUORUM:-}"
        printf 'system {\nsched_rr: no\nmove_to_root_cgroup: no\nallow_knet_handle_fallback: yes\n}\nnodelist {\n'
        for node; do printf 'node {\nname: %s\nring0_addr: %s\nnodeid: %s\n}\n' "$node" "$(address "$node")" "${node#node}"; done
        echo '}'
    } >/etc/corosync/corosync.conf
    if has_systemd; then systemctl restart corosync; else background layer corosync -f; fi
    await corosync-cmapctl -g totem.version &>/dev/null
}

stop_corosync() { if has_systemd; then systemctl stop corosync; else signal TERM layer; await has_ended layer; fi; }

# Without systemd, it gets the limits that its unit would give.
start_manager() {
    if has_systemd; then systemctl start pacemaker; else (ulimit -Sn 1024; ulimit -Sc 0; background manager pacemakerd); fi
}

stop_manager() { if has_systemd; then systemctl stop pacemaker; else signal TERM manager; await has_ended manager; fi; }

# Kills the process that decides. Its supervisor starts it again.
crash_manager() {
    local pid
    if [ -e /var/lib/systole/daemon.pid ]; then pid=$(</var/lib/systole/daemon.pid); else pid=$(pgrep -x pacemaker-contr); fi
    kill -KILL "$pid"
}

start_remote() { if has_systemd; then systemctl start pacemaker_remote; else background remote pacemaker-remoted; fi; }

# start_systole NODE...: this host becomes one of these nodes, on the embedded bus
start_systole() {
    [ -e /run/stack ] || install_stack systole
    (
        flock 9
        [ -d "$SHARED/bus-$1" ] || systole bus create "$SHARED/bus-$1" lab "$@"
    ) 9>"$SHARED/bus.lock"
    background manager systole daemon --bus "$SHARED/bus-$1" --node "$HOSTNAME"
}

# configure STATEMENT...: in the language of the crm shell, on either stack. The cluster gets only the difference.
configure() {
    local work
    work=$(mktemp -d)
    cibadmin -Q | tee "$work/old.xml" >"$work/new.xml"
    printf '%s\n' "$@" >"$work/statements"
    CIB_file=$work/new.xml "$SYSTOLE" crm --force configure load update "$work/statements"
    "$SYSTOLE" crm_diff --no-version -o "$work/old.xml" -n "$work/new.xml" >"$work/patch.xml" || [ $? = 1 ]
    [ ! -s "$work/patch.xml" ] || cibadmin --patch --xml-file "$work/patch.xml"
}

settle() { crm_resource --wait "--timeout=${PATIENCE:-$([ "$HOSTS" = vms ] && echo 900 || echo 120)}s"; }
where() { crm_resource --locate -r "$1"; }
shows() { [[ $(crm_mon -1) == *"$1"* ]]; }

# online NODE...: waits until exactly these are online.
online() { await shows "Online: [ $* ]" 2>/dev/null || { crm_mon -1; return 1; }; }

no_failures() {
    local status
    status=$(crm_mon -1) || return
    [[ $status != *'Failed '*' Actions'* ]] || { echo "$status"; return 1; }
}

# follow_remedies RESOURCE...: runs every command that status, why and doctor offer. It does not matter whether they succeed.
follow_remedies() {
    local resource remedy
    { systole status --json || true; systole doctor --json || true; } >advice
    for resource; do systole why "$resource" --json >>advice || true; done
    grep -q '"command"' advice
    grep -oP '"command":\s*"\K(pcs|crm\w*|cibadmin|attrd_updater|stonith_admin|systole) (\\.|[^"])*' advice | sort -u >remedies
    [[ $HOSTS == vms ]] || test -s remedies
    while read -r remedy; do
        echo "figure: remedy: $remedy"
        timeout 180 bash -c "${remedy//\\\"/\"}" </dev/null || true
    done <remedies
}
