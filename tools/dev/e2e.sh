#!/bin/bash
# e2e.sh [NAME...]: the end-to-end tests, or those of the files tests/e2e/*/NAME.test.mjs.
# A NAME can include its folder.
# Several files run at once, as most tests wait for disks and timers; each file has its own loopback
# and its own mounts. Prints the output of a file when it has ended, and at the end all durations
# and the errors.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/common.sh"
root_mounted "$@"
cd "$(dirname "$(readlink -f "$0")")/../../tests/e2e"

# The longest files begin first, so that the lanes end together.
LONG=(page/site restore/restore restore/drill cluster/recover recordings/trash media/repairs
    release/upgrade recordings/rewind log/repair cluster/faults recordings/erasure
    release/packages cluster/cluster chat/moderation page/page accounts/notifications log/shards
    log/stuck_disk log/compaction release/install recordings/bucket cluster/commands log/power)

# These wait for moves of homes, and run only by name: ./dev test homes
BY_NAME='^homes/(across|directory|forwarding|ingest|media|moves|upgraded)\.'
# The long trials of the Kafka port: ./dev test kafka
BY_NAME+='|^kafka/long_'

place=()
lanes=${WEIR_E2E_LANES:-3}
if [ "$(id -u)" -eq 0 ] && unshare -mn true 2>/dev/null; then
    # shellcheck disable=SC2016 # the inner shell expands it
    place=(unshare -mn sh -c 'ip link set lo up && exec "$@"' place)
else
    lanes=1 # two files could choose the same port
fi

# The limit only ends a file that hangs; one that was named may take long on purpose.
export limit_s=900
[ $# -eq 0 ] || limit_s=0

results=$(mktemp)
errors=$(mktemp)
export results errors
trap 'rm -f "$results" "$errors"' EXIT

# error_lines OUTPUT: the names and messages of the failed tests, and their lines in the test files.
error_lines() {
    sed -n '/failing tests:/,$p' "$1" |
        grep -E -m 8 '^✖ .*ms\)$|Error|waiting for|at .*\.test\.mjs:[0-9:]*\)' | cut -c 1-200
}

# run_file COMMAND... FILE: adds a line to $results. A file that skips a test has failed.
# The output and the nodes' logs of a failed file stay in build/e2e-logs.
run_file() {
    local file=${*: -1} start=$SECONDS verdict=passed logs TIMEFORMAT='%0U + %0S'
    logs=$(realpath -m "../../build/e2e-logs/${file%.test.mjs}")
    rm -rf "$logs"
    mkdir -p "$logs"
    if ! { time WEIR_E2E_LOGS=$logs timeout "$limit_s" "$@" >"$logs/output" 2>&1; } 2>"$logs/cpu"; then
        verdict=FAILED
        error_lines "$logs/output" >>"$errors"
    elif grep -Eq 'ℹ (pass 0|(skipped|todo) [1-9])' "$logs/output"; then
        verdict=SKIPPED
    fi
    cat "$logs/output"
    printf '%-7s %-36s %4d s %4d s of CPU\n' $verdict "$file" $((SECONDS - start)) \
        $(($(tail -n 1 "$logs/cpu"))) >>"$results"
    [ $verdict != passed ] || rm -rf "$logs"
}
export -f run_file error_lines

files=()
for name in "$@"; do
    if [[ $name == */* ]]; then files+=("$name".test.mjs); else files+=(*/"$name".test.mjs); fi
done
if [ $# -eq 0 ]; then
    mapfile -t files < <(printf '%s\n' "${LONG[@]/%/.test.mjs}" */*.test.mjs |
        grep -Ev "$BY_NAME" | awk '!seen[$0]++')
fi
printf '%s\0' "${files[@]}" |
    xargs -0 -P "$lanes" -I{} bash -c 'run_file "$@"' run_file \
        "${place[@]}" node --test --test-reporter=spec {}

sort -k1,1r -k3,3n "$results"
cat "$errors"
[ "$(grep -c '^passed' "$results")" -eq ${#files[@]} ] ||
    die "end-to-end tests failed; their logs are in build/e2e-logs"
