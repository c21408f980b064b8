# shellcheck shell=bash
# ./dev test. Sourced by ./dev after common.sh and lint.sh.

STEPS=(lint unit jepsen e2e fuzz quick build tsan homes away kafka)
# `jepsen` and `e2e` mostly wait. They come first, so that their idle time can build the unit tests
# and the fuzzers, and run clang-tidy, which is a part of the step `lint`.
ALL_STEPS=(lint-fast jepsen e2e unit fuzz clang-tidy)

# The CTest tests that `quick` omits: campaigns, real clusters, and sweeps over every failure.
LONG_TESTS='sim.*|raft_fuzz.*|group|group_.*|transport|vote_log|commands|topics|broker|recording'
LONG_TESTS+='|client(_group|_once)?|ws(_tls)?|http(_tls)?|compact|lifecycle_nomem'
LONG_TESTS+='|kafka_(produce|fetch)'
LONG_TESTS+='|partition_(damage|faults|random|repair)'

# --- Runners ---

# run_ctest DIR ARG...
run_ctest() {
    UBSAN_OPTIONS=print_stacktrace=1 ctest --output-on-failure --no-tests=error --test-dir "$@"
}

# run_node_tests FILE...: Node's runner alone would accept skipped tests.
run_node_tests() {
    local output status=0
    output=$(node --test --test-reporter=spec "$@" 2>&1) || status=$?
    echo "$output"
    [ $status -eq 0 ] || die "a test failed"
    if grep -Eq 'ℹ (pass 0|(skipped|todo) [1-9])' <<<"$output"; then
        die "a test was skipped"
    fi
}

run_page_tests() {
    npm_ready clients/web
    run_node_tests "$@"
}

run_tool_tests() {
    packages_need build lint
    npm_ready tools/lint
    run_node_tests "$@"
}

# build_unit_tests [TARGET]
build_unit_tests() {
    build_c build-asan -DWEIR_ASAN=ON -- "$@"
}

