#!/bin/bash
# e2e.sh [NAME...]: runs the files tests/e2e/*/NAME.test.mjs, or all, with the programs that are
# built and without a time limit. A NAME can include its folder. Names that all begin with
# sanitized/ run with the sanitizers.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/common.sh"
root_mounted "$@"
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/test.sh

[ $# -gt 0 ] || set -- e2e
kind=e2e
[[ $1 != sanitized* ]] || kind=sanitized
packages_need test
read_plan
find_tests $kind
selected=$(for name in "$@"; do select_tests "$name"; done | sort -u)
LIMIT_S=0
SHOW_OUTPUT=yes
# shellcheck disable=SC2086 # a list of names
run_tests --prepared $selected
