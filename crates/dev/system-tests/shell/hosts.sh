# shellcheck shell=bash
# Hosts, and the stack that is installed on them.

CACHE=/var/cache/systole-tests/remote-1
RUN=/run LOG=/var/log/pacemaker/pacemaker.log
[ "$HOSTS" != processes ] || RUN=$SYSTOLE_STATE_DIR/run LOG=$SYSTOLE_STATE_DIR/console.log

has_systemd() { [[ $HOSTS == containers || $HOSTS == vms ]]; }

# address NODE: on the cluster's network
address() {
    case $HOSTS in
    containers) echo "192.168.0.1${1#node}" ;;
    vms) echo "10.88.1.${1#node}" ;;
    *) echo "10.77.0.${1#node}" ;;
    esac
}

# What a host has before the first command.
prepare_host() {
    local node
    case $HOSTS in
    # its folders are copies of this machine's
    namespaces) find /var/lib/{corosync,pacemaker} -type f -delete ;;
    containers)
        # a node that panics must not be able to reset the machine that runs the tests
        test ! -w /proc/sysrq-trigger
        # Debian's installer gives the own name this address
        echo "127.0.1.1 $HOSTNAME" >>/etc/hosts
        for node in node{1..6}; do echo "$(address "$node") $node"; done >>/etc/hosts
        echo hacluster:secret | chpasswd
        install_agent fence_lab /usr/sbin/fence_apc
        install_agent fence_lab /usr/sbin/fence_apc_snmp
        install_agent fence_lab /usr/sbin/fence_ipmilan
        ;;
    vms) install_agent fence_lab /usr/sbin/fence_lab ;;
    esac
}

# install_agent NAME FILE: it gets the variables of the library, which a service manager would not pass on.
install_agent() { install -D /dev/stdin "$2" <<<"#!/bin/bash"$'\n'"$(declare -p HOSTS SHARED TESTS; cat "$TESTS/agents/$1")"; }

# own DIRECTORY [LAYER]: changes stay on this host, until its next boot
own() {
    local place below
    place=$(mktemp -d /run/own.XXXX)
    mkdir "$place"/{upper,work,before}
    mount --rbind "$1" "$place/before"
    mount -t overlay -o "lowerdir=${2:+$2:}$1,upperdir=$place/upper,workdir=$place/work" overlay "$1"
    findmnt -Rlno TARGET "$place/before" | tail -n +2 | while read -r below; do
        mount --bind "$below" "$1${below#"$place/before"}"
    done
}

# install_stack systole|2.1.5|3.0.0|installed: with the test agents; the last is this machine's Pacemaker. Hosts without systemd
# need it again after each boot.
install_stack() {
    local name ocf=/usr/lib/ocf sbin=/usr/sbin
    case $HOSTS-$1 in
    processes-systole)
        ocf=$SYSTOLE_AGENTS/ocf sbin=$SYSTOLE_AGENTS/sbin
        mkdir -p "$sbin"
        "$SYSTOLE" install-links --force "$sbin"
        for name in systole crm; do ln -sf "$SYSTOLE" "$sbin/$name"; done
        ;;
    processes-*) echo 'only Systole runs without root' >&2; return 1 ;;
    containers-systole) install_systole ;;
    containers-*) install_stopped pacemaker pacemaker-cli-utils pacemaker-resource-agents ;;
    vms-systole) install_Systole ;;
    vms-*) install_Pacemaker ;;
    *-systole)
        own /usr
        "$SYSTOLE" install-links --force /usr/sbin
        for name in systole crm pacemaker-remoted; do ln -sf "$SYSTOLE" "/usr/sbin/$name"; done
        ;;
    *-installed) own /usr ;;
    *) own /usr "$CACHE/$1/usr" ;;
    esac
    echo "$1" >"$RUN/stack"
    mkdir -p "${LOG%/*}"
    for name in faulty gated machine service timed; do install_agent "$name" "$ocf/resource.d/lab/$name"; done
    install_agent fence_lab "$sbin/fence_lab"
    [ "$HOSTS" = processes ] || set_key right
}

is_systole() { [[ -e $RUN/stack && $(<"$RUN/stack") == systole ]]; }

# set_key WORD: for remote nodes, as long as those that crmsh writes
set_key() {
    mkdir -p /etc/pacemaker
    head -c 4096 <(yes "$1") >/etc/pacemaker/authkey
    chmod 644 /etc/pacemaker/authkey
}

