# shellcheck shell=bash
# Shared by ./dev and tools/dev/*.sh; sourced with the checkout's top as the working directory.

die() {
    echo "dev: $*" >&2
    exit 1
}

# shellcheck source=tools/dev/packages.sh
. "$(dirname "${BASH_SOURCE[0]}")/packages.sh"
# shellcheck source=tools/dev/files.sh
. "$(dirname "${BASH_SOURCE[0]}")/files.sh"
# shellcheck source=tools/dev/releases.sh
. "$(dirname "${BASH_SOURCE[0]}")/releases.sh"

# rough_duration SECONDS
rough_duration() {
    if [ "$1" -lt 90 ]; then echo "$1 s"; else echo "$((($1 + 30) / 60)) min"; fi
}

# describe_progress LOG SECONDS: its last line. Ninja's count of steps gives the remaining time.
describe_progress() {
    local line made all
    line=$(tail -n 1 "$1" | tr '\r' '\n' | sed '/^ *$/d' | tail -n 1 | cut -c 1-100)
    if [[ $line =~ ^\[([1-9][0-9]*)/([0-9]+)\] ]]; then
        made=${BASH_REMATCH[1]} all=${BASH_REMATCH[2]}
        line="$made of $all files, about $(rough_duration $(($2 * (all - made) / made))) left"
    fi
    echo "$line"
}

# reported WHAT LOG COMMAND...: runs it with its output in LOG, and says every ten seconds how far
# that is. The command stays in the foreground, so that Ctrl-C reaches it.
reported() {
    local what=$1 log=$2 start=$SECONDS rc=0 reporter
    shift 2
    (
        while kill -0 $$ 2>/dev/null; do
            # No `sleep`: it would outlive this shell, and keep the caller's locks and pipes open.
            read -r -t 10 <> <(:) || true
            echo "dev: $what: $(describe_progress "$log" $((SECONDS - start)))" >&2
        done
    ) &
    reporter=$!
    "$@" >>"$log" 2>&1 || rc=$?
    kill $reporter 2>/dev/null || true
    wait $reporter 2>/dev/null || true
    return $rc
}

# root_mounted ARG...: namespaces need / to be a mount point, and in a chroot it is a plain folder. The calling script then starts
# again in a mount of that folder. The mount is below a private /proc: it ends with the script, and no other process sees it.
root_mounted() {
    local own=(unshare -m --propagation unchanged)
    if ! mountpoint -q / && "${own[@]}" mount --make-rprivate /proc 2>/dev/null; then
        # shellcheck disable=SC2016 # the inner shell expands it
        exec "${own[@]}" sh -ec 'mount --make-rprivate /proc; mount --rbind --make-rprivate / /proc/fs; exec chroot /proc/fs "$@"' \
            root "$(readlink -f "$0")" "$@"
    fi
}

# in_own_network COMMAND...: with a loopback of its own, where all ports are free.
in_own_network() {
    local user=()
    [ "$(id -u)" -eq 0 ] || user=(--map-root-user)
    # shellcheck disable=SC2016 # the inner shell expands it
    unshare "${user[@]}" --net sh -c 'ip link set lo up && exec "$@"' network "$@"
}

jobs_max() {
    local n
    n=$(nproc)
    echo $((n < 2 ? 1 : n))
}

