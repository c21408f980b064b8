#!/bin/bash
# ./dev deployments [compose] [kubernetes]: runs the files of deploy/compose and deploy/kubernetes.
# Needs root, and micromamba for programs that Debian lacks. WEIR_IMAGE names an archive to use
# instead of a new image.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh

tools=$PWD/build/deployment-tools
[ $# -gt 0 ] || set -- compose kubernetes
for name in "$@"; do
    [ "$name" = compose ] || [ "$name" = kubernetes ] ||
        die "deployments: expected compose or kubernetes"
done
[ "$(id -u)" -eq 0 ] || die "deployments: needs root"
conda_need "$tools" docker-compose docker-compose kubernetes-client kubernetes-server etcd
packages_need build e2e container
[ -n "${WEIR_IMAGE:-}" ] || ./dev image --format docker

for name in "$@"; do
    export WEIR_E2E_LOGS=$PWD/build/test-logs/trials/$name
    mkdir -p "$WEIR_E2E_LOGS"
    PATH=$tools/bin:$PATH unshare -mn sh -c 'ip link set lo up && exec "$@"' place \
        node --test --test-reporter=spec "tests/trials/$name.test.mjs" ||
        die "$name failed; the logs of its containers are in $WEIR_E2E_LOGS"
done
