# shellcheck shell=bash
# Starts and ends jobs. A job is a test, or a step that prepares tests.

LOGS=build/test-logs
LIMIT_S=${WEIR_TEST_LIMIT_S:-1800} # only ends a job that hangs; 0: none
LIMIT_FACTOR_LOW=8                 # for a job that gets only the CPU time that others leave

declare -A RUNNING=() # the pids of the supervisors, by job

# The run's folder has the copy of the program, the pipe through which jobs report their end, and
# all else that another run in this checkout must not touch.
open_run() {
    local folder
    for folder in build/test-runs/*; do
        [ -d "/proc/${folder##*/}" ] || rm -rf "$folder"
    done
    export WEIR_RUN=$PWD/build/test-runs/$$
    rm -rf "$WEIR_RUN"
    mkdir -p "$WEIR_RUN"
    mkfifo "$WEIR_RUN/ended"
    exec 7<>"$WEIR_RUN/ended"
    trap close_run EXIT
}

close_run() {
    if [ ${#RUNNING[@]} -gt 0 ]; then
        kill "${RUNNING[@]}" 2>/dev/null || true
        trap '' PIPE # a closed output may be the reason
        echo "== test: interrupted in ${!RUNNING[*]}; the output is in $LOGS" >&2 || true
        [ -z "${RESULTS:-}" ] || echo "== test: the same command continues this run" >&2 || true
        wait
    fi
    rm -rf "$WEIR_RUN"
}

# logs_of JOB: sets JOB_LOGS. Those of a test outlast the run.
logs_of() {
    JOB_LOGS=$PWD/$LOGS/$1
    [[ $1 != prepare/* ]] || JOB_LOGS=$WEIR_RUN/$1
}

clear_logs() {
    logs_of "$1"
    rm -rf "$JOB_LOGS"
    mkdir -p "$JOB_LOGS"
}

# end_group ID: its processes get 20 s, in which Jepsen removes its hosts.
end_group() {
    local deadline=$((SECONDS + 20))
    kill -- "-$1" 2>/dev/null || return 0
    kill -CONT -- "-$1" 2>/dev/null || true
    while [ $SECONDS -lt $deadline ] && pgrep --pgroup "$1" --runstates D,R,S >/dev/null; do
        sleep 0.1
    done
    kill -KILL -- "-$1" 2>/dev/null || true
}

# supervise JOB NICENESS ARG...: runs in the background. Each program around the job has a purpose:
#
#     setsid   Linux shares the CPU equally between sessions, so no test starves another one.
#     tini     adopts the children of killed nodes and browsers, so their CPU time counts too.
#     timeout  leads a process group, which ends with the job.
supervise() {
    local folder=$WEIR_RUN/$1 limit_s=$LIMIT_S status=0 pid TIMEFORMAT='%1R %1U %1S'
    [ "$2" -eq 0 ] || limit_s=$((LIMIT_S * LIMIT_FACTOR_LOW))
    ! any_has_flag away "$1" || export WEIR_E2E_AWAY=${WEIR_E2E_AWAY-1}
    # shellcheck disable=SC2016 # the inner shell expands it
    WEIR_E2E_LOGS=$JOB_LOGS setsid tini -s -- sh -c 'echo $$ >"$0" && exec "$@"' "$folder/group" \
        timeout "$limit_s" tools/dev/one_test.sh --nice "$2" "$1" "${@:3}" \
        </dev/null >"$JOB_LOGS/output" 2>&1 7>&- &
    pid=$!
    trap 'kill $pid 2>/dev/null || true' TERM INT HUP # also ends the wait
    { time wait $pid; } 2>"$folder/time" || status=$?
    [ ! -s "$folder/group" ] || end_group "$(<"$folder/group")"
    if [ $status -eq 124 ]; then
        echo "dev: it did not end within $limit_s s (WEIR_TEST_LIMIT_S)" >>"$JOB_LOGS/output"
    fi
    echo "$1" >&7
    return $status
}

# start_job JOB NICENESS [ARG...]
start_job() {
    clear_logs "$1"
    mkdir -p "$WEIR_RUN/$1"
    supervise "$@" &
    RUNNING[$1]=$!
}

# next_ended_job SECONDS: sets ENDED, or fails if no job ends in that time.
next_ended_job() {
    if read -r -t "$1" -u 7 ENDED && [ -n "${RUNNING[${ENDED:-none}]:-}" ]; then
        return 0
    fi
    for ENDED in "${!RUNNING[@]}"; do # a supervisor that was killed has reported nothing
        kill -0 "${RUNNING[$ENDED]}" 2>/dev/null || return 0
    done
    return 1
}

# collect_job JOB: sets VERDICT, and USED_S and USED_CPU_DS, its CPU time in tenths of a second.
# shellcheck disable=SC2034 # for runner.sh
collect_job() {
    local times real user system
    VERDICT=passed
    wait "${RUNNING[$1]}" || VERDICT=FAILED
    unset "RUNNING[$1]"
    times=$(tail -n 1 "$WEIR_RUN/$1/time") || true
    [[ $times =~ ^[0-9.,\ ]+$ ]] || times='0 0 0'
    read -r real user system <<<"${times//[.,]/}"
    USED_S=$(((10#$real + 5) / 10))
    USED_CPU_DS=$((10#$user + 10#$system))
}

# lower_priority NICENESS: of this process and its session. Where Linux groups processes by session,
# a process's own niceness counts only within that group.
lower_priority() {
    local try
    [ "$1" -gt 0 ] || return 0
    renice --priority "$1" --pid $$ >/dev/null 2>&1 || true # it may be lower already
    ionice --class best-effort --classdata 7 --pid $$ 2>/dev/null || true
    [ -w /proc/self/autogroup ] || return 0
    for try in 1 2 3 4 5; do # users other than root may change ten groups per second
        ! echo "$1" 2>/dev/null >/proc/self/autogroup || return 0
        sleep "0.$try"
    done
}
