# shellcheck shell=bash
# A root directory with stand-ins for a distribution's packages, for dnf.sh and zypper.sh. $1 is the folder with the RPMs.
set -eEuo pipefail
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
root=$work/root
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'tail -n 40 "$work/log"; echo "FAILED in line $LINENO ${BASH_LINENO[*]}: $BASH_COMMAND"' ERR
mkdir "$work/target"
ln -s "$(realpath "$1")" "$work/target/dist"
cd "$work"

dnf() {
    command dnf -y --config="$work/dnf.conf" --installroot="$root" --releasever=9 --noplugins --nogpgcheck \
        --setopt=reposdir= --repofrompath="stand-ins,$work/repo" "$@" >log 2>&1
    if grep -Ei 'scriptlet failed|command not found|: not found|rpmsave' log; then false; fi
}
inside() { chroot "$root" "$@"; }
installed() { rpm --root "$root" -q "$@" >log; }
enabled() { inside systemctl is-enabled --quiet "$1"; }

# documented ROW: runs this package manager's command in this row of the page
documented() {
    local line
    line=$(grep -F "| $1 | \`" "$here/../../../../docs/install/installation.md" | cut -d '`' -f 2 | grep "^$(basename "$0" .sh) ")
    eval "$line"
}

# host MAJOR PACKAGE [suse]: a new host with this version of Pacemaker, and the programs that package scripts use
host() {
    rm -rf --one-file-system "$root" repo
    echo '[main]' >dnf.conf
    rpmbuild -bb -D "major $1" -D "${3:-redhat} 1" -D "_topdir $work/build" -D "_dbpath $work/db" -D "_rpmdir $work/repo" "$here/stand-ins.spec" >log 2>&1
    createrepo_c repo >log
    mkdir -p "$root"/{usr/{bin,lib,lib64},etc,dev,run,tmp}
    ln -s usr/{bin,lib,lib64} "$root"
    mknod -m 666 "$root/dev/null" c 1 3
    local programs=(/usr/bin/{sh,bash,cat,chmod,cp,dirname,find,grep,install,ln,mkdir,mv,rm,systemctl,touch})
    cp "${programs[@]}" "$root/usr/bin"
    # apt-get needs libgcc and libm, as Systole does
    ldd "${programs[@]}" /usr/bin/apt-get | grep -oP '\s\K/\S+' | sort -u | xargs -I{} install -D {} "$root{}"
    # the parts of glibc that only a portable build links to
    ldconfig -p | grep -oP '=> \K\S+/lib(dl|pthread)\.so\.\d$' | xargs -I{} install -D {} "$root{}"
    printf 'root:x:0:0::/:\nhacluster:x:189:189::/:\n' >"$root/etc/passwd"
    printf 'root:x:0:\nhaclient:x:189:\n' >"$root/etc/group"
    [ "${3-}" != suse ] || install -D /dev/null "$root/etc/pam.d/common-auth"
    dnf install base "$2" pcs sbd
    echo PCMK_debug=yes >"$root/etc/sysconfig/pacemaker"
}

# selinux STATUS: SELinux is on. Its tools note their calls, semanage lists the rule of release 0.3.0, and it and semodule exit with STATUS.
selinux() {
    local tool
    for tool in selinuxenabled semanage semodule restorecon; do
        printf '#!/bin/sh\necho %s "$@" >>/calls\n' $tool | install /dev/stdin "$root/usr/bin/$tool"
    done
    printf '%s\n' 'echo "/usr/bin/systole all files system_u:object_r:cluster_exec_t:s0"' "exit $1" >>"$root/usr/bin/semanage"
    echo "exit $1" >>"$root/usr/bin/semodule"
}

# separate DAEMON: it does not share its file, and thus its label, with the tools
separate() {
    inside "$1" --version >log
    inside bash -c "[ ! $1 -ef /usr/sbin/crm_mon ] && [ /usr/sbin/crm_mon -ef /usr/bin/systole ]"
}

handed_over() {
    grep -q original "$root/usr/share/snmp/mibs/PCMK-MIB.txt"
    test -f "$root/usr/lib/systemd/system/crm_mon.service"
    installed sbd resource-agents
    grep -qx PCMK_debug=yes "$root/etc/sysconfig/pacemaker"
    test "$(stat -c %g:%a "$root/etc/pacemaker")" = 189:750
    inside crm_mon --version >log
    for agent in ClusterMon Dummy HealthCPU HealthIOWait HealthSMART Stateful SysInfo attribute ifspeed ping; do
        inside /usr/lib/ocf/resource.d/pacemaker/$agent meta-data >log
        grep -q "<resource-agent name=\"$agent\"" log
    done
}
