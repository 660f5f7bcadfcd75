# shellcheck shell=bash
# The units of machines::cut-short-stops and machines::hung-stops. Each is named after its port, as in web8001.

# unit PORT SETTING...: SERVER stands for the server's command.
unit() {
    local settings=("${@:2}")
    printf '%s\n' '[Service]' "${settings[@]//SERVER//usr/bin/python3 $TESTS/machines/stops/server.py $1}" >"/etc/systemd/system/web$1.service"
}

# add PORT: on node1, with a check.
add() { systole service add "web$1" -y --node node1 --check "http://localhost:$1/" 2>&1; }

# Prints the server's processes on this host.
server() { pgrep -f "stops/server.py $1"; }

# hang PORT: until its processes have ended, without holding up the next copy.
hang() {
    local worker
    worker=$(pgrep -n -f "stops/server.py $1")
    touch "/run/hang-$1"
    PATIENCE=60 PAUSE=0.2 await test ! -e "/proc/$worker"
    rm "/run/hang-$1"
}
