# shellcheck shell=bash
# The clusters of 'systole database'. The resource is called db. These functions also work under Pacemaker.

bindir() { echo /usr/lib/postgresql/*/bin; }
datadir() { echo /var/lib/postgresql/*/main; }
server_log() { cat /var/log/postgresql/*.log; }

# own_sql STATEMENT...: as the superuser of this host's server. A commit does not wait for standbys.
own_sql() {
    (cd / && PGOPTIONS=-csynchronous_commit=local runuser -u postgres -- "$(bindir)/psql" -p "$PGPORT" -XAtq -v ON_ERROR_STOP=1 "${@/#/-c}")
}

# What an administrator has before the cluster: a table, a user and a rule for the clients. The disks are in memory, so little WAL is kept.
create_application() {
    echo 'host all app samenet scram-sha-256' | tee -a /etc/postgresql/*/main/pg_hba.conf
    echo 'wal_keep_size = 128MB' >"$(echo /etc/postgresql/*/main)/conf.d/tests.conf"
    await own_sql 'SELECT pg_reload_conf()'
    own_sql "CREATE USER app SUPERUSER PASSWORD 'secret'" 'CREATE TABLE records (number bigint PRIMARY KEY)' \
        "CREATE FUNCTION host_name() RETURNS text RETURN rtrim(pg_read_file('/etc/hostname'), E'\\n')" \
        "CREATE FUNCTION add_record(n bigint) RETURNS text LANGUAGE plpgsql AS \$\$ BEGIN
            IF pg_is_in_recovery() THEN RETURN 'standby'; END IF;
            INSERT INTO records VALUES (n);
            RETURN 'ok ' || host_name();
        END \$\$"
}

# write_wal MIB: commits that no standby has to acknowledge.
write_wal() { own_sql "SELECT count(pg_logical_emit_message(true, 'filler', repeat('x', 1 << 20))) FROM generate_series(1, $1)"; }

# keeps_wal OPERATOR MIB: compares the server's present wal_keep_size, as 'test' does.
keeps_wal() { test "$(own_sql "SELECT setting FROM pg_settings WHERE name = 'wal_keep_size'")" "$@"; }

# Before 'add': max_wal_size takes all the room, so the agent does not raise wal_keep_size.
keep_no_extra_wal() { echo 'max_wal_size = 100TB' >>"$(echo /etc/postgresql/*/main)/conf.d/tests.conf"; }

# has_volumes WAL TABLESPACE...: the data directory has links to just these, and each gets its label.
has_volumes() {
    local volume
    test "$(readlink "$(datadir)"/{pg_wal,pg_tblspc/*} | xargs)" = "$*"
    for volume; do await test -s "$volume.systole/volume.json"; done
}

# report NODE: what the agent has published there.
report() { attrd_updater -n postgresql-db -N "$1" -Q; }

# is_whole COUNT: that many copies work, and a failover would be allowed. The primary becomes 'old', and the others 'next' and 'third'.
is_whole() {
    local all primary streaming='streaming votes'
    [ "$1" != 2 ] || streaming+=' stands-alone'
    all=$(attrd_updater -n postgresql-db -QA)
    echo "$all"
    test "$(grep -c "value=\"$streaming\"" <<<"$all")" = $(($1 - 1))
    primary=$(grep -oP 'host="\K[^"]+(?=" value="primary votes commits=replicated")' <<<"$all")
    test "$(sql postgresql "SELECT host_name(), count(*) FROM pg_stat_replication WHERE state = 'streaming'")" = "$primary|$(($1 - 1))"
    PATIENCE=30 settle
    name_roles "$primary"
    [ "$1" != 2 ] || name next "node$((3 - ${primary#node}))"
}

# common_records COUNT: the records that are on the copies of node1 to nodeCOUNT, once those have replayed what the primary has now.
common_records() {
    local lsn number
    lsn=$(sql postgresql 'SELECT pg_current_wal_flush_lsn()')
    for ((number = 1; number <= $1; number++)); do
        await has_replayed "node$number" "$lsn" >&2
        records postgresql "node$number"
    done | awk -v count="$1" '++copies[$1] == count'
}
has_replayed() { test "$(sql postgresql "SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '$2'" "$1")" = t; }

# stays_without_primary NODE...: the cluster is idle, and none of these servers is promoted for longer than the agent's monitors take.
stays_without_primary() {
    local node
    for _ in 1 2 3; do
        settle
        for node; do test "$(sql postgresql 'SELECT pg_is_in_recovery()' "$node")" = t; done
        sleep 3
    done
    lacks Promoted crm_resource --locate -r db-clone
}

# hook PROGRAM SCRIPT: runs the script in the place of the program, which it can call as $real. It lasts until 'unhook PROGRAM'.
hook() {
    [ -e "$1.real" ] || mv "$1" "$1.real"
    install /dev/stdin "$1" <<<"#!/bin/bash"$'\n'"real=$1.real"$'\n'"$(declare -f as_root)"$'\n'"$2"
}
unhook() { cp -p "$1.real" "$1.new" && "$(ls /usr/bin/mv.real 2>/dev/null || echo mv)" "$1.new" "$1" && rm "$1.real"; }

# In a hook, as_root has the command of the last 'on_request' run once, and waits for it.
as_root() { [ ! -p /run/request ] || { echo >/run/request && while [ -p /run/request ]; do sleep 0.05; done; }; }
on_request() {
    mkfifo -m 666 /run/request
    systemd-run -q -E SHARED -E TESTS -E HOSTS bash -c ". $TESTS/shell/all.sh; read -r </run/request; $1; rm /run/request"
}

