# shellcheck shell=bash
# Containers that start from the built packages.

install_systole() { apt-get -qq install ./target/dist/{systole,systole-pcs,pacemaker*,pcs}_*.deb "$@"; }

# back_to PACKAGE...: replaces Systole with these packages of Debian.
back_to() { apt-get -qq install --allow-downgrades "${@/%//$(sed -n s/^VERSION_CODENAME=//p /etc/os-release)}"; }

# Installs packages without starting their services, which may need a kernel of their own.
install_stopped() {
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin /usr/sbin/policy-rc.d
    apt-get -qq --no-remove install "$@"
    rm /usr/sbin/policy-rc.d
}

# apt_keeps PACKAGE...: asking apt for them, or for an upgrade, succeeds and changes nothing.
apt_keeps() {
    lacks '^(Inst|Remv) ' apt-get -s install "$@"
    lacks '^(Inst|Remv) ' apt-get -s dist-upgrade
}

# Fails if one of the built packages has a file that a neighbour has too.
no_shared_files() {
    local name deb
    for name in $(</shared/neighbours); do dpkg-deb -c /var/cache/apt/archives/"$name"_*.deb; done >/tmp/theirs
    for deb in target/dist/*.deb; do dpkg-deb -c "$deb"; done >/tmp/ours
    # /lib and /sbin are links into /usr
    awk '/^d/ { next } { sub(/^\.(\/usr)?/, "", $6) } NR == FNR { theirs[$6]; next } $6 in theirs { print; found = 1 } END { exit found }' \
        /tmp/theirs /tmp/ours
}

# Plain files in the place of a watchdog, also after a reboot. The daemon takes only the one outside of /dev.
fake_watchdog() {
    test ! -c /dev/watchdog
    printf 'f /dev/watchdog\nf /run/watchdog\n' >/etc/tmpfiles.d/watchdog.conf
    touch /dev/watchdog /run/watchdog
}

# Forgets who this host was.
reinstall() {
    rm -rf /var/lib/systole /var/lib/pacemaker/lrm
    systemctl restart systole-host
}

invite() { systole host invite "$@" | cut -d' ' -f4 >/shared/invitation; }
join() { systole cluster join "$(cat /shared/invitation)" "$@"; }

# interrupt N COMMAND...: kills the command when it has printed its Nth line; fails if it has fewer.
interrupt() {
    local count=$1 pid
    shift
    exec 3< <(exec "$@" 2>&1)
    pid=$!
    while [ "$count" -gt 0 ] && read -r -u 3; do count=$((count - 1)); done
    kill -KILL $pid 2>/dev/null || true
    cat <&3 >/dev/null
    [ "$count" = 0 ]
}

# interrupt_step N/COUNT COMMAND...: kills the command when it announces step N of COUNT; fails if it does not get there.
interrupt_step() {
    local step=$1 pid line
    shift
    exec 3< <(exec "$@" 2>&1)
    pid=$!
    while read -r -u 3 line && echo "$line" && [[ $line != "[$step]"* ]]; do :; done
    kill -KILL $pid 2>/dev/null || true
    cat <&3 >/dev/null
    [[ $line == "[$step]"* ]]
}

# The resources of the tutorial "Clusters from Scratch".
website() {
    pcs property set stonith-enabled=false
    pcs resource create VIP ocf:heartbeat:IPaddr2 ip=192.168.0.120 cidr_netmask=24 op monitor interval=30s
    pcs resource create Website ocf:heartbeat:apache configfile=/etc/apache2/apache2.conf op monitor interval=1min
    pcs constraint colocation add Website with VIP INFINITY
    pcs constraint order VIP "then" Website
    served
}

served() { curl -sSf -m 5 -o /dev/null --retry "${PATIENCE:-120}" --retry-all-errors --retry-delay 1 http://192.168.0.120/; }

# What Corosync needs in a container; Systole writes it by itself, Debian's pcs does not.
for_containers() {
    printf 'system {\n allow_knet_handle_fallback: yes\n sched_rr: no\n move_to_root_cgroup: no\n}\n' >>/etc/corosync/corosync.conf
}

# watching RESOURCE TEXT: fast detection watches this.
watching() { systole why "$1" | grep -F "fast detection watches $2"; }

# recovered RESOURCE COUNT: it has failed so often on this node, and is watched again.
recovered() {
    test "$(crm_failcount -r "$1" -N "$(hostname)" -G -q)" = "$2"
    PATIENCE=${PATIENCE:-60} settle
    watching "$1"
}

# post ROUTE JSON: a request to this node's API
post() { curl -sS --fail-with-body --unix-socket /run/systole/api.sock "http://localhost/v1/$1" --json "$2"; }

# An administrator without root, and a user who has nothing to do with the cluster.
add_users() {
    useradd -m -G haclient admin
    useradd -m outsider
    printf '%s:secret\n' admin outsider | chpasswd
}

# as_user USER COMMAND...
as_user() { (cd / && runuser -u "$1" -- "${@:2}"); }

# The users of this host have the access that docs/guides/permissions.md describes, and the files give them no more.
check_access() {
    local user files=(/run/systole /var/lib/systole /var/lib/pacemaker)
    for user in hacluster admin; do
        as_user $user crm_mon -1 | grep 'partition with quorum'
        as_user $user attrd_updater -n "set-by-$user" -U 1
    done
    refused 'only root and members of group haclient' as_user outsider systole status
    as_user outsider curl -sSf -o /dev/null --unix-socket /run/systole/api.sock http://localhost/openapi.json
    for user in admin outsider; do
        as_user $user find "${files[@]}" /run/crm ! -type l ! -type s -writable 2>/dev/null || true
        as_user $user find "${files[@]}" -type f -readable 2>/dev/null || true
    done >/tmp/accessible
    # these are public, and prove that the search works
    grep -q ^/var/lib/systole/agents/ /tmp/accessible
    not grep -vE '^/var/lib/systole/(agents/|daemon\.(pid|exit)$|supervisor\.lock$|quorum-round$)|^/run/systole/(daemon\.(pid|exit)|supervisor\.lock|upgrade)$|^/var/lib/pacemaker/[a-z]+/[a-z-]+\.last$' /tmp/accessible
    silent find "${files[@]}" -ignore_readdir_race ! -type l ! -type s -perm /022
}

# read_only USER: turns ACLs on, with a role that only reads.
read_only() {
    pcs acl role create look read xpath /cib
    pcs acl user create "$1" look
    pcs property set enable-acl=true
}

check_read_only() {
    as_user admin crm_mon -1 | grep 'partition with quorum'
    refused 'ermission denied' as_user admin crm_attribute -n forbidden -v 1
}

# no_acls USER: undoes read_only.
no_acls() {
    pcs property set enable-acl=
    pcs acl user delete "$1"
    pcs acl role delete look
}

# console PATH OPTION...: a request to this node's console.
console() {
    curl -sS --fail-with-body --cacert /var/lib/systole-console/certificate.pem "https://$(hostname):7630$1" "${@:2}"
}

# sign_in USER: signs in to the console as a browser does, and prints the nodes' page.
sign_in() {
    console /session/user -c /tmp/cookies --json "{\"user\": \"$1\", \"password\": \"secret\"}" | tee /tmp/session &&
        console /data/nodes -b /tmp/cookies -H "x-systole-key: $(cut -d'"' -f4 /tmp/session)"
}
