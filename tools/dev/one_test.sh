#!/bin/bash
# one_test.sh KIND/NAME: runs one prepared test, for runner.sh.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh
. tools/dev/lint.sh
. tools/dev/test.sh
"run_${1%%/*}" "${1#*/}"
