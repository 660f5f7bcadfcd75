# shellcheck shell=bash
# Ways to check any command. Use them instead of the shell's own: 'set -e' ignores a command after '!', one whose output is only
# compared, and all but the last command of a function in a condition.

# attempt COMMAND...: sets 'outcome' to its exit status. A function ends at its first error.
attempt() {
    local -
    set +e
    (set -e; "$@")
    outcome=$?
}

# not COMMAND...: it must fail, and not because it is missing or was killed.
not() {
    local outcome
    attempt "$@"
    ((outcome > 0 && outcome < 126 || outcome > 192)) || { echo "exit status $outcome instead of a failure: $*"; return 1; }
}

# refused TEXT COMMAND...: it fails and prints this.
refused() {
    local - said outcome
    set +e
    said=$(not "${@:2}" 2>&1)
    outcome=$?
    [[ $outcome == 0 && $said == *"$1"* ]] || { printf '%s\n' "not refused with '$1': ${*:2}" "$said"; return 1; }
}

# lacks REGEX COMMAND...: it succeeds, and no line of its standard output matches.
lacks() {
    local - said outcome
    set +e
    said=$(set -e; "${@:2}")
    outcome=$?
    [ $outcome = 0 ] || { printf '%s\n' "exit status $outcome: ${*:2}" "$said"; return 1; }
    grep -aE -- "$1" <<<"$said"
    [ $? = 1 ]
}

# silent COMMAND...: it succeeds, and has no standard output.
silent() { lacks . "$@"; }

# is_sample FILE: the file has the text of standard input, which is a sample from the manual. Durations, sizes, dates, the DC and
# the progress lines 'Waiting for ...' may differ. A line '...' in the sample stands for any number of lines.
is_sample() {
    local sample pattern
    local mask='/^Waiting for .*[.]{3}$/d; s/ [(]DC[)]//
        s/[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}|[0-9]{8}[T-][0-9]{6}|\b[A-Z][a-z]{2} [0-9]{2}:[0-9]{2}\b/DATE/g
        s/\b[0-9][0-9.]* (m?s|min|[kKMG]i?B)\b/AMOUNT/g; s/(AMOUNT |AMOUNT to |up to )+AMOUNT/AMOUNT/g'
    sample=$(cat)
    pattern=$(sed -E "$mask" <<<"$sample" | sed -E 's/^[.]{3}$/(.*\\n)*/; t; s/.*/\\Q&\\E\\n/' | tr -d '\n')
    grep -Pzq "\\A$pattern\\z" <(sed -E "$mask" "$1") && return
    printf '%s\n' 'the manual shows:' "$sample" 'the output is:' "$(cat "$1")"
    return 1
}

# await COMMAND...: repeats it until it succeeds, for up to PATIENCE seconds. The pause grows, unless PAUSE is set.
# Programs are expensive on VMs, so the pause starts none, and there it follows the command's time.
await() {
    local patience=180 tries=0 pause end never begun outcome
    [ "$HOSTS" != vms ] || patience=900
    end=$((SECONDS + ${PATIENCE:-$patience}))
    while true; do
        begun=$SECONDS
        attempt "$@"
        ((outcome != 0)) || return 0
        if ((SECONDS > end)); then echo "timeout: $*"; return 1; fi
        pause=${PAUSE:-0.$((++tries < 9 ? tries : 9))}
        [ "$HOSTS" != vms ] || pause=$((SECONDS - begun > 4 ? 20 : 3 + 4 * (SECONDS - begun)))
        exec {never}<> <(:)
        read -r -t "$pause" -u "$never" || true
        exec {never}>&-
    done
}
