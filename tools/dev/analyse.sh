#!/bin/bash
# The slow analysers of ./dev lint --full: cppcheck, and clang-tidy with the build's own flags,
# which also reports findings in the headers that a file includes.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh

configure_lint
# GCC-only flags in the compile commands would only make clang complain about flags.
c_files | grep '\.c$' | grep -v '^tests/fuzz/' |
    nice -n 15 xargs -d '\n' -P "$(jobs_max)" -n 4 clang-tidy -p build-lint --quiet \
        --warnings-as-errors='*' --extra-arg=-Wno-error --extra-arg=-Wno-unknown-warning-option
nice -n 15 cppcheck --project=build-lint/compile_commands.json -i build-lint \
    --enable=warning,portability --inline-suppr --suppress='*:build-lint/*' --error-exitcode=1 \
    --quiet -j "$(jobs_max)"
echo "analyse: clean"
