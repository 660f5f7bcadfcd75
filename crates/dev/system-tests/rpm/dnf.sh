#!/bin/bash
# dnf.sh FOLDER: runs the dnf commands of docs/install/installation.md with the RPMs in FOLDER, in a root where no systemd runs. Needs root.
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

# documented ROW: runs the command in this row of the page
documented() {
    local line
    line=$(grep -F "| $1 | \`dnf " "$here/../../../../docs/install/installation.md" | cut -d '`' -f 2)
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
    local programs=(/usr/bin/{sh,bash,cat,chmod,cp,find,grep,install,ln,mkdir,mv,rm,systemctl,touch})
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

# selinux STATUS: SELinux is on. Its tools note their calls, and semanage lists the rule of release 0.3.0 and exits with STATUS.
selinux() {
    local tool
    for tool in selinuxenabled semanage restorecon; do
        printf '#!/bin/sh\necho %s "$@" >>/calls\n' $tool | install /dev/stdin "$root/usr/bin/$tool"
    done
    printf '%s\n' 'echo "/usr/bin/systole all files system_u:object_r:cluster_exec_t:s0"' "exit $1" >>"$root/usr/bin/semanage"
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

host 2 pacemaker
inside systemctl enable --quiet pacemaker pcsd
selinux 0
documented 'cluster node'
handed_over; installed pcs corosync; enabled pacemaker; enabled systole-host
grep -q original "$root/usr/share/pacemaker/alerts/alert_snmp.sh.sample"
grep -qx 'auth include password-auth' "$root/etc/pam.d/systole"
echo '  ok: from Pacemaker 2, with settings, agents, pcs, sbd and the start at boot'

installed policycoreutils-python-utils
separate /usr/sbin/pacemakerd
inside bash -c '[ /usr/sbin/pacemakerd -ef /usr/libexec/systole/systole ]'
grep -qx 'semanage fcontext -a -t cluster_exec_t /usr/libexec/systole/systole' "$root/calls"
grep -qx 'restorecon /usr/libexec/systole/systole' "$root/calls"
grep -qx 'semanage fcontext -d /usr/bin/systole' "$root/calls"
echo '  ok: only the daemon gets the SELinux label'

inside systemctl disable --quiet systole-host
# as release 0.3.0 left it
mkdir -m 750 "$root/run/systole"
echo '# edited' >>"$root/etc/pam.d/systole"
selinux 1
dnf reinstall ./target/dist/systole-[0-9]*.rpm
grep -q "semanage fcontext -a .* failed" log
grep -q edited "$root/etc/pam.d/systole"
test "$(stat -c %a "$root/run/systole")" = 755
handed_over; enabled pacemaker; test ! -L "$root/etc/systemd/system/multi-user.target.wants/systole-host.service"
documented "Systole's pcs"
enabled pcsd; test -L "$root/usr/sbin/pcs"
grep -o 'excludepkgs=[a-z,-]*' "$here/../../../../docs/install/installation.md" >>dnf.conf
dnf install pacemaker pacemaker-cli pcs
grep -q 'Nothing to do' log
echo "  ok: reinstallation, Systole's pcs, and a request for the old names"

echo '[main]' >dnf.conf
documented 'back to Pacemaker'
installed pacemaker pacemaker-cli pcs sbd
grep -qx PCMK_debug=yes "$root/etc/sysconfig/pacemaker"
grep -q original "$root/usr/share/pacemaker/api/api-result.rng"
left=$(find "$root"/{usr,etc} -name '*systole*' -o -lname '*systole*')
test -z "$left"
echo '  ok: back to Pacemaker'

host 3 pacemaker
documented 'cluster node'
handed_over; installed pcs; test ! -L "$root/etc/systemd/system/multi-user.target.wants/pacemaker.service"
dnf remove systole
grep -qx PCMK_debug=yes "$root/etc/sysconfig/pacemaker"
echo '  ok: from Pacemaker 3 on a node that does not start at boot, and removal'

host 2 pacemaker-remote
inside systemctl enable --quiet pacemaker_remote
documented 'remote node'
handed_over; installed pcs; enabled pacemaker_remote
separate /usr/sbin/pacemaker-remoted
echo '  ok: a remote node'

host 2 pacemaker suse
documented 'cluster node'
handed_over; installed libpacemaker3 corosync-2.4.6
grep -qx 'auth include common-auth' "$root/etc/pam.d/systole"
test -f "$root/usr/share/pacemaker/api/api-result.rng"
echo "  ok: with SUSE's package names and Corosync 2"
