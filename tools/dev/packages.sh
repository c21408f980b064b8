# shellcheck shell=bash
# The systems that ./dev works on, and the packages that it installs there. Sourced by common.sh.

# shellcheck source=tools/dev/sysroot.sh
. "$(dirname "${BASH_SOURCE[0]}")/sysroot.sh"

# os_release NAME: that field of os-release(5), or nothing.
os_release() {
    sed -nE "s/^$1=[\"']?([^\"']*).*/\\1/p" "${WEIR_OS_RELEASE:-/etc/os-release}" 2>/dev/null ||
        true
}

# The system and its release, such as debian-12. One like Linux Mint counts as its base.
system_release() {
    case "$(os_release UBUNTU_CODENAME)$(os_release DEBIAN_CODENAME)" in
    bookworm) echo debian-12 ;;
    trixie) echo debian-13 ;;
    noble) echo ubuntu-24.04 ;;
    *) echo "$(os_release ID)-$(os_release VERSION_ID)" ;;
    esac
}

is_known_system() {
    [[ $(system_release) =~ ^(debian-12|debian-13|ubuntu-24\.04)$ ]]
}

archive_advice() {
    echo "Podman or Docker builds the archive into build/packages:

    podman run --rm -v \"\$PWD:/weir:z\" -w /weir debian:12 ./dev package"
}

refuse_system() {
    local name
    name=$(os_release PRETTY_NAME)
    die "./dev builds on Debian 12 and 13 and on Ubuntu 24.04, but not on ${name:-this system}.
To run Weir here, use the portable archive: docs/operating/archive.md.
$(archive_advice)

If you have installed the libraries and tools yourself, set WEIR_OWN_PACKAGES=1."
}

# Packages by purpose: what an empty machine lacks for it. The names hold for all known systems.
declare -A PACKAGES=(
    [compiler]="gcc libc6-dev cmake ninja-build pkg-config
        libuv1-dev libprotobuf-c-dev protobuf-c-compiler librocksdb-dev libwebsockets-dev
        libsnappy-dev liblz4-dev
        libzstd-dev libssl-dev libnghttp2-dev libcurl4-openssl-dev zlib1g-dev libjansson-dev
        libsqlite3-dev libutf8proc-dev libfribidi-dev libpcre2-dev libsodium-dev libseccomp-dev
        libcmocka-dev
        libavformat-dev libavcodec-dev libavfilter-dev libavutil-dev libswscale-dev
        libswresample-dev libzimg-dev libsrt-gnutls-dev libsrtp2-dev tzdata w3c-sgml-lib"
    [run]="tzdata curl ffmpeg fonts-dejavu-core procps iproute2 kcat zip"
    [lint]="clang-format-19 shellcheck git"
    [tidy]="clang-tidy libffmpeg-nvenc-dev libva-dev librdkafka-dev libnetfilter-queue-dev"
    [package]="dpkg-dev file"
    [archive]="patchelf zstd"
    [roots]="libcap2-bin"
    [image]="buildah uidmap"
    [container]="podman crun netavark aardvark-dns iptables nftables"
    [fuzz]="clang libclang-rt-dev"
    [coverage]="clang libclang-rt-dev llvm"
    [analyse]="cppcheck"
    [site]="openssl nginx-light curl ffmpeg fonts-dejavu-core procps iproute2
        chromium-headless-shell faketime xz-utils zstd kcat zip jq"
    [e2e]="chromium firefox-esr
        pebble apache2 caddy varnish e2fsprogs mount git irssi prometheus groff-base strace
        libffmpeg-nvenc-dev libva-dev busybox tcpdump
        python3-confluent-kafka python3-kafka haproxy iptables python3-gi gir1.2-gst-rtsp-server-1.0
        gstreamer1.0-libav gstreamer1.0-plugins-good gstreamer1.0-plugins-bad
        gstreamer1.0-plugins-ugly pocketsphinx pocketsphinx-en-us pocketsphinx-testdata"
    [webkit]="webkit2gtk-driver xvfb xauth gstreamer1.0-libav gstreamer1.0-plugins-good
        gstreamer1.0-plugins-bad"
    [trial]="curl ffmpeg jq iproute2 git"
    [drill]="debootstrap systemd-container pebble nginx-light openssl"
    [arm64]="gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user qemu-system-arm
        e2fsprogs xz-utils"
    [jepsen]="iptables e2fsprogs iproute2 mount util-linux ffmpeg strace faketime
        libnetfilter-queue-dev librdkafka-dev"
    [obs]="obs-studio obs-plugins xvfb libgl1-mesa-dri"
    [stage]="pulseaudio pulseaudio-utils firefox-esr"
    [players]="mpv vlc-bin vlc-plugin-base streamlink gstreamer1.0-tools gstreamer1.0-libav
        gstreamer1.0-plugins-base gstreamer1.0-plugins-good gstreamer1.0-plugins-bad"
    [bench]="curl iptables e2fsprogs iproute2 nginx libnginx-mod-rtmp libnginx-mod-nchan nats-server
        nghttp2-client wrk chromium librdkafka-dev
        pocketsphinx pocketsphinx-en-us pocketsphinx-testdata"
)
# Other systems have a libraft that Weir can't use; consensus/libraft.cmake downloads this one.
[ "$(system_release)" != debian-12 ] || PACKAGES[compiler]+=" libraft-dev"
PACKAGES[build]="${PACKAGES[compiler]} ca-certificates procps nodejs npm"
PACKAGES[test]="${PACKAGES[build]} git mold tini"
# The end-to-end tests of the gate need only `site`.
PACKAGES[e2e]+=" ${PACKAGES[site]}"

