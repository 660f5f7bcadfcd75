
%install
# from Debian's layout to that of RPM systems
list=$PWD/files
mkdir -p %{buildroot}/usr/lib %{buildroot}/usr/libexec
cp -a %{tree}/. %{buildroot}
cd %{buildroot}
cp -a lib/. usr/lib/
rm -r lib DEBIAN etc/apt
[ ! -d usr/lib/pacemaker ] || mv usr/lib/pacemaker usr/libexec/
[ ! -f etc/pam.d/systole ] || sed -i 's/^@include common-\(.*\)/\1 include password-auth/' etc/pam.d/systole
if [ -f usr/lib/systemd/system/pacemaker.service ]; then
    mkdir -p etc/logrotate.d
    printf '/var/log/pacemaker/pacemaker.log {\n weekly\n rotate 52\n maxsize 100M\n compress\n copytruncate\n missingok\n su hacluster haclient\n}\n' >etc/logrotate.d/systole
fi
# shared directories belong to other packages
find . ! -type d | sed -e 's/^\.//' -e 's|^/etc/|%%config(noreplace) &|' >"$list"

%files -f files
%defattr(-,root,root)
