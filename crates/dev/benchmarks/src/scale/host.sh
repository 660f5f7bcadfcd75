# shellcheck shell=bash
# What the hosts of 'bench scale' run, on top of the system tests' library.

# configure_ring TOKEN NODE...: the number of pings grows with the square of the nodes, so larger clusters send them less often.
configure_ring() {
    local totem
    printf -v totem '%s\n' 'token_coefficient: 0' "join: $((50 * $#))" 'interface {' 'linknumber: 0' \
        "knet_ping_interval: $((200 + 50 * $#))" "knet_ping_timeout: $1" 'knet_pong_count: 1' '}'
    QUORUM=$([ $# != 3 ] || echo 'two_node: 1') TOKEN=$1 TOTEM=$totem configure_corosync "${@:2}"
}

# boot COUNT: prepares a host after each power-on.
boot() {
    local number
    # All namespaces share one neighbour table, by default of 1,024 entries. Permanent ones do not count.
    ip link set eth0 address "$(printf 02:77:00:00:00:%02x "${HOSTNAME#node}")"
    for ((number = 1; number <= $1; number++)); do
        printf 'neigh replace 10.77.0.%d lladdr 02:77:00:00:00:%02x dev eth0 nud permanent\n' "$number" "$number"
    done | ip -batch -
    install_stack "$PEER"
    # only builtins, so that a call costs one process
    install /dev/stdin /usr/lib/ocf/resource.d/lab/nothing <<EOF
#!/bin/sh
state=/run/nothing-\$OCF_RESOURCE_INSTANCE
case \$1 in
meta-data) echo '<resource-agent name="nothing"><version>1.1</version><parameters/><actions/></resource-agent>'; exit ;;
validate-all) exit ;;
start) echo >"\$state" ;;
stop) : >"\$state" ;;
monitor) ;;
*) exit 3 ;;
esac
echo "$HOSTNAME \$1 \$OCF_RESOURCE_INSTANCE" >>"$SHARED/calls"
[ "\$1" != monitor ] || [ -s "\$state" ] || exit 7
EOF
}

# On a real host, Corosync has real-time priority.
start_ring() { OUTPUT=/var/log/corosync/console background layer nice -n -10 corosync -f; }

ring_has() { corosync-quorumtool -s | grep -Ex "Nodes: +$1"; }
are_online() { [ "$(crm_mon --output-as=xml | grep -c '<node .* online="true".* pending="false"')" = "$1" ]; }
current_dc() { crmadmin -Dq 2>&1 | grep -Ex 'node[0-9]+'; }
is_pacemaker_idle() { crmadmin -S "$(current_dc)" 2>&1 | grep S_IDLE; }

# Nothing has a reason to move or to time out. The load limits keep their defaults.
configure_defaults() {
    configure "$(power_switch fence op start timeout=600s)" 'rsc_defaults resource-stickiness=INFINITY' 'op_defaults timeout=600s' \
        'property stonith-enabled=true stonith-action=off stonith-timeout=600s cluster-delay=600s'
}

failover_summary() { grep -aoE -m1 'the fail-?over from .*' "$CONSOLE" | sed 's/ kind=.*//'; }
