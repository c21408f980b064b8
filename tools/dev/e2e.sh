#!/bin/bash
# e2e.sh [NAME...]: runs the files tests/e2e/*/NAME.test.mjs, or all, with the programs that are
# built and without a time limit. A NAME can include its folder.
set -euo pipefail
. "$(dirname "$(readlink -f "$0")")/common.sh"
root_mounted "$@"
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/test.sh

[ $# -gt 0 ] || set -- e2e
read_plan
find_tests e2e
names=$(for name in "$@"; do select_tests "$name"; done | sort -u)
LIMIT_S=0
SHOW_OUTPUT=yes
# shellcheck disable=SC2086 # a list of names
run_prepared e2e $names
report_results
