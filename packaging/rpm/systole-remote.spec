%global unit pacemaker_remote.service
%global is_node 1
Requires: (pacemaker-libs or libpacemaker3), resource-agents, bash, (gnutls or libgnutls30), glibc >= %{libc}
Requires(pre): (pacemaker-libs or libpacemaker3)
Requires(post): (policycoreutils-python-utils if selinux-policy-targeted)
Recommends: (dbus or dbus-1), logrotate
Provides: pacemaker-remote = 2.1.5, pacemaker-cli = 2.1.5, pcmk-cluster-manager = 2.1.5
Provides: pacemaker-remote = 3.0.0, pacemaker-cli = 3.0.0, pcmk-cluster-manager = 3.0.0
# for the stand-ins
Provides: systole-manager
Conflicts: systole, pacemaker < 1:0, pacemaker-cli < 1:0, pacemaker-remote < 1:0

%preun
[ "$1" = 0 ] || exit 0
[ ! -d /run/systemd/system ] || systemctl stop %{unit} systole-host.service systole-console.service || :
systemctl disable --quiet systole-host.service systole-console.service || :
# if systole replaces this package, it has just loaded the same module
[ -e /run/systole.new ] || /usr/share/systole/selinux-labels remove
