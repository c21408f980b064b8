# Shared by ./dev and tools/dev/*.sh; sourced with the checkout's top as the working directory.

# The released version. Its files are exempt from the linters, and the upgrade test starts from it.
RELEASED=43ed45360269a0885c4f8a2b9ba5ce6fcb3dd6a3

die() {
    echo "dev: $*" >&2
    exit 1
}

# Debian 12 packages by purpose: what an empty machine lacks for it.
declare -A PACKAGES=(
    [build]="ca-certificates gcc libc6-dev cmake ninja-build pkg-config nodejs npm
        libuv1-dev libraft-dev libprotobuf-c-dev protobuf-c-compiler librocksdb-dev libwebsockets-dev
        libssl-dev libnghttp2-dev libcurl4-openssl-dev zlib1g-dev libjansson-dev libsqlite3-dev libutf8proc-dev libpcre2-dev libsodium-dev libseccomp-dev libcmocka-dev
        libavformat-dev libavcodec-dev libavfilter-dev libavutil-dev libswscale-dev
        libswresample-dev libsrt-gnutls-dev"
    [run]="curl ffmpeg fonts-dejavu-core procps iproute2"
    [lint]="clang-format clang-tidy shellcheck git"
    [package]="dpkg-dev file"
    [fuzz]="clang libclang-rt-14-dev"
    [analyse]="cppcheck"
    [e2e]="firefox-esr openssl uacme pebble nginx-light caddy curl ffmpeg fonts-dejavu-core procps iproute2 chromium e2fsprogs mount faketime xz-utils git irssi"
    [jepsen]="iptables e2fsprogs iproute2 mount util-linux ffmpeg strace faketime libnetfilter-queue-dev"
    [obs]="obs-studio obs-plugins xvfb libgl1-mesa-dri"
    [players]="mpv vlc-bin vlc-plugin-base streamlink"
    [bench]="iptables e2fsprogs iproute2 nginx libnginx-mod-rtmp libnginx-mod-nchan nats-server nghttp2-client wrk chromium"
)