# at_promotion before|after COMMAND: root runs it on this host, at PostgreSQL's next promotion.
at_promotion() {
    on_request "$2"
    # shellcheck disable=SC2016
    hook "$(bindir)/psql" 'exec $real "$@" < <(while IFS= read -r line; do
        [[ $line != *pg_promote* ]] || { [ '"$1"' = before ] || { echo "$line"; line=; sleep 1; }; as_root; }
        printf "%s\n" "$line"
    done)'
}
lose_power() { use_switch off "$HOSTNAME"; }

# only_promote NODE: until 'promote_anywhere', no other node is promoted. The primary stays where it is.
only_promote() {
    local primary
    primary=$(promoted db-clone)
    pcs constraint location db-clone rule id=only role=Promoted score=-INFINITY '#uname' ne "$1" and '#uname' ne "$primary"
}
promote_anywhere() { pcs constraint rule remove only; }

# The rules of 'block' are in the host's network namespace, which outlasts its power.
unblock_at_boot() {
    printf '%s\n' '[Unit]' 'Before=corosync.service' '[Service]' 'Type=oneshot' 'ExecStart=iptables -F' '[Install]' \
        'WantedBy=multi-user.target' >/etc/systemd/system/unblock.service
    systemctl enable -q unblock
}

# Two ways to back up. Neither archives while /run/no-archive exists.
archive_with() {
    printf '%s\n' 'archive_mode = on' "archive_command = 'test ! -e /run/no-archive && $1'" >/etc/postgresql/15/main/conf.d/archive.conf
    [ "$HOSTNAME" != node4 ] || rm /etc/postgresql/15/main/conf.d/archive.conf
}
plain_prepare() { archive_with 'test ! -f /shared/archive/%f && cp %p /shared/archive/%f'; }
plain_backup() { (cd / && runuser -u postgres -- pg_basebackup -c fast -D /shared/archive/base); }
plain_restore() {
    cp -a /shared/archive/base restored
    rm restored/standby.signal
    touch restored/recovery.signal
    printf '%s\n' "restore_command = 'cp /shared/archive/%f %p'" "recovery_target_name = good" 'recovery_target_action = promote' \
        'max_wal_senders = 20' >>restored/postgresql.auto.conf
}
pgbackrest_prepare() {
    apt-get -qq install pgbackrest
    printf '%s\n' '[global]' repo1-path=/shared/archive repo1-retention-full=2 start-fast=y '[main]' pg1-path=/var/lib/postgresql/15/main \
        >/etc/pgbackrest.conf
    archive_with 'pgbackrest --stanza=main archive-push %p'
    [ "$HOSTNAME" != node1 ] || runuser -u postgres -- pgbackrest --stanza=main stanza-create
}
pgbackrest_backup() { runuser -u postgres -- pgbackrest --stanza=main backup; }
pgbackrest_restore() {
    runuser -u postgres -- pgbackrest --stanza=main --pg1-path="$PWD/restored" --type=name --target=good --target-action=promote restore
    echo 'max_wal_senders = 20' >>restored/postgresql.auto.conf
}

# switch_wal COUNT: completes so many segments.
switch_wal() {
    for _ in $(seq "$1"); do own_sql "SELECT pg_logical_emit_message(true, 'filler', 'x')" 'SELECT pg_switch_wal()'; done
}

# With a wal_keep_size of 64 MB, a checkpoint then deals with all earlier WAL.
age_wal() { switch_wal 6 && own_sql CHECKPOINT && switch_wal 1; }

# is_archived DIRECTORY: this host's archiver has nothing left to do, and the archive lacks no segment between its first and the server's last.
is_archived() {
    local numbers last
    silent own_sql "SELECT name FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'"
    last=$(own_sql "SELECT floor((pg_current_wal_lsn() - '0/1') / 16777216) - 1")
    numbers=$(find "$1" -name '????????????????????????' -printf '%f\n' | cut -c 17- | sort -u)
    echo "$numbers"
    test $((16#${numbers##*$'\n'})) -ge "$last"
    test $((16#${numbers##*$'\n'} - 16#${numbers%%$'\n'*} + 1)) = "$(wc -l <<<"$numbers")"
}

# subscribe NAME SYNCHRONOUS_COMMIT: a subscription that does not connect to its publisher.
subscribe() { own_sql "CREATE SUBSCRIPTION $1 CONNECTION 'dbname=none' PUBLICATION p WITH (connect = false, synchronous_commit = $2)"; }

config_dir() { echo /etc/postgresql/*/main; }

# db_says TEXT...: 'systole database status' has all these texts.
db_says() {
    local status text
    status=$(systole database status)
    for text; do grep -qF -- "$text" <<<"$status" || { echo "$status"; return 1; }; done
    echo "$status"
}

# has_setting NAME VALUE: on this host's server.
has_setting() { test "$(sql postgresql "SHOW $1" "$HOSTNAME")" = "$2"; }

# Replaces pg_hba.conf, as configuration management does, with a template that knows only the application.
deploy_template() {
    printf '%s\n' "local all all ${1:-peer}" 'host all app samenet scram-sha-256' | install -m 644 /dev/stdin "$(config_dir)/pg_hba.conf"
}
has_own_rules() { head -2 "$(config_dir)/pg_hba.conf" | grep -x 'local postgres systole scram-sha-256'; }

# logs_in PASSWORD_FILE NODE
logs_in() { PGPASSFILE=$1 "$(bindir)/psql" -XAtw -h "$(address "$2")" -U systole -c 'SELECT 1' postgres; }
password_file() { echo "$(datadir).systole/pgpass"; }

# signal_job STOP|CONT: a stopped job repairs and checks nothing.
signal_job() { kill "-$1" "$(od -An -tu4 /run/systole-postgresql/*.job | xargs)"; }
