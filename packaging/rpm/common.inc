
%description
%{summary}.

%pre
[ "$1" = 1 ] || exit 0
# The package that this one replaces is removed later in the transaction, and disables the unit then.
rm -f /run/%{name}.enable
[ ! -L /etc/systemd/system/multi-user.target.wants/%{unit} ] || touch /run/%{name}.enable
# Stop it while its own tools are there: agents need them.
if [ -d /run/systemd/system ] && systemctl is-active --quiet %{unit}; then
    echo "%{name}: stopping %{unit}, and waiting for its resources"
    systemctl stop %{unit} || :
fi

%posttrans
if [ -e /run/%{name}.enable ]; then
    systemctl enable --quiet %{unit} || echo "%{name}: run 'systemctl enable %{unit}'"
    rm /run/%{name}.enable
fi

%postun
link=/etc/systemd/system/multi-user.target.wants/%{unit}
[ -e $link ] || rm -f $link
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%install
# from Debian's layout to that of RPM systems
list=$PWD/files
mkdir -p %{buildroot}/usr/lib %{buildroot}/usr/libexec
cp -a %{tree}/. %{buildroot}
cd %{buildroot}
cp -a lib/. usr/lib/
rm -rf lib DEBIAN etc/apt
[ ! -d usr/lib/pacemaker ] || mv usr/lib/pacemaker usr/libexec/
%if %{defined is_node}
sed -i 's/^@include common-\(.*\)/\1 include password-auth/' etc/pam.d/systole
# what Debian keeps in pacemaker-common and pacemaker-resource-agents
mkdir -p etc/logrotate.d etc/pacemaker var/lib/pacemaker/blackbox var/lib/pacemaker/cib var/lib/pacemaker/cores var/lib/pacemaker/pengine var/log/pacemaker/bundles
agents='%{checkout}/agents/ocf/resource.d/pacemaker'
install -D -m 755 -t usr/lib/ocf/resource.d/pacemaker "$agents"/*
install -m 644 -t usr/lib/ocf/resource.d/pacemaker "$agents"/.common.sh
printf '/var/log/pacemaker/pacemaker.log {\n weekly\n rotate 52\n maxsize 100M\n compress\n copytruncate\n missingok\n su hacluster haclient\n}\n' >etc/logrotate.d/systole
%endif
find . ! -type d | sed -e 's/^\.//' -e 's|^/etc/|%%config(noreplace) &|' >"$list"
# other directories belong to other packages
find . -type d \( -path './usr/*/systole*' -o -path './usr/*/pacemaker' \) | sed 's/^\./%%dir /' >>"$list"

%files -f files
%defattr(-,root,root)
%if %{defined is_node}
# as long as a package owns it, the removal of Pacemaker does not rename it
%ghost %config(noreplace) %attr(644,root,root) /etc/sysconfig/pacemaker
%dir %attr(750,root,haclient) /etc/pacemaker
%attr(750,hacluster,haclient) /var/lib/pacemaker
%attr(770,hacluster,haclient) /var/log/pacemaker

%post
[ -e /var/log/pacemaker/pacemaker.log ] || install -m 660 -o hacluster -g haclient /dev/null /var/log/pacemaker/pacemaker.log
if selinuxenabled 2>/dev/null; then
    semanage fcontext -a -t cluster_exec_t /usr/bin/systole 2>/dev/null || :
    semanage port -a -t cluster_port_t -p tcp 2225 2>/dev/null || :
    restorecon /usr/bin/systole || :
fi
# releases up to 0.3.0 closed it to all but root, and their remote daemon keeps running
[ ! -d /run/systole ] || chmod 755 /run/systole
[ "$1" != 1 ] || systemctl enable --quiet systole-host.service || :
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
# it reads how long the cluster may delay a shutdown
systemctl kill --signal=HUP systemd-logind.service 2>/dev/null || :
if [ "$1" = 1 ]; then
    systemctl start systole-host.service || :
else
    systemctl try-restart systole-host.service systole-console.service || :
    [ ! -x /usr/share/systole/replace-daemon ] || /usr/share/systole/replace-daemon
fi
%endif