# packages_need PURPOSE...: installs what dpkg does not know as installed; silent when there is nothing.
packages_need() {
    local want=() missing=() p state
    for p in "$@"; do
        read -r -d '' -a list <<<"${PACKAGES[$p]}" || true
        want+=("${list[@]}")
    done
    for p in "${want[@]}"; do
        # A machine may have Node and npm from elsewhere: the program is what counts.
        case $p in nodejs) command -v node >/dev/null && continue ;; npm) command -v npm >/dev/null && continue ;; esac
        state=$(dpkg-query -W -f '${db:Status-Status}' "$p" 2>/dev/null || true)
        [[ $state == installed* ]] || missing+=("$p")
    done
    [ ${#missing[@]} -gt 0 ] || return 0
    command -v apt-get >/dev/null || die "missing packages (no apt-get here): ${missing[*]}"
    local root=()
    if [ "$(id -u)" -ne 0 ]; then
        command -v sudo >/dev/null || die "run as root once, or install: ${missing[*]}"
        root=(sudo)
    fi
    echo "dev: installing ${#missing[@]} packages and what they need: ${missing[*]}" >&2
    # A package list may be stale or absent: refresh it only when installing as it is fails.
    local install=("${root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q
        --no-install-recommends "${missing[@]}")
    local log
    log=$(mktemp)
    if ! reported installing "$log" "${install[@]}"; then
        reported "reading package lists" "$log" "${root[@]}" apt-get update -q || true
        if ! reported installing "$log" "${install[@]}"; then
            tail -n 30 "$log" >&2
            rm -f "$log"
            die "apt-get install failed"
        fi
    fi
    rm -f "$log"
}

# reported WHAT LOG COMMAND...: runs it with its output in LOG, and says every ten seconds how far that is. The command stays
# in the foreground, so that Ctrl-C reaches it.
reported() {
    local what=$1 log=$2 rc=0 reporter
    shift 2
    (
        trap 'kill "${pause:-0}" 2>/dev/null; exit' TERM
        while kill -0 $$ 2>/dev/null; do
            sleep 10 &
            pause=$!
            wait $pause
            echo "dev: $what: $(tail -n 1 "$log" | tr '\r' '\n' | sed '/^ *$/d' | tail -n 1 | cut -c 1-100)" >&2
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

jobs_max() {
    local n
    n=$(nproc)
    echo $((n < 2 ? 1 : n))
}

# configure_c DIR CMAKE_ARG..., build_c DIR CMAKE_ARG...: a build folder; then what changed is built.
configure_c() {
    local dir=$1 cache=() made_for
    shift
    # CMake refuses a folder that it made for sources elsewhere, as in a checkout that was copied or moved.
    made_for=$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$dir/CMakeCache.txt" 2>/dev/null || true)
    if [ -n "$made_for" ] && [ "$made_for" != "$(pwd -P)" ] && [ "$made_for" != "$PWD" ]; then
        echo "dev: $dir was made for $made_for: building it again" >&2
        rm -rf "$dir/CMakeCache.txt" "$dir/CMakeFiles" "$dir/include" "$dir"/.ninja_*
    fi
    if command -v ccache >/dev/null; then cache=(-DCMAKE_C_COMPILER_LAUNCHER=ccache); fi
    cmake -S . -B "$dir" -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo -DWEIR_INSTALL=OFF "${cache[@]}" "$@" >/dev/null
}

build_c() {
    configure_c "$@"
    local dir=$1 log
    log=$(mktemp)
    if ! reported "building $dir" "$log" ninja -C "$dir" -j "${WEIR_JOBS:-$(jobs_max)}"; then
        sed -n '/^FAILED/,$p' "$log" >&2
        grep -q '^FAILED' "$log" || tail -n 20 "$log" >&2
        rm -f "$log"
        die "$dir does not build"
    fi
    rm -f "$log"
}

# npm_ready DIR: its node_modules as package-lock.json says; npm only runs when the lock changed.
npm_ready() {
    local dir=$1 stamp=$1/node_modules/.lock-installed
    if ! cmp -s "$dir/package-lock.json" "$stamp"; then
        echo "dev: fetching the npm packages of $dir" >&2
        (cd "$dir" && npm ci --no-audit --no-fund --loglevel=error)
        cp "$dir/package-lock.json" "$stamp"
    fi
}

build_fuzzers() {
    local targets
    # Warnings are judged by GCC, in the other builds.
    CC=clang configure_c build-fuzz -DWEIR_FUZZ=ON -DWEIR_ASAN=ON -DWEIR_WERROR=OFF
    targets=$(ninja -C build-fuzz -t targets all | sed -n 's/^\(fuzz_[a-z0-9_]*\): phony$/\1/p')
    [ -n "$targets" ] || die "no fuzz targets here"
    # shellcheck disable=SC2086 # one word a target
    if ! ninja -C build-fuzz -j "${WEIR_JOBS:-$(jobs_max)}" $targets >build-fuzz/build.log 2>&1; then
        grep -A 20 '^FAILED' build-fuzz/build.log >&2 || tail -n 30 build-fuzz/build.log >&2
        die "the fuzz targets do not build"
    fi
}

build_faults() {
    configure_c build-faults -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF -DWEIR_FAULTS=ON
    ninja -C build-faults --quiet -j "${WEIR_JOBS:-$(jobs_max)}" weir
}

# The page is rebuilt only when a source is newer than what was built.
build_page() {
    local dist=clients/web/dist/index.html
    npm_ready clients/web
    if [ ! -f $dist ] || [ -n "$(find clients/web -newer $dist -type f \
        -not -path '*/node_modules/*' -not -path '*/dist/*' -print -quit)" ]; then
        (cd clients/web && npm run --silent build -- --logLevel warn)
        touch $dist
    fi
}

# Our C sources, in every folder: all that git tracks or would track.
c_files() {
    local files file
    files=$(git ls-files --cached --others --exclude-standard -- '*.c' '*.h') || die "git cannot list the C files"
    [ -n "$files" ] || die "git lists no C files"
    for file in $files; do
        [ ! -f "$file" ] || echo "$file"
    done
}

# What clang-tidy needs: the compile commands and the generated headers.
configure_lint() {
    configure_c build-lint -DWEIR_ASAN=ON
    local protos=(proto/*.proto)
    protos=("${protos[@]/#/gen/}")
    ninja -C build-lint --quiet "${protos[@]/%.proto/.pb-c.h}" >/dev/null || die "protoc-c failed"
}
