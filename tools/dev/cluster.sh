# shellcheck shell=bash
# The cluster of ./dev up: where its files are, and how its processes start and end. Sourced after
# common.sh.

UP=${WEIR_UP_FOLDER:-build/up} # within the checkout
UP_JSON=$UP.json
NODES="n1 n2 n3"
WEIR=build/weir
DEMO_USER=demo
DEMO_CHANNEL=demo

# Sets the variables that choose_ports has stored.
read_ports() {
    # shellcheck source=/dev/null
    . "$UP/ports"
}

# Sets the variables that demo_accounts has stored.
read_demo() {
    TOKEN='' KEY='' PASSWORD=''
    # shellcheck source=/dev/null
    . "$UP/demo$SET"
}

# A pid file holds "pid start-time": a pid that was given to another process since is not ours. Nor
# is one that runs in another checkout, of which this one is a copy.
start_time() { awk '{print $22}' "/proc/$1/stat" 2>/dev/null; }

runs() {
    local pid started
    [ -f "$UP/$1.pid" ] || return 1
    read -r pid started <"$UP/$1.pid" || return 1
    [ -n "$started" ] && [ "$(start_time "$pid")" = "$started" ] &&
        [ "$(readlink "/proc/$pid/cwd")" = "$(pwd -P)" ]
}

pid_of() { cut -d' ' -f1 "$UP/$1.pid"; }

any_node_runs() {
    local n
    for n in $NODES; do runs "$n" && return 0; done
    return 1
}

# spawn NAME COMMAND...: in a session of its own, output to build/up/NAME.log.
spawn() {
    local name=$1 pid
    shift
    setsid "$@" >>"$UP/$name.log" 2>&1 </dev/null 9>&- &
    pid=$!
    echo "$pid $(start_time "$pid")" >"$UP/$name.pid"
}

# TERM, 10 s to finish, then KILL; the whole session, which for the stream holds its ffmpeg.
stop() {
    local pid i
    pid=$(pid_of "$1")
    kill -TERM -- "-$pid" 2>/dev/null || kill -TERM "$pid" 2>/dev/null || return 0
    for i in $(seq 100); do
        runs "$1" || return 0
        [ "$(awk '{print $3}' "/proc/$pid/stat" 2>/dev/null)" != Z ] || return 0
        sleep 0.1
    done
    kill -KILL -- "-$pid" 2>/dev/null || true
}

port_free() { ! ss -Hltn "sport = :$1" | grep -q .; }

ports_free() {
    local base i
    for base in "$@"; do
        for i in 0 1 2; do port_free $((base + i)) || return 1; done
    done
}

# free_base NAME FIRST STEP: sets NAME to the first of FIRST, FIRST + STEP, ... that is free for all
# nodes.
free_base() {
    local i base
    for i in 0 1 2 3 4 5; do
        base=$(($2 + i * $3))
        if ports_free $base; then
            printf -v "$1" %s $base
            [ $i = 0 ] || echo "up: port $2 is taken, using $base" >&2
            return
        fi
    done
    die "no free ports from $2 on: set WEIR_UP_$1"
}

# Prefers the ports that are asked for, then those of the last time, then the usual ones. A port
# that is taken is replaced by a free one above it.
#
# A cluster remembers its members' addresses. It is told new ports for pages and encoders
# (move_members), but nodes that don't find one another can't be told anything. So each set of ports
# between nodes has a cluster of its own, in folders that end in SET.
choose_ports() {
    local HTTP='' HTTPS='' RTMP='' RTMPS='' IRC='' KAFKA='' BROKER='' PEER='' SET=''
    [ ! -f "$UP/ports" ] || read_ports
    [ -f "$UP/first" ] || [ -z "$PEER" ] || echo "$PEER-$BROKER" >"$UP/first"
    free_base HTTP "${WEIR_UP_HTTP:-${HTTP:-8081}}" 100
    free_base HTTPS "${WEIR_UP_HTTPS:-${HTTPS:-8441}}" 100
    free_base RTMP "${WEIR_UP_RTMP:-${RTMP:-1935}}" 100
    free_base RTMPS "${WEIR_UP_RTMPS:-${RTMPS:-1945}}" 100
    free_base IRC "${WEIR_UP_IRC:-${IRC:-6667}}" 100
    free_base KAFKA "${WEIR_UP_KAFKA:-${KAFKA:-9092}}" 100
    free_base BROKER "${WEIR_UP_BROKER:-${BROKER:-7201}}" 1000
    free_base PEER "${WEIR_UP_PEER:-${PEER:-7101}}" 1000
    [ -f "$UP/first" ] || echo "$PEER-$BROKER" >"$UP/first"
    SET=
    if [ "$(cat "$UP/first")" != "$PEER-$BROKER" ]; then
        SET=-$PEER-$BROKER
        echo "up: a cluster of its own for the ports $PEER and $BROKER;" \
            "the first one is at ${UP}/n1/data" >&2
    fi
    printf '%s\n' "HTTP=$HTTP" "HTTPS=$HTTPS" "RTMP=$RTMP" "RTMPS=$RTMPS" "IRC=$IRC" \
        "KAFKA=$KAFKA" "BROKER=$BROKER" "PEER=$PEER" "SET=$SET" >"$UP/ports"
}

