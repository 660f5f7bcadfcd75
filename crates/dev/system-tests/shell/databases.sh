# shellcheck shell=bash
# The database clusters. Their clients run on node4.

ADDRESS=192.168.0.120 CONNECT_SECONDS=0.2 SILENT_SECONDS=1
[ "$HOSTS" != vms ] || ADDRESS=10.88.2.120 CONNECT_SECONDS=10 SILENT_SECONDS=20
PGPORT=5432
[ ! -e "$SHARED/port" ] || PGPORT=$(<"$SHARED/port")

# postgresql [HOST], galera [HOST]: runs the SQL on standard input, and exits at the first error.
postgresql() {
    local options="sslmode=disable connect_timeout=10 tcp_user_timeout=${SILENT_SECONDS}000 keepalives_idle=1 keepalives_interval=1"
    exec /usr/lib/postgresql/*/bin/psql -XAtq -v ON_ERROR_STOP=1 "host=${1:-$ADDRESS} port=$PGPORT dbname=postgres user=app password=secret $options"
}
galera() { exec mariadb -nNB --skip-reconnect --skip-ssl --connect-timeout=10 -h "${1:-$ADDRESS}" -uapp -psecret app; }

# sql DATABASE STATEMENT [HOST]
sql() { echo "$2;" | "$1" "$3"; }
records() { sql "$1" 'SELECT number FROM records' "$2"; }
server() { sql "$1" 'SELECT host_name()'; }

# The records that all three nodes have.
galera_records() {
    local node
    for node in node1 node2 node3; do sql galera 'SET wsrep_sync_wait = 1; SELECT number FROM records' $node; done |
        awk '++copies[$1] == 3'
}

# writer DATABASE [HOST]: a client for the directive 'writes'. It keeps its connection, and answers after the commit has returned.
writer() {
    local number answer pid='' port=$PGPORT statement='SELECT add_record(N);' pipes
    if [ "$1" = galera ]; then port=3306 statement="INSERT INTO records VALUES (N); SELECT concat('ok ', host_name());"; fi
    pipes=$(mktemp -d)
    trap '' PIPE
    while read -r number; do
        # short attempts, so that TCP's backoff does not count as downtime
        if [ -z "$pid" ] && timeout $CONNECT_SECONDS bash -c ": </dev/tcp/${2:-$ADDRESS}/$port"; then
            rm -f "$pipes"/{in,out}
            mkfifo "$pipes"/{in,out}
            "$@" <"$pipes/in" >"$pipes/out" &
            pid=$!
            exec 3>"$pipes/in" 4<"$pipes/out"
        fi
        if [ -n "$pid" ] && echo "${statement/(N)/($number)}" >&3 && read -r -t 15 -u 4 answer; then
            echo "$answer"
        else
            [ -z "$pid" ] || kill "$pid" || true
            pid=''
            echo "no connection"
        fi
    done
}

# replicating COUNT: that many standbys stream from the primary, and the agent has given them a score.
replicating() {
    test "$(sql postgresql "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")" = "$1"
    test "$(crm_mon -1A | grep -cE 'master-db\s*: (1000|990)\b')" = "$1"
    PATIENCE=${PATIENCE:-60} settle
}

# block PROTOCOL PORT: drops that traffic between this node and the others, until 'unblock'. It outlasts a reboot.
block() {
    local side
    for side in --sport --dport; do
        iptables -A INPUT -i eth0 ! -s node4 -p "$1" "$side" "$2" -j DROP
        iptables -A OUTPUT -o eth0 ! -d node4 -p "$1" "$side" "$2" -j DROP
    done
}
unblock() { iptables -F; }

# After 'mark_boot', 'has_rebooted' succeeds once the next boot is complete.
mark_boot() { touch /run/same-boot; }
has_rebooted() { test ! -e /run/same-boot && systemctl is-active multi-user.target; }

postmaster() { head -1 /var/lib/postgresql/*/main/postmaster.pid; }

# After 'mark_services', 'services_undisturbed' fails if the host or PostgreSQL has restarted, or an address was added or removed.
mark_services() {
    postmaster >/run/postmaster
    systemctl is-active -q addresses || systemd-run -qu addresses -p StandardOutput=append:/run/addresses ip -4 monitor address
    : >/run/addresses
}
services_undisturbed() {
    postmaster | cmp - /run/postmaster
    systemctl is-active addresses
    diff /dev/null /run/addresses
    no_failures
}

back_to_pacemaker() { back_to pacemaker pacemaker-cli-utils pcs; systemctl disable pacemaker; }

# Kills the server with all its processes.
kill_postgresql() { { postmaster; pgrep -P "$(postmaster)"; } | xargs kill -KILL || true; }

# Patroni has a synchronous and an asynchronous standby. The primary becomes 'old'.
patroni_ready() {
    test "$(sql postgresql "SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming' ORDER BY 1" | xargs)" = 'async sync'
    name_roles "$(server postgresql)"
}
