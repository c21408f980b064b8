# shellcheck shell=bash
# The front nodes of ./dev up: n4, n5, ... Sourced after cluster.sh.

NODES_MAX=64
FRONT_PORTS=4 # of each: HTTP, RTMP, and the two that its line must name

# Those that the cluster knows. They stay after ./dev down, because they keep media.
front_names() {
    local i
    for i in $(seq 4 $NODES_MAX); do
        if [ -f "$UP/n$i/weir.conf" ]; then echo "n$i"; fi
    done
}

nodes_in_words() {
    local count
    count=$(front_names | wc -l)
    if [ "$count" -eq 0 ]; then echo three; else echo $((3 + count)); fi
}

front_url() { echo "http://$(sed -n 's/.* http=\([^ ]*\).* log=no$/\1/p' "$UP/$1/weir.conf")"; }

front_rtmp() {
    echo "rtmp://$(sed -n 's/.* rtmp=\([^ ]*\).* log=no$/\1/p' "$UP/$1/weir.conf")/live"
}

front_free_port() {
    local first=${WEIR_UP_FRONT:-9004} i port
    for i in $(seq 0 9); do
        port=$((first + i * 1000 + (${1#n} - 4) * FRONT_PORTS))
        if port_free $port && port_free $((port + 1)); then
            echo $port
            return
        fi
    done
    die "no free ports from $first on: set WEIR_UP_FRONT"
}

# The first node's configuration, with another name and a line of its own. A removed node's id is
# never used again, so a new data folder gets a new one. --instance needs an id below 2^24.
front_write_config() {
    local port at=127.0.0.1
    port=$(front_free_port "$1")
    mkdir -p "$UP/$1"
    [ -f "$UP/$1/id" ] || echo $(($(date +%s) % 160000 * 100 + ${1#n})) >"$UP/$1/id"
    (
        umask 077
        {
            sed -e '/^listen\./d' -e "s|^node.name = .*|node.name = $1|" \
                -e "/^node.data/s|/n1/data|/$1/data|" "$UP/n1/weir.conf"
            echo "node.roles = ingest transcode edge chat api"
            echo "cluster.node = $1 id=$(cat "$UP/$1/id") http=$at:$port rtmp=$at:$((port + 1))" \
                "peer=$at:$((port + 2)) broker=$at:$((port + 3)) log=no"
        } >"$UP/$1/weir.conf"
    )
}

front_wait() {
    local i
    for i in $(seq 600); do
        if curl -fs -m 2 -o /dev/null "$(front_url "$1")/readyz"; then return; fi
        runs "$1" || break
        sleep 0.1
    done
    tail -n 15 "$UP/$1.log" >&2
    die "front node $1 is not ready; its log is $UP/$1.log"
}

front_remove() {
    cli cluster drain "$1" --wait >/dev/null
    cli cluster remove "$1" >/dev/null
    stop "$1"
    rm -rf "${UP:?}/$1" "$UP/$1.pid"
}

# fronts_up COUNT: of all nodes. Front nodes beyond it are drained and removed.
fronts_up() {
    local n
    for n in $({ front_names && seq -f n%g 4 "$1"; } | sort -u); do
        runs "$n" || front_write_config "$n"
        node_start "$n"
    done
    for n in $(front_names); do front_wait "$n"; done
    for n in $(front_names); do
        [ "${n#n}" -le "$1" ] || front_remove "$n"
    done
}

fronts_json() {
    local n
    for n in $(front_names); do
        printf '{"name":"%s","pid":%s,"http":"%s"}\n' "$n" "$(pid_of "$n")" "$(front_url "$n")"
    done | paste -sd,
}
