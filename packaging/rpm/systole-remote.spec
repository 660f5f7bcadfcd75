Requires: pacemaker-schemas, gnutls, glibc >= %{libc}
Requires(post): pacemaker-libs
Recommends: resource-agents, dbus
Provides: pacemaker-remote = 2.1.5, pacemaker-cli = 2.1.5, pcmk-cluster-manager = 2.1.5
Conflicts: systole, pacemaker, pacemaker-cli, pacemaker-remote

%description
%{summary}. This package is untested on RPM systems.

%post
install -d -m 750 -o hacluster -g haclient /var/lib/pacemaker
if selinuxenabled 2>/dev/null; then
    semanage fcontext -a -t cluster_exec_t /usr/bin/systole 2>/dev/null || :
    semanage port -a -t cluster_port_t -p tcp 2225 2>/dev/null || :
    restorecon /usr/bin/systole || :
fi
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
systemctl enable --quiet systole-host.service
systemctl restart systole-host.service || :

%preun
[ "$1" = 0 ] && [ -d /run/systemd/system ] || exit 0
systemctl stop pacemaker_remote.service || :
systemctl disable --quiet --now systole-host.service || :
