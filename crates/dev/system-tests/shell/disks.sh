# shellcheck shell=bash
# Functions of the tests of 'systole disk'.

# make_loop NAME SIZE: here. A blank loop device, which lasts as long as the test's folder.
make_loop() {
    local device
    truncate -s "$2" "$SHARED/$1.img"
    device=$(losetup --find --show "$SHARED/$1.img")
    stat -c '%Hr %Lr' "$device" >"$SHARED/$1.device"
    # a device that is detached while it is open goes away with its last user
    exec 8<"$device"
    losetup --detach "$device"
    # shellcheck disable=SC2016
    setsid bash -c 'cd /; while [ -e "$1" ]; do sleep 1; done' hold "$SHARED/$1.img" </dev/null &>/dev/null &
    exec 8<&-
}

# plug NAME PATH: gives this container the loop device under that path, also after a reboot.
plug() {
    local major minor
    read -r major minor <"$SHARED/$1.device"
    rm -f "$2"
    mknod "$2" b "$major" "$minor"
    echo "b $2 0600 - - - $major:$minor" >"/etc/tmpfiles.d/disk-${2##*/}.conf"
}

# A container has no device mapper, so LVM only writes its metadata, and a stand-in activates the volume.
without_device_mapper() {
    sed -i 's/^global {/& activation = 0/; s/^devices {/& obtain_device_list_from_udev = 0 sysfs_scan = 0/' /etc/lvm/lvm.conf
    install_agent loop-volume /usr/lib/ocf/resource.d/heartbeat/LVM-activate
}

# A service that appends each line from port 7100 to /var/lib/shop/records, and answers when that is synced.
install_shop() {
    useradd --system --uid "${1:-900}" shop
    install -m 755 "$TESTS/disks/shop.py" /usr/local/bin/shop
    printf '%s\n' '[Service]' User=shop StateDirectory=shop 'ExecStart=/usr/bin/python3 -IS /usr/local/bin/shop' \
        '[Install]' WantedBy=multi-user.target >/etc/systemd/system/shop.service
    install -d -o shop -g shop /var/lib/shop
}

# shop_writer PAUSE: a client for the directive 'writes'. It reaches the service only on its own host.
shop_writer() {
    local number answer never
    exec {never}<> <(:)
    while read -r number; do
        read -r -t "$1" -u "$never" || true
        answer=refused
        if exec 3<>/dev/tcp/127.0.0.1/7100; then
            echo "$number" >&3 && read -r -u 3 answer || answer=lost
            exec 3>&-
        fi 2>/dev/null
        echo "$answer"
    done
}

# Waits until the service of this host has stored a record.
await_shop() { touch /run/begun; await test /var/lib/shop/records -nt /run/begun; }

# fill_directory DIRECTORY: gives it what a careless copy would lose.
fill_directory() (
    cd "$1" || exit
    mkdir -p sub/empty
    head -c 3000000 /dev/urandom >sub/large
    ln sub/large hard-link
    ln -s nowhere link
    mkfifo fifo
    truncate -s 40M holes
    echo odd >$'-a name\nwith a line break'
    python3 -c 'import os; os.setxattr("holes", "user.note", b"kept"); os.setxattr(".", "user.top", b"kept")'
    chown -R shop: sub
    chmod 2750 .
)

# fingerprint DIRECTORY: all that a copy has to keep, apart from the records that the service goes on writing.
fingerprint() (
    cd "$1" || exit
    find . ! -name records ! -name '.alive-*' \( -type d -printf '%p %y %m %U %G\n' -o -printf '%p %y %m %U %G %n %s %T@ %l\n' \) | sort
    sha256sum sub/large
    test "$(stat -c %b holes)" -lt 100
    python3 -c 'import os; print(os.getxattr("holes", "user.note"), os.getxattr(".", "user.top"))'
)

# changes_nothing TEXT COMMAND...: it is refused with this text, and the configuration, the service and the unused test disks stay the same.
changes_nothing() {
    local before
    before=$(shop_state)
    refused "$@"
    diff - <(shop_state) <<<"$before"
}
shop_state() { cibadmin -Q -o configuration; systemctl show -P MainPID shop; mounted /var/lib/shop || cksum "$SHARED"/*.img; }

disk_says() { systole disk status | grep -F -- "$1"; }

# lose_power_at N/COUNT COMMAND...: stops the command when it announces that step. The script then cuts the power.
lose_power_at() {
    systemd-run -q --unit interrupted -p StandardOutput=file:/run/interrupted -p StandardError=inherit "${@:2}"
    PAUSE=0.1 HOSTS=other PATIENCE=1800 await has_announced "$1"
    systemctl kill --signal STOP interrupted
}
has_announced() { [[ -e /run/interrupted && $(</run/interrupted) == *"[$1]"* ]]; }

# add_virtual_disk SERVICE KIND [WRAPPER...]: on a VM. KIND is shared or replicated.
add_virtual_disk() {
    local options=(--device /dev/disk/by-id/virtio-shared)
    [ "$2" = shared ] || options=(--device /dev/disk/by-id/virtio-local --link node1=10.88.2.1 --link node2=10.88.2.2)
    "${@:3}" systole disk add "$1" "${options[@]}" "--$2" -y
}

# has_label KIND LABEL: the file system of the service 'shop'.
has_label() { [[ $(e2label "$([ "$1" = shared ] && echo /dev/shop_disk/data || echo /dev/drbd0)") == "$2" ]]; }

# Runs 'systole disk grow shop' until the volume has grown and the file system has not. The script then cuts the power.
lose_power_in_growth() {
    # shellcheck disable=SC2016
    hook /usr/sbin/resize2fs '[ ! -e /run/same-boot ] || { touch /run/growing; sleep 3000; }; exec $real "$@"'
    mark_boot
    sync
    systemd-run -q --unit interrupted systole disk grow shop
    await test -e /run/growing
}

# mariadb_writer PAUSE: a client for the directive 'writes'. It reaches MariaDB only on its own host.
mariadb_writer() {
    local number never
    exec {never}<> <(:)
    while read -r number; do
        read -r -t "$1" -u "$never" || true
        if [ -S /run/mysqld/mysqld.sock ] && mariadb -e "INSERT INTO shop.records VALUES ($number)" 2>/dev/null; then
            : >/run/written
            echo "ok $HOSTNAME"
        else
            echo failed
        fi
    done
}

# Waits until MariaDB on this host has stored a record.
await_mariadb() { rm -f /run/written; await test -e /run/written; }

mariadb_is_replicated() { drbd_is ds:UpToDate/UpToDate && no_fence_constraint && can_promote node1 && can_promote node2; }

# On a VM, before its first boot.
install_mariadb() { apt-get -qq install mariadb-server; systemctl disable mariadb; }

# An emulated machine spends all its time in the monitors of a disk, so they run at a fifth of their rate. DRBD's agent, which is the
# slowest, also gets more time.
slow_monitors() {
    cibadmin -Q -o resources | perl -pe 's/ interval="(9|11|20|30)s"/" interval=\"" . 5 * $1 . "s\""/e;
        s/ timeout="\w+"/ timeout="601s"/ if /<op .*id="[^"]*-drbd-/' >/run/resources.xml
    cibadmin --replace -o resources --xml-file /run/resources.xml
    settle
}
