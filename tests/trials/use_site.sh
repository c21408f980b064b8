#!/bin/bash
# use_site.sh PID: uses the node of weir.conf as a streamer and a viewer do. The steps start each
# kind of sandboxed process. Fails when the process PID, which runs the node, has ended.
set -euo pipefail
node_pid=$1
SITE=http://127.0.0.1:8080
SECRET=$(sed -n 's/^cluster.secret = //p' "$(dirname "$0")/weir.conf")
LIMIT_S=900 # only ends a wait that hangs
FFMPEG=(ffmpeg -hide_banner -loglevel error -nostdin)
export no_proxy=127.0.0.1

folder=$(mktemp -d)
encoder='' target=()
trap '[ -z "$encoder" ] || kill "$encoder" 2>/dev/null; rm -rf "$folder"' EXIT

fail() {
    echo "use_site: $*" >&2
    exit 1
}

# wait_for WHAT COMMAND...
wait_for() {
    local end=$((SECONDS + LIMIT_S))
    until "${@:2}" >/dev/null 2>"$folder/error"; do
        kill -0 "$node_pid" 2>/dev/null || fail "the node has ended before $1"
        # An encoder gives up on a node that is too slow. Like OBS, it then connects again.
        [ -z "$encoder" ] || kill -0 "$encoder" 2>/dev/null || publish "${target[@]}"
        [ $SECONDS -lt $end ] || fail "timed out waiting for $1: $(cat "$folder/error")"
        sleep 1
    done
    echo "ok: $1"
}

# request PATH CURL_ARG...
request() {
    curl --silent --show-error --fail --max-time $LIMIT_S "${@:2}" "$SITE$1" || {
        echo "use_site: the request for $1 failed" >&2
        return 1
    }
}

# admin PATH JSON
admin() {
    request "/api/admin/$1" --json "$2" -H "X-Weir-Secret: $SECRET"
}

# as_alice PATH CURL_ARG...
as_alice() {
    request "$@" --cookie "$folder/cookies" --cookie-jar "$folder/cookies" -H "Origin: $SITE"
}

# member NAME: that text of the JSON object on standard input.
member() {
    jq -er ".$1"
}

# decodes PATH FRAMES
decodes() {
    local frames
    frames=$(timeout 120 "${FFMPEG[@]}" -xerror -i "$SITE$1" -map 0:v:0 -frames:v "$2" \
        -f framecrc - | grep -c '^0,')
    [ "$frames" -eq "$2" ]
}

# publish URL FORMAT: a tiny picture, which an emulated processor can transcode.
publish() {
    target=("$@")
    "${FFMPEG[@]}" -re -f lavfi -i testsrc2=size=256x144:rate=5 -re -f lavfi -i sine=r=48000 \
        -c:v libx264 -preset ultrafast -tune zerolatency -g 5 -pix_fmt yuv420p -c:a aac -b:a 32k \
        -f "$2" "$1" &
    encoder=$!
}

end_encoder() {
    kill "$encoder" 2>/dev/null || true
    wait "$encoder" || true
    encoder=''
}

make_clip() {
    as_alice /api/channels/alice/clips --json '{"title": "A clip", "seconds": 6}' >"$folder/clip"
}

# create_channel NAME: prints its stream key.
create_channel() {
    admin channels "{\"name\": \"$1\", \"owner\": \"alice\"}" >/dev/null
    admin "channels/$1/key" '{}' | member stream_key
}

wait_for "the node is ready" request /readyz
[[ $(request /) == *"<script"* ]] || fail "the page is missing"
[[ $(request /sdk/weir.js) == "// weir-client "* ]] || fail "the client library is missing"
request /sdk/weir-client.tgz --output "$folder/weir-client.tgz"
request /metrics | grep '^weir_build_info'

admin users '{"name": "alice"}' >/dev/null
admin users/alice/password '{"password": "a long password of the trial"}' >/dev/null
as_alice /api/login --json '{"name": "alice", "password": "a long password of the trial"}' \
    >/dev/null
echo "ok: a password is hashed and accepted"

key=$(create_channel alice)
"${FFMPEG[@]}" -f lavfi -i testsrc2=size=64x64 -frames:v 1 "$folder/picture.png"
upload=(-X PUT --data-binary "@$folder/picture.png" -H 'Content-Type: image/png')
as_alice /api/me/picture "${upload[@]}" >/dev/null
wait_for "a profile picture is converted" decodes /api/users/alice/picture 1
as_alice /api/channels/alice/emotes/wave "${upload[@]}" >/dev/null
wait_for "an emote is converted" request /api/channels/alice/emotes/wave

publish "rtmp://127.0.0.1:1935/live/$key" flv
wait_for "a stream over RTMP plays" decodes /hls/alice/source.m3u8 10
wait_for "its transcoded rendition plays" decodes /hls/alice/90p.m3u8 10
wait_for "its thumbnail is shown" decodes /hls/alice/thumb.jpg 1
wait_for "a clip is made" make_clip
wait_for "the clip plays as a file" decodes "$(member download <"$folder/clip")" 10
end_encoder

key=$(create_channel mobile)
publish "srt://127.0.0.1:1935?streamid=$key&connect_timeout=60000&latency=2000000" mpegts
wait_for "a stream over SRT plays" decodes /hls/mobile/90p.m3u8 10
end_encoder
