/* STUN, and decrypted RTP and RTCP. Each datagram follows a byte of delay and one of length. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "media/input/whip/rtp.h"
#include "media/input/whip/stream.h"
#include "net/webrtc/probe_wire.h"
#include "net/webrtc/stun.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_tag(void *data, enum rtmp_media type, uint32_t timestamp_ms, const uint8_t *body,
                   size_t len)
{
    (void)data;
    (void)timestamp_ms;
    assert(len >= 5 && (type == RTMP_VIDEO) == ((body[0] & 15) == 7));
}

static void on_sample(void *data, const struct sync_sample *sample)
{
    (void)data;
    (void)sample;
}

static void on_feedback(void *data, const uint8_t *rtcp, size_t len)
{
    (void)data;
    assert(len <= RTCP_SIZE_MAX && len == 4 * ((size_t)load_be16(rtcp + 2) + 1));
}

static void try_stun(const uint8_t *datagram, size_t len)
{
    const struct datagram_path from = {.peer.v6.sin6_family = len % 8 == 0 ? AF_INET : AF_INET6};
    uint8_t response[STUN_RESPONSE_MAX];
    struct stun_message request;
    struct whip_probe probe;
    assert(!whip_probe_decode(datagram, len, &(struct whip_probe_key){{1}}, &probe));
    if (stun_parse(datagram, len, &request)) {
        assert(!stun_is_authentic(&request, "own", "not the seed's password"));
        assert(stun_respond(&request, &from, "password", response) > 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sdp_offer offer = {
        .tracks = {{96, 97, .counter_id = 3}, {111, SDP_NO_TYPE, .counter_id = 3}}};
    static const struct whip_stream_events events = {NULL, on_tag, on_feedback, on_sample};
    struct whip_stream *s = whip_stream_new(&offer, &events);
    int64_t now_us = 1;
    for (size_t at = 0; at + 2 < size && at + 2 + data[at + 1] <= size; at += 2U + data[at + 1]) {
        size_t len = data[at + 1];
        uint8_t *block = malloc(len + 1); /* so that the sanitizer knows its end */
        assert(block != NULL);
        memcpy(block + 1, data + at + 2, len);
        now_us += (int64_t)data[at] * data[at] * 200;
        try_stun(block + 1, len);
        whip_stream_put(s, block + 1, len, now_us);
        free(block);
        if (data[at] > 0) {
            whip_stream_tick(s, now_us);
        }
    }
    whip_stream_free(s);
    return 0;
}
