# shellcheck shell=bash
# How the hosts of a twin story start. The stack is $PEER, and the file $SHARED/members names the cluster nodes.
# The stories compare the answers of pipelines as an administrator's shell gives them.
set +o pipefail

# On this machine, before the hosts are used.
prepare_story() {
    echo "$*" >members
    mkdir -m 777 hooks held
    install -m 666 /dev/null calls
}

# Installs the stack and the recorder. A story may change the system's files.
install_twin() {
    local name
    if has_systemd; then
        # every story configures with Systole's crm shell
        [[ $PEER == systole || -e $SYSTOLE ]] || dpkg-deb --fsys-tarfile "$SHARED"/dist/systole_*.deb | tar -C / -x ./usr/bin/systole
    else
        for name in /etc /var/lib /var/log; do own "$name"; done
    fi
    install_stack "$PEER"
    ln -sfn "$SHARED" /run/twin
    for name in lib/ocf/resource.d/twin/{Rec,Old} sbin/fence_twin{,_fabric} bin/alert_twin; do
        install -D "$TESTS/twin/recorder" "/usr/$name"
    done
}

# The first configuration has no resources. Neither stack waits long for an election, or slows down because this machine is busy.
first_cib() {
    local option node
    echo '<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>'
    echo '<crm_config><cluster_property_set id="cib-bootstrap-options">'
    for option in stonith-enabled=false dc-deadtime=2s load-threshold=9000% node-action-limit=20; do
        echo "<nvpair id='o-${option%=*}' name='${option%=*}' value='${option#*=}'/>"
    done
    echo '</cluster_property_set></crm_config><nodes>'
    for node in $(<"$SHARED/members"); do echo "<node id='${node#node}' uname='$node'/>"; done
    echo '</nodes><resources/><constraints/></configuration><status/></cib>'
}

# Starts Corosync on this host.
join_corosync() {
    local members quorum=
    read -ra members <"$SHARED/members"
    [ ${#members[@]} != 2 ] || quorum='two_node: 1'
    TOKEN=10000 QUORUM=$quorum start_corosync "${members[@]}"
}

# Returns when Corosync has all members.
all_joined() { await corosync_has "$(wc -w <"$SHARED/members")"; }
corosync_has() { corosync-quorumtool | grep -q "^Nodes: *$1$"; }

first_boot() {
    install_twin
    grep -qw "$HOSTNAME" "$SHARED/members" || return 0
    rm -f /var/lib/pacemaker/cib/cib*
    first_cib | install -m 600 -o hacluster -g haclient /dev/stdin /var/lib/pacemaker/cib/cib.xml
    join_corosync
    all_joined
    start_manager
}

# After a boot, starts the cluster on this host. All other nodes must be up: a manager that starts before Corosync has found them
# may probe on its own.
rejoin() { install_twin; join_corosync; all_joined; start_manager; }

has_manager() { if has_systemd; then systemctl is-active -q pacemaker; else signal 0 manager 2>/dev/null; fi; }

# Prints whether the DC is idle, the status and the CIB.
snapshot() {
    local status dc idle=false
    status=$(timeout 20 crm_mon --output-as=xml --include=all)
    dc=${status#*<current_dc present=\"true\"* name=\"}
    if [[ $dc != "$status" && $(crmadmin -t 5s -S "${dc%%\"*}" 2>&1) == *S_IDLE* ]]; then
        # the last action may have ended since
        idle=true status=$(timeout 20 crm_mon --output-as=xml --include=all)
    fi
    printf '<snapshot idle="%s">%s' "$idle" "$status"
    timeout 20 cibadmin -Q
    echo '</snapshot>'
}
