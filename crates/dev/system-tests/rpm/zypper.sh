#!/bin/bash
# zypper.sh FOLDER: runs the zypper commands of docs/install/installation.md with the RPMs in FOLDER, as dnf.sh does. Needs root.
# shellcheck source=crates/dev/system-tests/rpm/root.sh
. "$(dirname "$0")/root.sh"

zypper() {
    command zypper --non-interactive --no-gpg-checks --root "$root" "$@" >log 2>&1
    if grep -Ei 'script(let)? failed|command not found|: not found' log; then false; fi
}

# suse PACKAGE UNIT...: a new host that starts these units at boot
suse() {
    host 2 "$1" suse
    zypper addrepo --no-gpgcheck "$work/repo" stand-ins
    [ $# = 1 ] || inside systemctl enable --quiet "${@:2}"
}

suse pacemaker pacemaker
documented 'cluster node'
handed_over; installed systole pacemaker pcs; enabled pacemaker; enabled systole-host
grep -q original "$root/usr/share/pacemaker/alerts/alert_snmp.sh.sample"
test -f "$root/usr/share/pacemaker/api/api-result.rng"
zypper install pacemaker pacemaker-cli
grep -q 'Nothing to do' log
echo '  ok: the settings, the files and the start at boot are kept'

documented 'back to Pacemaker'
installed pacemaker-2.1.9 pacemaker-cli-2.1.9 pcs sbd
test ! -e "$root/usr/bin/systole"
grep -q original "$root/usr/sbin/pacemakerd"
grep -qx PCMK_debug=yes "$root/etc/sysconfig/pacemaker"
enabled pacemaker
echo '  ok: back to Pacemaker'

suse pacemaker
documented 'cluster node'
handed_over; test ! -L "$root/etc/systemd/system/multi-user.target.wants/pacemaker.service"
echo '  ok: a node that does not start at boot'

suse pacemaker-remote pacemaker_remote
documented 'remote node'
handed_over; enabled pacemaker_remote
echo '  ok: a remote node'

suse pacemaker pacemaker
zypper install --force-resolution --allow-unsigned-rpm ./target/dist/systole-[0-9]*.rpm
enabled pacemaker || grep -q 'does not start at boot' log
grep -qx PCMK_debug=yes "$root/etc/sysconfig/pacemaker"
echo '  ok: without the stand-ins the settings are kept, and the lost start at boot is reported'
