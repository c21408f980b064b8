#!/bin/bash
# ./dev whisper CHECKOUT: Weir's requests to conda-forge's whisper-server. CHECKOUT is a clone of
# whisper.cpp, which has models for tests. Needs micromamba.
set -euo pipefail
checkout=$(readlink -f "${1:-.}")
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh

[ -f "$checkout/models/for-tests-ggml-tiny.bin" ] || die "name a clone of whisper.cpp"
conda_need "$PWD/build/whisper" whisper-server whisper.cpp
./dev build
npm_ready tests/e2e
PATH+=:$PWD/build/whisper/bin
WHISPER_MODELS=$checkout/models exec node tests/trials/whisper.test.mjs
