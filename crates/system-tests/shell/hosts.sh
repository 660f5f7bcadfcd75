# shellcheck shell=bash
# Hosts, and the stack that is installed on them.

CACHE=/var/cache/systole-tests/remote-1
LOG=/var/log/pacemaker/pacemaker.log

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
    [ "$HOSTS" = containers ] || return 0
    # a node that panics must not be able to reset the machine that runs the tests
    test ! -w /proc/sysrq-trigger
    # Debian's installer gives the own name this address
    echo "127.0.1.1 $HOSTNAME" >>/etc/hosts
    local node
    for node in node{1..4}; do echo "$(address "$node") $node"; done >>/etc/hosts
    echo hacluster:secret | chpasswd
    cp /shared/fence_* /usr/sbin/
}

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

# install_stack systole|2.1.5|3.0.0: with the test agents. Namespaces need it again after each boot.
install_stack() {
    local name
    case $HOSTS-$1 in
    containers-systole) install_systole ;;
    containers-*) install_stopped pacemaker pacemaker-cli-utils pacemaker-resource-agents ;;
    vms-systole) install_Systole ;;
    vms-*) install_Pacemaker ;;
    *-systole)
        own /usr
        "$SYSTOLE" install-links --force /usr/sbin
        for name in systole crm pacemaker-remoted; do ln -sf "$SYSTOLE" "/usr/sbin/$name"; done
        ;;
    *) own /usr "$CACHE/$1/usr" ;;
    esac
    echo "$1" >/run/stack
    mkdir -p /usr/lib/ocf/resource.d/lab /var/log/pacemaker
    cp "$TESTS"/remote/agents/{machine,service} /usr/lib/ocf/resource.d/lab/
    cp "$TESTS/remote/agents/fence_lab" /usr/sbin/
    set_key right
}

is_systole() { [ "$(</run/stack)" = systole ]; }

# set_key WORD: for remote nodes, as long as those that crmsh writes
set_key() {
    mkdir -p /etc/pacemaker
    yes "$1" | head -c 4096 >/etc/pacemaker/authkey
    chmod 644 /etc/pacemaker/authkey
}

# background NAME COMMAND...: with the settings in /run/settings; its process id is in /run/NAME.pid
background() (
    set -a
    is_systole || export PCMK_logfile=$LOG
    # shellcheck source=/dev/null
    [ ! -e /run/settings ] || . /run/settings
    setsid "${@:2}" </dev/null >>"$LOG" 2>&1 &
    echo $! >"/run/$1.pid"
)

signal() { kill "-$1" "$(<"/run/$2.pid")"; }
has_ended() { [ -s "/run/$1.pid" ] && ! signal 0 "$1" 2>/dev/null; }

# record RESOURCE ACTION NODE: test agents note what they did. 'story RESOURCE' prints that in one line, with the fencings.
record() { echo "$(date +%s%3N) $*" >>"$SHARED/record"; }
story() { awk -v name="$1" '$2 == name || $2 == "-" { printf "%s %s; ", $3, $4 } END { print "end" }' "$SHARED/record"; }
forget_story() { : >"$SHARED/record"; }

# switch_off HOST: returns when the power switch has done it
switch_off() {
    : >"$SHARED/off/$1"
    while [ -e "$SHARED/off/$1" ]; do sleep 0.005; done
    record - fence "$1"
}

show_state() {
    set +e
    timeout 20 crm_mon -1 -r -f | head -60
    if has_systemd; then journalctl -b -o cat --no-pager -n "${LOG_LINES:-60}"; else tail -n "${LOG_LINES:-25}" "$LOG" | cut -c 1-260; fi
}

# The rest runs on this machine, because hosts have no way to Debian's archive.

fetch_peer() { [[ $HOSTS != namespaces || $PEER == systole ]] || fetch "$PEER"; }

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
