#!/bin/bash
# own_agents.sh FOLDER: tests the agents in FOLDER against a running node. ping, smartctl, DLM and sysfs are stand-ins.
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
run 6 ping validate-all
run 0 ping start use_fping=0; has pingd 0
run 0 ping validate-all host_list=up multiplier=0100 timeout=5S
run 0 ping start host_list=up use_fping=0 multiplier=0100 timeout=5S; has pingd 100

# only validate-all rejects a value
put smartctl $'#!/bin/sh\necho "SMART Health Status: OK"'
for row in ping:{multiplier,attempts,timeout,failure_score,dampen} SysInfo:{disk_unit,min_disk_free,delay} ifspeed:{weight_base,dampen} \
    Health{CPU,IOWait}:{red_limit,dampening} HealthSMART:{temp_{warning,lower_limit,upper_limit},dampen}; do
    values=(host_list=up use_fping=0 iface=a smartctl=smartctl)
    run 0 "${row%:*}" validate-all "${values[@]}"
    values+=("${row#*:}=1 x")
    run 6 "${row%:*}" validate-all "${values[@]}"
    for action in start monitor stop; do run 0 "${row%:*}" $action "${values[@]}" $again; done
done
attrd_updater -n '#health-cpu' -Y -d 0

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

run 0 SysInfo monitor min_disk_free=10% disk_unit=GB $again; has '#health_disk' green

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
run 6 ClusterMon validate-all update=soon
(umask 026; run 0 ClusterMon start "${files[@]}" update=30s)
timeout 60 sh -c 'until grep -qs node1 mon.html; do sleep 0.1; done'
[ "$(stat -c %a mon.html)" = 644 ]
run 0 ClusterMon monitor "${files[@]}" update=30s
run 0 ClusterMon stop "${files[@]}"
echo $$ >mon.pid
run 7 ClusterMon monitor "${files[@]}"

# with stand-ins for all that controld changes on a host; the kernel then lacks the module, or the daemon is not found
mkdir dlm
for program in dlm_controld modprobe mount mountpoint mkdir stonith_admin; do put dlm/$program '#!/bin/sh'; done
put dlm/pidof $'#!/bin/sh\ntest -e dlm/runs'
put dlm/dlm_tool $'#!/bin/sh\ncat "dlm/$1"'
put dlm/attrd_updater $'#!/bin/sh\necho "$*" >dlm/update'
(
    PATH=$PWD/dlm:$PATH
    crm_attribute -n stonith-enabled -D
    crm_attribute -n fencing-enabled -v false
    run 6 controld start
    for name in allow_fencing_disabled allow_stonith_disabled; do
        [[ $(env OCF_RESKEY_$name=true "$agents/controld" start 2>&1 || :) =~ 'no dlm module'|'exited right after' ]]
    done
    touch dlm/{runs,status,ls}; run 0 controld monitor
    echo 'new status wait fencing' >dlm/ls; run 1 controld monitor
    put dlm/stonith_admin $'#!/bin/sh\necho \'<fence_event status="pending"/>\''; run 0 controld monitor

    run 0 HealthIOWait monitor dampening=7s $again; grep -e '--delay 7s' dlm/update
    run 0 HealthIOWait monitor dampen=8s $again; grep -e '--delay 8s' dlm/update
)

run 0 Stateful notify envfile=dump notify_delay=0.1; grep '### notify' dump

# state files of Pacemaker's agents
touch Dummy-r.state; run 0 Dummy monitor
echo Promoted >Stateful-r.state; run 8 Stateful monitor; has master-r 10
echo all agents passed
