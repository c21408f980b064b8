#!/bin/bash
# ./dev librdkafka: tests what Debian's librdkafka is too old for. Needs micromamba.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh

librdkafka_need
packages_need build e2e
./dev build
npm_ready tests/e2e
export WEIR_E2E_LOGS=$PWD/build/test-logs/trials/librdkafka
mkdir -p "$WEIR_E2E_LOGS"
status=0
for name in consumer_groups transactions; do
    node "tests/trials/$name.test.mjs" || status=1
done
exit $status
