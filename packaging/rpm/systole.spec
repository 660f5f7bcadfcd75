%global unit pacemaker.service
%global is_node 1
%global output_schemas /usr/share/pacemaker/api/api-result.rng /usr/share/pacemaker/crm_mon.rng
# where there are two names, the second is SUSE's
Requires: corosync >= 2.4, (pacemaker-libs or libpacemaker3), resource-agents, bash, (dbus or dbus-1), tar, glibc >= %{libc}
# it creates the user hacluster, and requires the schemas where they are a package
Requires(pre): (pacemaker-libs or libpacemaker3)
Requires(post): (policycoreutils-python-utils if selinux-policy-targeted)
Recommends: (fence-agents-common or fence-agents), (gnutls or libgnutls30), logrotate
# pcs 0.10 and 0.11 require Pacemaker 2, and 0.12 requires 3
Provides: pacemaker = 2.1.5, pacemaker-cli = 2.1.5, pcmk-cluster-manager = 2.1.5, pacemaker-ticket-support = 2.0
Provides: pacemaker = 3.0.0, pacemaker-cli = 3.0.0, pcmk-cluster-manager = 3.0.0
# for the stand-ins
Provides: systole-manager
Conflicts: pacemaker < 1:0, pacemaker-cli < 1:0, pacemaker-remote < 1:0

%triggerin -- pacemaker-schemas
# pcs checks the tools' XML against these files, and RPM has no diversions
for file in %{output_schemas}; do
    [ -e $file ] || continue
    [ -L $file ] || mv $file $file.pacemaker
    ln -sf /usr/share/systole/${file##*/} $file
done
ln -s /usr/share/systole/schemas/*.rng /usr/share/pacemaker/ 2>/dev/null || :

%triggerin -- dlm, libdlm
[ -e /usr/sbin/dlm_stonith ] || exit 0
# DLM's own helper only works with Pacemaker's fencer
[ -L /usr/sbin/dlm_stonith ] || mv /usr/sbin/dlm_stonith /usr/sbin/dlm_stonith.pacemaker
ln -sf /usr/bin/systole /usr/sbin/dlm_stonith

%triggerpostun -- dlm, libdlm
[ "$2" != 0 ] || rm -f /usr/sbin/dlm_stonith.pacemaker

%preun
[ "$1" = 0 ] || exit 0
[ ! -d /run/systemd/system ] || systemctl stop %{unit} systole-host.service systole-console.service || :
systemctl disable --quiet systole-host.service systole-console.service || :
/usr/share/systole/name-sockets
# if systole-remote replaces this package, it has just loaded the same module
[ -e /run/systole-remote.new ] || /usr/share/systole/selinux-labels remove
find /usr/share/pacemaker -lname '/usr/share/systole/*' -delete
for file in %{output_schemas} /usr/sbin/dlm_stonith; do
    [ ! -e $file.pacemaker ] || mv $file.pacemaker $file
done
