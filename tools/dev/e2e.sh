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

# These files need the most CPU, or suffer most without it. They run one after the other: together
# they would starve the nodes on a slow machine.
HEAVY=(page/site release/upgrade cluster/faults log/repair media/repairs log/stuck_disk
    cluster/cluster log/shards cluster/commands media/ladder media/instant media/encoders
    media/restream page/everyday page/watch relay/instant_chain)

# The longest of the other files begin first, so that the lanes end together.
LONG=(restore/restore restore/drill cluster/recover recordings/trash recordings/rewind
    recordings/erasure release/packages chat/moderation page/page accounts/notifications
    log/compaction release/install recordings/bucket log/power)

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

# run_job COMMAND... FILES: FILES are separated by spaces, and run one after the other.
run_job() {
    local file job
    read -ra job <<<"${*: -1}"
    for file in "${job[@]}"; do
        run_file "${@:1:$#-1}" "$file"
    done
}
export -f run_job run_file error_lines

files=()
for name in "$@"; do
    if [[ $name == */* ]]; then files+=("$name".test.mjs); else files+=(*/"$name".test.mjs); fi
done
jobs=("${files[@]}")
if [ $# -eq 0 ]; then
    mapfile -t files < <(printf '%s\n' "${HEAVY[@]/%/.test.mjs}" "${LONG[@]/%/.test.mjs}" \
        */*.test.mjs | grep -Ev "$BY_NAME" | awk '!seen[$0]++')
    jobs=("${files[*]:0:${#HEAVY[@]}}" "${files[@]:${#HEAVY[@]}}")
fi
printf '%s\0' "${jobs[@]}" |
    xargs -0 -P "$lanes" -I{} bash -c 'run_job "$@"' run_job \
        "${place[@]}" node --test --test-reporter=spec {}

sort -k1,1r -k3,3n "$results"
cat "$errors"
[ "$(grep -c '^passed' "$results")" -eq ${#files[@]} ] ||
    die "end-to-end tests failed; their logs are in build/e2e-logs"
