# shellcheck shell=bash
# The long tests that CI adds to the gate. They depend only on .ci/base, which names the last commit
# that passed CI, and on the commits after it. A further commit removes no test from the selection.

BASE_FILE=.ci/base
LANDED=origin/main
CHANGE_BUDGET_S=120 # for changed tests, and again for the tests of changed sources

# A shallow clone and a copy with one new commit begin with a commit that already names a base.
has_history() {
    local first
    [ -e .git ] || return 1
    ! git cat-file -e "$(tr -d '[:space:]' <$BASE_FILE)^{commit}" 2>/dev/null || return 0
    first=$(git rev-list --max-parents=0 HEAD 2>/dev/null | tail -n 1) || return 1
    ! git cat-file -e "$first:$BASE_FILE" 2>/dev/null
}

ci_base() {
    local base
    base=$(tr -d '[:space:]' <$BASE_FILE)
    [[ $base =~ ^[0-9a-f]{40}$ ]] || die "$BASE_FILE: expected the full hash of a commit"
    git merge-base --is-ancestor "$base" HEAD ||
        die "$BASE_FILE names no commit of this history; try git fetch --unshallow"
    if git rev-parse --verify --quiet $LANDED >/dev/null; then
        git merge-base --is-ancestor "$base" $LANDED ||
            die "$BASE_FILE names a commit that is not on $LANDED, so it has not passed CI"
    fi
    echo "$base"
}

# share_in_turn BASE: later commits can't change it, because it follows from the history and the
# plan of BASE.
share_in_turn() {
    local turn shares share
    turn=$(git rev-list --count "$1" -- $BASE_FILE)
    mapfile -t shares < <(git show "$1:$PLAN" 2>/dev/null |
        sed -nE '/^\[(gate|prepare)\]/d; s/^\[(.*)\].*/\1/p')
    [ ${#shares[@]} -gt 0 ] || shares=("${SHARES[@]}")
    share=${shares[turn % ${#shares[@]}]}
    [[ " ${SHARES[*]} " == *" $share "* ]] || die "the share $share has its turn; keep it in $PLAN"
    echo "$share"
}

# changed_files BASE: the oldest change first, and those that are not committed last.
changed_files() {
    git log --reverse --topo-order --no-renames --format= --name-only "$1..HEAD"
    git diff --no-renames --name-only HEAD
    git ls-files --others --exclude-standard
}

# own_files TEST
own_files() {
    node_test_file "$1"
    echo "$TEST_FILE"
    case $1 in
    unit/* | tsan/*) git ls-files "tests/unit/*/test_${1#*/}.c" ;;
    esac
}

# sources_of TEST
sources_of() {
    echo "${SOURCES_OF[$1]:-}"
}

# affected_tests BASE PATHS_OF TEST...: those for which a changed file begins with a path that the
# function PATHS_OF prints. They come in the order of the changes.
affected_tests() {
    local name path
    {
        for name in "${@:3}"; do
            for path in $("$2" "$name"); do echo "rule $path $name"; done
        done
        changed_files "$1" | sed 's/^/file /'
    } | awk '
        $1 == "rule" { paths[++n] = $2; names[n] = $3; next }
        {
            for (i = 1; i <= n; i++)
                if (index($2, paths[i]) == 1 && !seen[names[i]]++) print names[i]
        }'
}

# Seconds for the builds that the gate has not made.
build_cost() {
    local flags=${FLAGS_OF[$1]:-}
    if [[ $1 =~ ^(tsan|fuzz|sanitized)/ || $flags =~ $RELEASE_FLAGS|package|archive|image ]]; then
        echo 60
    else
        echo 0
    fi
}

# without_further_releases SHARE TEST...: the tests that need only releases which SHARE builds
# anyway. If it builds none, they may need the newest one. Each build takes minutes.
without_further_releases() {
    local own flag name built=''
    mapfile -t own < <(tests_of "$1")
    for flag in ${RELEASE_FLAGS//|/ }; do
        ! any_has_flag "$flag" "${own[@]}" || built+=" $flag"
    done
    for name in "${@:2}"; do
        for flag in ${RELEASE_FLAGS//|/ }; do
            if any_has_flag "$flag" "$name" && [[ ${built:-released} != *"$flag"* ]]; then
                continue 2
            fi
        done
        echo "$name"
    done
}

# within_budget TEST...: prints the first one, however long it is, and the next ones that fit.
within_budget() {
    local name cost left=$CHANGE_BUDGET_S
    for name in "$@"; do
        cost=$((${SECONDS_OF[$name]} + $(build_cost "$name")))
        [ $cost -le $left ] || [ "$name" = "$1" ] || continue
        left=$((left - cost))
        echo "$name"
    done
}

# choose_beside SHARE TEST...
choose_beside() {
    local candidates
    mapfile -t candidates < <(without_further_releases "$@")
    within_budget "${candidates[@]}"
}

# Prints the tests, and on standard error why they were chosen.
select_for_ci() {
    local base share others changed affected chosen left_out
    if ! has_history; then
        echo "ci: this copy lacks the history that selects tests, so the first share runs" >&2
        printf '%s\n' lint/clang-tidy-changed jepsen/log
        tests_of "${SHARES[0]}"
        return
    fi
    base=$(ci_base) || exit
    share=$(share_in_turn "$base") || exit
    mapfile -t others < <(tests_of "${SHARES[@]}" | grep -vxFf <(tests_of "$share"))
    mapfile -t changed < <(affected_tests "$base" own_files "${others[@]}")
    mapfile -t affected < <(affected_tests "$base" sources_of "${others[@]}")
    chosen=$(choose_beside "$share" "${changed[@]}" && choose_beside "$share" "${affected[@]}")
    left_out=$(printf '%s\n' "${changed[@]}" "${affected[@]}" | grep -vxF "$chosen" | sort -u) ||
        true
    {
        echo "ci: $(git rev-list --count "$base..HEAD") commits since $BASE_FILE"
        echo "ci: the share in turn: $share"
        echo "ci: for the changes: $(sort -u <<<"${chosen:-none}" | xargs)"
        echo "ci: also affected, but left out for time: $(xargs <<<"${left_out:-none}")"
    } >&2
    printf '%s\n' lint/clang-tidy-changed jepsen/log "$chosen"
    tests_of "$share"
}
