# shellcheck shell=bash
# The jobs that all sites have. A site's own script sets SERVICE, UNIT, PACKAGES and CONFIG, and defines is_served for the client.
# A job that changes what the client must get records that with 'expect'.

expect() { echo "$2" >"$SHARED/expected-$1"; }
expected() { cat "$SHARED/expected-$1"; }

# got NAME VALUE: the client has got the expected value.
got() { [ "$2" = "$(expected "$1")" ] || { echo "the client got the $1 '$2' instead of '$(expected "$1")'"; return 1; }; }

is_served_within() { PATIENCE=$1 await is_served &>/dev/null || is_served; }

# Prints the next edition. If a job runs on all hosts, the second one finds the expected edition already raised.
next_edition() { expect edition $(($1 + 1)); echo $(($1 + 1)); }

# at_terminal LINE: types it, and agrees to its questions.
at_terminal() { timeout 180 script -qec "$1" /dev/null <<<$'y\ny\ny'; }

sync() { systole service sync "$SERVICE" --approve; }
overwrite() { systole service sync "$SERVICE" --overwrite-newer; }
refused_sync() { not sync; }
reload() { systemctl reload "$UNIT"; }
service_test() { systole service test "$SERVICE" -y; }
restart() { systole service restart "$SERVICE" -y; }
stop() { systole service stop "$SERVICE" -y; }
start() { systole service start "$SERVICE" -y; }
roll() { systole roll -y; }

# shellcheck disable=SC2086
upgrade() { apt-get -qq install --reinstall $PACKAGES; }

# A job that breaks the file CONFIG keeps the good one, for its undo.
keep() { cp -a "$1" "/root/kept-${1##*/}"; }
restore() { cat "/root/kept-${1##*/}" >"$1"; }
undo_typo() { restore "$CONFIG"; }

enable_unit() { systemctl enable "$UNIT"; }
mask_unit() { systemctl mask "$UNIT"; }
undo_mask_unit() { systemctl unmask "$UNIT"; }

pcs_move() { pcs resource move "$SERVICE-group" --wait; }
pcs_ban() { pcs resource ban "$SERVICE-group" "$HOSTNAME"; }
pcs_standby() { pcs node standby; }
pcs_maintenance() { pcs property set maintenance-mode=true; }
pcs_unmanage() { pcs resource unmanage "$SERVICE"; }
pcs_disable_fencing() { pcs stonith disable "fence-$HOSTNAME"; }
pcs_stop_cluster() { pcs cluster stop --force; }
pcs_start_cluster() { pcs cluster start --wait; settle; }

# Only a cleanup that names a resource ends the warning of its failed start.
clean_up() {
    local resource
    for resource in '' $(crm_resource --list-raw | cut -d: -f1 | sort -u); do pcs resource cleanup ${resource:+"$resource"}; done
    pcs stonith history cleanup
}
