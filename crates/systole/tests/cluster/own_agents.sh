#!/bin/bash
# own_agents.sh FOLDER: tests the agents in FOLDER against a running node. ping, smartctl and sysfs are stand-ins.
set -eEu
trap 'echo "line $LINENO ${BASH_LINENO[*]}: $BASH_COMMAND" >&2' ERR
agents=$1
export HA_VARRUN=$PWD HA_RSCTMP=$PWD/scratch SYSFS_PATH=$PWD/sys OCF_RESOURCE_INSTANCE=r OCF_RESKEY_dampen=0 PATH=$PWD:$PATH
mkdir scratch
again=CRM_meta_interval=1000

# run CODE AGENT ACTION [NAME=VALUE...]
run() {
    local values=("${@:4}") code=0
    env "${values[@]/#/OCF_RESKEY_}" "$agents/$2" "$3" || code=$?
    [ $code = "$1" ]
}
has() { [[ $(attrd_updater -Q -n "$1" 2>/dev/null || echo 'value=""') == *"value=\"$2\"" ]]; }
put() { install -D /dev/stdin "$1" <<<"$2"; }

mkdir -p own/ocf/resource.d
ln -s "$agents" own/ocf/resource.d/own
for agent in ping attribute SysInfo HealthCPU HealthIOWait HealthSMART ifspeed ClusterMon; do
    SYSTOLE_AGENTS=$PWD/own pcs resource describe ocf:own:$agent | grep -E 'State file|PID file|Network interface'
    run 7 $agent monitor "pidfile=$PWD/none"
    run 0 $agent stop "pidfile=$PWD/none"
    run 3 $agent promote
done

put ping $'#!/bin/sh\ncase "$*" in *up) ;; *) exit 1 ;; esac'
run 6 ping start
run 6 ping start host_list=up multiplier=x
run 0 ping start 'host_list=up down also-up' use_fping=0 multiplier=100; has pingd 200; test -f ping-pingd
run 1 ping monitor host_list=down use_fping=0 failure_score=1 timeout=500ms $again; has pingd 0
run 0 ping stop; has pingd ''

run 0 attribute start; has opa-r 1
attrd_updater -D -n opa-r
run 1 attribute monitor $again
run 0 attribute monitor; has opa-r 1
run 0 attribute stop; has opa-r 0

run 0 SysInfo start min_disk_free=1K; has '#health_disk' green; has arch "$(uname -m)"
run 0 SysInfo monitor min_disk_free=900 disk_unit=P disks=/usr/bin $again; has '#health_disk' red; has usr_bin_free 0

run 0 HealthCPU start
run 0 HealthCPU monitor yellow_limit=101 red_limit=0 $again; has '#health-cpu' yellow
run 0 HealthIOWait start
run 0 HealthIOWait monitor red_limit=-100 $again; has '#health-iowait' red

put smartctl $'#!/bin/sh\ncat report'
for row in PASSED,30,green PASSED,58,yellow PASSED,61,red FAILED!,30,red; do
    IFS=, read -r verdict degrees colour <<<$row
    printf 'SMART overall-health self-assessment test result: %s\n194 Temp 0x22 1 1 0 Old Always - %s\n' "$verdict" "$degrees" >report
    run 0 HealthSMART start smartctl=smartctl; has '#health-smart' "$colour"
done
run 5 HealthSMART monitor smartctl=true

for entry in {a,b,bond,br}/carrier=1 {a,b,c}/speed=1000 c/carrier=0 bond/bonding/{mode='802.3ad 4',slaves='a b c'} \
    br/{bridge/root_id=7,brif/{a,bond}/state=3,brif/bond/designated_bridge=7}; do
    put "sys/class/net/${entry%=*}" "${entry#*=}"
done
run 0 ifspeed start iface=br weight_base=10; has ifspeed 16
run 0 ifspeed monitor iface=c $again; has ifspeed 0

files=("pidfile=$PWD/mon.pid" "htmlfile=$PWD/mon.html")
trap 'run 0 ClusterMon stop "${files[@]}"' EXIT
run 0 ClusterMon start "${files[@]}"
timeout 60 sh -c 'until grep -qs node1 mon.html; do sleep 0.1; done'
run 0 ClusterMon monitor "${files[@]}"
run 0 ClusterMon stop "${files[@]}"
echo $$ >mon.pid
run 7 ClusterMon monitor "${files[@]}"

# state files of Pacemaker's agents
touch Dummy-r.state; run 0 Dummy monitor
echo Promoted >Stateful-r.state; run 8 Stateful monitor; has master-r 10
echo all agents passed
