# Functions for the commands of the tests in this folder. They run inside a test host, which has its own network, mounts
# and processes.
CACHE=/var/cache/systole-tests/remote-1
LOG=/var/log/pacemaker/pacemaker.log

# own DIRECTORY [LAYER]: changes stay on this host, until its next boot
own() {
  place=$(mktemp -d /run/own.XXXX)
  mkdir "$place/upper" "$place/work"
  mount -t overlay -o "lowerdir=${2:+$2:}$1,upperdir=$place/upper,workdir=$place/work" overlay "$1"
}

# install_stack systole|2.1.5|3.0.0 [BENEATH]
install_stack() {
  [ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
  if [ "$1" = systole ]; then
    own /usr ${2:+"$CACHE/$2/usr"}
    "$SYSTOLE" install-links --force /usr/sbin
    for name in systole crm pacemaker-remoted; do ln -sf "$SYSTOLE" "/usr/sbin/$name"; done
  else
    own /usr "$CACHE/$1/usr"
  fi
  echo "$1" >/run/stack
  cp "$ROOM/fence_lab" /usr/sbin/
  mkdir -p /usr/lib/ocf/resource.d/lab
  cp "$TESTS"/agents/* /usr/lib/ocf/resource.d/lab/
  set_key right
}

# as long as those that crmsh writes
set_key() {
  yes "$1" | head -c 4096 >/etc/pacemaker/authkey
  chmod 644 /etc/pacemaker/authkey
}

# background NAME COMMAND...: with the settings in /run/settings; its process id is in /run/NAME.pid
background() (
  set -a
  [ "$(cat /run/stack)" = systole ] || PCMK_logfile=$LOG
  [ ! -e /run/settings ] || . /run/settings
  name=$1
  shift
  setsid "$@" </dev/null >>"$LOG" 2>&1 &
  echo $! >"/run/$name.pid"
)

signal() { kill "-$1" "$(cat "/run/$2.pid")"; }
has_ended() { ! signal 0 "$1"; }
start_remote() { background remote pacemaker-remoted; }

# start_systole NODE...: this host becomes one of these nodes, on the embedded bus
start_systole() {
  [ -e /run/stack ] || install_stack systole
  [ -d "$ROOM/bus-$1" ] || systole bus create "$ROOM/bus-$1" lab "$@"
  background manager systole daemon --bus "$ROOM/bus-$1" --node "$(hostname)"
}

# start_on_corosync NODE...: the same with the installed stack
start_on_corosync() {
  {
    printf 'totem {\nversion: 2\ncluster_name: lab\ntoken: 20000\n}\nquorum {\nprovider: corosync_votequorum\n}\n'
    printf 'system {\nsched_rr: no\nmove_to_root_cgroup: no\n}\nnodelist {\n'
    for node; do printf 'node {\nname: %s\nring0_addr: %s\nnodeid: %s\n}\n' "$node" "$node" "${node#node}"; done
    echo '}'
  } >/etc/corosync/corosync.conf
  rm -f /var/lib/pacemaker/cib/*
  background layer corosync -f
  until corosync-cmapctl -g totem.version; do sleep 0.2; done
  background manager pacemakerd
}

# configure STATEMENT...: in the language of the crm shell, on either stack
configure() {
  cibadmin -Q >/tmp/cib.xml
  printf '%s\n' "$@" >/tmp/statements
  CIB_file=/tmp/cib.xml "$SYSTOLE" crm --force configure load update /tmp/statements
  CIB_file=/tmp/cib.xml "$SYSTOLE" cibadmin -Q -o configuration | cibadmin --replace -o configuration --xml-pipe
}

settle() { crm_resource --wait --timeout=120s; }
where() { crm_resource --locate -r "$1"; }

# keeps /tmp/status up to date by the cluster's notifications
watch_status() {
  if [ "$(cat /run/stack)" = systole ]; then
    background monitor sh -c 'systole watch >/tmp/status'
  else
    background monitor crm_mon --daemonize --interval 1h --output-to /tmp/status --output-as text
  fi
}

# What the agent ocf:lab:service and the fence agent did to a resource, in one line.
record() { echo "$(date +%s%3N) $*" >>"$ROOM/record"; }
story() { awk -v name="$1" '$2 == name || $2 == "-" { printf "%s %s; ", $3, $4 } END { print "end" }' "$ROOM/record"; }
forget_story() { : >"$ROOM/record"; }

switch_off() {
  echo 1 >"$CGROUPS-$1/cgroup.kill"
  while grep -q 'populated 1' "$CGROUPS-$1/cgroup.events"; do sleep 0.005; done
  record - fence "$1"
}

# two authorities, "right" and "wrong", and a certificate from each
issue_certificates() (
  cd "$ROOM"
  new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$name.key" -out "$name.pem" "$@"; }
  for one in right wrong; do
    new "$one-ca" -subj "/CN=$one"
    new "$one" -subj /CN=any -CA "$one-ca.pem" -CAkey "$one-ca.key" -addext basicConstraints=CA:FALSE
  done
)

revoke_certificate() (
  cd "$ROOM"
  printf '%s\n' '[ca]' default_ca=own '[own]' database=index crlnumber=number default_md=sha256 default_crl_days=1 >ca.conf
  : >index
  echo 01 >number
  authority() { openssl ca -config ca.conf -cert right-ca.pem -keyfile right-ca.key "$@"; }
  authority -revoke right.pem
  authority -gencrl -out revoked.pem
)

# use_certificate right|wrong: it trusts only the right authority
use_certificate() {
  for part in pem key; do install -m 644 "$ROOM/$1.$part" "/run/own.$part"; done
  printf '%s\n' "PCMK_ca_file=$ROOM/right-ca.pem" PCMK_cert_file=/run/own.pem PCMK_key_file=/run/own.key >/run/settings
}

# Containers stay in this host's cgroup, so that they lose power with it.
prepare_podman() {
  for folder in /etc/containers /etc/cni /var/lib/containers /var/lib/cni; do
    mkdir -p "$folder"
    mount -t tmpfs tmpfs "$folder"
  done
  mount -t cgroup2 -o ro none /sys/fs/cgroup
  echo '{"default": [{"type": "reject"}]}' >/etc/containers/policy.json
  printf '%s\n' '[containers]' 'cgroups="disabled"' 'log_driver="k8s-file"' 'default_ulimits=["nofile=1024:1024","nproc=4096:4096"]' \
    '[engine]' 'runtime="crun"' 'cgroup_manager="cgroupfs"' 'events_logger="none"' >/etc/containers/containers.conf
  printf '%s\n' '[storage]' 'driver="overlay"' 'runroot="/run/containers"' 'graphroot="/var/lib/lab/containers"' \
    '[storage.options]' "additionalimagestores=[\"$CACHE/images\"]" >/etc/containers/storage.conf
  echo 'protected-mode no' >"$ROOM/redis.conf"
}

# create_bundle NAME WORDS...: disabled
create_bundle() {
  name=$1 options="--pull=never -v $ROOM:$ROOM"
  shift
  [ "$PEER" != systole ] || options="$options -v $SYSTOLE:/usr/sbin/pacemaker-remoted"
  pcs resource bundle create "$name" container podman image=localhost/debian "options=$options" "$@" --disabled
}

show_state() {
  timeout 10 crm_mon -1 -r -f | head -60
  tail -n "${LOG_LINES:-25}" "$LOG" | cut -c 1-260
}
