
%description
%{summary}.

%pre
[ "$1" = 1 ] || exit 0
# The package that this one replaces is removed later in the transaction, and disables the unit then.
rm -f /run/%{name}.enable
touch /run/%{name}.new
[ ! -L /etc/systemd/system/multi-user.target.wants/%{unit} ] || touch /run/%{name}.enable
%if %{defined is_node}
# It also takes along files that alert agents and resources use. They are put back afterwards.
rm -rf /run/%{name}.kept
for file in /usr/share/snmp/mibs/PCMK-MIB.txt /usr/share/pacemaker/alerts/* /usr/lib/systemd/system/crm_mon.service \
    /etc/sysconfig/crm_mon /usr/lib/ocf/resource.d/pacemaker/NodeUtilization; do
    [ ! -f "$file" ] || { mkdir -p "/run/%{name}.kept${file%%/*}" && cp -p "$file" "/run/%{name}.kept$file"; }
done
[ ! -L /etc/systemd/system/multi-user.target.wants/crm_mon.service ] ||
    echo "%{name}: afterwards, run 'systemctl enable --now crm_mon'"
%endif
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
%if %{defined is_node}
if [ -d /run/%{name}.kept ]; then
    find /run/%{name}.kept -type f -printf '/%%P\n' | while read -r file; do
        [ -e "$file" ] || { mkdir -p "${file%%/*}" && cp -p "/run/%{name}.kept$file" "$file"; }
    done
    rm -r /run/%{name}.kept
    [ ! -d /run/systemd/system ] || systemctl daemon-reload || :
fi
# Earlier service packs of SLES 15 have the schemas in pacemaker-cli, and crmsh needs them
[ -e /usr/share/pacemaker/api/api-result.rng ] || systole install-schemas /usr/share/pacemaker >/dev/null
if [ -e /run/%{name}.new ] && [ ! -L /etc/systemd/system/multi-user.target.wants/%{unit} ]; then
    echo "%{name}: this node does not start at boot; 'systemctl enable %{unit}' changes that"
fi
%endif
rm -f /run/%{name}.new

%postun
link=/etc/systemd/system/multi-user.target.wants/%{unit}
# on the way back, zypper replaces the stand-ins with Pacemaker only after this
[ -e $link ] || [ -d /usr/share/systole-stand-ins ] || rm -f $link
# guards of units, whose target has gone with the package
find /etc/systemd/system -name zz-systole-guard.conf -xtype l -delete 2>/dev/null || true
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%install
# from Debian's layout to that of RPM systems
list=$PWD/files
mkdir -p %{buildroot}/usr/lib %{buildroot}/usr/libexec
cp -a %{tree}/. %{buildroot}
cd %{buildroot}
cp -a lib/. usr/lib/
rm -rf lib DEBIAN etc/apt usr/lib/python3
[ ! -d usr/lib/pacemaker ] || mv usr/lib/pacemaker usr/libexec/
%if %{defined is_node}
# it depends on the distribution, and is written at the installation
rm etc/pam.d/systole
# SELinux needs different labels for the daemon and the tools, so they cannot share a file
if [ -e usr/sbin/pacemaker-remoted ]; then
    rm usr/sbin/pacemaker-remoted
    cp -p usr/bin/systole usr/sbin/pacemaker-remoted
else
    install -D usr/bin/systole usr/libexec/systole/systole
    ln -sf ../libexec/systole/systole usr/sbin/pacemakerd
fi
install -D -t usr/share/systole '%{checkout}/packaging/rpm/selinux-labels'
install -m 644 -t usr/share/systole '%{checkout}/packaging/rpm/systole.cil'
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
%ghost %attr(644,root,root) /etc/pam.d/systole
%dir %attr(750,root,haclient) /etc/pacemaker
%attr(750,hacluster,haclient) /var/lib/pacemaker
%attr(770,hacluster,haclient) /var/log/pacemaker

%post
# without the stand-ins, zypper has removed Pacemaker by now
if [ "$1" = 1 ] && [ ! -e /etc/sysconfig/pacemaker ] && [ -n "$(find /etc/sysconfig/pacemaker.rpmsave -cmin -60 2>/dev/null)" ]; then
    mv /etc/sysconfig/pacemaker.rpmsave /etc/sysconfig/pacemaker
fi
[ -e /var/log/pacemaker/pacemaker.log ] || install -m 660 -o hacluster -g haclient /dev/null /var/log/pacemaker/pacemaker.log
if [ ! -e /etc/pam.d/systole ]; then
    mkdir -p /etc/pam.d
    if [ -e /etc/pam.d/common-auth ] || [ -e /usr/lib/pam.d/common-auth ]; then
        printf 'auth include common-auth\naccount include common-account\n'
    else
        printf 'auth include password-auth\naccount include password-auth\n'
    fi >/etc/pam.d/systole
fi
# it reports its own failure, and the rest must be done all the same
/usr/share/systole/selinux-labels || :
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
