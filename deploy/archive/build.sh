#!/bin/bash
# build.sh PACKAGE DIR DOWNLOADS: turns Weir's Debian package into
# DIR/weir-VERSION-linux-ARCH.tar.zst, and prints that path. Needs no privileges.
#
#   bin/weir     launcher.c
#   lib/weir     the program, its loader, its libraries and their modules, and isolation.c
#   lib, share   the rest of the package's /usr, time zones, and licences
#   install      the installer, which reads VERSION and SHA256SUMS
#   SOURCES      the source packages of the libraries
#
# The files are chosen from those of the container image. DOWNLOADS is as for its files.sh.
set -euo pipefail
shopt -s inherit_errexit
umask 022
export LC_ALL=C

BYTES_MAX=80000000
# What is loaded at run time: by Weir, by libwebsockets, by libsrtp2's NSS, and by GPU drivers,
# which must not get parts of the host's C library.
LOADED=('libsrt-gnutls.so.*' 'libavformat.so.*' libsrtp2.so.1 libwebsockets-evlib_uv.so
    libsoftokn3.so libfreebl3.so libfreeblpriv3.so
    libdl.so.2 libpthread.so.0 librt.so.1 libutil.so.1 libresolv.so.2)

die() {
    echo "build.sh: $*" >&2
    exit 1
}

[ $# -eq 3 ] || die "expected PACKAGE DIR DOWNLOADS"
here=$(dirname "$(readlink -f "$0")")
package=$1
version=$(dpkg-deb --field "$package" Version)
name=weir-$version-linux-$(dpkg-deb --field "$package" Architecture)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$(realpath "$work")/root
tree=$work/$name
libraries=$tree/lib/weir
multiarch=$(gcc -print-multiarch)
loader=

# take FILE TO: copies a file of the image, and notes it for the list of sources.
take() {
    local file
    file=$(realpath "$1")
    [[ $file == "$root"/* ]] || die "$1 leads out of the image"
    cp "$file" "$2"
    echo ".${file#"$root"}" >>"$work/taken"
}

# find_library PATTERN: the shortest match, which is the name that programs use.
find_library() {
    find "$root"/{usr/,}lib/"$multiarch" -name "$1" | sort | sed -n 1p | grep . ||
        die "the image has no $1"
}

# take_library PATTERN: with all that it needs.
take_library() {
    local file
    if [ "$1" = "$loader" ] || [ -e "$libraries/$1" ]; then
        return
    fi
    file=$(find_library "$1")
    take "$file" "$libraries/${file##*/}"
    # NSS verifies its modules if the kernel is in FIPS mode.
    [ ! -f "${file%.so}.chk" ] || take "${file%.so}.chk" "$libraries"
    take_needed "$file"
}

take_needed() {
    local all needed
    all=$(patchelf --print-needed "$1")
    for needed in $all; do
        take_library "$needed"
    done
}

take_loader() {
    local file
    loader=$(basename "$(patchelf --print-interpreter "$libraries/weir")")
    file=$(find_library "$loader")
    take "$file" "$libraries/ld.so"
    # No option turns that file off, and its libraries may need a newer C library.
    perl -0777 -pi -e 's{/(etc/ld\.so\.preload\0)}{\0$1}g or die "no ld.so.preload in ld.so\n"' \
        "$libraries/ld.so"
}

take_files() {
    local pattern
    dpkg-deb --extract "$package" "$work/package"
    mv "$work/package/usr" "$tree"
    mkdir -p "$libraries"
    mv "$tree/bin/weir" "$libraries"
    take_loader
    take_needed "$libraries/weir"
    for pattern in "${LOADED[@]}"; do
        take_library "$pattern"
    done
    # The list of code pages stays whole. Otherwise iconv would take the missing ones from the host.
    cp -r "$root/usr/lib/$multiarch/gconv" "$libraries"
    cp -r "$root"/usr/share/{zoneinfo,common-licenses} "$tree/share"
    rm -rf "$tree"/share/zoneinfo/{localtime,posix,right}
    echo ./usr/share/zoneinfo/Etc/UTC >>"$work/taken"
}

add_launcher() {
    local compile=(gcc -std=gnu2x -O2 -s -Wall -Wextra -D_GNU_SOURCE -D_FORTIFY_SOURCE=2
        -fstack-protector-strong -fstack-clash-protection -z relro -z now -z noexecstack)
    "${compile[@]}" -fPIE -static-pie -o "$tree/bin/weir" "$here/launcher.c"
    "${compile[@]}" -fPIC -shared -o "$libraries/libweir-isolation.so" "$here/isolation.c"
    patchelf --add-needed libweir-isolation.so "$libraries/weir"
    # Started directly, it would get the host's libraries.
    chmod a-x "$libraries/weir"
    "$tree/bin/weir" --version >/dev/null || die "the archive's program does not start"
}

# print_sources PACKAGE: its own source package, and those that were linked into it.
print_sources() {
    awk -v package="$1" '
        { gsub(/[(),=]/, "") }
        /^Version:/ { version = $2 }
        /^Source:/ { source = $2; source_version = $3 }
        /^(Static-)?Built-Using:/ { for (i = 2; i < NF; i += 2) print $i, $(i + 1), package }
        END {
            if (source == "") source = package
            if (source_version == "") source_version = version
            print source, source_version, package
        }' "$root/var/lib/dpkg/status.d/$1"
}

add_licences() {
    local owners owner
    if cat "$work"/contents/* | grep -vxFf - "$work/taken" >&2; then
        die "no package lists the files above, so their licences would be missing"
    fi
    owners=$(cd "$work/contents" && grep -lxFf ../taken -- *)
    for owner in $owners; do
        install -D -m 644 {"$root/usr","$tree"}/share/doc/"$owner"/copyright
        print_sources "$owner"
    done | sort -u | cat "$here/notice" - >"$tree/SOURCES"
}

# The last step: the installer copies only the files that have a checksum.
add_installer() {
    install "$here/../package/weir-install" "$tree/bin"
    install -m 644 "$here/../package/services.sh" "$tree/share/weir"
    ln -s bin/weir-install "$tree/install"
    echo "$version" >"$tree/VERSION"
    (cd "$tree" && find . -type f -printf '%P\0' | sort -z | xargs -0 sha256sum) >"$work/SHA256SUMS"
    mv "$work/SHA256SUMS" "$tree"
}

# Higher levels take several times as long, so the lowest one that fits is used.
compress() {
    local level
    for level in 9 16 19; do
        tar -c -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=go-w,a+rX "$name" |
            zstd -q -T0 --long=27 "-$level" >"$work/archive"
        [ "$(stat -c %s "$work/archive")" -gt $BYTES_MAX ] || return 0
    done
    die "the archive has $(stat -c %s "$work/archive") bytes; at most $BYTES_MAX are allowed"
}

"$here/../container/files.sh" "$package" "$work" "$3" >&2
take_files
add_launcher
add_licences
add_installer
compress
mkdir -p "$2"
mv "$work/archive" "$2/$name.partial"
mv "$2/$name.partial" "$2/$name.tar.zst"
echo "$2/$name.tar.zst"
