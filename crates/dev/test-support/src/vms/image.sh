#!/bin/bash
# Makes what virtual machines boot from: base.raw, vmlinux, initrd.img and root's ssh key.
# Arguments: the Debian release, a new folder. Any change of this file makes a new image.
set -eu
suite=$1 out=$2 root=$2/root
packages="linux-image-amd64 systemd-sysv udev dbus openssh-server iproute2 procps psmisc bzip2 xz-utils corosync pacemaker-common resource-agents
    pacemaker-resource-agents python3 netbase iputils-arping libpam-runtime sbd corosync-qdevice corosync-qnetd
    dlm-controld gfs2-utils lvm2 lvm2-lockd drbd-utils nfs-kernel-server fence-agents libpacemaker1"
# The machines have no uplink, so what tests install later waits in apt's cache.
cached="pacemaker pacemaker-cli-utils pcs ocfs2-tools postgresql mariadb-server"

echo "  installing Debian's base system"
mkdir "$out"
debootstrap --variant=minbase "$suite" "$root" >"$out/log" || { tail "$out/log"; exit 1; }

echo "  installing the kernel and the cluster's packages"
printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/tests"
printf 'APT::Install-Recommends "false";\nAPT::Get::Assume-Yes "true";\n' >"$root/etc/apt/apt.conf.d/90tests"
mkdir -p "$root/etc/initramfs-tools/conf.d"
printf 'MODULES=list\nRESUME=none\n' >"$root/etc/initramfs-tools/conf.d/tests"
# without /sys, so that the packages' scripts do not see this machine's disks
DEBIAN_FRONTEND=noninteractive LC_ALL=C unshare -mpf --mount-proc="$root/proc" chroot "$root" sh -ec "
    apt-get install ${packages//$'\n'/}
    apt-get clean
    apt-get install --download-only $cached
    systemctl disable corosync corosync-qdevice corosync-qnetd sbd dlm lvmlockd lvmlocks nfs-server nfs-blkmap nfs-client.target
    rm -f /etc/systemd/system/*.wants/rpcbind.service" &>"$out/log" || { tail "$out/log"; exit 1; }
rm "$root/usr/sbin/policy-rc.d" "$root/etc/hostname"
: >"$root/etc/resolv.conf"
: >"$root/etc/machine-id"

# Emulated processes are expensive, so the boot is minimal. fstab and init scripts have no effect; drivers go into /etc/modules.
etc=$root/etc/systemd
mkdir -p "$etc/system-generators" "$etc/system/systemd-udev-trigger.service.d"
for name in "$root"/lib/systemd/system-generators/*; do ln -sf /dev/null "$etc/system-generators/${name##*/}"; done
for name in {getty,timers}.target modprobe@{drm,efi_pstore,fuse,loop}.service {dev-hugepages,dev-mqueue,sys-kernel-tracing}.mount \
    {e2scrub_reap,logd,lvm2-monitor,systemd-{binfmt,pstore,random-seed,sysusers,update-utmp,update-utmp-runlevel}}.service; do
    ln -sf /dev/null "$etc/system/$name"
done
# A reload of systemd takes seconds. It is faster with fewer units, and init scripts would cause two more for each 'enable'.
rm -f "$root"/etc/init.d/{corosync*,sbd,dlm} "$etc"/system/{getty,timers}.target.wants/*
unused='logind|getty|apt-daily|dpkg-db|e2scrub|fstrim|initrd|rescue|emergency|ask-password|pcrphase|repart|firstboot|sysext|networkd|fsck|binfmt'
unused+='|hibernate|suspend|sleep|cryptsetup|integritysetup|veritysetup|initctl|kernel-debug|fuse|utmp|runlevel|user-sessions|machine-id'
find "$root/lib/systemd/system" -regextype egrep -regex ".*/[^/]*($unused|login1)[^/]*" -prune -exec rm -r {} +
rm "$root/usr/share/dbus-1/system-services/org.freedesktop.login1.service"
printf '[Service]\nExecStart=\nExecStart=udevadm trigger --action=add --subsystem-match=block\n' \
    >"$etc/system/systemd-udev-trigger.service.d/tests.conf"
printf '%s\n' i6300esb virtio_rng >"$root/etc/modules"
printf '[Manager]\nDefaultTimeoutStartSec=300\n' >"$etc/system.conf"

ssh-keygen -q -t ed25519 -N '' -C tests -f "$out/key"
install -D -m 600 "$out/key.pub" "$root/root/.ssh/authorized_keys"
echo 'UsePAM no' >"$root/etc/ssh/sshd_config.d/tests.conf"
{ echo 127.0.0.1 localhost; for n in {1..9}; do echo "10.88.1.$n node$n"; done; } >"$root/etc/hosts"
cat >"$etc/system/addresses.service" <<'END'
[Unit]
Wants=network.target
Before=network.target network-online.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'modprobe virtio_net; n=%H; for i in 0 1 2; do ip address add 10.88.$$i.$${n#node}/24 dev eth$$i; ip link set eth$$i up; done'
END
ln -s ../addresses.service "$etc/system/multi-user.target.wants/"

echo "  writing the disk"
# Debian's initramfs would take a third of each boot. This one only mounts the disk.
chroot "$root" bash -e >"$out/initrd.img" <<'END'
cd "$(mktemp -d)"
mkdir dev root
ln -s usr/lib lib
modules=$(modprobe -aDS "$(ls /lib/modules)" virtio_pci virtio_blk ext4 | awk '/^insmod/ && !/intel/ && !seen[$2]++ { print "/usr" $2 }')
cp --parents /usr/lib/klibc-*.so /usr/lib/klibc/bin/{sh,insmod,mount,run-init} $modules .
find . -name '*.xz' -exec unxz {} +
echo "#!/usr/lib/klibc/bin/sh
PATH=/usr/lib/klibc/bin
$(printf 'insmod %s\n' ${modules//.xz/})
mount -t devtmpfs dev /dev
mount -t ext4 /dev/vda /root
exec run-init /root /sbin/init" >init
chmod +x init
find . | cpio --quiet -o -H newc
END
# The kernel is unpacked once here, and not at each boot. One that is not compressed with xz boots as it is.
offset=$(LC_ALL=C grep -abo $'\xfd7zXZ' "$root/vmlinuz" | head -n 1 | cut -d: -f1)
tail -c "+$((offset + 1))" "$root/vmlinuz" | xz -dc --single-stream >"$out/vmlinux" || cp -L "$root/vmlinuz" "$out/vmlinux"
mke2fs -q -t ext4 -d "$root" "$out/base.raw" 4G
rm -rf --one-file-system "$root"
