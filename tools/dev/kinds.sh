# shellcheck shell=bash
# The kinds of tests. A test's name is KIND/NAME, and each kind has three functions:
#
#     list_KIND             prints the NAMEs that exist
#     prepare_KIND NAME...  installs and builds what these tests need
#     run_KIND NAME         runs one prepared test

# In the order in which they run.
# shellcheck disable=SC2034 # for plan.sh and runner.sh
KINDS=(lint page tools unit tsan fuzz e2e sanitized jepsen)

# --- Linters ---

list_lint() {
    printf '%s\n' fast plan bench-types comparison-types clang-tidy clang-tidy-changed
}

prepare_lint() {
    packages_need build lint
    [[ $* != *clang-tidy* ]] || packages_need tidy
    [[ $* != *-types* ]] || npm_ready tests/e2e
    npm_ready tools/lint
    npm_ready clients/web
}

run_lint() {
    local base
    case $1 in
    fast) lint_fast ;;
    plan) check_plan ;;
    bench-types)
        tests/e2e/node_modules/.bin/tsc --project bench/uptime &&
            tests/e2e/node_modules/.bin/tsc --project bench/picture
        ;;
    comparison-types) tests/e2e/node_modules/.bin/tsc --project tests/e2e/release/comparison ;;
    clang-tidy) lint_clang_tidy ;;
    clang-tidy-changed)
        base=$(ci_base)
        lint_clang_tidy --since "$base"
        ;;
    esac
}

# --- Node's tests of the page and of the tools ---

# list_node_tests FOLDER
list_node_tests() {
    [ -d "$1" ] || return 0
    find "$1" -name node_modules -prune -o -name '*.test.mjs' -printf '%P\n' |
        sed 's/\.test\.mjs$//'
}

# run_node_test FILE [COMMAND...]: COMMAND starts Node, whose runner alone accepts skipped tests.
run_node_test() {
    "${@:2}" node --test --test-reporter=spec "$1" | tee "$WEIR_E2E_LOGS/report"
    if grep -Eq 'ℹ (pass 0|(skipped|todo) [1-9])|# SKIP$' "$WEIR_E2E_LOGS/report"; then
        die "a test was skipped"
    fi
    # Node reports a file without results as one test that has passed.
    if grep -Eq '^✔ .*\.test\.mjs \(' "$WEIR_E2E_LOGS/report"; then
        die "the file has reported no test"
    fi
}

list_page() {
    list_node_tests clients/web/test
}

prepare_page() {
    npm_ready clients/web
}

run_page() {
    run_node_test "clients/web/test/$1.test.mjs"
}

list_tools() {
    list_node_tests tools/test
}

prepare_tools() {
    packages_need build lint
    ! any_has_flag tidy "${@/#/tools/}" || packages_need tidy
    npm_ready tools/lint
}

run_tools() {
    run_node_test "tools/test/$1.test.mjs"
}

# --- CTest, with ASan and UBSan ---

# run_ctest DIR ARG...
run_ctest() {
    UBSAN_OPTIONS=print_stacktrace=1 ctest --output-on-failure --no-tests=error --test-dir "$@"
}

# Prints "NAME TARGET" for each CTest test. `ctest --show-only` names no program that is not built.
ctest_targets() {
    # Follows subdirs(), because the build folder keeps the files of folders that were removed.
    local folder=$1 subfolder
    sed -nE 's/^add_test\((\[=*\[)?([^] ]+)(\]=*\])? "([^"]*\/)?([^"/]+)".*/\2 \5/p' \
        "$folder/CTestTestfile.cmake"
    while read -r subfolder; do
        ctest_targets "$(cd "$folder" && realpath "$subfolder")"
    done < <(sed -nE 's/^subdirs\("(.*)"\)$/\1/p' "$folder/CTestTestfile.cmake")
}

list_unit() {
    locked build-asan configure_c build-asan -DWEIR_ASAN=ON || die "build-asan cannot be configured"
    ctest_targets build-asan | cut -d ' ' -f 1
}

prepare_unit() {
    local targets
    mapfile -t targets < <(ctest_targets build-asan |
        awk -v names=" $* " 'index(names, " " $1 " ") { print $2 }')
    build_c build-asan -DWEIR_ASAN=ON -- "${targets[@]}"
}

run_unit() {
    run_ctest build-asan -R "^$1\$"
}

# --- ThreadSanitizer, on nodes with three shards and their clients ---

list_tsan() {
    printf '%s\n' shards broker client client_group client_once
}

prepare_tsan() {
    build_c build-tsan -DWEIR_TSAN=ON -- "${@/#/test_}"
}

run_tsan() {
    WEIR_TEST_SHARDS=3 TSAN_OPTIONS=halt_on_error=1 run_ctest build-tsan -R "^$1\$"
}

# --- Fuzzers ---

list_fuzz() {
    echo all
}

prepare_fuzz() {
    packages_need fuzz
    build_fuzzers "$SHORT_FUZZ"
}

run_fuzz() {
    # The budget of work is a time, and holds only for an optimised build.
    WEIR_FUZZ_TURN_MS=0 tools/dev/fuzz.sh "$1" 7 "$SHORT_FUZZ"
}

