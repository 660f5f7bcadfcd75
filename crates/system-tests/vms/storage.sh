# shellcheck shell=bash
# Functions of the storage clusters' scripts.

# await COMMAND...: repeats it for up to 15 minutes. Processes are expensive here, so the pause starts none, and grows with the command's time.
await() {
    local end=$((SECONDS + 900)) never begun
    exec {never}<> <(:)
    until begun=$SECONDS; "$@"; do
        if ((SECONDS > end)); then echo "timeout: $*"; return 1; fi
        read -r -t $((SECONDS - begun > 4 ? 20 : 3 + 4 * (SECONDS - begun))) -u "$never" || true
    done
}

# Adapts the guides to emulated machines: long timeouts, and monitors at a tenth of their rate.
pcs() {
    case "$1 $2" in
    'cluster setup') set -- "$@" totem token=10000 ;;
    'quorum device') set -- "${@:1:3}" timeout=30000 "${@:4}" ;;
    'cluster cib-push') sed -Ei '/<op /{/timeout="601s"/!{s/ timeout="[^"]*"//; s/ interval="([1-9][0-9]*)/&0/; s/<op /&timeout="601s" /}}' "$3" ;;
    esac
    command pcs "$@"
}

add_fence_device() {
    pcs property set load-threshold=2000% stonith-timeout=180s
    pcs stonith create power fence_vms pcmk_host_list='node1 node2' "$@" op start timeout=601s monitor interval=1h timeout=601s
}

# wizard_cib RESOURCE...: later commands edit new.xml, a copy of the CIB without these resources.
wizard_cib() {
    pcs cluster cib new.xml
    for resource; do pcs -f new.xml resource delete "$resource" --force; done
    export CIB_file=$PWD/new.xml
}

writer() { exec python3 -IS /root/tests/writer.py "$@"; }
idle() { crm_resource --wait --timeout=900s; }
shows() { [[ $(crm_mon -1) == *"$1"* ]]; }
online() { await shows "Online: [ $* ]"; }
mounted() { [[ $(</proc/mounts) == *" $1 "* ]]; }

no_failures() {
    local status
    status=$(crm_mon -1)
    echo "$status"
    [[ $status != *'Failed Resource Actions'* ]]
}

drbd_is() { [[ -e /proc/drbd && $(</proc/drbd) == *"$1"* ]]; }
no_fence_constraint() { [[ $(cibadmin -Q -o constraints) != *drbd-fence-by-handler* ]]; }
can_promote() { [[ $(crm_attribute -N "$1" -n master-disk -l reboot -Gq) == 10000 ]]; }

# The last exit code of the fence handler: 4 if it found the peer alive, 7 if fenced, 5 if it gave up waiting.
handler_result() { dmesg | grep 'fence-peer helper returned' | tail -n 1; }

# Runs every command that status, why and doctor offer. Advice in words is left to the script.
follow_remedies() {
    local question remedy
    for question in status 'why disk-clone' 'why nfs-group' doctor; do eval "systole $question --json" || true; done >advice
    grep -q '"command"' advice
    grep -oP '"command":\s*"\K(pcs|crm\w*|cibadmin|attrd_updater|stonith_admin|systole) (\\.|[^"])*' advice | sort -u >remedies
    while read -r remedy; do
        echo "figure: remedy: $remedy"
        timeout 180 bash -c "${remedy//\\\"/\"}" </dev/null || true
    done <remedies
}

dlm_members() {
    local members=(/sys/kernel/config/dlm/cluster/spaces/data/nodes/*)
    [[ ${#members[@]} == "$1" ]]
}

# These use dpkg, because apt is slow here.
install_Systole() { dpkg -i target/dist/{systole,systole-pcs}_*.deb; sync; }
install_Pacemaker() {
    dpkg -r pcs pacemaker{,-cli-utils,-remote} systole-pcs systole
    dpkg -i /var/cache/apt/archives/pacemaker{,-cli-utils}_*.deb
    sync
}

# Run once, before the first boot.
prepare() {
    ln -sf tests/storage.sh functions.sh
    # Corosync can spin while it forms a membership. At real-time priority on the only CPU, that starves the network.
    install -D -m 644 /dev/stdin /etc/systemd/system/corosync.service.d/tests.conf <<'END'
[Service]
Nice=-5
ExecStartPost=chrt --all-tasks --other --pid 0 $MAINPID
END
}
