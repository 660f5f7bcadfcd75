# shellcheck shell=bash
# The steps for one row of the table. It runs as: bash steps.sh STEP [ARGUMENT], for each row of the batch in $SHARED/batch.
set -e
# shellcheck source=/dev/null
. "$TESTS/shell/all.sh"

packages() { echo "${packages//,/ }"; }
process() { echo "$process"; }
main_pid() { pgrep -x -P 1 "$process"; }

# shellcheck disable=SC2016
install_client() {
    local command=$client
    [[ $client != http:* ]] || command="curl -sSf -o /dev/null $client"
    # 'crash' takes this lock
    printf '#!/bin/bash\nexec 9<"$0"; flock -s 9\n%s\n' "$command" | install -D /dev/stdin "/etc/systole/service-checks.d/$unit"
}

# The copy on this host is adopted without a restart, unless its socket has yet to start. That is so for MariaDB until the first boot.
add() {
    local options=(--node "$HOSTNAME") before
    [ "$address" = - ] || options+=(--ip "$address")
    if [[ $client == http:* ]]; then options+=(--check "$client"); else options+=(--check "script:$unit"); fi
    before=$(main_pid)
    if systemctl -q is-enabled "$unit.socket" 2>/dev/null && ! systemctl -q is-active "$unit.socket"; then before=; fi
    systole service add "$unit" -y "${options[@]}"
    [ -z "$before" ] || test "$(main_pid)" = "$before"
}

answers() { timeout 10 "/etc/systole/service-checks.d/$unit" >/dev/null; }
is_served() { await answers; }
has_socket() { systemctl -q is-active "$unit.socket"; }

# A client of its socket would start the unit again before the monitor runs, so the service's check waits meanwhile.
crash() (
    if ! has_socket; then kill -KILL "$(main_pid)"; return; fi
    exec 9<"/etc/systole/service-checks.d/$unit"
    flock 9
    kill -KILL "$(main_pid)"
    await has_failed
)

# The socket or the cluster may be the first to start it again.
crash_with_client() {
    has_socket || return 0
    local old
    old=$(main_pid)
    kill -KILL "$old"
    await test ! -e "/proc/$old"
    is_served
}

# Stops all processes of its unit.
hang() {
    local group pids
    group=$(grep -m1 -E '^0::|name=systemd' "/proc/$(main_pid)/cgroup")
    mapfile -t pids < <(grep -slxF "$group" /proc/[0-9]*/cgroup | cut -d/ -f3)
    # a worker may have ended meanwhile
    kill -STOP "${pids[@]}" || kill -STOP "$(main_pid)"
}

finds_typo() {
    [ "$file" != - ] || return 0
    printf '[typo\n' >>"/etc/$file"
    refused "$unit on $HOSTNAME: the configuration test" systole verify "$unit"
    sed -i '$d' "/etc/$file"
}

has_failed() { test "$(crm_failcount -r "$unit" -N "$HOSTNAME" -G -q)" -gt 0; }
is_noticed() { PAUSE=2 await has_failed; }
move() { is_located "$unit" "$1" || systole service move "$unit" "$1"; }
start_by_hand() { systemctl start "$unit" || true; }
remove() { systole service remove "$unit" -y; }

while read -r -u 3 batch unit packages process address file client; do
    if [ "$batch" = "$(<"$SHARED/batch")" ]; then
        echo "$unit: $*" >&2
        "$@"
    fi
done 3<"$TESTS/services/table"
