#!/bin/bash
# version.sh SOURCES FOLDER RELEASE [FILE...]: writes the version of this build into FOLDER/version
# and FOLDER/version.c. Every build runs it. Both files stay untouched until the commit, a source
# file, the system or one of the FILEs changes.
#
#     0.6.0+20270114093000.debian12.20270115120509
#     RELEASE  commit      system   build
#
# Times are UTC. dpkg compares from the left: a later commit is higher, then a later system, then a
# later build. Without git, the time of the newest source file replaces that of the commit.
set -euo pipefail
export LC_ALL=C TZ=UTC
folder=$(realpath -m "$2") release=$3 files=("${@:4}")
cd "$1"

# What the packages are made of.
SHIPPED=(CHANGELOG.md CMakeLists.txt base clients config consensus deploy docs log media net nodes
    proto store views)

# Prints "TIME SIZE PATH" for each file.
list_sources() {
    find "${SHIPPED[@]}" \
        \( -name node_modules -o -name dist -o -name generated.d.ts -o -name '.*' \) \
        -prune -o -type f -printf '%T@ %s %p\n' | sort -n
}

system_name() {
    # shellcheck disable=SC1090 # the system's file
    (. "${WEIR_OS_RELEASE:-/etc/os-release}" && echo "${ID:-linux}${VERSION_ID:-}") 2>/dev/null |
        tr -cd 'a-z0-9.' || echo linux
}

stamp() {
    date -d "@$1" +%Y%m%d%H%M%S
}

sources=$(list_sources)
system=$(system_name)
origin=''
# Sources that were unpacked inside another repository have no .git of their own.
if [ -e .git ] && commit=$(git log -1 --no-show-signature --format='%ct %H' 2>/dev/null); then
    read -r source_s hash <<<"$commit"
    origin=${hash:0:12}
    if [ -n "$(git --no-optional-locks status --porcelain -- "${SHIPPED[@]}")" ]; then
        origin+=', modified'
    fi
else
    if [ -e .git ]; then
        echo "version.sh: git can't read $PWD, so the version has the time of the newest file." \
            "Build as the owner of the checkout, with git installed." >&2
    fi
    newest=${sources##*$'\n'}
    source_s=${newest%%.*}
fi

state=$({
    echo "$release $origin $system ${SOURCE_DATE_EPOCH:-} $sources"
    [ ${#files[@]} -eq 0 ] || stat -c '%y %s %n' "${files[@]}"
} | sha256sum | cut -d ' ' -f 1)
old_state='' old_build_s=0
if [ -f "$folder/version.state" ] && [ -f "$folder/version" ] && [ -f "$folder/version.c" ]; then
    read -r old_state old_build_s <"$folder/version.state" || true
fi
[ "$state" != "$old_state" ] || exit 0

build_s=$(date +%s)
if [ -n "${SOURCE_DATE_EPOCH:-}" ]; then # a reproducible build
    build_s=$SOURCE_DATE_EPOCH
elif [ "$build_s" -le "${old_build_s:-0}" ]; then # the same second, or the clock was set back
    build_s=$((old_build_s + 1))
fi
version=$release+$(stamp "$source_s").$system.$(stamp "$build_s")

mkdir -p "$folder"
echo "$version" >"$folder/version"
cat >"$folder/version.c" <<EOT
#include "nodes/program/version.h"

const char program_version[] = "$version";
const char *argp_program_version = "weir $version${origin:+ ($origin)}";
EOT
echo "$state $build_s" >"$folder/version.state"
