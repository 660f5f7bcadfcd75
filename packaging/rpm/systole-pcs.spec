%global unit pcsd.service
Requires: (systole or systole-remote)
Provides: pcs = 0.11.5
Conflicts: pcs, pcs-snmp

%preun
[ "$1" = 0 ] || exit 0
# the original pcs cannot use this copy
! grep -qs '"generator": "systole"' /var/lib/pcsd/known-hosts || rm /var/lib/pcsd/known-hosts
[ ! -d /run/systemd/system ] || systemctl stop %{unit} || :
