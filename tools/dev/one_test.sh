#!/bin/bash
# one_test.sh [--nice N] KIND/NAME [ARG...]: runs one prepared test, or one step, for job.sh.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh
. tools/dev/lint.sh
. tools/dev/test.sh
if [ "$1" = --nice ]; then
    lower_priority "$2"
    shift 2
fi
"run_${1%%/*}" "${1#*/}" "${@:2}"