# run_unit_tests CTEST_ARG...
run_unit_tests() {
    packages_need build
    build_unit_tests
    # Most tests wait for disks and timers: three at once keep two cores busy.
    run_ctest build-asan -j 3 "$@"
    run_page_tests clients/web/test/*.test.mjs
}

# run_e2e [NAME]
run_e2e() {
    packages_need build e2e package # the tests have no network
    if [ $# -eq 0 ] || grep -q WEIR_OTHER tests/e2e/*/"${1#*/}".test.mjs; then
        build_released
        local -x WEIR_OTHER=$PWD/build/released/weir
    fi
    if [ $# -eq 0 ] || [ "$1" = image ]; then
        packages_need container
        build_image docker
    fi
    build_c build -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF -- weir weir_names
    build_page
    npm_ready tests/e2e
    tools/dev/e2e.sh "$@"
}

# --- Steps ---

step_homes() {
    local files=(tests/e2e/homes/*.test.mjs)
    files=("${files[@]##*/}")
    packages_need build
    build_released
    run_e2e "${files[@]%.test.mjs}"
}

# With the long trials, which `e2e` leaves out.
step_kafka() {
    local files=(tests/e2e/kafka/*.test.mjs)
    files=("${files[@]#tests/e2e/}")
    packages_need build
    build_released
    run_e2e "${files[@]%.test.mjs}"
}

# Every request goes to a node that is no home. Each cluster has three more nodes, so one runs at a
# time.
step_away() {
    local file pattern reason names=()
    for file in tests/e2e/*/*.test.mjs; do
        file=${file#tests/e2e/}
        file=${file%.test.mjs}
        while read -r pattern reason; do
            # shellcheck disable=SC2053 # it is a pattern
            if [[ $file == $pattern ]]; then
                printf 'left out: %-28s %s\n' "$file" "$reason"
                continue 2
            fi
        done <tests/e2e/not_away.txt
        names+=("${file#*/}")
    done
    WEIR_E2E_AWAY=1 WEIR_E2E_LANES=${WEIR_E2E_LANES:-1} run_e2e "${names[@]}"
}

step_unit() {
    run_unit_tests
    run_tool_tests tools/test/*.test.mjs
}

step_quick() {
    lint_fast
    run_unit_tests -E "^($LONG_TESTS)\$"
}

# What runs on several threads: nodes with three shards and their clients.
step_tsan() {
    local name names=(shards broker client client_group client_once)
    packages_need build
    build_c build-tsan -DWEIR_TSAN=ON -- "${names[@]/#/test_}"
    for name in "${names[@]}"; do
        WEIR_TEST_SHARDS=3 TSAN_OPTIONS=halt_on_error=1 run_ctest build-tsan -R "^$name\$"
    done
}

# The shipped program through relays, while homes move, and with Kafka's protocol; then deliberate
# faults, which must be found. The costly runs come early, while the slice has no video yet.
jepsen_beside_slice() {
    jepsen/run --workload chat --nodes 7 --time 8 --seed 1 \
        --nemesis homes-drain,kill-one --quiet-ms 1000 --fault-ms 1500
    jepsen/run --workload chat --relays 2 --nodes 3 --time 7 --seed 1 \
        --nemesis kill-relay,partition-relay --quiet-ms 1000 --fault-ms 1500
    jepsen/run --workload log-kafka --nodes 3 --time 6 --seed 1 \
        --nemesis power-one --quiet-ms 1000 --fault-ms 1500
    jepsen/run --faults --fault former_home_answers
    jepsen/run --faults --fault relay_ignores_cuts
    jepsen/run --faults --fault report_repeats
    jepsen/run --faults --fault snapshot_wrong
    jepsen/run --faults --fault trim_early
}

# A run mostly waits, and has its own hosts. So two run at a time.
step_jepsen() {
    local -x WEIR_JEPSEN_BUILD=build
    local output beside status=0
    packages_need build jepsen
    build_c build -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF
    output=$(mktemp)
    set -m # a process group of its own, which end_test can end as a whole
    jepsen_beside_slice </dev/null >"$output" 2>&1 &
    beside=$!
    set +m
    jepsen/run --slice --nodes 3 --time 15 --seed 1 || status=$?
    wait "$beside" || status=$?
    cat "$output"
    rm "$output"
    return "$status"
}

# --- Single tests ---

# Prints "NAME TARGET" for each CTest test. `ctest --show-only` names no program that is not built.
ctest_targets() {
    # Follows subdirs(), because the build folder keeps the files of folders that were removed.
    local folder=$1 subfolder
    sed -nE 's/^add_test\((\[=*\[)?([^] ]+)(\]=*\])? "[^"]*\/([^"/]+)".*/\2 \4/p' \
        "$folder/CTestTestfile.cmake"
    while read -r subfolder; do
        ctest_targets "$(cd "$folder" && realpath "$subfolder")"
    done < <(sed -nE 's/^subdirs\("(.*)"\)$/\1/p' "$folder/CTestTestfile.cmake")
}

# script_tests KIND FILE...
script_tests() {
    basename -s .test.mjs -- "${@:2}" | sed "s|^|$1/|"
}

# Sets `tests` to all single tests, each as KIND/NAME.
find_tests() {
    [ ${#tests[@]} -eq 0 ] || return 0
    packages_need build
    locked build-asan configure_c build-asan -DWEIR_ASAN=ON
    mapfile -t tests < <(
        ctest_targets build-asan | sed 's|^|unit/|; s| .*||' | sort
        script_tests page clients/web/test/*.test.mjs
        script_tests tools tools/test/*.test.mjs
        script_tests e2e tests/e2e/*/*.test.mjs | sort -u
    )
}

run_ctest_test() {
    local target
    target=$(ctest_targets build-asan | awk -v name="$1" '$1 == name { print $2 }')
    build_unit_tests "$target"
    run_ctest build-asan -R "^$1\$"
}

# --- The command ---

# plan_name NAME: adds a step to `plan`, or every test of that name.
plan_name() {
    local name=$1 known similar before=${#plan[@]}
    for known in "${STEPS[@]}"; do
        if [ "$known" = "$name" ]; then
            plan+=("$name")
            return
        fi
    done
    find_tests
    for known in "${tests[@]}"; do
        if [ "$known" = "$name" ] || [ "${known#*/}" = "$name" ]; then
            plan+=("$known")
        fi
    done
    [ ${#plan[@]} -eq "$before" ] || return 0
    echo "dev: no step or test '$name'. Steps: ${STEPS[*]}" >&2
    name=${name##*/}
    similar=$(printf '%s\n' "${tests[@]}" | grep -iF -- "${name:0:5}" | xargs) || true
    [ -z "$similar" ] || echo "dev: similar tests: $similar" >&2
    die "./dev test --list names all tests"
}

run_step() {
    case $1 in
    lint) cmd_lint ;;
    lint-fast) lint_fast ;;
    clang-tidy) lint_clang_tidy ;;
    build) cmd_build ;;
    fuzz) cmd_fuzz all 7 "$SHORT_FUZZ" ;;
    e2e) run_e2e ;;
    unit/*) run_ctest_test "${1#*/}" ;;
    page/*) run_page_tests "clients/web/test/${1#*/}.test.mjs" ;;
    tools/*) run_tool_tests "tools/test/${1#*/}.test.mjs" ;;
    e2e/*) run_e2e "${1#*/}" ;;
    *) "step_$1" ;;
    esac
}