# Ubuntu has these only as snaps, which start neither in containers nor in the tests' namespaces.
# The values are their programs in Debian's packages.
declare -A BROWSERS=(
    [chromium]=usr/lib/chromium/chromium
    [chromium-headless-shell]=usr/lib/chromium/chromium-headless-shell
    [firefox-esr]=usr/lib/firefox-esr/firefox-esr
)

# packages_need PURPOSE...: installs what is missing; silent when there is nothing.
packages_need() {
    local purpose name names packages=() browsers=() system
    [ -z "${WEIR_OWN_PACKAGES:-}" ] || return 0
    is_known_system || refuse_system
    system=$(system_release)
    for purpose in "$@"; do
        read -r -d '' -a names <<<"${PACKAGES[$purpose]}" || true
        for name in "${names[@]}"; do
            if [[ $system == ubuntu-* && -n ${BROWSERS[$name]:-} ]]; then
                browsers+=("$name")
            else
                packages+=("$name")
            fi
        done
    done
    [ ${#browsers[@]} -eq 0 ] || packages+=(debian-archive-keyring fontconfig-config)
    apt_install "${packages[@]}"
    for name in "${browsers[@]}"; do
        locked build/browsers browser_unpack "$name"
    done
}

# browser_unpack NAME: Debian 12's browser as build/browsers/bin/NAME. This system's libraries are
# newer, so Debian's come second, and supply only what is missing.
browser_unpack() {
    local name=$1 folder=$PWD/build/browsers libraries
    libraries=usr/lib/$(uname -m)-linux-gnu
    [ ! -x "$folder/bin/$name" ] || return 0
    SYSROOT_SUITE=bookworm sysroot_need "$folder/$name" "$folder/apt" \
        "$(dpkg --print-architecture)" "$name"
    rm -rf "$folder/apt"
    mkdir -p "$folder/bin"
    cat >"$folder/bin/$name" <<EOT
#!/bin/sh
root=\$(dirname "\$0")/../$name
export LD_LIBRARY_PATH="/$libraries:\$root/$libraries:\$root/$libraries/pulseaudio"
exec "\$root/${BROWSERS[$name]}" "\$@"
EOT
    chmod +x "$folder/bin/$name"
}

# missing_packages PACKAGE...: prints those that are not installed.
missing_packages() {
    local name states
    states=$(dpkg-query -W -f ' ${Package}=${db:Status-Status} ' "$@" 2>/dev/null) || true
    for name in "$@"; do
        # A machine may have Node and npm from elsewhere: the program is what counts.
        case $name in
        nodejs) command -v node >/dev/null ;;
        npm) command -v npm >/dev/null ;;
        *) [[ $states == *" $name=installed "* ]] ;;
        esac || echo "$name"
    done
}

# are_installed PURPOSE...: whether apt has nothing to do for these purposes.
are_installed() {
    local purpose
    [ -z "${WEIR_OWN_PACKAGES:-}" ] || return 0
    for purpose in "$@"; do
        # shellcheck disable=SC2086 # a list of names
        [ -z "$(missing_packages ${PACKAGES[$purpose]})" ] || return 1
    done
}

# apt_install PACKAGE...
apt_install() {
    local missing
    mapfile -t missing < <(missing_packages "$@")
    [ ${#missing[@]} -gt 0 ] || return 0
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
            [[ $(system_release) != ubuntu-* ]] ||
                echo "dev: apt's sources must include universe and noble-updates" >&2
            die "apt-get install failed"
        fi
    fi
    rm -f "$log"
}

# conda_need FOLDER PROGRAM PACKAGE...: for trials, programs that Debian lacks. Installs the
# packages from conda-forge, unless FOLDER/bin has the program.
conda_need() {
    [ ! -x "$1/bin/$2" ] || return 0
    command -v micromamba >/dev/null || die "needs micromamba, to install $2 from conda-forge"
    micromamba create --yes --quiet --prefix "$1" --channel conda-forge "${@:3}"
}

# Installs build/librdkafka/bin/python, whose librdkafka has KIP-848.
librdkafka_need() {
    conda_need "$PWD/build/librdkafka" python python-confluent-kafka=2.14.0 typing_extensions
}
