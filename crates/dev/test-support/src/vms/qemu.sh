#!/bin/bash
# Installs QEMU 10 or newer, so that the VMs are the same on Debian 12 and 13. Debian 12 has it in its backports.
set -euo pipefail
version=$(dpkg-query -W -f '${db:Status-Status} ${Version}' qemu-system-x86 2>/dev/null || true)
if [[ $version == 'installed '* ]] && dpkg --compare-versions "${version#* }" ge 1:10; then exit; fi

options=(-q -o DPkg::Lock::Timeout=600)
release=()
if grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
    # only these calls of apt use the backports
    sources=$(mktemp --suffix=.list)
    trap 'rm "$sources"' EXIT
    cat /etc/apt/sources.list >"$sources" 2>/dev/null || true
    if ! grep -rqs '^[^#]*bookworm-backports' /etc/apt/sources.list{,.d}; then
        printf '\ndeb http://deb.debian.org/debian bookworm-backports main\n' >>"$sources"
    fi
    options+=(-o "Dir::Etc::SourceList=$sources")
    release=(-t bookworm-backports)
fi
apt-get "${options[@]}" update
DEBIAN_FRONTEND=noninteractive apt-get "${options[@]}" install -y --no-install-recommends "${release[@]}" qemu-system-x86
