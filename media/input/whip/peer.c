#include "media/input/whip/peer.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "media/input/whip/rtp.h"
#include "media/input/wire.h"

/* For the connection, and then between authentic packets. Browsers renew their consent every 5 s,
 * and the node's own limit of 15 s has a less helpful message. */
#define TIMEOUT_US 12000000
/* DTLS never repeats its close_notify, and OBS does not reconnect without it. */
#define CLOSE_COPIES   3
#define TCP_SILENCE_US 30000000 /* Chromium checks a spare path every 25 s */

#define HANDSHAKE_FAILED                                                                           \
    "The encrypted connection for WHIP could not be set up. Update the encoder, or use RTMP."

static void send_datagram(void *data, const void *datagram, size_t len)
{
    const struct whip_peer *p = data;
    assert(p->n_paths > 0);
    const unsigned copies = p->state == WHIP_ENDED ? CLOSE_COPIES : 1;
    for (unsigned i = 0; i < copies; i++) {
        ice_port_send(p->port, &p->paths[0], datagram, len);
    }
}

static void on_feedback(void *data, const uint8_t *rtcp, size_t len)
{
    struct whip_peer *p = data;
    _Alignas(uint64_t) uint8_t packet[RTCP_SIZE_MAX + PROTECTION_TRAILER_MAX];
    memcpy(packet, rtcp, len);
    len = protection_seal_rtcp(p->protection, packet, len);
    if (len > 0) {
        send_datagram(p, packet, len);
    }
}

static void end_if_full(struct whip_peer *p)
{
    if (bytes_error(&p->messages) != 0) {
        bytes_reset(&p->messages);
        whip_peer_end(p, false, "The server can't keep up with this stream. Lower the bit rate.");
    }
}

static void on_tag(void *data, enum rtmp_media type, uint32_t timestamp_ms, const uint8_t *body,
                   size_t len)
{
    struct whip_peer *p = data;
    const struct input_message m = {type == RTMP_VIDEO ? INPUT_WIRE_VIDEO : INPUT_WIRE_AUDIO,
                                    p->caller, timestamp_ms, body, len};
    input_wire_put(&p->messages, &m);
    end_if_full(p);
}

static void on_sample(void *data, const struct sync_sample *sample)
{
    struct whip_peer *p = data;
    input_wire_put_sample(&p->messages, p->caller, sample);
    end_if_full(p);
}

struct whip_peer *whip_peer_new(uint32_t caller, const struct sdp_offer *offer,
                                const struct sdp_local *local, const struct dtls_identity *identity,
                                struct ice_port *port)
{
    struct whip_peer *p = malloc(sizeof(*p));
    if (p == NULL) {
        return NULL;
    }
    struct dtls_options dtls = {.is_client = offer->is_passive, .send = send_datagram, .data = p};
    const struct whip_stream_events events = {p, on_tag, on_feedback, on_sample};
    memcpy(dtls.fingerprint, offer->fingerprint, sizeof(dtls.fingerprint));
    *p = (struct whip_peer){
        .caller = caller, .deadline_us = INT64_MAX, .local = *local, .port = port};
    bytes_init(&p->messages, INPUT_WIRE_MAX);
    p->dtls = dtls_new(identity, &dtls);
    p->stream = whip_stream_new(offer, &events);
    if (p->dtls == NULL || p->stream == NULL) {
        whip_peer_free(p);
        return NULL;
    }
    return p;
}

void whip_peer_free(struct whip_peer *p)
{
    dtls_free(p->dtls);
    for (unsigned i = 0; i < p->n_paths; i++) {
        (void)ice_port_keep(p->port, &p->paths[i], 0);
    }
    protection_free(p->protection);
    whip_stream_free(p->stream);
    bytes_close(&p->messages);
    free(p);
}

void whip_peer_accept(struct whip_peer *p, int64_t now_us)
{
    if (p->state == WHIP_ANSWERED) {
        p->state = WHIP_WAITING;
        p->deadline_us = now_us + TIMEOUT_US;
    }
}

void whip_peer_end(struct whip_peer *p, bool is_proper, const char *problem)
{
    if (p->state != WHIP_ENDED) {
        p->state = WHIP_ENDED;
        p->is_patient = false;
        input_wire_put(&p->messages, &(struct input_message){INPUT_WIRE_CLOSE, p->caller, is_proper,
                                                             problem, strlen(problem)});
    }
}

