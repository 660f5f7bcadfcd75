# The relations, scripts and files of a distribution's packages, as far as they affect the changeover.
Name: base
Version: %{major}.1.9
Release: 1
Summary: stand-in
License: GPL-2.0-or-later
BuildArch: noarch
Provides: /bin/sh, bash, tar, glibc = 2.99
%if %{defined suse}
Provides: dbus-1, libgnutls30
%global libs libpacemaker3
%else
Provides: dbus, gnutls, selinux-policy-targeted
%global libs pacemaker-libs
%endif
%description
%files

%install
for file in etc/sysconfig/pacemaker usr/sbin/pacemakerd usr/sbin/crm_mon usr/sbin/pcs usr/lib/ocf/resource.d/pacemaker/ping \
    usr/share/pacemaker/api/api-result.rng usr/share/pacemaker/alerts/alert_snmp.sh.sample usr/share/snmp/mibs/PCMK-MIB.txt; do
    echo '# original' | install -D -m 644 /dev/stdin %{buildroot}/$file
done
for unit in pacemaker pacemaker_remote pcsd crm_mon; do
    printf '[Install]\nWantedBy=multi-user.target\n' | install -D -m 644 /dev/stdin %{buildroot}/usr/lib/systemd/system/$unit.service
done
mkdir -p %{buildroot}/etc/pacemaker %{buildroot}/var/lib/pacemaker/cib

%package -n pacemaker
Summary: stand-in
Requires: pacemaker-cli = %{version}, corosync, resource-agents
Provides: pcmk-cluster-manager = %{version}
%description -n pacemaker
%preun -n pacemaker
[ "$1" != 0 ] || systemctl --no-reload disable pacemaker.service
%files -n pacemaker
%config(noreplace) /etc/sysconfig/pacemaker
/usr/sbin/pacemakerd
/usr/share/pacemaker/alerts
/var/lib/pacemaker
/usr/lib/systemd/system/pacemaker.service

%package -n pacemaker-remote
Summary: stand-in
Requires: pacemaker-cli = %{version}, resource-agents
Provides: pcmk-cluster-manager = %{version}
%description -n pacemaker-remote
%preun -n pacemaker-remote
[ "$1" != 0 ] || systemctl --no-reload disable pacemaker_remote.service
%files -n pacemaker-remote
%config(noreplace) /etc/sysconfig/pacemaker
/usr/lib/systemd/system/pacemaker_remote.service

%package -n pacemaker-cli
Summary: stand-in
Requires: %{libs}
%description -n pacemaker-cli
%files -n pacemaker-cli
/etc/pacemaker
/usr/sbin/crm_mon
/usr/lib/ocf/resource.d/pacemaker
/usr/lib/systemd/system/crm_mon.service
/usr/share/snmp/mibs/PCMK-MIB.txt
%if %{defined suse}
/usr/share/pacemaker/api

%package -n libpacemaker3
Summary: stand-in
%description -n libpacemaker3
%files -n libpacemaker3
%else

%package -n policycoreutils-python-utils
Summary: stand-in
%description -n policycoreutils-python-utils
%files -n policycoreutils-python-utils

%package -n pacemaker-libs
Summary: stand-in
Requires: pacemaker-schemas
%description -n pacemaker-libs
%files -n pacemaker-libs

%package -n pacemaker-schemas
Summary: stand-in
%description -n pacemaker-schemas
%files -n pacemaker-schemas
%dir /usr/share/pacemaker
/usr/share/pacemaker/api
%endif

%package -n pcs
Summary: stand-in
Requires: pcmk-cluster-manager >= %{major}, pcmk-cluster-manager < %{major}.99, pacemaker-cli >= %{major}
%{!?suse:Requires: (corosync >= 3.0 if pacemaker)}
%description -n pcs
%preun -n pcs
[ "$1" != 0 ] || systemctl --no-reload disable pcsd.service
%files -n pcs
/usr/sbin/pcs
/usr/lib/systemd/system/pcsd.service

%package -n sbd
Summary: stand-in
Requires: %{libs}
%description -n sbd
%files -n sbd

%package -n resource-agents
Summary: stand-in
%description -n resource-agents
%files -n resource-agents

%package -n corosync
Summary: stand-in
Version: %{?suse:2.4.6}%{!?suse:3.1.8}
%description -n corosync
%files -n corosync
