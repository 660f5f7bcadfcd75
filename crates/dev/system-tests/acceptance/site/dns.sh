# shellcheck shell=bash disable=SC2034
# BIND has a record with the edition in each of its zones.
SERVICE=named UNIT=named PACKAGES=bind9 CONFIG=/etc/bind/db.site.example

write_configuration() {
    sed -i 's/dnssec-validation auto;/dnssec-validation no; recursion no; notify no;/' /etc/bind/named.conf.options
    expect edition 1
    write_zone site.example
}

write_zone() {
    cat >"/etc/bind/db.$1" <<END
\$TTL 60
@       SOA  ns admin 1 3600 600 86400 60
@       NS   ns
ns      AAAA fd00:20::53
edition TXT  $(expected edition)
END
    echo "zone \"$1\" { type primary; file \"/etc/bind/db.$1\"; };" >>/etc/bind/named.conf.local
    echo "$1" >>"$SHARED/zones"
}

is_served() {
    local zone
    while read -r zone; do
        got edition "$(host -W 1 -t TXT "edition.$zone" fd00:20::53 | tail -1 | cut -d'"' -f2)" || return
    done <"$SHARED/zones"
}

edit() { sed -i -E "s/TXT .*/TXT $(next_edition "$(grep -oP 'TXT +\K.*' $CONFIG)")/" /etc/bind/db.*.example; }
add_zone() { write_zone shop.example; }

# A reload keeps the old zone, and a start leaves it out.
typo() { keep $CONFIG; echo 'www AAAA fd00:20:::80' >>$CONFIG; }

# Configuration management with a strict umask.
deploy_as_root() { chown root:root $CONFIG; chmod 600 $CONFIG; }
undo_deploy_as_root() { chmod 644 $CONFIG; systemctl try-reload-or-restart $UNIT; }
