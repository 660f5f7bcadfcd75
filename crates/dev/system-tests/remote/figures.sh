# Functions of figures.txt.

# on two cores, Pacemaker does not start the services of 200 remote nodes within a command's timeout
REMOTES=$(<"$SHARED/remotes")
if [ "$PEER" = systole ]; then : "${REMOTES:=200}"; else : "${REMOTES:=20}"; fi

start_many() {
  for number in $(seq "$REMOTES"); do
    background remote systole remote --port $((4000 + number)) --state-dir "/run/far$number"
  done
}

statements() {
  # all hosts share this machine's load, which would make either stack run one action at a time
  echo 'property load-threshold=10000%'
  echo 'primitive switch stonith:fence_lab pcmk_host_list=node5'
  echo 'primitive node5 ocf:pacemaker:remote op monitor interval=30s timeout=30s'
  echo 'location holder node5 100: node1'
  echo 'primitive web ocf:lab:service op monitor interval=60s'
  echo 'location there web resource-discovery=exclusive 100: node5'
  echo 'location else web resource-discovery=exclusive 10: node1'
  for number in $(seq "$REMOTES"); do
    echo "primitive far$number ocf:pacemaker:remote server=node4 port=$((4000 + number)) op monitor interval=60s timeout=60s"
    echo "location far$number-holder far$number 100: node$((number % 3 + 1))"
    for service in $(seq -f "s$number-%g" 10); do
      echo "primitive $service ocf:lab:service op monitor interval=60s"
      echo "location $service-there $service resource-discovery=exclusive inf: far$number"
    done
  done
}

configure_many() {
  forget_story
  configure "$(statements)" >/tmp/said 2>&1 || { cat /tmp/said; return 1; }
  begun=$(date +%s)
  until [ "$(grep -c ' start far' "$SHARED/record")" -ge $((REMOTES * 10)) ]; do sleep 1; done
  echo "figure: $REMOTES remote nodes and $((REMOTES * 10)) services started in $(($(date +%s) - begun)) s"
  until crmadmin -S "$(crmadmin -Dq)" | grep -q S_IDLE; do sleep 2; done
}

# of_manager FILE: that file of /proc for each process of this host's cluster manager
of_manager() { for pid in $(pgrep '^(systole|pacemaker)'); do cat "/proc/$pid/$1" || true; done; }
ticks() { of_manager stat | awk '{ sum += $14 + $15 } END { print sum }'; }
mebibytes() { of_manager "$1" | awk -v name="$2:" '$1 == name { sum += $2 } END { printf "%.0f", sum / 1024 }'; }

# over one interval of the monitors, after the inputs of the plans have been saved
at_rest() {
  sleep 30
  before=$(ticks)
  sleep 60
  percent=$(awk "BEGIN { printf \"%.2f\", ($(ticks) - $before) / 60 }")
  memory="$(mebibytes status VmRSS) MiB resident ($(mebibytes smaps_rollup Pss) proportional, $(mebibytes status RssAnon) anonymous), peak $(mebibytes status VmHWM) MiB"
  echo "figure: $(hostname) (DC: $(crmadmin -Dq)): $(ss -Htn state established | wc -l) connections, $percent % of a core, $memory"
}

recovery() {
  stamp=$(grep -m 1 -E 'connection to node5 was lost|Result of monitor operation for node5.*(Timed|Error)' "$LOG" | sed 's/^\([^.]*\.[0-9]*Z*\).*/\1/')
  awk -v lost="$(date -d "$stamp" +%s%3N)" '!at[$3] { at[$3] = $1 } END {
    printf "figure: declared lost after %d ms; from then, the switch asked after %d ms, fenced after %d ms, running elsewhere after %d ms\n",
      lost - at["cut"], at["fence-begun"] - lost, at["fence"] - lost, at["start"] - lost }' "$SHARED/record"
}
