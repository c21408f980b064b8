# shellcheck shell=bash
# Reads tests/plan.txt, which puts each test into the gate or into a share of the long tests.

PLAN=tests/plan.txt
RELEASE_FLAGS=$(IFS='|' && echo "${!RELEASE_OF_FLAG[*]}") # each builds a release from git
KNOWN_FLAGS="alone|idle|away|$RELEASE_FLAGS|package|archive|image|tidy|webkit|players|generators"
AWAY_PERCENT_MIN=10 # of the end-to-end files

SHARES=() # without the gate
ROWS=()
TESTS=() # all that exist
declare -A SHARE_OF=() SECONDS_OF=() CPU_OF=() IS_MEASURED=() FLAGS_OF=() SOURCES_OF=()

read_plan() {
    local share='' name seconds cpu flags sources
    while read -r name seconds cpu flags sources || [ -n "$name" ]; do
        case $name in
        '' | '#'*) ;;
        '[gate]' | '[prepare]') share=${name:1:-1} ;;
        '['*']')
            share=${name:1:-1}
            [[ " ${SHARES[*]} " != *" $share "* ]] || die "$PLAN: $name appears twice"
            SHARES+=("$share")
            ;;
        *) add_row "$share" "$name" "$seconds" "${cpu:--}" "${flags:--}" "$sources" ;;
        esac
    done < <(tr -d '\r' <$PLAN)
    [ ${#ROWS[@]} -gt 0 ] || die "$PLAN lists no tests"
}

add_row() {
    local share=$1 name=$2 seconds=$3 cpu=$4 flags=$5
    [ -n "$share" ] || die "$PLAN: $name comes before the first [share]"
    [ -z "${SHARE_OF[$name]:-}" ] || die "$PLAN: $name has two rows"
    [[ $seconds =~ ^[1-9][0-9]*$ ]] || die "$PLAN: $name: expected seconds, not '$seconds'"
    [[ $cpu =~ ^(-|[1-9][0-9]*)$ ]] || die "$PLAN: $name: expected CPU seconds or -, not '$cpu'"
    [[ $flags, =~ ^(-,|(($KNOWN_FLAGS),)+)$ ]] ||
        die "$PLAN: $name: expected - or flags ($KNOWN_FLAGS), not '$flags'"
    ROWS+=("$name")
    SHARE_OF[$name]=$share
    SECONDS_OF[$name]=$seconds
    FLAGS_OF[$name]=$flags
    if [ "$cpu" = - ]; then
        CPU_OF[$name]=$(((seconds + 2) / 3)) # usual for an end-to-end test
    else
        CPU_OF[$name]=$cpu
        # shellcheck disable=SC2034 # for schedule.sh
        IS_MEASURED[$name]=yes
    fi
    SOURCES_OF[$name]=$6
}

# inherit_row sanitized/NAME: it needs what e2e/NAME needs. Without a row, it runs only by name.
inherit_row() {
    local plain=e2e/${1#*/}
    SHARE_OF[$1]=${SHARE_OF[$1]:-by-name}
    SECONDS_OF[$1]=${SECONDS_OF[$1]:-${SECONDS_OF[$plain]:-1}}
    CPU_OF[$1]=${CPU_OF[$1]:-$((3 * ${CPU_OF[$plain]:-1}))}
    FLAGS_OF[$1]=${FLAGS_OF[$1]:--},${FLAGS_OF[$plain]:--}
}

# find_tests KIND...: sets TESTS. A test without a row gets the values of the row KIND/*.
find_tests() {
    local kind names name
    TESTS=()
    for kind in "$@"; do
        names=$("list_$kind" | sort) || die "cannot list the tests of the kind $kind"
        for name in $names; do
            name=$kind/$name
            TESTS+=("$name")
            [ "$kind" != sanitized ] || inherit_row "$name"
            [ -z "${SHARE_OF[$name]:-}" ] || continue
            SHARE_OF[$name]=${SHARE_OF["$kind/*"]:-}
            SECONDS_OF[$name]=${SECONDS_OF["$kind/*"]:-1}
            CPU_OF[$name]=${CPU_OF["$kind/*"]:-1}
        done
    done
}

# tests_of SHARE...
tests_of() {
    local name
    for name in "${TESTS[@]}"; do
        [[ " $* " != *" ${SHARE_OF[$name]} "* ]] || echo "$name"
    done
}

# any_has_flag FLAG TEST...
any_has_flag() {
    local name
    for name in "${@:2}"; do
        [[ ,${FLAGS_OF[$name]:-}, != *",$1,"* ]] || return 0
    done
    return 1
}

# all_in_gate TEST...
all_in_gate() {
    local name
    for name in "$@"; do
        [ "${SHARE_OF[$name]:-}" = gate ] || return 1
    done
}

# --- The check ---

find_wrong_rows() {
    local name source known=" ${TESTS[*]} ${KINDS[*]/%//*} "
    # shellcheck disable=SC2048 # each lane is a list of names
    for name in ${STEP_LANES[*]}; do
        known+="prepare/$name "
    done
    for name in "${SHARES[@]}"; do
        [ -n "$(tests_of "$name")" ] || echo "the share $name has no tests"
    done
    for name in "${TESTS[@]}"; do
        [ -n "${SHARE_OF[$name]}" ] || echo "$name is neither in the gate nor in a share"
    done
    for name in "${ROWS[@]}"; do
        if [[ $known != *" $name "* ]]; then
            echo "$name has a row, but there is no such test"
        fi
        for source in ${SOURCES_OF[$name]}; do
            compgen -G "$source*" >/dev/null || echo "$name: no path begins with $source"
        done
    done
}

# Files that look like tests, but that no kind lists.
find_stray_files() {
    local file
    for file in $(project_files '*.test.*' '*/test_*.c'); do
        case $file in
        tests/e2e/*.test.mjs | clients/*/test/*.test.mjs | tools/test/*.test.mjs) ;;
        # These need programs that Debian lacks: ./dev deployments
        tests/trials/compose.test.mjs | tests/trials/kubernetes.test.mjs) ;;
        tests/trials/drill.test.mjs | tests/trials/service.test.mjs) ;; # likewise: ./dev drill
        tests/trials/consumer_groups.test.mjs) ;; # likewise: ./dev librdkafka
        tests/trials/transactions.test.mjs) ;; # the same
        tests/trials/multitrack.test.mjs) ;; # likewise: ./dev multitrack
        tests/trials/traefik.test.mjs) ;; # likewise: ./dev traefik
        tests/trials/yt_dlp.test.mjs) ;; # likewise: ./dev yt-dlp
        tests/trials/whisper.test.mjs) ;; # likewise: ./dev whisper
        tests/*.c) grep -qF "/$file" build-asan/build.ninja || echo "no test compiles $file" ;;
        *.c) ;;
        *) echo "no kind of test runs $file" ;;
        esac
    done
}

find_too_few_away() {
    local name all=0 away=0
    for name in "${ROWS[@]}"; do
        [[ $name == e2e/* ]] || continue
        all=$((all + 1))
        ! any_has_flag away "$name" || away=$((away + 1))
    done
    [ $away -ge $((all * AWAY_PERCENT_MIN / 100)) ] ||
        echo "$away of $all end-to-end files have the flag away; expected $AWAY_PERCENT_MIN %"
}

check_plan() {
    local findings
    read_plan
    find_tests "${KINDS[@]}"
    findings=$({ find_wrong_rows && find_stray_files && find_too_few_away; } | sed 's/^/plan: /')
    [ -z "$findings" ] || die "$PLAN does not match the tests:"$'\n'"$findings"
    echo "plan: ${#TESTS[@]} tests, 0 findings"
}
