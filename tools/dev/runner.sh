# shellcheck shell=bash
# Runs tests, each of them once, with the steps that prepare them. A failure stops no other test.

PROGRESS_EVERY_S=${WEIR_TEST_PROGRESS_S:-30}

# fail_unprepared STEP: a test that can't run has failed.
fail_unprepared() {
    local name
    for name in "${WAITING[@]}"; do
        [[ "${STEPS_OF[$name]} " == *" $1 "* ]] || continue
        drop_test "$name"
        clear_logs "$name"
        tail -n 10 "$WEIR_RUN/$1/output" >"$LOGS/$name/output"
        count_result "$name" FAILED 0
    done
    find_ready_tests
}

finish_job() {
    collect_job "$1"
    release_job "$1" "$VERDICT" "$USED_CPU_DS"
    count_result "$1" "$VERDICT" "$USED_CPU_DS"
    [[ $1 == prepare/* ]] || store_result "$1"
    report_job "$1" "$VERDICT" "$USED_S" "$USED_CPU_DS"
    if [ "$VERDICT" = passed ]; then
        note_times "$1" "$USED_S" "$USED_CPU_DS"
        rm -rf "${LOGS:?}/$1"
    elif [[ $1 == prepare/* ]]; then
        fail_unprepared "$1"
    fi
}

# run_jobs N_TESTS: until the schedule is empty.
run_jobs() {
    local report_at=$SECONDS
    admit_jobs
    while [ ${#RUNNING[@]} -gt 0 ]; do
        if [ $SECONDS -ge $report_at ]; then
            report_progress "$1" "$(seconds_left)"
            report_at=$((SECONDS + PROGRESS_EVERY_S))
        fi
        next_ended_job 1 || continue
        finish_job "$ENDED"
        admit_jobs
    done
}

# continue_run FOLDER TEST...: sets PENDING to the tests that have no result there.
continue_run() {
    local name
    open_results "$1"
    PENDING=()
    for name in "${@:2}"; do
        if load_result "$name"; then
            count_result "$name" "$VERDICT" "$USED_CPU_DS"
            N_EARLIER=$((N_EARLIER + 1))
        else
            PENDING+=("$name")
        fi
    done
    [ "$N_EARLIER" -gt 0 ] || return 0
    echo "== test: continuing an interrupted run: ${#PASSED[@]} passed, ${#FAILED[@]} failed." \
        "To start again, remove $1"
}

# run_tests [--results FOLDER | --prepared] TEST...
run_tests() {
    local results='' is_prepared=no names
    case $1 in
    --results) results=$2 && shift 2 ;;
    --prepared) is_prepared=yes && shift ;;
    esac
    mapfile -t names < <(printf '%s\n' "$@" | awk 'NF && !seen[$0]++')
    open_run
    PENDING=("${names[@]}")
    [ -z "$results" ] || continue_run "$results" "${names[@]}"
    [ $is_prepared = yes ] || collect_needs "${PENDING[@]}"
    if [ ${#PENDING[@]} -gt 0 ]; then
        schedule_jobs "${PENDING[@]}"
        run_jobs ${#names[@]}
    fi
    [ $((${#PASSED[@]} + ${#FAILED[@]})) -eq ${#names[@]} ] || die "tests are left without a result"
    close_results
    report_results
}
