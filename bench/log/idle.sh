# shellcheck shell=bash disable=SC2154
# The cost of idle partitions: three nodes with BENCH_TOPICS created topics (1000) of
# BENCH_PARTITIONS (1) partitions each. Figures per partition are the difference to the same cluster
# without these topics.
idle_topics=${BENCH_TOPICS:-1000}
idle_each=${BENCH_PARTITIONS:-1}
idle_partitions=$((idle_topics * idle_each))
declare -A idle_base

idle_config() {
    local i
    weir_config
    for i in 1 2 3; do
        sed -i '/^log\.topic\|^log\.segment_mib/d' "$work/n$i.conf"
        echo "log.topic = meta partitions=1" >>"$work/n$i.conf"
    done
}
idle_now_ms() { date +%s%3N; }
# Runs weir once for each topic, whose name replaces {}.
idle_for_topics() { # arguments
    seq -f 'idle%g' "$idle_topics" | xargs -P 8 -I {} "$bin/weir" "$@" >/dev/null
}
idle_create() { idle_for_topics topic create {} --partitions "$idle_each"; }
# Writes one record to every partition.
idle_touch() { idle_for_topics log produce {} --records "$idle_each" --size 100; }
idle_start() {
    local i
    for i in 1 2 3; do weir_node "$i"; done
    weir_ready || weir_ready || weir_ready
}
idle_metric() { # name, node...: the sum
    local i
    for i in "${@:2}"; do curl -sf "http://$(weir_host "$i"):$((port + 20 + i))/metrics"; done |
        awk -v name="$1" '$1 == name { sum += $2 } END { print sum + 0 }'
}
# Totals of the three nodes: CPU time in ns, times scheduled, bytes sent to peers.
idle_counters() {
    local p peers="sport >= :$((port + 1)) and sport <= :$((port + 3))"
    for p in "${pids[@]}"; do cat "/proc/$p"/task/*/schedstat; done |
        awk '{ ns += $1; runs += $3 } END { printf "%.0f %.0f ", ns, runs }'
    ss -tinH "$peers" | grep -o 'bytes_\(sent\|received\):[0-9]*' |
        awk -F: '{ n += $2 } END { printf "%.0f\n", n }'
}
# Prints lines `figure value unit`, for one node.
idle_figures() {
    local p before descriptors=0
    sleep 7 # files are closed by then
    before=$(idle_counters)
    sleep "$1"
    echo "$before $(idle_counters)" | awk -v s="$1" '{
        printf "cpu %.0f us/s\n", ($4 - $1) / 3000 / s
        printf "wakeups %.0f 1/s\n", ($5 - $2) / 3 / s
        printf "link %.0f B/s\n", ($6 - $3) / 3 / s }'
    for p in "${pids[@]}"; do
        descriptors=$((descriptors + $(find "/proc/$p/fd" -mindepth 1 | wc -l)))
    done
    echo "descriptors $((descriptors / 3)) files"
    echo "memory $(groups_rss) KiB"
    echo "disk $(du -sk "$work/weir/n1" | cut -f1) KiB"
}
idle_timed() { # figure, command
    local began
    began=$(idle_now_ms)
    "${@:2}"
    echo "log.idle$idle_partitions.$1 $(($(idle_now_ms) - began)) ms"
}
# Harms n2, and waits until the others have won so many elections in all.
idle_fail_over() { # elections
    local deadline=$((SECONDS + 60))
    weir_harm 2
    until [ "$(idle_metric weir_raft_elections_won_total 1 3)" -ge "$1" ]; do
        [ "$SECONDS" -lt "$deadline" ] || return 1
        sleep 0.02
    done
}
idle_all() {
    local name=log.idle$idle_partitions figure value unit led won
    idle_config
    idle_start
    while read -r figure value unit; do idle_base[$figure]=$value; done < <(idle_figures 3)
    idle_timed create idle_create
    idle_touch
    while read -r figure value unit; do
        echo "$name.$figure.node $value $unit"
        awk -v n="$name.$figure" -v d="$((value - ${idle_base[$figure]}))" \
            -v p="$idle_partitions" -v u="$unit" \
            'BEGIN { printf "%s.partition %.2f %s\n", n, d / p, u }'
    done < <(idle_figures 10)
    echo "$name.sleeping $(idle_metric weir_raft_groups_sleeping 1 2 3) replicas"
    led=$(idle_metric weir_broker_leaders 2)
    won=$(idle_metric weir_raft_elections_won_total 1 3)
    echo "$name.failover.$fault.moved $led leaders"
    idle_timed "failover.$fault" idle_fail_over $((won + led))
    idle_touch
    weir_mend 2
    weir_ready
    idle_timed stop stop_all
    idle_timed start idle_start
}
