# shellcheck shell=bash disable=SC2154
# The cost of idle partitions: three nodes with BENCH_IDLE topics (3) of 1,024 partitions each, all with
# three replicas. Figures per partition are the difference to the same cluster without these topics.
idle_topics=${BENCH_IDLE:-3}
idle_partitions=$((idle_topics * 1024))
declare -A idle_base

idle_config() { # topics
    local i k
    weir_config
    for i in 1 2 3; do
        sed -i '/^log\.topic\|^log\.segment_mib/d' "$work/n$i.conf"
        echo "log.topic = meta partitions=1" >>"$work/n$i.conf"
        for k in $(seq "$1"); do
            echo "log.topic = idle$k partitions=1024 retain_ms=604800000" >>"$work/n$i.conf"
        done
    done
}
idle_now_ms() { date +%s%3N; }
# Writes one record to every partition.
idle_touch() {
    local k writers=()
    for k in $(seq "$idle_topics"); do
        "$bin/weir" log produce "idle$k" --records 1024 --size 100 --window 1024 >/dev/null &
        writers+=($!)
    done
    for k in "${writers[@]}"; do wait "$k"; done
}
idle_start() {
    local i
    for i in 1 2 3; do weir_node "$i"; done
    weir_ready || weir_ready || weir_ready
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
    for p in "${pids[@]}"; do descriptors=$((descriptors + $(find "/proc/$p/fd" -mindepth 1 | wc -l))); done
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
idle_found() {
    idle_start
    idle_touch
}
idle_restart() {
    stop_all
    idle_found
}
# Until every partition has acknowledged a record without n2.
idle_fail_over() {
    weir_harm 2
    idle_touch
}
idle_all() {
    local name=log.idle$idle_partitions figure value unit
    idle_config 0
    idle_start
    while read -r figure value unit; do idle_base[$figure]=$value; done < <(idle_figures 3)
    stop_all
    rm -rf "$work/weir"
    idle_config "$idle_topics"
    idle_timed found idle_found
    while read -r figure value unit; do
        echo "$name.$figure.node $value $unit"
        awk -v n="$name.$figure" -v d="$((value - ${idle_base[$figure]}))" -v p="$idle_partitions" -v u="$unit" \
            'BEGIN { printf "%s.partition %.2f %s\n", n, d / p, u }'
    done < <(idle_figures 10)
    idle_timed wake idle_touch
    sleep 2
    idle_timed "failover.$fault" idle_fail_over
    weir_mend 2
    weir_ready
    idle_timed restart idle_restart
}
