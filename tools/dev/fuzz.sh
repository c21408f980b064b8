#!/bin/bash
# fuzz.sh [NAME|all [SECONDS [DIR]]]: libFuzzer with ASan and UBSan on the parsers. DIR is the build
# folder, by default build-fuzz; new inputs are kept in DIR/corpus.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh
name=${1:-all}
seconds=${2:-60}
export build=${3:-build-fuzz}

if [ "$name" = all ]; then
    is_in_test_run || build_fuzzers "$build"
else
    build_fuzzers "$build" "fuzz_$name"
fi

# fuzz_one SECONDS PROGRAM
fuzz_one() {
    local seconds=$1 bin=$2 target corpus seeds=()
    target=$(basename "$bin")
    target=${target#fuzz_}
    corpus=$build/corpus/$target
    mkdir -p "$corpus"
    [ ! -d "tests/fuzz/corpus/$target" ] || seeds=("tests/fuzz/corpus/$target")
    echo "fuzz: $target for $seconds s"
    if ! "$bin" "$corpus" "${seeds[@]}" -max_total_time="$seconds" -timeout=10 -rss_limit_mb=2048 \
        -artifact_prefix="$build/$target-" -verbosity=0 -print_final_stats=1 \
        >"$build/$target.log" 2>&1; then
        tail -n 60 "$build/$target.log"
        echo "fuzz target $target failed; the input is $build/$target-*"
        return 1
    fi
    sed -n '/^slow turn/p' "$build/$target.log" | sort -k 4nr | cut -c 1-200 | sed -n 1,20p
}
export -f fuzz_one

[ "$name" != all ] || name='*'
found=$(find "$build" -name "fuzz_$name" -type f -perm -u+x | sort)
[ -n "$found" ] || die "no fuzz target '$name'"
xargs -P "$(jobs_max)" -I{} bash -c 'fuzz_one "$@"' fuzz_one "$seconds" {} <<<"$found" || die "a fuzz target failed"
echo "fuzz: no findings"
