# shellcheck shell=bash disable=SC2034,SC2016
# The client must get the edition from the wiki's settings, a page and a setting from its database, and each uploaded file.
SERVICE=wiki UNIT=nginx PACKAGES='nginx php8.2-fpm mediawiki postgresql-15' CONFIG=/etc/php/8.2/fpm/pool.d/www.conf
SITE=/etc/nginx/sites-available/default SETTINGS=/etc/mediawiki/LocalSettings.php DATABASE=/etc/postgresql/15/main

write_configuration() {
    expect edition 1
    expect password secret
    expect work_mem 4MB
    echo '$wgSitename = "Edition 1";' >>$SETTINGS
    sync
    write_page
}

is_served() {
    got page "$(curl -sS -m 10 'http://10.20.0.121/index.php?title=Notes&action=raw' | head -c 200)" || return
    got edition "$(curl -sS -m 10 'http://10.20.0.121/api.php?action=query&meta=siteinfo&format=json' | grep -oP '"sitename":"Edition \K\d+')" ||
        return
    got work_mem "$(PGPASSWORD=$(expected password) psql -h 192.168.0.120 -U wiki -Atc 'SHOW work_mem' 'dbname=wiki connect_timeout=3')" || return
    [ ! -e "$SHARED/expected-upload" ] || got upload "$(curl -sS -m 10 http://10.20.0.121/images/plan.txt | head -c 200)"
}

write_page() { expect page "note $RANDOM"; expected page | as_user www-data php /usr/share/mediawiki/maintenance/edit.php Notes; }
edit() { sed -i -E "s/Edition [0-9]+/Edition $(next_edition "$(grep -oP 'Edition \K\d+' $SETTINGS)")/" $SETTINGS; }
typo() { keep $CONFIG; sed -i 's/^pm.max_children/pm.max_chlidren/' $CONFIG; }
wrong_root() { keep $SITE; sed -i 's,/var/lib/mediawiki,/var/lib/mediawki,' $SITE; }
undo_wrong_root() { restore $SITE; }

upload() { expect upload "plan $RANDOM"; expected upload | as_user www-data tee /var/lib/mediawiki/images/plan.txt; }

change_password() {
    local new=secret$RANDOM
    PGPASSWORD=$(expected password) psql -h 192.168.0.120 -U wiki -c "ALTER ROLE wiki PASSWORD '$new'" wiki
    expect password "$new"
    sed -i -E "s/(wgDBpassword = \")[^\"]+/\1$new/" $SETTINGS
}

switch_over() { systole service move postgresql; }

# It runs on each host, and acts on the primary.
on_primary() { if [ "$(as_user postgres psql -Atc 'SELECT pg_is_in_recovery()')" = f ]; then as_user postgres psql "$@"; fi; }
alter_system() { expect work_mem 16MB; on_primary -c "ALTER SYSTEM SET work_mem = '16MB'" -c 'SELECT pg_reload_conf()'; }
undo_alter_system() { expect work_mem 4MB; as_user postgres psql -c 'ALTER SYSTEM RESET work_mem' -c 'SELECT pg_reload_conf()'; }

misspell_setting() { keep $DATABASE/postgresql.conf; echo 'shared_bufers = 256MB' >>$DATABASE/postgresql.conf; }
undo_misspell_setting() { restore $DATABASE/postgresql.conf; }

# A template that knows only the application.
deploy_hba() {
    keep $DATABASE/pg_hba.conf
    printf '%s\n' 'local all all peer' 'host wiki wiki 192.168.0.0/24 scram-sha-256' >$DATABASE/pg_hba.conf
    as_user postgres psql -c 'SELECT pg_reload_conf()'
}
undo_deploy_hba() { restore $DATABASE/pg_hba.conf; as_user postgres psql -c 'SELECT pg_reload_conf()' || true; }
