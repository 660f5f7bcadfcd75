Requires: corosync >= 3, pacemaker-schemas, dbus, tar, glibc >= %{libc}
Requires(post): pacemaker-libs
Recommends: resource-agents, fence-agents-common
Provides: pacemaker = 2.1.5, pacemaker-cli = 2.1.5, pcmk-cluster-manager = 2.1.5, pacemaker-ticket-support = 2.0
Conflicts: pacemaker, pacemaker-cli, pacemaker-remote

%description
%{summary}. This package is untested on RPM systems.

%post
install -d -m 750 -o hacluster -g haclient /var/lib/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine
install -d -m 770 -o hacluster -g haclient /var/log/pacemaker
[ -e /var/log/pacemaker/pacemaker.log ] || install -m 660 -o hacluster -g haclient /dev/null /var/log/pacemaker/pacemaker.log
if selinuxenabled 2>/dev/null; then
    semanage fcontext -a -t cluster_exec_t /usr/bin/systole 2>/dev/null || :
    semanage port -a -t cluster_port_t -p tcp 2225 2>/dev/null || :
    restorecon /usr/bin/systole || :
fi
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
systemctl enable --quiet systole-host.service
systemctl restart systole-host.service || :
systemctl try-restart systole-console.service || :
if [ "$1" -gt 1 ]; then
    /usr/share/systole/replace-daemon
fi

%triggerin -- pacemaker-schemas
# pcs checks the tools' XML against this file, and RPM has no diversions
result=/usr/share/pacemaker/api/api-result.rng
[ -L $result ] || mv $result $result.pacemaker
ln -sf /usr/share/systole/api-result.rng $result
ln -s /usr/share/systole/schemas/*.rng /usr/share/pacemaker/ 2>/dev/null || :

%triggerin -- dlm
# DLM's own helper only works with Pacemaker's fencer
[ -L /usr/sbin/dlm_stonith ] || mv /usr/sbin/dlm_stonith /usr/sbin/dlm_stonith.pacemaker
ln -sf /usr/bin/systole /usr/sbin/dlm_stonith

%triggerpostun -- dlm
[ "$2" != 0 ] || rm -f /usr/sbin/dlm_stonith.pacemaker

%preun
[ "$1" = 0 ] || exit 0
result=/usr/share/pacemaker/api/api-result.rng
find /usr/share/pacemaker -lname '/usr/share/systole/*' -delete
for file in $result /usr/sbin/dlm_stonith; do
    [ ! -e $file.pacemaker ] || mv $file.pacemaker $file
done
[ -d /run/systemd/system ] || exit 0
systemctl stop pacemaker.service || :
systemctl disable --quiet --now systole-host.service systole-console.service || :
