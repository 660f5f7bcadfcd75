# shellcheck shell=bash
# Functions of the storage clusters' scripts.

# Adapts the guides to emulated machines: long timeouts, monitors at a tenth of their rate, and a token that rests soon
# after a message.
[ ! -e /root/slow-host ] || pcs() {
    case "$1 $2" in
    'cluster setup') set -- "$@" totem "token=${TOKEN:-10000}" seqno_unchanged_const=2 ;;
    'quorum device') set -- "${@:1:3}" timeout=30000 "${@:4}" ;;
    'cluster cib-push') sed -Ei '/<op /{/timeout="601s"/!{s/ timeout="[^"]*"//; s/ interval="([1-9][0-9]*)/&0/; s/<op /&timeout="601s" /}}' "$3" ;;
    esac
    command pcs "$@"
}

add_fence_device() {
    pcs property set load-threshold=2000% stonith-timeout=180s
    pcs stonith create power fence_lab pcmk_host_list='node1 node2' "$@" op start timeout=601s monitor interval=1h timeout=601s
}

# wizard_cib RESOURCE...: later commands edit new.xml, a copy of the CIB without these resources.
wizard_cib() {
    pcs cluster cib new.xml
    for resource; do pcs -f new.xml resource delete "$resource" --force; done
    export CIB_file=$PWD/new.xml
}

file_writer() { exec python3 -IS "$TESTS/vms/writer.py" "$@"; }
mounted() { [[ $(</proc/mounts) == *" $1 "* ]]; }

# Waits until the probe of this host has written to /srv/data.
await_record() { touch /run/begun; await test "/srv/data/records/$HOSTNAME" -nt /run/begun; }

drbd_is() { [[ -e /proc/drbd && $(</proc/drbd) == *"$1"* ]]; }
no_fence_constraint() { lacks drbd-fence-by-handler cibadmin -Q -o constraints; }

# can_promote NODE: it has the full promotion score for the cluster's only DRBD resource.
can_promote() { cibadmin -Q --xpath "//node_state[@uname='$1']//nvpair[starts-with(@name, 'master-')][@value='10000']" &>/dev/null; }

# After failed fencings. Without a failed resource, Pacemaker ignores a cleanup, and needs a change of the configuration.
retry_fencing() {
    crm_resource --cleanup
    [ -e /usr/bin/systole ] || crm_attribute -n last-lrm-refresh -v "$EPOCHSECONDS"
}

# The last exit code of the fence handler: 4 if it found the peer alive, 7 if fenced, 5 if it gave up waiting.
handler_result() { dmesg | grep 'fence-peer helper returned' | tail -n 1; }

# The file system's lock space has so many. OCFS2 names it by its UUID, and those of LVM begin with lvm.
dlm_members() {
    local members=(/sys/kernel/config/dlm/cluster/spaces/[!l]*/nodes/*)
    [[ -e ${members[0]} && ${#members[@]} == "$1" ]]
}

# These use dpkg, because apt is slow here.
install_Systole() { dpkg -i target/dist/{systole,systole-pcs}_*.deb; sync; }
install_Pacemaker() {
    dpkg -r pcs pacemaker{,-cli-utils,-remote} systole-pcs systole
    dpkg -i /var/cache/apt/archives/pacemaker{,-cli-utils}_*.deb
    sync
}

# Run once, before the first boot.
prepare_slow_host() {
    touch /root/slow-host
    # Corosync can spin while it forms a membership. At real-time priority on the only CPU, that starves the network.
    install -D -m 644 /dev/stdin /etc/systemd/system/corosync.service.d/tests.conf <<'END'
[Service]
Nice=-5
ExecStartPost=chrt --all-tasks --other --pid 0 $MAINPID
END
}
