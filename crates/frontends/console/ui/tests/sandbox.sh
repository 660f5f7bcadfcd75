#!/bin/sh
# Runs a command in namespaces of its own: only loopback, made-up users, and no process outlives it.
# SYSTOLE names the program. Inside, SANDBOX is a folder that goes with it.
set -eu

if [ $$ != 1 ]; then
    SANDBOX=$(mktemp -d)
    export SANDBOX
    trap 'rmdir "$SANDBOX"' EXIT
    trap 'exit 130' INT TERM
    # as real root the console is started as nobody
    if [ "$(id -u)" = 0 ]; then user=; export CONSOLE_UID=65534; else user=--map-root-user; fi
    setpriv --pdeathsig KILL unshare $user --mount --net --pid --mount-proc --kill-child "$0" "$@"
    exit
fi

trap 'exit 130' INT TERM
PATH=$PATH:/usr/sbin:/sbin ip link set lo up
mount -t tmpfs -o mode=1777 sandbox "$SANDBOX"
mkdir "$SANDBOX/pam.d"
cp "$SYSTOLE" "$SANDBOX/systole"
export SYSTOLE="$SANDBOX/systole" TMPDIR="$SANDBOX" HOME="$SANDBOX"

# alice and bob are in haclient, carol is not; the password of all is "correct horse"
hash='$6$console$Hz.vrZdBhyGJwS2kdBwlzL8BUJ9lGO3tm5EggM5AoJAWzEscrz1yXe8qEj8S.mk8bHzmcMiBA/vkOBCfjkrN2/'
for entry in root:0 alice:2001 bob:2002 carol:2003 nobody:65534; do
    echo "${entry%:*}:x:${entry#*:}:${entry#*:}::/:/bin/sh" >> "$SANDBOX/passwd"
    echo "${entry%:*}:$hash:20000::::::" >> "$SANDBOX/shadow"
done
printf 'root:x:0:\nhaclient:x:2000:alice,bob\n' > "$SANDBOX/group"
printf 'auth required pam_unix.so nodelay\naccount required pam_unix.so\n' > "$SANDBOX/pam.d/systole"
for name in passwd shadow group pam.d; do
    mount --bind "$SANDBOX/$name" "/etc/$name"
done
# no socket of this machine is within reach
mount -t tmpfs sandbox /run

# this shell stays, to reap orphans
"$@" &
wait $!
