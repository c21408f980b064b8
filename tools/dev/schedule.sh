# shellcheck shell=bash
# Decides which jobs run, from the CPU time in tests/plan.txt. There are four classes of jobs:
#
#     class   priority  how many run
#     timed   normal    as many as fit into the budget, the longest first
#     alone   normal    one, and no timed test beside it
#     step    low       one in each lane of steps.sh
#     idle    lowest    one for each core
#
# Timed tests mostly wait, but their nodes need the CPU at once when they wake. Steps and idle tests
# only compute, and take the time that the others leave. So the cores stay full, and yet the nodes
# see a machine that is half empty. Loads are percentages of one core.

NICENESS_STEP=10
NICENESS_IDLE=19
LOAD_MIN=10       # of one test: each also needs memory and disk time
LOAD_OVERSHOOT=25 # by which a further test may exceed the budget
BUDGET_MIN=50     # for each core
BUDGET_MAX=90
CORES=1

ORDER=()   # all tests, the longest first
WAITING=() # the tests whose steps have not all passed
READY_TIMED=()
READY_ALONE=()
READY_IDLE=()
LANE_QUEUES=() # the steps of each lane that have not ended
declare -A CLASS_OF=() LOAD_OF=() STARTED_AT=() STEP_VERDICTS=()
declare -A CPU_LEFT=([timed]=0 [alone]=0 [step]=0 [idle]=0) # planned, of jobs that have not ended
declare -A N_ACTIVE=([timed]=0 [alone]=0 [step]=0 [idle]=0)
ALONE_S_LEFT=0
TIMED_LOAD=0
# This machine's CPU time for the tests so far, and the plan's. Both begin with a minute, so that
# the first few tests have little weight.
MEASURED_CPU_DS=600
PLANNED_CPU_DS=600

