#!/bin/bash
# up.sh [--no-demo-stream] [--nodes N] [--relays N]: build, three nodes on this machine, a demo channel and its picture. Safe to run again: what
# runs is kept, what died is started. Everything it makes is in build/up.
#
# WEIR_UP_RELAY is the first relay's port for HTTP. WEIR_UP_FRONT is the first port of the front nodes.
# Ports: WEIR_UP_HTTP, WEIR_UP_HTTPS, WEIR_UP_RTMP, WEIR_UP_RTMPS, WEIR_UP_IRC, WEIR_UP_KAFKA, WEIR_UP_BROKER, WEIR_UP_PEER are the first node's; the others count up from there.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh
. tools/dev/cluster.sh
. tools/dev/relays.sh
. tools/dev/fronts.sh

stream=1
relays=$(relay_names | wc -l)
nodes=$((3 + $(front_names | wc -l)))
while [ $# -gt 0 ]; do
    case $1 in
    --no-demo-stream) stream=0 ;;
    --nodes=*) nodes=${1#*=} ;;
    --nodes) nodes=${2:-} && shift $(($# > 1)) ;;
    --relays=*) relays=${1#*=} ;;
    --relays) relays=${2:-} && shift $(($# > 1)) ;;
    *) die "up: unknown option '$1' (there are --no-demo-stream, --nodes N and --relays N)" ;;
    esac
    shift
done
if ! [[ $relays =~ ^(0|[1-9][0-9]?)$ ]] || [ "$relays" -gt "$RELAYS_MAX" ]; then
    die "up: --relays takes a number from 0 to $RELAYS_MAX, not '$relays'"
fi
if ! [[ $nodes =~ ^[1-9][0-9]?$ ]] || [ "$nodes" -lt 3 ] || [ "$nodes" -gt "$NODES_MAX" ]; then
    die "up: --nodes takes a number from 3 to $NODES_MAX, not '$nodes'"
fi

packages_need build run
build_program
build_page

mkdir -p "$UP"
chmod 700 "$UP"
exec 9>"$UP/lock"
flock -n 9 || die "another ./dev up is at work"

if any_node_runs && ! grep -q ^KAFKA= "$UP/ports"; then
    die "up: the nodes of an earlier version are running; stop them with ./dev down"
fi
if ! any_node_runs; then
    choose_ports
    write_configs
fi
for n in $NODES; do node_start "$n"; done
for n in $NODES; do node_wait "$n"; done
move_members
fronts_up "$nodes"
demo_accounts
events_wait
relays_up "$relays"
write_up_json
if [ $stream = 1 ]; then
    demo_stream_start
    demo_library_start
fi
print_addresses
