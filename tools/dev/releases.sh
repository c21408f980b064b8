# shellcheck shell=bash
# Earlier releases, and their programs, which are built from git's history. Sourced by common.sh.

# The released version. The upgrade test starts from it.
RELEASED=826e077c1b883480a8d9a48914f6a663b44d2883
FORMAT_4_RELEASE=94fc1d7361f20cf3aba48df2904c8cc85cae5cf2
FORMAT_3_RELEASE=e8f82d1e688220c16d858a77886d967df4566006
FORMAT_2_RELEASE=43ed45360269a0885c4f8a2b9ba5ce6fcb3dd6a3
# The commit of each version in CHANGELOG.md.
declare -A VERSIONS=([0.1]=6ce517de339d05bb13ed73a47bf9ed7538e6e650 [0.2]=$FORMAT_2_RELEASE
    [0.3]=$FORMAT_3_RELEASE [0.4]=$FORMAT_4_RELEASE [0.5]=$RELEASED)

# A test with one of these flags in tests/plan.txt needs that release as build/FLAG/weir.
# shellcheck disable=SC2034 # for plan.sh and steps.sh
declare -A RELEASE_OF_FLAG=([released]=$RELEASED [format4]=$FORMAT_4_RELEASE
    [format3]=$FORMAT_3_RELEASE [format2]=$FORMAT_2_RELEASE)

# find_commit COMMIT|VERSION: prints its full hash.
find_commit() {
    local remedy="a copy without git's history needs a full git clone instead"
    if [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = true ]; then
        remedy='this shallow clone needs git fetch --unshallow'
    fi
    git rev-parse --verify --quiet "${VERSIONS[$1]:-$1}^{commit}" 2>/dev/null ||
        die "the commit $1 is not in this checkout's history; $remedy"
}

# build_commit COMMIT DIR [CMAKE_ARG...]: that commit's program as DIR/weir, by default hardly
# optimised. It is kept until COMMIT changes.
build_commit() {
    local commit
    commit=$(find_commit "$1") || exit
    locked "$2" build_archive "$commit" "${@:2}"
}

build_archive() {
    local commit=$1 dir=$2 options=("${CHEAP_BUILD[@]}" "${@:3}") libraft=consensus/libraft.cmake
    # After an upgrade of the system, the libraries of the kept program are gone.
    if [ -x "$dir/weir" ] && [ "$(cat "$dir/commit" 2>/dev/null)" = "$commit" ] &&
        [[ $(ldd "$dir/weir") != *"not found"* ]]; then
        return
    fi
    rm -rf "$dir/commit" "$dir/weir" "$dir/source"
    mkdir "$dir/source"
    git archive "$commit" | tar -x -C "$dir/source" || die "cannot unpack the commit $commit"
    # Earlier commits would link whichever libraft the system has.
    if [ -d "$dir/source/consensus" ] && [ ! -f "$dir/source/$libraft" ]; then
        options+=("-DCMAKE_PROJECT_INCLUDE=$PWD/$libraft")
    fi
    # With a repository, the program's version would name this checkout's commit.
    (cd "$dir/source" &&
        GIT_DIR=/nonexistent build_c "build-${commit:0:7}" "${options[@]}" -- weir) ||
        die "the commit $commit does not build"
    mv "$dir/source/build-${commit:0:7}/weir" "$dir/weir"
    rm -rf "$dir/source"
    echo "$commit" >"$dir/commit"
}
