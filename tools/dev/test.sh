# shellcheck shell=bash
# ./dev test: turns its arguments into a list of tests. Sourced after common.sh and lint.sh.
. tools/dev/plan.sh
. tools/dev/kinds.sh
. tools/dev/sanitized.sh
. tools/dev/steps.sh
. tools/dev/job.sh
. tools/dev/schedule.sh
. tools/dev/results.sh
. tools/dev/times.sh
. tools/dev/report.sh
. tools/dev/runner.sh
. tools/dev/selection.sh

# The CTest tests that `quick` omits: campaigns, real clusters, and sweeps over every failure.
LONG_TESTS='sim.*|raft_fuzz.*|group|group_.*|transport|vote_log|commands|topics|broker|recording'
LONG_TESTS+='|client(_group|_once)?|ws(_tls)?|http(_tls)?|compact|lifecycle_nomem'
LONG_TESTS+='|kafka_(produce|fetch)|store_pack_faults'
LONG_TESTS+='|partition_(damage|faults|random|repair)'

# matching PATTERN...: prints the tests that match one of them, and fails if there are none.
matching() {
    local name pattern status=1
    for name in "${TESTS[@]}"; do
        for pattern in "$@"; do
            # shellcheck disable=SC2053 # it is a pattern
            [[ $name == $pattern ]] || continue
            echo "$name"
            status=0
        done
    done
    return $status
}

# The files whose requests can all go to nodes that are no homes.
select_away() {
    local name pattern reason
    for name in $(matching 'e2e/*'); do
        while read -r pattern reason; do
            if [[ $name == e2e/$pattern ]]; then
                printf 'left out: %-32s %s\n' "$name" "$reason" >&2
                continue 2
            fi
        done <tests/e2e/not_away.txt
        echo "$name"
    done
}

# select_shares [SHARE...]: without a name, all of them.
select_shares() {
    local share
    for share in "$@"; do
        [[ " ${SHARES[*]} " == *" $share "* ]] || die "no share '$share'. Shares: ${SHARES[*]}"
    done
    [ $# -gt 0 ] || set -- "${SHARES[@]}"
    tests_of "$@"
}

# A full folder name wins over a short test name: e2e/site is the folder, and not e2e/page/site.
select_tests() {
    local name=${1%.test.mjs} similar
    name=${name#tests/}
    name=${name/#clients\/web\/test/page}
    name=${name/#tools\/test\//tools/}
    if [[ " ${SHARES[*]} " == *" $name "* ]]; then
        echo "dev: for the share of this name, use ./dev test long $name" >&2
    fi
    matching "$name" "$name/*" && return
    matching {unit,page,tools,e2e}/"$name" "e2e/*/${name#e2e/}" && return
    matching "e2e/$name/*" && return
    name=${name##*/}
    similar=$(printf '%s\n' "${TESTS[@]}" | grep -iF -- "${name:0:5}" | xargs) || true
    [ -z "$similar" ] || echo "dev: similar tests: $similar" >&2
    die "no test '$1'; ./dev test --list names all tests"
}

select_name() {
    case $1 in
    gate) tests_of gate ;;
    gate/*) tests_of gate | grep "^${1#*/}/" || die "the gate has no tests of the kind '${1#*/}'" ;;
    ci) select_for_ci ;;
    away) select_away ;;
    quick) matching lint/fast lint/plan 'page/*' 'unit/*' | grep -vxE "unit/($LONG_TESTS)" ;;
    homes | kafka) matching "e2e/$1/*" ;;
    *) select_tests "$1" ;;
    esac
}

select_arguments() {
    local name
    if [ "$1" = long ]; then
        select_shares "${@:2}"
        return
    fi
    for name in "$@"; do
        select_name "${name%/}" || exit
    done
}

# list_tests [ARG...]: all tests, or those that ./dev test ARG... runs.
list_tests() {
    local selected=${TESTS[*]} name
    [ $# -eq 0 ] || selected=$(select_arguments "$@")
    for name in $selected; do
        printf '%-44s %s\n' "$name" "${SHARE_OF[$name]}"
    done | awk '!seen[$0]++'
}

# warn_of_missing_releases TEST...: their builds come last, so they would fail only after minutes.
warn_of_missing_releases() {
    local flag
    for flag in "${!RELEASE_OF_FLAG[@]}"; do
        any_has_flag "$flag" "$@" || continue
        (find_commit "${RELEASE_OF_FLAG[$flag]}" >/dev/null) && continue
        echo "dev: so the tests of older releases will fail; the others still run" >&2
        return
    done
}

# results_folder ARG...: the names of many shares are too long for a file name.
results_folder() {
    echo "build/test-results/$(sha256sum <<<"$*" | cut -c 1-16)"
}

cmd_test() {
    local selected results=()
    export WEIR_WARNINGS=errors
    unset WEIR_RUN
    case " $* " in
    *' --help '* | *' -h '*)
        usage | grep '^  test'
        return
        ;;
    ' build ')
        build_everything
        return
        ;;
    ' --update-plan ')
        update_plan
        return
        ;;
    esac
    # All at once, so that sudo asks for its password only at the start.
    [ $# -gt 0 ] || packages_need test lint site
    packages_need test
    read_plan
    find_tests "${KINDS[@]}"
    if [ "${1:-}" = --list ]; then
        list_tests "${@:2}"
        return
    fi
    selected=$(select_arguments "${@:-gate}")
    if [ "$*" = long ] && [ "$(id -u)" -ne 0 ]; then
        die "./dev test long needs root, for network namespaces, loop disks and containers"
    fi
    [[ " $* " != *" away "* ]] || export WEIR_E2E_AWAY=1
    [ "${1:-}" != long ] || results=(--results "$(results_folder "$@")")
    [ "$(wc -w <<<"$selected")" -gt 3 ] || SHOW_OUTPUT=yes
    # shellcheck disable=SC2086 # a list of names
    warn_of_missing_releases $selected
    # shellcheck disable=SC2086
    run_tests "${results[@]}" $selected
}
