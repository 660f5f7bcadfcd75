#!/bin/bash
# dnf.sh FOLDER: runs the dnf commands of docs/install/installation.md with the RPMs in FOLDER, in a root where no systemd runs. Needs root.
# shellcheck source=crates/dev/system-tests/rpm/root.sh
. "$(dirname "$0")/root.sh"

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
grep -qx 'semodule -X 200 -i /usr/share/systole/systole.cil' "$root/calls"
test -s "$root/usr/share/systole/systole.cil"
grep -qx 'restorecon -R -i /run/systole /var/lib/systole' "$root/calls"
echo '  ok: the SELinux module is loaded, and only the daemon gets the label'

inside systemctl disable --quiet systole-host
# as release 0.3.0 left it
mkdir -m 750 "$root/run/systole"
echo '# edited' >>"$root/etc/pam.d/systole"
selinux 1
dnf reinstall ./target/dist/systole-[0-9]*.rpm
grep -q "semanage fcontext -a .* failed" log
grep -q "semodule .* failed" log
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
mkdir -p "$root/var/lib/pacemaker/cib"
printf '<primitive id="%s" class="systemd" type="%s"/>\n' db-socket db.socket web web >"$root/var/lib/pacemaker/cib/cib.xml"
documented 'back to Pacemaker'
test "$(grep -o 'pcs resource delete .*' log)" = 'pcs resource delete db-socket'
installed pacemaker pacemaker-cli pcs sbd
grep -qx PCMK_debug=yes "$root/etc/sysconfig/pacemaker"
grep -q original "$root/usr/share/pacemaker/api/api-result.rng"
left=$(find "$root"/{usr,etc} -name '*systole*' -o -lname '*systole*')
test -z "$left"
grep -qx 'semodule -X 200 -r systole' "$root/calls"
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

selinux 0
documented 'cluster node'
documented 'remote node'
test "$(grep ^semodule "$root/calls" | cut -d ' ' -f 4 | xargs)" = '-i -i'
echo '  ok: the SELinux module stays when a host changes its role'

host 2 pacemaker suse
documented 'cluster node'
handed_over; installed libpacemaker3 corosync-2.4.6
grep -qx 'auth include common-auth' "$root/etc/pam.d/systole"
test -f "$root/usr/share/pacemaker/api/api-result.rng"
echo "  ok: with SUSE's package names and Corosync 2"

host 2 pacemaker
inside systemctl enable --quiet pacemaker
documented 'cluster node'
dnf install ./target/dist/pacemaker-[0-9]*.rpm
handed_over; installed pacemaker systole; enabled pacemaker
rpm --root "$root" -e pacemaker
documented 'back to Pacemaker'
installed pacemaker-2.1.9
echo '  ok: the stand-in pacemaker can be added and removed'
