# Fetches what a test needs of Debian, once. Arguments: the test, the peer.
set -e
. "$(dirname "$0")/hosts.sh"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
mkdir -p "$CACHE"
exec 9>"$CACHE/lock"
flock 9

# cached NAME COMMAND...: the command fills the current directory
cached() {
  folder=$CACHE/$1
  shift
  [ ! -d "$folder" ] || return 0
  rm -rf --one-file-system "$folder.part"
  mkdir "$folder.part"
  (cd "$folder.part" && "$@") >"$CACHE/log" 2>&1 || { tail "$CACHE/log"; exit 1; }
  mv "$folder.part" "$folder"
}

# unpacked, not installed: they conflict with each other and with what other tests need
unpack() {
  apt-get download -q "$@" && for package in *.deb; do dpkg -x "$package" . || return 1; done
}

debian_13() {
  debootstrap --variant=minbase trixie . &&
    printf '#!/bin/sh\nexit 101\n' >usr/sbin/policy-rc.d && chmod +x usr/sbin/policy-rc.d &&
    chroot . sh -ec 'apt-get install -qy --no-install-recommends pacemaker-remote pacemaker-cli-utils \
      pacemaker-resource-agents resource-agents redis-server procps iproute2 corosync libcrmcluster53
      cd /tmp; apt-get download pacemaker; for package in *.deb; do dpkg -x $package /; done'
}

image() {
  tar -C "$CACHE/3.0.0" --exclude=./var/cache --exclude=./var/lib/apt --exclude=./usr/share/doc -c . |
    unshare --mount podman --root "$PWD" --runroot "$PWD/run" --storage-driver overlay --events-backend none \
      import --change 'ENV PATH=/usr/sbin:/usr/bin' - localhost/debian
}

case $2 in
  2.1.5) cached 2.1.5 unpack pacemaker pacemaker-remote pacemaker-cli-utils libcib27 libcrmcluster29 libcrmcommon34 \
    libcrmservice28 liblrmd28 libpacemaker1 libpe-rules26 libpe-status28 libstonithd26 ;;
  3.0.0) cached 3.0.0 debian_13 ;;
esac
case $1 in
  bundle) cached 3.0.0 debian_13; cached images image ;;
esac