/* n_paths: it has none between these addresses. */
static unsigned find_path(const struct whip_peer *p, const struct datagram_path *path)
{
    unsigned i = 0;
    while (i < p->n_paths && !datagram_path_is_same(&p->paths[i], path)) {
        i++;
    }
    return i;
}

static void use_path(struct whip_peer *p, unsigned i)
{
    const struct datagram_path path = p->paths[i];
    p->paths[i] = p->paths[0];
    p->paths[0] = path;
}

bool whip_peer_take_stun(struct whip_peer *p, const struct stun_message *request,
                         const struct datagram *d)
{
    uint8_t response[STUN_RESPONSE_MAX];
    if (p->state == WHIP_ANSWERED || p->state == WHIP_ENDED ||
        !stun_is_authentic(request, p->local.ufrag, p->local.password)) {
        return false;
    }
    size_t len = stun_respond(request, &d->path, p->local.password, response);
    ice_port_send(p->port, &d->path, response, len);
    unsigned i = find_path(p, &d->path);
    if (i == WHIP_PATHS_MAX) {
        (void)ice_port_keep(p->port, &p->paths[--i], 0);
    } else if (i == p->n_paths) {
        p->n_paths++;
    }
    p->paths[i] = d->path;
    (void)ice_port_keep(p->port, &d->path, d->arrival_us + TCP_SILENCE_US);
    if (p->state == WHIP_CONNECTED) { /* a request can be replayed: only media changes the path */
        p->deadline_us = d->arrival_us + TIMEOUT_US;
        return true;
    }
    p->state = WHIP_HANDSHAKE;
    if (request->nominates) {
        use_path(p, i);
    }
    return true;
}

static void advance_dtls(struct whip_peer *p, const uint8_t *datagram, size_t len)
{
    struct protection_keys keys;
    enum dtls_state state = dtls_advance(p->dtls, datagram, len);
    if (state == DTLS_CLOSED) {
        whip_peer_end(p, true, "");
    }
    /* A later failure may come from a forged record, and does not affect SRTP. */
    if (p->state != WHIP_HANDSHAKE || state == DTLS_HANDSHAKE) {
        return;
    }
    if (state == DTLS_CONNECTED && dtls_keys(p->dtls, &keys)) {
        p->protection = protection_new(&keys);
    }
    if (p->protection == NULL) {
        whip_peer_end(p, false, HANDSHAKE_FAILED);
        return;
    }
    p->state = WHIP_CONNECTED;
}

bool whip_peer_take(struct whip_peer *p, const struct datagram *d)
{
    unsigned i = find_path(p, &d->path);
    if (i == p->n_paths || p->state == WHIP_ENDED) {
        return false;
    }
    if (datagram_is_dtls(d)) {
        use_path(p, p->state == WHIP_HANDSHAKE ? i : 0);
        advance_dtls(p, d->data, d->len);
    } else if (datagram_is_srtp(d) && p->state == WHIP_CONNECTED) {
        size_t len = protection_open(p->protection, rtp_is_rtcp(d->data, d->len), d->data, d->len);
        if (len > 0) {
            use_path(p, i);
            (void)ice_port_keep(p->port, &d->path, d->arrival_us + TCP_SILENCE_US);
            p->deadline_us = d->arrival_us + TIMEOUT_US;
            whip_stream_put(p->stream, d->data, len, d->arrival_us);
        }
    }
    return true;
}

static void time_out(struct whip_peer *p)
{
    char problem[INPUT_TEXT_MAX] = "";
    if (p->state == WHIP_WAITING) {
        (void)snprintf(
            problem, sizeof(problem),
            "No UDP packet of the WHIP encoder has arrived at %s. A firewall blocks that "
            "port, or the operator has to set whip.public. RTMP needs no UDP.",
            ADDRESS_TEXT(p->local.candidates[0].host, p->local.candidates[0].port));
    }
    whip_peer_end(p, false, p->state == WHIP_HANDSHAKE ? HANDSHAKE_FAILED : problem);
}

void whip_peer_tick(struct whip_peer *p, int64_t now_us)
{
    if (now_us > p->deadline_us) {
        time_out(p);
    } else if (p->state == WHIP_HANDSHAKE) {
        advance_dtls(p, NULL, 0);
    } else if (p->state == WHIP_CONNECTED) {
        whip_stream_tick(p->stream, now_us);
    }
}
