# shellcheck shell=bash
# Starting a cluster of either stack, and waiting for it.

# A TOKEN for tests that wait until a node is lost.
# shellcheck disable=SC2034
if [ "$HOSTS" = vms ]; then SHORT_TOKEN=10000; else SHORT_TOKEN=3000; fi

# start_cluster NODE...: this host becomes one of these nodes, with the installed stack, or else with the peer.
start_cluster() {
    has_systemd || [ -e "$RUN/stack" ] || install_stack "$PEER"
    if [ "$HOSTS" = processes ]; then start_systole "$@"; else start_corosync "$@"; start_manager; fi
}

start_corosync() { configure_corosync "$@"; launch_corosync; await_corosync; }

# configure_corosync NODE...: TOKEN is its timeout in milliseconds, QUORUM and TOTEM are lines for these sections, and LINKS is the
# number of links. With the default of TOTEM, links come up at once, however long the token is.
configure_corosync() {
    local node link quick
    printf -v quick '%s\n' 'token_coefficient: 0' 'interface {' 'linknumber: 0' 'knet_ping_interval: 400' 'knet_ping_timeout: 8000' \
        'knet_pong_count: 1' '}'
    {
        printf '%s\n' 'totem {' 'version: 2' 'cluster_name: lab' 'crypto_cipher: aes256' 'crypto_hash: sha256' "token: ${TOKEN:-20000}" \
            "${TOTEM-$quick}" '}' 'quorum {' 'provider: corosync_votequorum' "${QUORUM-}" '}' \
            'system {' 'sched_rr: no' 'move_to_root_cgroup: no' 'allow_knet_handle_fallback: yes' '}' \
            'logging {' 'to_logfile: yes' 'logfile: /var/log/corosync/corosync.log' 'to_syslog: no' 'timestamp: hires' '}' 'nodelist {'
        for node; do
            printf '%s\n' 'node {' "name: $node" "nodeid: ${node#node}" "ring0_addr: $(address "$node")"
            for ((link = 1; link < ${LINKS:-1}; link++)); do echo "ring${link}_addr: 10.77.$link.${node#node}"; done
            echo '}'
        done
        echo '}'
    } >/etc/corosync/corosync.conf
    printf '%-256s' 'the key of the test clusters' >/etc/corosync/authkey
}

# It does not wait.
launch_corosync() { if has_systemd; then systemctl restart corosync; else OUTPUT=/var/log/corosync/console background layer corosync -f; fi; }
await_corosync() { await corosync-cmapctl -g totem.version &>/dev/null; }

stop_corosync() { if has_systemd; then systemctl stop corosync; else signal TERM layer; await has_ended layer; fi; }

# start_manager [COMMAND...]: without systemd, it gets the limits that its unit would give.
# shellcheck disable=SC2120
start_manager() {
    if has_systemd; then systemctl start pacemaker; else (ulimit -Sn 1024; ulimit -Sc 0; background manager "${@:-pacemakerd}"); fi
}

stop_manager() {
    if has_systemd; then systemctl stop pacemaker; return; fi
    # Systole replaces a supervisor that was killed
    if [ "$HOSTS" = namespaces ] && has_ended manager; then
        pgrep -ax systole | awk '/ daemon/ && !/--supervisor=/ { print $1 }' >"$RUN/manager.pid"
    fi
    signal TERM manager
    await has_ended manager
}

# Kills the process that decides. Its supervisor starts it again.
crash_manager() {
    local pid
    if [ -e /var/lib/systole/daemon.pid ]; then pid=$(</var/lib/systole/daemon.pid); else pid=$(pgrep -x pacemaker-contr); fi
    kill -KILL "$pid"
}

start_remote() { if has_systemd; then systemctl start pacemaker_remote; else (ulimit -Sc 0; background remote pacemaker-remoted); fi; }

# start_systole NODE...: this host becomes one of these nodes, on the embedded bus
start_systole() {
    [ -e "$RUN/stack" ] || install_stack systole
    (
        flock 9
        [ -d "$SHARED/bus-$1" ] || systole bus create "$SHARED/bus-$1" lab "$@"
    ) 9>"$SHARED/bus.lock"
    background manager systole daemon --bus "$SHARED/bus-$1" --node "$HOSTNAME" ${SYSTOLE_STATE_DIR:+--state-dir "$SYSTOLE_STATE_DIR"}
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
shows() { local status; status=$(crm_mon -1) && [[ $status == *"$1"* ]]; }

# is_located RESOURCE NODE: the node may be a pattern.
is_located() { where "$1" 2>/dev/null | grep "running on: $2"; }

# promoted CLONE: prints the node of its promoted instance.
promoted() { where "$1" | grep -oP 'running on: \K\S+(?= Promoted)'; }

# operations RESOURCE [ID]: prints its history, or the entries whose id continues with ID.
operations() { cibadmin -Q --xpath "//lrm_resource[@id='$1']/lrm_rsc_op[starts-with(@id, '$1_${2-}')]" | sed "s/&apos;/'/g"; }

# is_online NODE...: there is a DC, and exactly these are online. A node may be a pattern.
is_online() {
    local status nodes=$*
    status=$(crm_mon -1) && [[ $status != *'Current DC: NONE'* && $status == *'Online: [ '$nodes' ]'* ]]
}

# online NODE...: waits for that.
online() { await is_online "$@" 2>/dev/null || { crm_mon -1; return 1; }; }

no_failures() {
    local status
    status=$(crm_mon -1) || return
    [[ $status != *'Failed '*' Actions'* ]] || { echo "$status"; return 1; }
}

# Prints the findings of doctor about a running cluster, however serious they are.
findings() { cibadmin -Q >/dev/null && { systole doctor || [ $? -le 2 ]; }; }

# Both repeat the passive checks first. is_named TEXT FIX: one finding of 'doctor' has both. is_quiet: there is none about a host or
# a service, and the verdict is OK.
is_named() {
    systole verify --passive >/dev/null || [ $? = 1 ]
    local found
    { found=$(findings | grep -F -A2 -- "$1") && grep -F -- "$2" <<<"$found"; } || { findings; return 1; }
}
is_quiet() {
    systole verify --passive && lacks '^\[( [145]|5[0-9]|33)\]' findings && systole status | grep ^OK
}

# follow_remedies RESOURCE...: runs every command that status, why and doctor offer. It does not matter whether they succeed.
follow_remedies() {
    local resource remedy
    { systole status --json || true; systole doctor --json || true; } >advice
    for resource; do systole why "$resource" --json >>advice || true; done
    grep -q '"command"' advice
    grep -oP '"command":\s*"\K(pcs|crm\w*|cibadmin|attrd_updater|stonith_admin|systole) (\\.|[^"])*' advice | sort -u >remedies ||
        [ "$HOSTS" = vms ]
    while read -r remedy; do
        echo "figure: remedy: $remedy"
        timeout 180 bash -c "${remedy//\\\"/\"}" </dev/null || true
    done <remedies
}

# names INCIDENT CAUSE TEXT...: the first incident in the period that is noted in $SHARED has this cause. $SOURCE is what is read.
names() {
    local said text
    said=$("$SYSTOLE" incidents ${SOURCE:+"$SOURCE"} --since "$(cat "$SHARED/$1.from")" --until "$(cat "$SHARED/$1.to")")
    [[ ${said%%$'\n'*} == *"$2"* ]] || { printf '%s\n' "$1: the first cause is not '$2':" "$said"; return 1; }
    for text in "${@:3}"; do
        [[ $said == *"$text"* ]] || { printf '%s\n' "$1: '$text' is missing:" "$said"; return 1; }
    done
}
