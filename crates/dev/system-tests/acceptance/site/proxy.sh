# shellcheck shell=bash disable=SC2034
# haproxy answers by itself, with its edition: on one address without TLS, and on another with it.
SERVICE=haproxy UNIT=haproxy PACKAGES=haproxy CONFIG=/etc/haproxy/haproxy.cfg

write_configuration() {
    renew
    expect edition 1
    cat >>$CONFIG <<END
frontend site
    bind 10.20.0.120:80
    bind 10.20.0.121:443 ssl crt /etc/ssl/private/site.pem
    http-request return status 200 content-type text/plain string 1
END
}

is_served() {
    got edition "$(curl -sS -m 2 http://10.20.0.120/)" &&
        got edition "$(curl -sS -m 2 --cacert "$SHARED/expected-certificate" https://10.20.0.121/)"
}

edit() { sed -i -E "s/(plain string) .*/\1 $(next_edition "$(grep -oP 'plain string \K.*' $CONFIG)")/" $CONFIG; }

renew() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=site -addext subjectAltName=IP:10.20.0.121 \
        -keyout /root/key.pem -out "$SHARED/expected-certificate"
    cat "$SHARED/expected-certificate" /root/key.pem | install -m 600 /dev/stdin /etc/ssl/private/site.pem
}

typo() { keep $CONFIG; sed -i s/http-request/http-requets/ $CONFIG; }

# haproxy's own test accepts both, and its reload does not say whether it has worked.
wrong_bind() { keep $CONFIG; echo '    bind 10.20.0.210:8080' >>$CONFIG; }
undo_wrong_bind() { restore $CONFIG; }
sync_wrong_bind() { wrong_bind; sync | grep 'listens on 10.20.0.210'; }
undo_sync_wrong_bind() { undo_wrong_bind; sync; }
bind_active_address() { keep $CONFIG; echo "    bind $(address "$(crm_resource -Q --locate -r haproxy)"):8404" >>$CONFIG; }
undo_bind_active_address() { restore $CONFIG; }

# An edit that nobody has reloaded or synced yet.
draft() { keep $CONFIG; echo '    http-response set-header Draft yes' >>$CONFIG; }
undo_draft() { restore $CONFIG; }

hook() { systole service sync haproxy --certificates </dev/null; }

# The renewal writes a certificate without its key.
renew_badly() { keep /etc/ssl/private/site.pem; cat "$SHARED/expected-certificate" >/etc/ssl/private/site.pem; }
undo_renew_badly() { restore /etc/ssl/private/site.pem; }
refused_hook() { not hook; }

pcs_delete_address() { pcs resource delete haproxy-address2; }
undo_pcs_delete_address() { systole service address haproxy --add 10.20.0.121 -y || pcs resource cleanup haproxy; }
