# shellcheck shell=bash
# The relays of ./dev up: r1, r2, ... Sourced after cluster.sh.

RELAYS_MAX=32
RELAY_IRC_ABOVE_HTTP=50

# Those that the last ./dev up has started, until ./dev down.
relay_names() {
    local i
    for i in $(seq $RELAYS_MAX); do
        if [ -f "$UP/r$i.pid" ]; then echo "r$i"; fi
    done
}

# relay_option NAME OPTION
relay_option() { sed -n "s/^$2 = //p" "$UP/$1/relay.conf"; }

relay_url() { echo "http://$(relay_option "$1" listen.http)"; }

relay_free_port() {
    local first=${WEIR_UP_RELAY:-8601} i port
    for i in $(seq 0 9); do
        port=$((first + i * 100 + ${1#r} - 1))
        if port_free $port && port_free $((port + RELAY_IRC_ABOVE_HTTP)); then
            echo $port
            return
        fi
    done
    die "no free ports from $first on: set WEIR_UP_RELAY"
}

# A token belongs to one address, and the port may have changed. So each start gets a new token.
relay_start() {
    local name=$1 http token node urls=()
    http=$(relay_free_port "$name")
    for node in $NODES; do urls+=("http://127.0.0.1:$(port HTTP "$node")"); done
    mkdir -p "$UP/$name"
    cli relays revoke "$name" >/dev/null 2>&1 || true
    token=$(cli relays add "$name" --public "http://127.0.0.1:$http" 2>"$UP/$name/add.log") ||
        die "no token for relay $name: $(cat "$UP/$name/add.log")"
    (
        umask 077
        printf '%s\n' "# Written by ./dev up." "relay.cluster = ${urls[*]}" "relay.token = $token" \
            "node.data = $PWD/$UP/$name/data" "listen.http = 127.0.0.1:$http" \
            "listen.irc = 127.0.0.1:$((http + RELAY_IRC_ABOVE_HTTP))" >"$UP/$name/relay.conf"
    )
    spawn "$name" "$WEIR" relay --config "$UP/$name/relay.conf"
}

relay_is_revoked() { [[ $(curl -s -m 2 "$(relay_url "$1")/readyz") == *revoked* ]]; }

relay_wait() {
    for _ in $(seq 300); do
        if curl -fs -m 2 -o /dev/null "$(relay_url "$1")/readyz"; then return; fi
        runs "$1" || break
        sleep 0.1
    done
    tail -n 15 "$UP/$1.log" >&2
    die "relay $1 is not ready; its log is $UP/$1.log"
}

# relays_up N: starts the first N, and ends the others.
relays_up() {
    local name i
    read_ports
    for name in $(relay_names); do
        if [ "${name#r}" -gt "$1" ]; then
            if runs "$name"; then stop "$name"; fi
            cli relays revoke "$name" >/dev/null 2>&1 || true
            rm "$UP/$name.pid"
        fi
    done
    for i in $(seq "$1"); do
        if runs "r$i" && relay_is_revoked "r$i"; then stop "r$i"; fi
        runs "r$i" || relay_start "r$i"
    done
    for i in $(seq "$1"); do relay_wait "r$i"; done
}

relays_json() {
    local name
    for name in $(relay_names); do
        printf '{"name":"%s","pid":%s,"http":"%s","irc":"%s"}\n' "$name" "$(pid_of "$name")" \
            "$(relay_url "$name")" "$(relay_option "$name" listen.irc)"
    done | paste -sd, -
}