# --- End to end ---

list_e2e() {
    list_node_tests tests/e2e
}

# The tests have no network, so they can't install anything themselves.
prepare_e2e_surroundings() {
    local names=("${@/#/e2e/}")
    if all_in_gate "${names[@]}"; then
        packages_need site
    else
        packages_need e2e
    fi
    ! any_has_flag webkit "${names[@]}" || packages_need webkit
    npm_ready tests/e2e
    build_page
    for flag in "${!RELEASE_OF_FLAG[@]}"; do
        ! any_has_flag "$flag" "${names[@]}" || build_commit "${RELEASE_OF_FLAG[$flag]}" "build/$flag"
    done
    ! any_has_flag package "${names[@]}" || ./dev package --deb
    if any_has_flag archive "${names[@]}"; then
        packages_need roots
        ./dev package
    fi
    if any_has_flag image "${names[@]}"; then
        packages_need container
        build_image docker
    fi
}

prepare_e2e() {
    prepare_e2e_surroundings "$@"
    build_program
}

# isolated COMMAND...: with a loopback and mounts of its own, and the caller's user and rights.
isolated() {
    local user=() drop=()
    if [ "$(id -u)" -ne 0 ]; then
        user=(--map-current-user --keep-caps)
        drop=(setpriv --inh-caps=-all --ambient-caps=-all)
    fi
    # shellcheck disable=SC2016 # the inner shell expands it
    unshare "${user[@]}" --mount --net \
        sh -c 'ip link set lo up && exec "$@"' isolated "${drop[@]}" "$@"
}

can_isolate() {
    isolated true 2>/dev/null
}

run_e2e() {
    local place=()
    ! can_isolate || place=(isolated)
    PATH+=:/usr/sbin:/sbin # nginx; Debian gives these folders only to root
    cd tests/e2e || return
    run_node_test "$1.test.mjs" "${place[@]}"
}

# --- Jepsen ---

BRIEF='--seed 1 --quiet-ms 1000 --fault-ms 1500'
# A relay takes 4 s to move all its viewers.
DRAINS='--relays 2 --nodes 3 --time 16 --nemesis drain-relay
    --seed 1 --quiet-ms 1000 --fault-ms 6000'
declare -A JEPSEN_RUNS=(
    [log]="--workload log --nodes 3 --time 10 --nemesis kill-one,partition-one $BRIEF"
    [slice]='--slice --nodes 3 --time 15 --seed 1'
    [homes]="--workload chat --nodes 7 --time 8 --nemesis homes-drain,kill-one $BRIEF"
    [partitions]="--workload chat --nodes 7 --time 8 --nemesis homes-partitions,kill-one $BRIEF"
    [partitions_broadcast]="--workload broadcast --nodes 7 --time 12
        --nemesis homes-partitions $BRIEF"
    [partitions_ledger]="--workload ledger --nodes 7 --time 8
        --nemesis homes-partitions,kill-one $BRIEF"
    [drain_broadcast]="--workload broadcast $DRAINS"
    [drain_chat]="--workload chat $DRAINS"
    [relays]="--workload chat --relays 2 --nodes 3 --time 7
        --nemesis kill-relay,partition-relay $BRIEF"
    [partial]="--workload broadcast --nodes 3 --time 40 --seed 1 --quiet-ms 1500
        --nemesis link-cut,link-one-way,link-port,link-large-packets,sync-slow-one,sync-slow-all"
    [losses]='--workload broadcast --nodes 3 --time 40 --seed 1 --quiet-ms 7000
        --nemesis power-all,disk-full-all'
    # One fault, which outlasts media.grace_ms.
    [frozen]='--workload broadcast --nodes 3 --time 80 --seed 1 --fault-ms 160000
        --nemesis sync-frozen-all'
    [kafka]="--workload log-kafka --nodes 3 --time 6 --nemesis power-one $BRIEF"
    [txn]="--workload log-txn --nodes 3 --time 15 --nemesis power-one,partition-one $BRIEF"
    [finds_former_home_answers]='--faults --fault former_home_answers'
    [finds_journal_closes_early]='--faults --fault journal_closes_early'
    [finds_relay_ignores_cuts]='--faults --fault relay_ignores_cuts'
    [finds_report_repeats]='--faults --fault report_repeats'
    [finds_snapshot_wrong]='--faults --fault snapshot_wrong'
    [finds_trim_early]='--faults --fault trim_early'
    [finds_txn_reads_open]='--faults --fault txn_reads_open'
)

list_jepsen() {
    printf '%s\n' "${!JEPSEN_RUNS[@]}"
}

prepare_jepsen() {
    [ "$(id -u)" -eq 0 ] || die "Jepsen needs root, for network namespaces, mounts and firewalls"
    packages_need jepsen
    build_c build -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF
    [[ $* != *finds_* ]] || build_faults
}

run_jepsen() {
    # shellcheck disable=SC2086 # a list of arguments
    jepsen/run ${JEPSEN_RUNS[$1]}
}
