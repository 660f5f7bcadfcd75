# shellcheck shell=bash
# Faults of one container's disks and limits. A process that waits for a frozen disk cannot be killed, so each fault is undone by a
# process on this machine as soon as the container loses power: by fencing, at the end of the test, or because the test was killed.

# In a container, before the functions that run 'here'. It holds a lock until it loses power.
hold_power_lock() {
    systemd-run -q flock "$SHARED/power-$HOSTNAME" sleep infinity
    await not flock -n "$SHARED/power-$HOSTNAME" true
}

# after_power_off HOST COMMAND...: here. Neither a signal to the test nor the removal of its folder keeps the command from running.
after_power_off() {
    not flock -n "$SHARED/power-$1" true
    setsid bash -c 'trap "" HUP INT TERM; cd /; flock 9; exec 9<&-; "$@"' undo "${@:2}" 9<"$SHARED/power-$1" </dev/null &>/dev/null &
}

# make_disk HOST...: here. A small file system for each of them, on a loop device that goes away with its last mount.
make_disk() {
    local host
    for host; do
        mkdir "$SHARED/disk-$host"
        truncate -s 64M "$SHARED/disk-$host.img"
        mkfs.ext4 -q -m 0 "$SHARED/disk-$host.img"
        # shellcheck disable=SC2016
        unshare --mount bash -ec '. "$TESTS/shell/all.sh"
            mount -o loop "$2.img" "$2"
            exec 8<"$2"
            after_power_off "$1" fsfreeze --unfreeze /proc/self/fd/8
            mountpoint -d "$2" >"$2.device"' disk "$host" "$SHARED/disk-$host"
    done
}

# use_disk DIRECTORY...: moves these to the container's disk, which is mounted on /mnt/disk.
use_disk() {
    local major minor directory
    IFS=: read -r major minor <"$SHARED/disk-$HOSTNAME.device"
    mknod /dev/test-disk b "$major" "$minor"
    mkdir -p /mnt/disk
    mount /dev/test-disk /mnt/disk
    for directory; do
        mkdir -p "/mnt/disk${directory%/*}"
        cp -a "$directory" "/mnt/disk$directory"
        mount --bind "/mnt/disk$directory" "$directory"
    done
}

freeze_disk() {
    test "$(findmnt -no SOURCE --mountpoint /mnt/disk)" = /dev/test-disk
    fsfreeze --freeze /mnt/disk
}
thaw_disk() { fsfreeze --unfreeze /mnt/disk; }

# Until /mnt/disk/filler is removed. The file system returns reserved blocks when it has written the data, so once is not enough.
fill_disk() {
    mountpoint -q /mnt/disk
    for _ in 1 2 3; do
        refused 'No space left' dd if=/dev/zero of=/mnt/disk/filler bs=1k oflag=append conv=notrunc
        sync -f /mnt/disk
    done
}

# set_mounts ro|rw DIRECTORY...: a new mount on top, since one with open files cannot become read-only.
set_mounts() {
    local directory
    for directory in "${@:2}"; do
        if [ "$1" = ro ]; then mount --bind -o ro "$directory" "$directory"; else umount -l "$directory"; fi
    done
}

# hang_mount DIRECTORY...: covers each with a FUSE mount that never answers, until 'signal KILL share' or a loss of power.
hang_mount() {
    [ -e /dev/fuse ] || mknod /dev/fuse c 10 229
    OUTPUT=/run/share.log background share python3 -c 'if True:
        import ctypes, os, signal, sys
        for directory in sys.argv[1:]:
            options = b"fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other" % os.open("/dev/fuse", os.O_RDWR)
            assert ctypes.CDLL(None).mount(b"share", directory.encode(), b"fuse", 0, options) == 0
        signal.pause()' "$@"
    PATIENCE=20 await grep -q "^share ${*: -1} fuse " /proc/mounts
}

# Fills the socket through which the daemon and its supervisor log to a journald that does not read, as hours of messages would.
fill_journal_socket() {
    python3 -c 'if True:
        import ctypes, os, socket, sys
        PIDFD_GETFD = 438
        log = socket.socket(fileno=ctypes.CDLL(None).syscall(PIDFD_GETFD, os.pidfd_open(int(sys.argv[1])), 2, 0))
        try:
            while True:
                log.send(b"<7>" + b"." * 4000 + b"\n", socket.MSG_DONTWAIT)
        except BlockingIOError:
            pass
        # a new socket each time, so that the queue of journald fills and not the buffer of the sender
        try:
            while True:
                with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as entry:
                    entry.sendto(b"PRIORITY=7\nMESSAGE=.\n", socket.MSG_DONTWAIT, "/run/systemd/journal/socket")
        except BlockingIOError:
            pass' "$(daemon_pid)"
}

# limit_pids HOST COUNT|max: here. Limits the processes and threads of that container's pacemaker.service. With cgroup v1, the
# container cannot use that controller, so its processes are moved to a new cgroup.
limit_pids() {
    local set=${SHARED%/shared} container unit group pid
    container=sysm${set##*-}-${1#node}
    unit=$(find /sys/fs/cgroup -ignore_readdir_race -path "*/$container-*/pacemaker.service" -print -quit)
    group=${unit:?}
    if [ ! -e "$unit/pids.max" ]; then
        group=/sys/fs/cgroup/pids/$container
        if [ ! -d "$group" ]; then
            # shellcheck disable=SC2016
            after_power_off "$1" bash -c 'for _ in {1..100}; do rmdir "$0" && break; sleep 0.1; done' "$group"
            mkdir "$group"
        fi
        # an agent may end meanwhile
        for pid in $(<"$unit/cgroup.procs"); do echo "$pid" >"$group/cgroup.procs" || test ! -e "/proc/$pid"; done
    fi
    echo "$2" >"$group/pids.max"
    echo "$group" >"$SHARED/pids-$1"
}

# has_lacked_pids HOST: here. That limit has refused a process or thread.
has_lacked_pids() { grep '^max [1-9]' "$(<"$SHARED/pids-$1")/pids.events"; }