# Sets CLASS. On one loopback, two tests could choose the same port.
classify() {
    CLASS=timed
    if [[ $1 == prepare/* ]]; then
        CLASS=step
    elif any_has_flag idle "$1"; then
        CLASS=idle
    elif any_has_flag alone "$1" || [[ $ISOLATES == no && $1 =~ ^(e2e|sanitized)/ ]]; then
        CLASS=alone
    fi
}

# count_work SIGN JOB
count_work() {
    local class=${CLASS_OF[$2]}
    CPU_LEFT[$class]=$((CPU_LEFT[$class] + $1 * ${CPU_OF[$2]:-1}))
    [ "$class" != alone ] || ALONE_S_LEFT=$((ALONE_S_LEFT + $1 * ${SECONDS_OF[$2]:-1}))
}

# schedule_jobs TEST...: with the steps that collect_needs has found.
schedule_jobs() {
    local job lane step
    CORES=$(jobs_max)
    ISOLATES=yes
    can_isolate || ISOLATES=no
    for job in "$@" "${!TESTS_OF_STEP[@]}"; do
        classify "$job"
        CLASS_OF[$job]=$CLASS
        count_work 1 "$job"
    done
    mapfile -t ORDER < <(for job in "$@"; do echo "${SECONDS_OF[$job]:-1} $job"; done |
        sort -srn | cut -d ' ' -f 2)
    for lane in "${!STEP_LANES[@]}"; do
        LANE_QUEUES[lane]=''
        for step in ${STEP_LANES[lane]}; do
            [ -z "${TESTS_OF_STEP[prepare/$step]:-}" ] || LANE_QUEUES[lane]+="prepare/$step "
        done
    done
    find_ready_tests
}

# Fills the queues again, after a step has ended.
find_ready_tests() {
    local name step
    WAITING=() READY_TIMED=() READY_ALONE=() READY_IDLE=()
    for name in "${ORDER[@]}"; do
        [ -z "${STARTED_AT[$name]:-}" ] || continue
        for step in ${STEPS_OF[$name]:-}; do
            if [ "${STEP_VERDICTS[$step]:-}" != passed ]; then
                WAITING+=("$name")
                continue 2
            fi
        done
        case ${CLASS_OF[$name]} in
        timed) READY_TIMED+=("$name") ;;
        alone) READY_ALONE+=("$name") ;;
        idle) READY_IDLE+=("$name") ;;
        esac
    done
}

# Sets BUDGET, the load of all timed tests. With their share of the remaining work, they end
# together with the other jobs, and meet no more load than they must.
compute_budget() {
    local urgent=$((CPU_LEFT[timed] + CPU_LEFT[alone])) share
    share=$((10 + 100 * urgent / (urgent + CPU_LEFT[step] + CPU_LEFT[idle] + 1)))
    [ $share -ge $BUDGET_MIN ] || share=$BUDGET_MIN
    [ $share -le $BUDGET_MAX ] || share=$BUDGET_MAX
    BUDGET=$((CORES * ${WEIR_TEST_LOAD:-$share}))
}

# compute_load TEST: sets LOAD, for the speed of this machine.
compute_load() {
    LOAD=$((100 * ${CPU_OF[$1]:-1} * MEASURED_CPU_DS / PLANNED_CPU_DS / ${SECONDS_OF[$1]:-1}))
    # Three more nodes.
    [ -z "${WEIR_E2E_AWAY:-}" ] || any_has_flag away "$1" || LOAD=$((2 * LOAD))
    [ $LOAD -ge $LOAD_MIN ] || LOAD=$LOAD_MIN
}

# admit JOB NICENESS [ARG...]
admit() {
    local class=${CLASS_OF[$1]}
    STARTED_AT[$1]=$SECONDS
    N_ACTIVE[$class]=$((N_ACTIVE[$class] + 1))
    start_job "$@"
}

admit_steps() {
    local queue step names niceness
    for queue in "${LANE_QUEUES[@]}"; do
        step=${queue%% *}
        [[ -n $step && -z ${STARTED_AT[$step]:-} ]] || continue
        read -r -a names <<<"${TESTS_OF_STEP[$step]}"
        niceness=$NICENESS_STEP
        [ ${#names[@]} -lt ${#ORDER[@]} ] || niceness=0 # all tests wait for it
        admit "$step" $niceness "${names[@]}"
    done
}

# Tests that need the machine alone go first, because then other jobs can use the CPU meanwhile.
admit_urgent_tests() {
    local name
    [ "${N_ACTIVE[alone]}" -eq 0 ] || return 0
    if [ ${#READY_ALONE[@]} -gt 0 ]; then
        [ "${N_ACTIVE[timed]}" -eq 0 ] || return 0
        admit "${READY_ALONE[0]}" 0
        READY_ALONE=("${READY_ALONE[@]:1}")
        return
    fi
    compute_budget
    while [ ${#READY_TIMED[@]} -gt 0 ]; do
        name=${READY_TIMED[0]}
        compute_load "$name"
        ((TIMED_LOAD == 0 || TIMED_LOAD + LOAD <= BUDGET + LOAD_OVERSHOOT)) || break
        LOAD_OF[$name]=$LOAD
        TIMED_LOAD=$((TIMED_LOAD + LOAD))
        admit "$name" 0
        READY_TIMED=("${READY_TIMED[@]:1}")
    done
}

admit_idle_tests() {
    while [[ ${#READY_IDLE[@]} -gt 0 && ${N_ACTIVE[idle]} -lt $CORES ]]; do
        admit "${READY_IDLE[0]}" $NICENESS_IDLE
        READY_IDLE=("${READY_IDLE[@]:1}")
    done
}

admit_jobs() {
    admit_steps
    admit_urgent_tests
    admit_idle_tests
}

# release_job JOB VERDICT CPU_DS: it has ended.
release_job() {
    local class=${CLASS_OF[$1]} lane
    count_work -1 "$1"
    N_ACTIVE[$class]=$((N_ACTIVE[$class] - 1))
    TIMED_LOAD=$((TIMED_LOAD - ${LOAD_OF[$1]:-0}))
    if [ "$class" = step ]; then
        STEP_VERDICTS[$1]=$2
        for lane in "${!LANE_QUEUES[@]}"; do
            LANE_QUEUES[lane]=${LANE_QUEUES[lane]#"$1 "}
        done
        find_ready_tests
    elif [[ $2 == passed && $class != idle && -n ${IS_MEASURED[$1]:-} ]]; then
        MEASURED_CPU_DS=$((MEASURED_CPU_DS + $3))
        PLANNED_CPU_DS=$((PLANNED_CPU_DS + 10 * CPU_OF[$1]))
    fi
}

# drop_test TEST: it will never be ready.
drop_test() {
    STARTED_AT[$1]=$SECONDS
    count_work -1 "$1"
}

# Prints an estimate of the seconds until the last job ends: the time for all CPU work, for the
# tests that can't overlap, or for the longest test, whichever is longest.
seconds_left() {
    local cpu=$((CPU_LEFT[timed] + CPU_LEFT[alone] + CPU_LEFT[step] + CPU_LEFT[idle]))
    local job run_s rest_s alone_s=$ALONE_S_LEFT longest_s=0
    for job in "${ORDER[@]}"; do
        [ -z "${STARTED_AT[$job]:-}" ] || continue
        longest_s=${SECONDS_OF[$job]:-1}
        break
    done
    for job in "${!RUNNING[@]}"; do
        run_s=$((SECONDS - STARTED_AT[$job]))
        rest_s=$((${SECONDS_OF[$job]:-1} - run_s))
        [ $rest_s -le "$longest_s" ] || longest_s=$rest_s
        [ $rest_s -ge 0 ] || run_s=${SECONDS_OF[$job]:-1}
        [ "${CLASS_OF[$job]}" != alone ] || alone_s=$((alone_s - run_s))
        # How far an idle test is does not follow from the time.
        [ "${CLASS_OF[$job]}" != idle ] || continue
        cpu=$((cpu - ${CPU_OF[$job]:-1} * run_s / ${SECONDS_OF[$job]:-1}))
    done
    printf '%s\n' "$longest_s" $((cpu * MEASURED_CPU_DS / PLANNED_CPU_DS / CORES)) \
        $((alone_s + CPU_LEFT[timed] * 100 / BUDGET_MAX / CORES)) | sort -n | tail -n 1
}
