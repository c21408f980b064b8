#!/bin/bash
# up.sh [--no-demo-stream] [--nodes N] [--relays N]: builds Weir, and starts three nodes on this
# machine with a demo channel and its stream. It is safe to run again: what runs is kept, and what
# has died is started. Everything that it makes is in build/up.
#
# WEIR_UP_HTTP, WEIR_UP_HTTPS, WEIR_UP_RTMP, WEIR_UP_RTMPS, WEIR_UP_IRC, WEIR_UP_KAFKA,
# WEIR_UP_BROKER and WEIR_UP_PEER are the first node's ports. The other nodes count up from there.
# WEIR_UP_RELAY is the first relay's port for HTTP. WEIR_UP_FRONT is the front nodes' first port.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
. tools/dev/common.sh
. tools/dev/cluster.sh
. tools/dev/relays.sh
. tools/dev/fronts.sh

stream=1
relays=$(relay_names | wc -l)
node_count=$((3 + $(front_names | wc -l)))
while [ $# -gt 0 ]; do
    case $1 in
    --no-demo-stream) stream=0 ;;
    --nodes=*) node_count=${1#*=} ;;
    --nodes) node_count=${2:-} && shift $(($# > 1)) ;;
    --relays=*) relays=${1#*=} ;;
    --relays) relays=${2:-} && shift $(($# > 1)) ;;
    *) die "up: unknown option '$1' (there are --no-demo-stream, --nodes N and --relays N)" ;;
    esac
    shift
done
if ! [[ $relays =~ ^(0|[1-9][0-9]?)$ ]] || [ "$relays" -gt "$RELAYS_MAX" ]; then
    die "up: --relays takes a number from 0 to $RELAYS_MAX, not '$relays'"
fi
if ! [[ $node_count =~ ^[1-9][0-9]?$ ]] || ((node_count < 3 || node_count > NODES_MAX)); then
    die "up: --nodes takes a number from 3 to $NODES_MAX, not '$node_count'"
fi

# The usual seconds of each step. A build that exists is assumed to need few changes.
step_seconds=(0 5 1 5 5)
are_installed build run || step_seconds[0]=90
[ -x "$WEIR" ] || step_seconds[1]=$((300 / $(jobs_max)))
[ -f clients/web/dist/index.html ] || step_seconds[2]=20
steps_begun=0

# begin_step WHAT
begin_step() {
    local seconds left=0
    for seconds in "${step_seconds[@]:steps_begun}"; do left=$((left + seconds)); done
    steps_begun=$((steps_begun + 1))
    echo "up: step $steps_begun of ${#step_seconds[@]}, about $(rough_duration $left) left: $1" >&2
}

begin_step "checking the system's packages"
packages_need build run
begin_step "building the program"
build_program
begin_step "building the web app"
build_page

begin_step "starting the nodes"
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
fronts_up "$node_count"
begin_step "setting up the demo"
demo_accounts
events_wait
relays_up "$relays"
write_up_json
if [ $stream = 1 ]; then
    demo_stream_start
    demo_library_start
fi
print_addresses