# background NAME COMMAND...: with the settings in $RUN/settings. Its process id is in $RUN/NAME.pid, and its output
# goes to OUTPUT or to the log.
background() (
    set -a
    is_systole || export PCMK_logfile=$LOG
    # shellcheck source=/dev/null
    [ ! -e "$RUN/settings" ] || . "$RUN/settings"
    # the shell's '&' ignores SIGINT and SIGQUIT, and agents would inherit that
    env --default-signal setsid "${@:2}" </dev/null >>"${OUTPUT:-$LOG}" 2>&1 &
    echo $! >"$RUN/$1.pid"
)

signal() { kill "-$1" "$(<"$RUN/$2.pid")"; }
has_ended() { [ -s "$RUN/$1.pid" ] && test ! -e "/proc/$(<"$RUN/$1.pid")"; }

# record RESOURCE ACTION NODE: test agents note what they did. 'story RESOURCE' prints that in one line, with the fencings.
record() { echo "$((${EPOCHREALTIME/[.,]/} / 1000)) $*" >>"$SHARED/record"; }
story() { awk -v name="$1" '$2 == name || $2 == "-" { printf "%s %s; ", $3, $4 } END { print "end" }' "$SHARED/record"; }
forget_story() { : >"$SHARED/record"; }

# use_switch off|cycle HOST: returns when the host is off. After 'cycle' it boots again.
use_switch() {
    : >"$SHARED/$1/$2"
    while [ -e "$SHARED/$1/$2" ]; do sleep 0.005; done
}
switch_off() { use_switch off "$1"; record - fence "$1"; }

# name ALIAS HOST: scripts can then use the alias as a host.
name() { mkdir -p "$SHARED/names"; echo "${2:?}" >"$SHARED/names/$1"; }
named() { cat "$SHARED/names/$1"; }

# name_roles NODE: that one of three nodes becomes 'old', and the two others 'next' and 'third'.
name_roles() {
    name old "$1"
    name next "node$((${1#node} % 3 + 1))"
    name third "node$(((${1#node} + 1) % 3 + 1))"
}

show_state() {
    set +e
    timeout 20 crm_mon -1 -r -f | head -60
    tail -n "${LOG_LINES:-25}" /var/log/postgresql/*.log 2>/dev/null | cut -c 1-220
    if has_systemd; then journalctl -b -o cat --no-pager -n "${LOG_LINES:-60}"; return; fi
    local logs=("$LOG")
    [ "$HOSTS" = processes ] || logs+=(/var/log/{pacemaker,corosync}/console)
    tail -n "${LOG_LINES:-25}" "${logs[@]}" 2>/dev/null | cut -c 1-260 || true
}

# The rest runs on this machine, because hosts have no way to Debian's archive.

fetch_peer() { [[ $HOSTS != namespaces || $PEER == systole || $PEER == installed ]] || fetch "$PEER"; }

# fetch 2.1.5|3.0.0|images: once
fetch() (
    mkdir -p "$CACHE"
    exec 9>"$CACHE/lock"
    flock 9
    [ ! -d "$CACHE/$1" ] || exit 0
    rm -rf --one-file-system "$CACHE/$1.part"
    mkdir "$CACHE/$1.part"
    cd "$CACHE/$1.part" || exit
    LC_ALL=C "fetch_${1//./_}" >"$CACHE/log" 2>&1 || { tail "$CACHE/log"; exit 1; }
    mv "$CACHE/$1.part" "$CACHE/$1"
)

# unpacked, not installed: they conflict with each other and with what other tests need
fetch_2_1_5() {
    local package
    apt-get download -q pacemaker pacemaker-remote pacemaker-cli-utils libcib27 libcrmcluster29 libcrmcommon34 libcrmservice28 \
        liblrmd28 libpacemaker1 libpe-rules26 libpe-status28 libstonithd26 &&
        for package in *.deb; do dpkg -x "$package" . || return 1; done
}

fetch_3_0_0() {
    # shellcheck disable=SC2016
    debootstrap --variant=minbase trixie . &&
        printf '#!/bin/sh\nexit 101\n' | install /dev/stdin usr/sbin/policy-rc.d &&
        chroot . sh -ec 'apt-get install -qy --no-install-recommends pacemaker-remote pacemaker-cli-utils \
            pacemaker-resource-agents resource-agents redis-server procps iproute2 corosync libcrmcluster53
            cd /tmp; apt-get download pacemaker; for package in *.deb; do dpkg -x $package /; done'
}

# A container image of the tree 3.0.0.
fetch_images() {
    tar -C "$CACHE/3.0.0" --exclude=./var/cache --exclude=./var/lib/apt --exclude=./usr/share/doc -c . |
        unshare --mount podman --root "$PWD" --runroot "$PWD/run" --storage-driver overlay --events-backend none \
            import --change 'ENV PATH=/usr/sbin:/usr/bin' - localhost/debian
}
