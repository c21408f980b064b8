# shellcheck shell=bash
# The kinds of tests. A test's name is KIND/NAME, and each kind has three functions:
#
#     list_KIND        prints the NAMEs that exist
#     needs_KIND NAME  names the packages and the steps (steps.sh) that this test needs
#     run_KIND NAME    runs one prepared test

# shellcheck disable=SC2034 # for plan.sh and runner.sh
KINDS=(lint client page tools unit tsan fuzz e2e sanitized jepsen)

# --- Linters ---

# All files at once would take CI longer than all its other work. Each part has its own share.
CLANG_TIDY_PARTS=6

list_lint() {
    printf '%s\n' fast plan bench-types comparison-types clang-tidy-changed
    seq -f 'clang-tidy-%g' $CLANG_TIDY_PARTS
}

needs_lint() {
    needs_packages lint
    case $1 in
    fast) needs lint_modules web_modules ;;
    plan) needs units ;; # it reads that build's folder
    *-types) needs e2e_modules web_modules ;;
    clang-tidy*) needs_packages tidy && needs lint_modules tidy ;;
    esac
}

lint_changed_files() {
    local base
    if has_history; then
        base=$(ci_base)
        # Half of all files include config.h. They would take CI longer than the gate.
        lint_clang_tidy --since "$base" --includers 600
    else
        echo "This copy lacks the history that shows changes, so all files are checked."
        lint_clang_tidy
    fi
}

run_lint() {
    case $1 in
    fast) lint_fast ;;
    plan) check_plan ;;
    bench-types)
        tests/e2e/node_modules/.bin/tsc --project bench/uptime &&
            tests/e2e/node_modules/.bin/tsc --project bench/picture &&
            tests/e2e/node_modules/.bin/tsc --project bench/budget &&
            tests/e2e/node_modules/.bin/tsc --project bench/stage &&
            tests/e2e/node_modules/.bin/tsc --project bench/captions
        ;;
    comparison-types) tests/e2e/node_modules/.bin/tsc --project tests/e2e/release/comparison ;;
    clang-tidy-changed) lint_changed_files ;;
    clang-tidy-*) lint_clang_tidy --part "${1##*-}/$CLANG_TIDY_PARTS" ;;
    esac
}

# --- Node's tests of the client library, the page and the tools ---

# list_node_tests FOLDER
list_node_tests() {
    [ -d "$1" ] || return 0
    find "$1" -name node_modules -prune -o -name '*.test.mjs' -printf '%P\n' |
        sed 's/\.test\.mjs$//'
}

# node_test_file TEST: sets TEST_FILE, which is empty for the other kinds.
# shellcheck disable=SC2034 # for results.sh and selection.sh
node_test_file() {
    case $1 in
    e2e/* | sanitized/*) TEST_FILE=tests/e2e/${1#*/}.test.mjs ;;
    tools/*) TEST_FILE=tools/test/${1#*/}.test.mjs ;;
    client/*) TEST_FILE=clients/js/test/${1#*/}.test.mjs ;;
    page/*) TEST_FILE=clients/web/test/${1#*/}.test.mjs ;;
    *) TEST_FILE='' ;;
    esac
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

list_client() {
    list_node_tests clients/js/test
}

needs_client() {
    needs web_modules
}

run_client() {
    run_node_test "clients/js/test/$1.test.mjs"
}

list_page() {
    list_node_tests clients/web/test
}

needs_page() {
    needs web_modules
}

run_page() {
    run_node_test "clients/web/test/$1.test.mjs"
}

list_tools() {
    list_node_tests tools/test
}

needs_tools() {
    needs_packages lint
    ! any_has_flag tidy "tools/$1" || needs_packages tidy
    needs lint_modules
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
    # CMake 4 puts the name in quotes, and earlier versions in brackets.
    sed -nE 's/^add_test\((\[=*\[|")?([^]" ]+)(\]=*\]|")? "([^"]*\/)?([^"/]+)".*/\2 \5/p' \
        "$folder/CTestTestfile.cmake"
    while read -r subfolder; do
        ctest_targets "$(cd "$folder" && realpath "$subfolder")"
    done < <(sed -nE 's/^subdirs\("(.*)"\)$/\1/p' "$folder/CTestTestfile.cmake")
}

list_unit() {
    [ -d build-asan ] || echo "dev: configuring build-asan, which lists the unit tests" >&2
    is_in_test_run || locked build-asan configure_c build-asan -DWEIR_ASAN=ON ||
        die "build-asan cannot be configured"
    ctest_targets build-asan | cut -d ' ' -f 1
}

needs_unit() {
    needs units
}

run_unit() {
    run_ctest build-asan -R "^$1\$"
}

# --- ThreadSanitizer, on nodes with three shards and their clients ---

list_tsan() {
    printf '%s\n' shards broker client client_group client_once
}

needs_tsan() {
    needs tsan
}

run_tsan() {
    WEIR_TEST_SHARDS=3 TSAN_OPTIONS=halt_on_error=1 run_ctest build-tsan -R "^$1\$"
}

# --- Fuzzers ---

list_fuzz() {
    echo all
}

needs_fuzz() {
    needs_packages fuzz
    needs fuzzers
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
needs_e2e_surroundings() {
    local name=e2e/$1 flag
    needs_packages site
    all_in_gate "$name" || needs_packages e2e
    needs e2e_modules page
    for flag in ${FLAGS_OF[$name]:+${FLAGS_OF[$name]//,/ }}; do
        case $flag in
        webkit | players) needs_packages "$flag" ;;
        generators) needs generators ;;
        package) needs_packages package && needs package ;;
        archive) needs_packages package archive roots && needs archive ;;
        image) needs_packages package image container && needs image ;;
        *) [ -z "${RELEASE_OF_FLAG[$flag]:-}" ] || needs "$flag" ;;
        esac
    done
}

needs_e2e() {
    needs_e2e_surroundings "$1"
    needs program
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
    if is_in_test_run && [ -x "${WEIR_RUN:?}/bin/weir" ]; then
        export WEIR_BIN=${WEIR_BIN:-$WEIR_RUN/bin/weir}
    fi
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
        --nemesis power-all,disk-full-all,disk-full-but-one'
    [backlog]='--workload broadcast --nodes 3 --time 25 --seed 1 --quiet-ms 3000 --fault-ms 6000
        --nemesis sync-video-frozen,backlog-kill-all'
    # One fault, which outlasts media.grace_ms.
    [frozen]='--workload broadcast --nodes 3 --time 80 --seed 1 --fault-ms 160000
        --nemesis sync-frozen-all'
    [kafka]="--workload log-kafka --nodes 3 --time 6 --nemesis power-one $BRIEF"
    [txn]="--workload log-txn --nodes 3 --time 15 --nemesis power-one,partition-one $BRIEF"
    [finds_former_home_answers]='--faults --fault former_home_answers'
    [finds_gap_length_halved]='--faults --fault gap_length_halved'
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

needs_jepsen() {
    [ "$(id -u)" -ne 0 ] || needs_packages jepsen
    needs jepsen
    [[ $1 != finds_* ]] || needs faults
}

# A test that starts meanwhile would copy the hosts' mounts, and keep them after a power cut.
run_jepsen() {
    # shellcheck disable=SC2086 # a list of arguments
    unshare --mount jepsen/run ${JEPSEN_RUNS[$1]}
}
