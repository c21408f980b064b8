#!/bin/bash
# e2e.sh [NAME...]: the end-to-end tests, or those of the files tests/e2e/NAME.test.mjs. Two files run at once, as most tests wait for
# disks and timers; each file has its own loopback and its own mounts. Prints the output of a file when it has ended.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/common.sh"
root_mounted "$@"
cd "$(dirname "$(readlink -f "$0")")/../../tests/e2e"

place=()
lanes=2
if [ "$(id -u)" -eq 0 ] && unshare -mn true 2>/dev/null; then
    # shellcheck disable=SC2016 # the inner shell expands it
    place=(unshare -mn sh -c 'ip link set lo up && exec "$@"' place)
else
    lanes=1 # two files could choose the same port
fi

# The limit only ends a file that hangs; one that was named may take long on purpose.
export limit_s=900
[ $# -eq 0 ] || limit_s=0
run_file() {
    local log rc=0
    log=$(mktemp)
    timeout "$limit_s" "$@" >"$log" 2>&1 || rc=$?
    cat "$log"
    rm -f "$log"
    return $rc
}
export -f run_file

files=()
for name in "$@"; do files+=(*/"$name".test.mjs); done
[ $# -gt 0 ] || mapfile -t files < <(ls -S -- */*.test.mjs) # what is long begins first
printf '%s\0' "${files[@]}" |
    xargs -0 -P $lanes -I{} bash -c 'run_file "$@"' run_file "${place[@]}" node --test --test-reporter=spec {}
