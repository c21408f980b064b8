# shellcheck shell=bash
# A tree of Debian's arm64 packages. The cross compiler links against it, and QEMU boots it.
# Sourced after tools/dev/common.sh.
#
# apt uses this machine's sources, but a state of its own. The packages are only unpacked: nothing
# is installed on this machine, and no package script runs.

# apt_arm64 STATE ARG...
apt_arm64() {
    apt-get -q -c "$1/apt.conf" "${@:2}"
}

# apt_arm64_prepare STATE
apt_arm64_prepare() {
    local state=$1
    mkdir -p "$state/lists/partial" "$state/archives/partial"
    : >"$state/status"
    cat >"$state/apt.conf" <<EOT
#clear APT::Architectures;
#clear APT::Update;
APT::Architecture "arm64";
APT::Architectures { "arm64"; };
APT::Install-Recommends "false";
APT::Sandbox::User "$(id -un)";
Acquire::Languages "none";
Dir::State "$state";
Dir::State::status "$state/status";
Dir::Cache "$state";
EOT
}

# The compiler would follow an absolute link to this machine's file.
sysroot_make_links_relative() {
    local root=$1 link
    while IFS= read -r -d '' link; do
        ln -sfn "$(realpath -ms --relative-to="$(dirname "$link")" "$root$(readlink "$link")")" \
            "$link"
    done < <(find "$root/usr/lib" -type l -lname '/*' -print0)
}

# sysroot_unpack ROOT DEB...: ROOT/shlibs says which package has which library.
sysroot_unpack() {
    local root=$1 folder deb
    for folder in bin sbin lib; do
        mkdir -p "$root/usr/$folder"
        ln -s "usr/$folder" "$root/$folder"
    done
    for deb in "${@:2}"; do
        echo "${deb##*/}"
        dpkg-deb --fsys-tarfile "$deb" |
            tar -x -C "$root" --keep-directory-symlink --no-same-owner \
                --exclude=./usr/share/{doc,man,locale} || return
        dpkg-deb --info "$deb" shlibs >>"$root/shlibs" 2>/dev/null || true
    done
    # The scripts of these packages would make the links. FFmpeg needs both libraries.
    ln -s blas/libblas.so.3 lapack/liblapack.so.3 "$root/usr/lib/aarch64-linux-gnu"
}

# sysroot_need ROOT STATE PACKAGE...: ROOT has these packages and their dependencies.
sysroot_need() {
    local root=$1 state=$2 packages=("${@:3}") log=$2/log contents
    contents="$(system_release) ${packages[*]}"
    if [ "$(cat "$root/packages" 2>/dev/null)" = "$contents" ]; then
        return
    fi
    echo "dev: fetching arm64 packages into $root" >&2
    rm -rf "$state" # all that it has downloaded is unpacked below
    apt_arm64_prepare "$state"
    : >"$log"
    reported "reading package lists" "$log" apt_arm64 "$state" update --error-on=any ||
        die "cannot read the lists of arm64 packages: see $log"
    reported downloading "$log" apt_arm64 "$state" install -y --download-only "${packages[@]}" ||
        die "cannot download the arm64 packages: see $log"
    rm -rf "$root"
    reported unpacking "$log" sysroot_unpack "$root" "$state"/archives/*.deb ||
        die "cannot unpack the arm64 packages: see $log"
    sysroot_make_links_relative "$root"
    echo "$contents" >"$root/packages"
}
