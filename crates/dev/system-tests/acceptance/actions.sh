# shellcheck shell=bash
# The actions of the table, each with the function that undoes it. src/acceptance/table.rs says which run on the host NODE. The others
# run on this machine, and use the network namespaces OWN of that host, LAN of the cluster's network, and CLIENTS of the clients' network.

port() { ip -n "$1" link set "p${NODE#node}" "${@:2}"; }

# drop -A|-D MATCH...: adds or deletes a rule for the host's incoming packets.
drop() { ip netns exec "$OWN" iptables "$1" INPUT "${@:2}" -j DROP; }

unplug() { port "$CLIENTS" down; }
undo_unplug() { port "$CLIENTS" up; }

lose_gateway() { port "$CLIENTS" nomaster; }
undo_lose_gateway() { port "$CLIENTS" master br0; }

split() { port "$LAN" nomaster; }
undo_split() { port "$LAN" master br0; }

# A split in which both sides reach the quorum device.
block_corosync() { corosync_rules -A; }
undo_block_corosync() { corosync_rules -D; }
corosync_rules() {
    drop "$1" -i eth0 -p udp --dport 5405
    ip netns exec "$OWN" iptables "$1" OUTPUT -o eth0 -p udp --dport 5405 -j DROP
}

# As with a wrong MTU: the token passes, and large messages do not.
drop_large_packets() { drop -A -p udp --dport 5405 -m length --length 1001:65535; }
undo_drop_large_packets() { drop -D -p udp --dport 5405 -m length --length 1001:65535; }

lose_quorum_device() { drop -A -p tcp --sport 5403; }
undo_lose_quorum_device() { drop -D -p tcp --sport 5403; }

# The fence agent reads this file.
lose_fence_device() { echo "[ \$HOSTNAME != $NODE ] || manner=broken" >>"$SHARED/switch"; }
undo_lose_fence_device() { sed -i "/ $NODE /d" "$SHARED/switch"; }

# shrink MOUNT: leaves a tmpfs no free space, until 'grow'.
shrink() {
    mountpoint -q "$1"
    mount -o "remount,size=$(($(df -k --output=used "$1" | tail -1) + 1024))k" "$1"
    refused 'No space left' dd if=/dev/zero of="$1/filler" bs=4k count=2048
}
grow() { mount -o remount,size=20% "$1"; rm "$1/filler"; }

# The host's changes to its root file system are in this tmpfs.
fill_root() { shrink "${SHARED%/shared}/$NODE/disk"; }
undo_fill_root() { grow "${SHARED%/shared}/$NODE/disk"; }

fill_run() { shrink /run; }
undo_fill_run() { grow /run; }

STATE=(/var/lib/systole /var/lib/pacemaker /var/lib/corosync)

# Also in Corosync's own mount namespace, unless the mount has reached it.
make_read_only() {
    set_mounts ro "${STATE[@]}"
    in_corosync sh -c 'test ! -w /var/lib/corosync || mount --bind -o ro /var/lib/corosync /var/lib/corosync'
}
undo_make_read_only() {
    set_mounts rw "${STATE[@]}"
    if systemctl -q is-active corosync; then in_corosync sh -c 'test -w /var/lib/corosync || umount -l /var/lib/corosync'; fi
}
in_corosync() { nsenter -m -t "$(systemctl show -P MainPID corosync)" "$@"; }

hang_dbus() { systemctl kill -s STOP dbus.service; }
undo_hang_dbus() { systemctl kill -s CONT dbus.service; }

hang_folders() {
    local name
    for name in systole pacemaker; do
        hang_mount "/var/lib/$name"
        mv /run/share.pid "/run/share-$name.pid"
    done
}
undo_hang_folders() {
    local name
    for name in systole pacemaker; do
        signal KILL "share-$name"
        umount -lc "/var/lib/$name"
    done
}

hang_server() { systemctl kill -s STOP apache2; }
undo_hang_server() { if systemctl -q is-active apache2; then systemctl kill -s CONT apache2; fi; }

kill_server() { systemctl kill -s KILL apache2; }
undo_kill_server() { :; }

# A package that stops the server while it is unpacked, as slapd and dovecot do. It fails if something else starts the server meanwhile.
upgrade_server() {
    local tree
    tree=$(mktemp -d)
    install -d -m 755 "$tree/DEBIAN"
    printf '%s\n' 'Package: site' 'Version: 1' 'Architecture: all' 'Maintainer: tests' 'Description: a site' >"$tree/DEBIAN/control"
    printf '%s\n' '#!/bin/sh -e' 'systemctl stop apache2' | install /dev/stdin "$tree/DEBIAN/preinst"
    printf '%s\n' '#!/bin/sh -e' 'sleep 15' 'systemctl is-active apache2 | grep -x inactive' 'systemctl start apache2' |
        install /dev/stdin "$tree/DEBIAN/postinst"
    chmod 755 "$tree"
    dpkg-deb --build "$tree" /tmp/site.deb
    dpkg -i /tmp/site.deb
}
undo_upgrade_server() { dpkg --purge site; }

# It does not fit into a small packet. The command may never get its answer.
large_change() { timeout 10 crm_attribute -N "$NODE" -n padding -v "$(head -c 3000 /dev/urandom | base64 -w0)" || [ $? = 124 ]; }
undo_large_change() { :; }

# At a terminal, and answers no. The agent's stop fails too, so a committed typo costs a node.
typo() {
    local said
    said=$(script -qec 'pcs resource create vm ocf:lab:strict config=/typo' /dev/null <<<n) || true
    echo "$said"
    grep -q '/typo does not exist' <<<"$said"
    lacks 'id="vm"' cibadmin -Q -o resources
}
undo_typo() { lacks 'id="vm"' cibadmin -Q -o resources || pcs resource delete vm --force; }

install_strict_agent() { install -D "$TESTS/acceptance/strict" /usr/lib/ocf/resource.d/lab/strict; }
undo_install_strict_agent() { :; }

# It exits with 1 for a finding.
verify() { systole verify || [ $? = 1 ]; }
undo_verify() { :; }

# Debian's keepalived with its defaults, for an address of its own and a server that always runs. The first host to start becomes master.
start_keepalived() {
    [ -e /usr/sbin/keepalived ] || install_stopped keepalived
    printf '%s\n' 'vrrp_instance site {' 'interface eth1' 'virtual_router_id 51' 'virtual_ipaddress {' '10.20.0.121/24' '}' '}' \
        >/etc/keepalived/keepalived.conf
    systemd-run -q --unit=other-site -p StandardError=null python3 -m http.server -d /var/www/html 8080
    PATIENCE=60 await curl -sf -m 1 -o /dev/null http://127.0.0.1:8080/
    systemctl start keepalived
    PATIENCE=60 await curl -sf -m 1 -o /dev/null http://10.20.0.121:8080/
}
undo_start_keepalived() { systemctl stop keepalived other-site; rm /etc/keepalived/keepalived.conf; }
