#!/bin/bash
# coverage.sh [NAME...]: lists the lines of the handlers of outside input that neither the node
# fuzzer's inputs nor these end-to-end files reach. By default, it runs all files.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh
. tools/dev/test.sh

BUILD=build-coverage
FUZZER=$BUILD/tests/fuzz/node/fuzz_node
HANDLERS=(net proto/kafka media/rtmp nodes/{https.c,acme.c,invitations.c}
    nodes/{api,broker,chat,common,edge,ingest,relay,upstream})
INPUTS_PER_SITE=100 # some of them delete what the others need

# The counters are in a mapped file, so killed and sandboxed processes count too.
build() {
    local flags="-O1 -fprofile-instr-generate=$PWD/$BUILD/profiles/%m%c.profraw"
    flags+=" -fcoverage-mapping -mllvm -runtime-counter-relocation -w"
    CC=clang build_c $BUILD -DWEIR_WERROR=OFF -DCMAKE_BUILD_TYPE=Debug \
        -DCMAKE_C_FLAGS_DEBUG="$flags" -- weir weir_names weir_slow_sync fuzz_node
    rm -rf $BUILD/profiles
}

# replay SITE PATH
replay() {
    WEIR_FUZZ_SITE=$1 $FUZZER "$2" >$BUILD/replay.log 2>&1 ||
        die "an input has failed: see $BUILD/replay.log"
}

replay_inputs() {
    local sites=(https proxy plain) site found i
    for site in "${sites[@]}"; do
        replay "$site" tests/fuzz/corpus/node
    done
    mapfile -t found < <(compgen -G 'build-fuzz/corpus/node/*')
    for ((i = 0; i < ${#found[@]}; i += INPUTS_PER_SITE)); do
        rm -rf $BUILD/inputs
        install -D -t $BUILD/inputs "${found[@]:i:INPUTS_PER_SITE}"
        replay "${sites[i / INPUTS_PER_SITE % ${#sites[@]}]}" $BUILD/inputs
    done
}

report() {
    llvm-profdata merge -o $BUILD/profile $BUILD/profiles/*
    llvm-cov export --format=lcov --instr-profile=$BUILD/profile $BUILD/weir "${HANDLERS[@]}" |
        awk -F '[:,]' -v root="$(pwd -P)/" -v build=$BUILD -f tools/dev/coverage.awk | sort
    echo "unreached: $BUILD/lines.txt, $BUILD/functions.txt"
}

[ $# -gt 0 ] || set -- e2e
packages_need build coverage
read_plan
find_tests e2e
mapfile -t files < <(for name in "$@"; do select_tests "$name"; done)
[ ${#files[@]} -gt 0 ] || exit 1
prepare_surroundings "${files[@]}"
build
replay_inputs
trap report EXIT # also if a test fails
WEIR_BIN=$PWD/$BUILD/weir tools/dev/e2e.sh "${files[@]}"
