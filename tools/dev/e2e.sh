#!/bin/bash
# e2e.sh [NAME...]: the end-to-end tests, or those of the files tests/e2e/*/NAME.test.mjs.
# Several files run at once, as most tests wait for disks and timers; each file has its own loopback
# and its own mounts. Prints the output of a file when it has ended, and at the end all durations.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/common.sh"
root_mounted "$@"
cd "$(dirname "$(readlink -f "$0")")/../../tests/e2e"

# The longest files begin first, so that the lanes end together.
LONG=(page/site restore/restore restore/drill cluster/recover recordings/trash media/repairs
    release/upgrade recordings/rewind log/repair cluster/faults recordings/erasure
    release/packages cluster/cluster chat/moderation page/page accounts/notifications log/shards
    log/stuck_disk log/compaction release/install recordings/bucket cluster/commands log/power)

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
export results
trap 'rm -f "$results"' EXIT

# run_file COMMAND... FILE: adds a line to $results. A file that skips a test has failed.
# The output and the nodes' logs of a failed file stay in build/e2e-logs.
run_file() {
    local file=${*: -1} start=$SECONDS verdict=passed logs
    logs=$(realpath -m "../../build/e2e-logs/$(basename "$file" .test.mjs)")
    rm -rf "$logs"
    mkdir -p "$logs"
    if ! WEIR_E2E_LOGS=$logs timeout "$limit_s" "$@" >"$logs/output" 2>&1; then
        verdict=FAILED
    elif grep -Eq 'ℹ (pass 0|(skipped|todo) [1-9])' "$logs/output"; then
        verdict=SKIPPED
    fi
    cat "$logs/output"
    [ $verdict != passed ] || rm -rf "$logs"
    printf '%-7s %-36s %4d s\n' $verdict "$file" $((SECONDS - start)) >>"$results"
}
export -f run_file

files=()
for name in "$@"; do files+=(*/"$name".test.mjs); done
if [ $# -eq 0 ]; then
    mapfile -t files < <(printf '%s\n' "${LONG[@]/%/.test.mjs}" */*.test.mjs | awk '!seen[$0]++')
fi
printf '%s\0' "${files[@]}" |
    xargs -0 -P "$lanes" -I{} bash -c 'run_file "$@"' run_file \
        "${place[@]}" node --test --test-reporter=spec {}

sort -k1,1r -k3,3n "$results"
[ "$(grep -c '^passed' "$results")" -eq ${#files[@]} ] ||
    die "end-to-end tests failed; their logs are in build/e2e-logs"
