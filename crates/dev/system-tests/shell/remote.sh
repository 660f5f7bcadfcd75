# shellcheck shell=bash
# Remote nodes, guests and bundles.

# keeps /tmp/status up to date by the cluster's notifications
watch_status() {
  if is_systole; then
    background monitor sh -c 'systole watch >/tmp/status'
  else
    background monitor crm_mon --daemonize --interval 1h --output-to /tmp/status --output-as text
  fi
}

# two authorities, "right" and "wrong", and a certificate from each
issue_certificates() (
  cd "$SHARED" || exit
  new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$name.key" -out "$name.pem" "$@"; }
  for one in right wrong; do
    new "$one-ca" -subj "/CN=$one"
    new "$one" -subj /CN=any -CA "$one-ca.pem" -CAkey "$one-ca.key" -addext basicConstraints=CA:FALSE
  done
)

revoke_certificate() (
  cd "$SHARED" || exit
  printf '%s\n' '[ca]' default_ca=own '[own]' database=index crlnumber=number default_md=sha256 default_crl_days=1 >ca.conf
  : >index
  echo 01 >number
  authority() { openssl ca -config ca.conf -cert right-ca.pem -keyfile right-ca.key "$@"; }
  authority -revoke right.pem
  authority -gencrl -out revoked.pem
)

# use_certificate right|wrong: it trusts only the right authority
use_certificate() {
  for part in pem key; do install -m 644 "$SHARED/$1.$part" "/run/own.$part"; done
  printf '%s\n' "PCMK_ca_file=$SHARED/right-ca.pem" PCMK_cert_file=/run/own.pem PCMK_key_file=/run/own.key >/run/settings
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
  echo 'protected-mode no' >"$SHARED/redis.conf"
}

# create_bundle NAME WORDS...: disabled
create_bundle() {
  name=$1 options="--pull=never -v $SHARED:$SHARED"
  shift
  [ "$PEER" != systole ] || options="$options -v $SYSTOLE:/usr/sbin/pacemaker-remoted"
  pcs resource bundle create "$name" container podman image=localhost/debian "options=$options" "$@" --disabled
}
