#!/bin/bash
# mixed.sh TREE: a cluster with nodes of this system and of the one in TREE, a folder that
# debootstrap has filled. It installs packages there, and builds into build-SYSTEM. Needs root.
set -euo pipefail
[ $# -eq 1 ] || { echo "usage: ./dev mixed TREE" >&2 && exit 1; }
tree=$(realpath -m "$1")
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh

[ "$(id -u)" -eq 0 ] || die "mixed needs root"
[ -x "$tree/usr/bin/apt-get" ] ||
    die "$tree has no system. Create one: debootstrap --variant=minbase trixie $tree"

# write_launcher FILE COMMAND...: FILE runs COMMAND in the tree, as the same process. The checkout
# and the tests' folders have the same paths there. The mounts end with the command.
write_launcher() {
    # shellcheck disable=SC2016 # the inner shell expands it
    local enter='tree=$1 checkout=$2 && shift 2
        for folder in /proc /sys /dev "${TMPDIR:-/tmp}" "$checkout"; do
            mkdir -p "$tree$folder" && mount --rbind "$folder" "$tree$folder"
        done
        exec chroot "$tree" env -C "$checkout" "$@"'
    {
        echo '#!/bin/bash'
        printf '%q ' exec unshare --mount sh -ec "$enter" - "$tree" "$PWD" "${@:2}"
        echo '"$@"'
    } >"$1"
    chmod +x "$1"
}

mkdir -p build/mixed
in_tree=$PWD/build/mixed/dev
# shellcheck disable=SC2016 # the inner shell expands it
write_launcher "$in_tree" bash -euo pipefail -c '. tools/dev/common.sh && "$@"' -
other=$("$in_tree" system_release)
[ "$other" != "$(system_release)" ] || die "$tree has $other, like this machine"

packages_need build e2e
build_c build -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF -- weir
build_page
npm_ready tests/e2e
"$in_tree" packages_need compiler
"$in_tree" build_c "build-$other" -DWEIR_ASAN=OFF -DWEIR_TESTS=OFF -- weir
write_launcher build/mixed/weir "$PWD/build-$other/weir"

echo "dev: a cluster of $(system_release) and $other"
WEIR_OTHER=$PWD/build/mixed/weir unshare --net sh -c 'ip link set lo up && exec "$@"' - \
    node --test --test-reporter=spec tests/e2e/release/mixed_systems.mjs