# Whether ./dev test has started this process, after it has made the builds. A test of ./dev itself
# runs another ./dev in a project of its own.
is_in_test_run() {
    [[ ${WEIR_RUN:-} == "$PWD"/build/* ]]
}

# locked DIR COMMAND...: one command at a time works in DIR. Neither ninja nor npm has a lock.
locked() {
    mkdir -p "$1"
    (
        if ! flock --nonblock 8; then
            echo "dev: waiting for another command in $1" >&2
            flock 8
        fi
        "${@:2}"
    ) 8<"$1"
}

# forget_build DIR: the next build in DIR makes everything again. Other files stay, such as build/up.
forget_build() {
    rm -rf "$1/CMakeCache.txt" "$1/CMakeFiles" "$1/include" "$1"/.ninja_*
}

# Without it, ccache ignores all files that use a precompiled header.
export CCACHE_SLOPPINESS=${CCACHE_SLOPPINESS:-pch_defines,time_macros}

# configure_c DIR CMAKE_ARG...: makes a build folder.
configure_c() {
    local dir=$1 cache=() made_for
    shift
    # CMake refuses a folder that it made for sources elsewhere, as in a checkout that was copied or moved.
    made_for=$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$dir/CMakeCache.txt" 2>/dev/null || true)
    if [ -n "$made_for" ] && [ "$made_for" != "$(pwd -P)" ] && [ "$made_for" != "$PWD" ]; then
        echo "dev: $dir was made for $made_for: building it again" >&2
        forget_build "$dir"
    fi
    # The headers of an upgraded system can be older than the objects, so ninja would keep those.
    made_for=$(cat "$dir/system" 2>/dev/null || system_release)
    if [ "$made_for" != "$(system_release)" ]; then
        echo "dev: $dir was made on $made_for: building it again" >&2
        forget_build "$dir"
    fi
    mkdir -p "$dir"
    system_release >"$dir/system"
    if command -v ccache >/dev/null; then cache=(-DCMAKE_C_COMPILER_LAUNCHER=ccache); fi
    cmake -S . -B "$dir" -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo -DWEIR_INSTALL=OFF "${cache[@]}" "$@" >/dev/null
}

# build_c DIR CMAKE_ARG... [-- TARGET...]: configures DIR and builds what changed.
build_c() {
    locked "$1" configure_and_build "$@"
}

configure_and_build() {
    local dir=$1 options=() log status=0
    while [ $# -gt 0 ] && [ "$1" != -- ]; do
        options+=("$1")
        shift
    done
    configure_c "${options[@]}" || die "$dir cannot be configured"
    [ "${WEIR_WARNINGS:-}" != errors ] || remove_warned_objects "$dir"
    log=$(mktemp)
    reported "building $dir" "$log" env -u NINJA_STATUS ninja -C "$dir" -j "${WEIR_JOBS:-$(jobs_max)}" "${@:2}" ||
        status=$?
    [[ " ${options[*]} " == *" -DWEIR_WERROR=OFF "* ]] || note_warnings "$dir" "$log"
    if [ $status -ne 0 ]; then
        sed -n '/^FAILED/,$p' "$log" >&2
        grep -q '^FAILED' "$log" || tail -n 20 "$log" >&2
        rm -f "$log"
        die "$dir does not build"
    fi
    rm -f "$log"
    if [ "${WEIR_WARNINGS:-}" = errors ] && [ -s "$dir/warned" ]; then
        die "$dir has warnings, which are errors in tests"
    fi
}

# Users and tests share the folder `build`, and adding -Werror would compile all of it again. So
# DIR/warned lists the objects that had warnings. With WEIR_WARNINGS=errors, which ./dev test sets,
# they are compiled again, and a warning fails the build.

# note_warnings DIR LOG: prints the warnings in ninja's LOG, and adds their objects to the list.
note_warnings() {
    LIST=$1/warned awk '
        /^\[[0-9]+\/[0-9]+\] / { object = /Building C object / ? $NF : ""; output = ""; warned = 0; next }
        /^FAILED/ { object = "" }
        object == "" { next }
        !warned && /: warning: / { warned = 1; print object >>ENVIRON["LIST"]; printf "%s", output }
        warned { print; next }
        { output = output $0 "\n" }' "$2" >&2
}

remove_warned_objects() {
    [ -f "$1/warned" ] || return 0
    (cd "$1" && xargs -d '\n' rm -f -- <warned && rm warned)
}

# npm_ready DIR: its node_modules as package-lock.json says; npm only runs when the lock changed.
npm_ready() {
    locked "$1" npm_install "$1"
}

npm_install() {
    local dir=$1 stamp=$1/node_modules/.lock-installed
    if ! cmp -s "$dir/package-lock.json" "$stamp"; then
        echo "dev: fetching the npm packages of $dir" >&2
        (cd "$dir" && npm ci --no-audit --no-fund --loglevel=error) || die "npm ci failed in $dir"
        cp "$dir/package-lock.json" "$stamp"
    fi
}

# The fuzzers of ./dev test long. They run for seconds, and optimising them would take minutes.
SHORT_FUZZ=build-fuzz-short

# build_fuzzers DIR [TARGET...]: those, or all.
build_fuzzers() {
    # Warnings are judged by GCC, in the other builds.
    local dir=$1 options=(-DWEIR_FUZZ=ON -DWEIR_ASAN=ON -DWEIR_WERROR=OFF) targets=("${@:2}")
    [ "$dir" != $SHORT_FUZZ ] || options+=(-DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS_DEBUG=-g1)
    if [ ${#targets[@]} -eq 0 ]; then
        CC=clang locked "$dir" configure_c "$dir" "${options[@]}"
        mapfile -t targets < <(locked "$dir" ninja -C "$dir" -t targets all |
            sed -n 's/^\(fuzz_[a-z0-9_]*\): phony$/\1/p')
        [ ${#targets[@]} -gt 0 ] || die "no fuzz targets here"
    fi
    CC=clang build_c "$dir" "${options[@]}" -- "${targets[@]}"
}

# For programs whose speed no test depends on: they compile in half the time. Warnings differ with
# the level of optimisation, and are judged in the other builds.
CHEAP_BUILD=(-DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS_DEBUG=-Og -DWEIR_WERROR=OFF -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF)

# The program, and the libraries with which tests inject faults into it.
build_program() {
    build_c build -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF -- weir weir_names weir_slow_sync
}

build_jepsen() {
    [ "$(id -u)" -eq 0 ] || die "Jepsen needs root, for network namespaces, mounts and firewalls"
    build_c build -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF -- weir weir_names weir_slow_sync \
        weir-jepsen weir-check weir-jepsen-delay
}

# build/weir-faults.
build_faults() {
    build_c build -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF -- weir_faults
}

build_page() {
    npm_ready clients/web
    locked clients/web build_page_if_old
}

build_page_if_old() {
    local dist=clients/web/dist/index.html shapes=nodes/api/openapi/answers.shapes
    if [ ! -f $dist ] || [ $shapes -nt $dist ] || [ -n "$(find clients/{web,js} -newer $dist \
        -type f -not -path '*/node_modules/*' -not -path '*/dist/*' -not -name generated.d.ts \
        -print -quit)" ]; then
        (cd clients/web && npm run --silent build -- --logLevel warn)
        touch $dist
    fi
}

# pack_debs DIR TO [CPACK_ARG...]: the packages of a finished build. DIR/packages keeps those of its current version.
pack_debs() {
    local dir=$1 to=$2 version deb
    version=$(cat "$dir/version")
    if ! compgen -G "$dir/packages/weir_${version}_*.deb" >/dev/null; then
        rm -rf "$dir/cpack"
        (cd "$dir" && cpack -B cpack "${@:3}" >cpack.log) || { tail -n 20 "$dir/cpack.log" >&2; die "cpack failed"; }
        mkdir -p "$dir/packages"
        rm -f "$dir"/packages/{weir,libweir-dev}_*.deb
        mv "$dir"/cpack/*.deb "$dir/packages"
        rm -rf "$dir/cpack"
    fi
    mkdir -p "$to"
    for deb in "$dir"/packages/*_"$version"_*.deb; do
        [ "$deb" -ef "$to/${deb##*/}" ] || cp "$deb" "$to"
        echo "$to/${deb##*/}"
    done
}

# pack_library DIR TO: the npm archive, which the build of the page has made.
pack_library() {
    local version file
    version=$(cat "$1/version")
    file=$2/weir-client-${version%%+*}.tgz
    install -D -m 644 clients/web/dist/sdk/weir-client.tgz "$file"
    echo "$file"
}

# What clang-tidy needs: the compile commands and the generated headers.
configure_lint() {
    local protos=(proto/*.proto proto/calls/*.proto)
    protos=("${protos[@]/#/gen/}")
    build_c build-lint -DWEIR_ASAN=ON -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON \
        -- "${protos[@]/%.proto/.pb-c.h}"
}
