# shellcheck shell=bash
# What ./dev test prints: each result, the progress, and one summary.

SHOW_OUTPUT=no   # also that of tests that pass
NODE_LOGS_MAX=12 # of one test

PASSED=()
FAILED=()
N_EARLIER=0 # results of an interrupted run
# The rows of the summary are the steps and the kinds of tests.
SUBJECTS=()
declare -A CPU_DS_OF_SUBJECT=() N_OF_SUBJECT=()

# log_end FILE: every orderly stop writes many lines, which would hide those before it.
log_end() {
    local last=''
    if [[ $(tail -n 1 "$1") == *" node_stopped "* ]]; then
        last=$(sed -n '/ node_stopping/=' "$1" | tail -n 1)
    fi
    sed -n "1,${last:-\$}p" "$1" | tail -n 15 | cut -c 1-300
}

# Prints the end of a test's output, and of its newest logs.
show_failure() {
    local log
    logs_of "$1"
    tail -n 300 "$JOB_LOGS/output" | cut -c 1-500 || true # another run may have cleared it
    while read -r _ log; do
        echo "--- the end of $log"
        log_end "$log"
    done < <(find "$JOB_LOGS" -name '*.log' -size +0 -printf '%T@ %p\n' | sort -n |
        tail -n $NODE_LOGS_MAX)
}

# The few lines of a failed test's output that name the cause.
failure_summary() {
    local pattern='^ *✖ .*ms\)$|Error|ERROR|error:|waiting for|\.test\.mjs:[0-9]|  FAILED  '
    pattern+='|INVALID|UNCHECKED|^dev: |^plan: |SUMMARY: '
    { grep -aE -m 10 "$pattern" "$LOGS/$1/output" || tail -n 5 "$LOGS/$1/output"; } |
        cut -c 1-200 | sed 's/^ */    /'
}

# count_result JOB VERDICT CPU_DS
count_result() {
    local subject=${1%%/*}
    if [ "$subject" = prepare ]; then
        subject=$1
    elif [ "$2" = passed ]; then
        PASSED+=("$1")
    else
        FAILED+=("$1")
    fi
    [ -n "${N_OF_SUBJECT[$subject]:-}" ] || SUBJECTS+=("$subject")
    N_OF_SUBJECT[$subject]=$((${N_OF_SUBJECT[$subject]:-0} + 1))
    CPU_DS_OF_SUBJECT[$subject]=$((${CPU_DS_OF_SUBJECT[$subject]:-0} + $3))
}

# report_job JOB VERDICT SECONDS CPU_DS
report_job() {
    if [ "$2" = FAILED ]; then
        show_failure "$1"
    elif [[ $SHOW_OUTPUT == yes && $1 != prepare/* ]]; then
        cat "$LOGS/$1/output" || true
    fi
    printf '%-7s %-44s %4d s %4d s of CPU\n' "$2" "$1" "$3" $((($4 + 5) / 10))
}

# report_progress N_TESTS SECONDS_LEFT
report_progress() {
    local job
    echo "== test: $((${#PASSED[@]} + ${#FAILED[@]})) of $1 done, ${#FAILED[@]} failed," \
        "after $(rough_duration $SECONDS); about $(rough_duration "$2") left"
    for job in "${!RUNNING[@]}"; do
        [[ $job != prepare/* ]] || tail -n 1 "$WEIR_RUN/$job/output" | grep '^dev: ' || true
    done
}

# print_duration SECONDS TEXT
print_duration() {
    printf '%4d min %02d s  %s\n' $(($1 / 60)) $(($1 % 60)) "$2"
}

report_durations() {
    local subject text total_ds=0
    echo "== test: durations"
    while read -r subject; do
        text="CPU time of $subject"
        [[ $subject == prepare/* ]] || text+=": ${N_OF_SUBJECT[$subject]} tests"
        print_duration $((CPU_DS_OF_SUBJECT[$subject] / 10)) "$text"
        total_ds=$((total_ds + CPU_DS_OF_SUBJECT[$subject]))
    done < <(printf '%s\n' "${SUBJECTS[@]}" | sort | grep .)
    print_duration $((total_ds / 10)) "CPU time in total, on $(jobs_max) cores"
    print_duration $SECONDS "elapsed"
    [ $N_EARLIER -eq 0 ] || echo "$N_EARLIER results and their CPU time are from an interrupted run"
}

# Fails if a test has failed, or if none has run.
report_results() {
    local name
    report_durations
    for name in "${FAILED[@]:0:10}"; do
        [ -f "$LOGS/$name/output" ] || continue # it has passed since, in a run of its own
        echo "== test: $name failed; its output and logs are in $LOGS/$name"
        failure_summary "$name"
    done
    echo "${#PASSED[@]} passed, ${#FAILED[@]} failed"
    for name in "${FAILED[@]}"; do
        echo "$name FAILED; repeat it with: ${WEIR_E2E_AWAY:+WEIR_E2E_AWAY=1 }./dev test $name"
    done
    [ ${#FAILED[@]} -eq 0 ] || exit 1
    [ ${#PASSED[@]} -gt 0 ] || die "no test has run"
    echo "== test: passed"
}