# Does the work of later steps in the CPU time that earlier ones leave. Each step still runs its own
# commands: it waits for the folder's lock, finds the work done, and reports errors itself.
work_ahead() {
    cmd_build
    build_faults
    build_released
    npm_ready tests/e2e
    build_unit_tests
    build_fuzzers "$SHORT_FUZZ"
    lint_clang_tidy
}

# in_idle_time COMMAND...
in_idle_time() {
    set -m # a process group of its own, which end_test can end as a whole
    (renice -n 19 -p $BASHPID && "$@") </dev/null >/dev/null 2>&1 &
    set +m
}

# The compiler is a small part of the packages. It already works while the others are installed.
prepare_all_steps() {
    packages_need compiler
    in_idle_time build_c build -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF
    packages_need build lint fuzz e2e package image container jepsen
    in_idle_time work_ahead
}

# duration_line NAME START: START is a value of SECONDS.
duration_line() {
    local seconds=$((SECONDS - $2))
    printf '%3d min %02d s  %s' $((seconds / 60)) $((seconds % 60)) "$1"
}

end_test() {
    local pid
    for pid in $(jobs -rp); do
        kill -- "-$pid" 2>/dev/null || true
    done
    wait
    [ -z "$current" ] || durations+=("$(duration_line "$current FAILED" "$current_start")")
    echo "== test: durations"
    printf '%s\n' "${durations[@]}" "$(duration_line total 0)"
}

# timed NAME COMMAND...
timed() {
    current=$1
    current_start=$SECONDS
    echo "== test: $current"
    "${@:2}"
    echo "== test: $current took $((SECONDS - current_start)) s"
    durations+=("$(duration_line "$current" "$current_start")")
    current=
}

cmd_test() {
    local plan=() tests=() name
    if [ "$*" = --list ]; then
        find_tests
        printf '%s\n' "${tests[@]}"
        return
    fi
    for name in "$@"; do plan_name "$name"; done
    [ $# -gt 0 ] || plan=("${ALL_STEPS[@]}")
    if [[ " ${plan[*]} " == *" jepsen "* ]] && [ "$(id -u)" -ne 0 ]; then
        die "the step jepsen needs root. Without root, name other steps: ./dev test lint unit fuzz"
    fi

    export WEIR_WARNINGS=errors
    durations=() current='' current_start=0
    trap end_test EXIT
    [ $# -gt 0 ] || timed packages prepare_all_steps
    for name in "${plan[@]}"; do
        timed "$name" run_step "$name"
    done
    echo "== test: passed: ${plan[*]}"
}
