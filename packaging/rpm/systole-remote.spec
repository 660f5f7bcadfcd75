%global unit pacemaker_remote.service
%global is_node 1
Requires: pacemaker-schemas, pacemaker-libs, resource-agents, bash, gnutls, glibc >= %{libc}
Requires(pre): pacemaker-libs
Recommends: dbus
Provides: pacemaker-remote = 2.1.5, pacemaker-cli = 2.1.5, pcmk-cluster-manager = 2.1.5
Provides: pacemaker-remote = 3.0.0, pacemaker-cli = 3.0.0, pcmk-cluster-manager = 3.0.0
Conflicts: systole, pacemaker, pacemaker-cli, pacemaker-remote

%preun
[ "$1" = 0 ] || exit 0
[ ! -d /run/systemd/system ] || systemctl stop %{unit} systole-host.service systole-console.service || :
systemctl disable --quiet systole-host.service systole-console.service || :
