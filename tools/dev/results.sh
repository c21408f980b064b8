# shellcheck shell=bash
# Keeps the results of ./dev test long until all of its tests have one, so that an interrupted run
# continues. A result holds for its key: a hash of the test and of all that the test can depend on.

RESULTS='' # the folder of this selection of tests; empty if results are not kept
declare -A KEY_OF_KIND=() HASH_OF_FILE=()

# The files on which the tests of a kind do not depend, as patterns for lines of sha256sum. A test
# for Node depends on its own file, but on no other test. Linters and tools read everything.
NEVER_READ='  (tests/plan\.txt|\.ci/.*|.*\.test\.mjs)$'
NOT_READ_BY_C="$NEVER_READ|  (tests/e2e|docs)/"
NOT_READ_BY_NODE="$NEVER_READ|  tests/(unit|sim|raft_fuzz)/"
declare -A NOT_READ=([unit]=$NOT_READ_BY_C [tsan]=$NOT_READ_BY_C [fuzz]=$NOT_READ_BY_C
    [jepsen]=$NOT_READ_BY_C [page]=$NOT_READ_BY_NODE [e2e]=$NOT_READ_BY_NODE
    [sanitized]=$NOT_READ_BY_NODE [client]=$NOT_READ_BY_NODE)

# What changes tests, apart from files. The runner's own variables only change when they run.
describe_surroundings() {
    system_release
    node --version
    env | grep '^WEIR_' | grep -vE '^WEIR_(RUN|JOBS|TEST_LOAD|TEST_LIMIT_S)=' | sort || true
    [ -z "${WEIR_BIN:-}" ] || sha256sum "$WEIR_BIN"
}

hash_sources() {
    local hashes=${WEIR_RUN:?}/hashes hash file kind
    touch "$WEIR_RUN/hashed"
    project_files | sort | tr '\n' '\0' >"$WEIR_RUN/files"
    { xargs -0 sha256sum <"$WEIR_RUN/files" && describe_surroundings; } >"$hashes"
    for kind in "${KINDS[@]}"; do
        KEY_OF_KIND[$kind]=$(grep -vE "${NOT_READ[$kind]:-^$}" "$hashes" | sha256sum | cut -c 1-32)
    done
    while read -r hash file; do
        HASH_OF_FILE[$file]=${hash:0:32}
    done < <(grep '\.test\.mjs$' "$hashes")
}

# has_seen_edit TEST: whether one of its files has changed or gone since the start. That holds even
# after the edit is undone, because a build may have used it.
has_seen_edit() {
    local edited
    # shellcheck disable=SC2185 # the paths come from the list
    edited=$(find -files0-from "$WEIR_RUN/files" -newer "$WEIR_RUN/hashed" -printf '  %p\n' 2>&1) ||
        return 0
    [ -n "$edited" ] || return 1
    node_test_file "$1"
    grep -qxF "  $TEST_FILE" <<<"$edited" || grep -qvE "${NOT_READ[${1%%/*}]:-^$}" <<<"$edited"
}

# compute_key TEST: sets KEY.
compute_key() {
    node_test_file "$1"
    KEY=${KEY_OF_KIND[${1%%/*}]}-${HASH_OF_FILE[${TEST_FILE:-none}]:-}-${FLAGS_OF[$1]:-}
}

# open_results FOLDER
open_results() {
    RESULTS=$1
    hash_sources
}

# load_result TEST: sets VERDICT, USED_S and USED_CPU_DS, or fails if no result holds.
load_result() {
    local key
    [[ -n $RESULTS && -f $RESULTS/$1 ]] || return 1
    compute_key "$1"
    read -r key VERDICT USED_S USED_CPU_DS <"$RESULTS/$1" && [ "$key" = "$KEY" ]
}

# store_result TEST: after an edit, nobody knows which version the test has seen.
store_result() {
    [ -n "$RESULTS" ] || return 0
    ! has_seen_edit "$1" || return 0
    compute_key "$1"
    mkdir -p "$RESULTS/${1%/*}"
    echo "$KEY $VERDICT $USED_S $USED_CPU_DS" >"$RESULTS/$1"
}

# The run is complete, so the next one starts with the first test.
close_results() {
    [ -z "$RESULTS" ] || rm -rf "$RESULTS"
}
