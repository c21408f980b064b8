#!/bin/bash
# ./dev yt-dlp: downloads a recording from its page with a current yt-dlp. Needs micromamba.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh

conda_need "$PWD/build/yt-dlp" yt-dlp yt-dlp
packages_need build e2e
./dev build
npm_ready tests/e2e
export WEIR_E2E_LOGS=$PWD/build/test-logs/trials/yt-dlp
mkdir -p "$WEIR_E2E_LOGS"
node tests/trials/yt_dlp.test.mjs
