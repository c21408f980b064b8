#!/bin/bash
# ./dev drill: prepares the package, a Debian tree and a network, and runs drill.test.mjs there.
# Needs root, and micromamba for MinIO. WEIR_PACKAGE names a .deb to use instead of a new one.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh
. tools/dev/network.sh
top=$PWD
tools=$top/build/drill/tools
tree=$top/build/drill/$(system_release)
logs=$top/build/test-logs/trials/drill

# This machine's Debian release, from its mirror.
bootstrap_tree() {
    local suite mirror
    suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    # shellcheck disable=SC2016 # apt expands it
    mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $suite" |
        sed -n '/^http/{p;q}')
    rm -rf --one-file-system "$tree.new"
    unshare --mount debootstrap --variant=minbase --include=systemd-sysv,dbus,sudo,ca-certificates \
        "$suite" "$tree.new" ${mirror:+"$mirror"} && mv "$tree.new" "$tree"
}

# The machines reach no mirror, so the tree gets what the package asks for.
install_dependencies() {
    local wanted apt=(env DEBIAN_FRONTEND=noninteractive chroot "$tree" apt-get -y)
    wanted=$(dpkg-deb --field "$WEIR_PACKAGE" Depends)
    [ -n "$wanted" ] && [ "$wanted" != "$(cat "$tree/wanted" 2>/dev/null)" ] || return 0
    "${apt[@]}" update &&
        "${apt[@]}" satisfy --no-install-recommends -o DPkg::Options::=--force-unsafe-io \
            "$wanted" &&
        echo "$wanted" >"$tree/wanted"
}

prepare_tree() {
    { [ -d "$tree" ] || bootstrap_tree; } && install_dependencies
}

# In new namespaces, whose processes all end with this one.
run_inside() {
    cd "$1"
    echo 0 >"$2/cgroup.procs"
    make_network 1 2 3 4 5 6 7
    start_authority
    PATH=$tools/bin:$PATH WEIR_TREE=$tree WEIR_CGROUP=$2 WEIR_E2E_LOGS=$logs \
        node --test-reporter=spec "$top/tests/trials/drill.test.mjs"
}

if [ "${1:-}" = --inside ]; then
    run_inside "${@:2}"
    exit
fi

[ $# -eq 0 ] || die "drill: takes no arguments"
[ "$(id -u)" -eq 0 ] || die "drill: needs root"
cgroups=$(findmnt --types cgroup2 --first-only --noheadings --output TARGET) ||
    die "drill: needs a mounted cgroup2 file system"
packages_need build trial drill
conda_need "$tools" minio minio-server
[ -n "${WEIR_PACKAGE:-}" ] || WEIR_PACKAGE=$(./dev package | grep '/weir_[^/]*\.deb$')
WEIR_PACKAGE=$(realpath -e "$WEIR_PACKAGE")
rm -rf "$logs"
mkdir -p "$logs"
reported "preparing $tree" "$logs/tree.log" prepare_tree ||
    die "drill: no Debian tree: $(tail -n 20 "$logs/tree.log")"

folder=$(mktemp -d -p /var/tmp weir-drill.XXXXXX)
cgroup=$cgroups$(sed -n 's/^0:://p' /proc/self/cgroup)/${folder##*/}
mkdir "$cgroup"
trap 'rm -rf "$folder"; find "$cgroup" -type d -delete' EXIT
unshare --mount --net --pid --fork --kill-child --mount-proc \
    env -i "PATH=$PATH" "HOME=$folder" "WEIR_PACKAGE=$WEIR_PACKAGE" \
    tests/trials/drill.sh --inside "$folder" "$cgroup" ||
    die "the drill failed; its commands and the machines' journals are in $logs"