# Tells the cluster where pages and encoders are served now.
move_members() {
    read_ports
    local n told=$UP/told$SET
    if [ -f "$told" ] && [ "$(cat "$told")" != "$HTTP $RTMP" ]; then
        for n in $NODES; do
            cli cluster add "$n" "id=${n#n}" \
                "peer=127.0.0.1:$(port PEER "$n")" "broker=127.0.0.1:$(port BROKER "$n")" \
                "http=127.0.0.1:$(port HTTP "$n")" "rtmp=127.0.0.1:$(port RTMP "$n")" >/dev/null
        done
    fi
    echo "$HTTP $RTMP" >"$told"
}

# port BASE NODE: n1 has the base, n2 the next, ...
port() { echo $((${!1} + ${2#n} - 1)); }

write_configs() {
    local n m
    read_ports
    [ -f "$UP/secret" ] ||
        (umask 077 && head -c 24 /dev/urandom | base64 | tr '+/' '-_' >"$UP/secret")
    for n in $NODES; do
        mkdir -p "$UP/$n"
        {
            echo "# Written by ./dev up."
            echo "node.name = $n"
            echo "node.data = $PWD/$UP/$n/data$SET"
            echo "node.web = $PWD/clients/web/dist"
            echo "cluster.secret = $(cat "$UP/secret")"
            # Each node reserves this for each of some forty partitions, so it is small.
            echo "log.segment_mib = 8"
            # One to try things on: build/weir log produce bench
            echo "log.topic = bench partitions=16"
            echo "accounts.signup = open"
            echo "payments.provider = test"
            echo "payments.prices = usd 499 999 2499, eur 499 999 2499"
            echo "listen.irc = 127.0.0.1:$(port IRC "$n")"
            echo "kafka.tls = no"
            echo "kafka.login = no"
            echo "kafka.auto_partitions = 4"
            echo "media.ladder = 360p30 160p30 audio"
            echo "media.encode = on_demand"
            for m in $NODES; do
                echo "cluster.node = $m id=${m#n} peer=127.0.0.1:$(port PEER "$m")" \
                    "broker=127.0.0.1:$(port BROKER "$m") http=127.0.0.1:$(port HTTP "$m")" \
                    "rtmp=127.0.0.1:$(port RTMP "$m") https=127.0.0.1:$(port HTTPS "$m")" \
                    "rtmps=127.0.0.1:$(port RTMPS "$m") srt=127.0.0.1:$(port RTMP "$m")" \
                    "kafka=127.0.0.1:$(port KAFKA "$m") whip=127.0.0.1:$(port RTMPS "$m")"
            done
        } >"$UP/$n/weir.conf"
        chmod 600 "$UP/$n/weir.conf"
    done
}

node_start() {
    runs "$1" || spawn "$1" "$WEIR" node --config "$UP/$1/weir.conf"
}

node_wait() {
    local url i
    read_ports
    url=http://127.0.0.1:$(port HTTP "$1")/healthz
    for i in $(seq 300); do
        if curl -fs -m 2 -o /dev/null "$url"; then return; fi
        if ! runs "$1"; then
            tail -n 15 "$UP/$1.log" >&2
            die "node $1 ended; its log is $UP/$1.log"
        fi
        sleep 0.1
    done
    tail -n 15 "$UP/$1.log" >&2
    die "node $1 is not healthy after 30 s ($url); its log is $UP/$1.log"
}

cli() { "$WEIR" "$@" --config "$UP/n1/weir.conf"; }

# Secrets are shown once, when they are made: build/up/demo keeps them for the next time.
demo_accounts() {
    read_ports
    if [ -f "$UP/demo$SET" ] && grep -q ^PASSWORD= "$UP/demo$SET"; then return; fi
    local token key
    if [ -f "$UP/demo$SET" ]; then
        demo_password "$UP/demo$SET"
        return
    fi
    cli user create $DEMO_USER --display-name Demo >/dev/null
    cli channel create $DEMO_CHANNEL --owner $DEMO_USER --title "Weir demo" >/dev/null
    token=$(cli user token $DEMO_USER)
    key=$(cli channel key $DEMO_CHANNEL)
    (umask 077 && printf 'TOKEN=%s\nKEY=%s\n' "$token" "$key" >"$UP/demo$SET")
    demo_password "$UP/demo$SET"
}

# Log-ins need a topic that a new cluster has within seconds, and an older one once all nodes are
# new.
demo_password() {
    local password i
    password=$(head -c 9 /dev/urandom | base64 | tr '+/' '-_')
    for i in $(seq 60); do
        if cli user password $DEMO_USER <<<"$password" >/dev/null 2>"$UP/password.log"; then
            echo "PASSWORD=$password" >>"$1"
            return
        fi
        sleep 0.5
    done
    cat "$UP/password.log" >&2
    die "no password for $DEMO_USER"
}

# The nodes create the topics of events themselves, within a second of their start.
events_wait() {
    local i
    for i in $(seq 150); do
        if cli log consume weir.lifecycle --from end >/dev/null 2>"$UP/events.log"; then return; fi
        sleep 0.2
    done
    cat "$UP/events.log" >&2
    die "the topics of events are missing"
}

demo_stream_start() {
    read_ports
    read_demo
    local n urls=()
    for n in $NODES; do urls+=("rtmp://127.0.0.1:$(port RTMP "$n")/live"); done
    runs demo-stream || WEIR_STREAM_KEY=$KEY spawn demo-stream tools/dev/demo-stream.sh "${urls[@]}"
}

# In the background, and only once: what the user deletes afterwards stays deleted.
demo_library_start() {
    read_ports
    if [ -f "$UP/library$SET" ] || runs demo-library; then return; fi
    spawn demo-library nice -n 19 node tools/dev/demo/library.mjs "$UP" "http://127.0.0.1:$HTTP" \
        "$UP/library$SET"
}

node_json() {
    local at=127.0.0.1 http rtmp
    http=$at:$(port HTTP "$1")
    rtmp=$at:$(port RTMP "$1")
    printf '{"name":"%s","pid":%s,' "$1" "$(pid_of "$1")"
    printf '"http":"http://%s","https":"https://%s",' "$http" "$at:$(port HTTPS "$1")"
    printf '"rtmp":"rtmp://%s/live","srt":"srt://%s",' "$rtmp" "$rtmp"
    printf '"whip":"http://%s/whip",' "$http"
    printf '"broker":"%s","kafka":"%s"}\n' "$at:$(port BROKER "$1")" "$at:$(port KAFKA "$1")"
}

write_up_json() {
    read_ports
    read_demo
    local n nodes
    nodes=$(for n in $NODES; do node_json "$n"; done | paste -sd,)
    (
        umask 077
        exec >"$UP_JSON"
        printf '{"nodes":[%s],"fronts":[%s],' "$nodes" "$(fronts_json)"
        printf '"relays":[%s],' "$(relays_json)"
        printf '"demo":{"channel":"%s","stream_key":"%s",' $DEMO_CHANNEL "$KEY"
        printf '"user":"%s","token":"%s","password":"%s"}}\n' $DEMO_USER "$TOKEN" "$PASSWORD"
    )
}

print_addresses() {
    read_ports
    read_demo
    local n
    echo
    echo "Weir is up: $(nodes_in_words) nodes, one cluster."
    echo
    for n in $NODES; do
        echo "  web app, $n   http://127.0.0.1:$(port HTTP "$n")/   (watch: /$DEMO_CHANNEL)"
    done
    for n in $(front_names); do
        echo "  web app, $n   $(front_url "$n")/   (a front node; OBS server $(front_rtmp "$n"))"
    done
    for n in $(relay_names); do
        echo "  relay $n      $(relay_url "$n")/   (IRC: $(relay_option "$n" listen.irc))"
    done
    if runs demo-library; then
        echo "  videos        http://127.0.0.1:$HTTP/riverside   (they are being generated)"
    fi
    echo
    echo "  OBS server    rtmp://127.0.0.1:$RTMP/live   ($((RTMP + 1)) and $((RTMP + 2)) too)"
    echo "  stream key    $KEY"
    echo "  or with SRT   srt://127.0.0.1:$RTMP?streamid=$KEY"
    echo "  or with WHIP  http://127.0.0.1:$HTTP/whip, with the key as bearer token"
    echo "  log-in        $DEMO_USER, password $PASSWORD   (chat token: $TOKEN)"
    echo "  to subscribe  sign up as another user; the payment takes no money"
    echo "  IRC           127.0.0.1:$IRC, with the chat token as password"
    echo "  HTTPS         https://127.0.0.1:$HTTPS/ and the next two," \
        "with a self-signed certificate"
    echo
    echo "  the log       $WEIR log consume lifecycle --follow --config $UP/n1/weir.conf"
    echo "  with Kafka    kcat -b 127.0.0.1:$KAFKA -C -t weir.lifecycle  " \
        "(or weir.chat, weir.ledger)"
    echo "  the cluster   $WEIR cluster status --config $UP/n1/weir.conf"
    echo "  to stop       ./dev down"
}
