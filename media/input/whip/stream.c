#include "media/input/whip/stream.h"

#include <stdlib.h>
#include <sys/param.h>

#include "media/codec/opus.h"
#include "media/input/whip/arrivals.h"
#include "media/input/whip/clocks.h"
#include "media/input/whip/decode_times.h"
#include "media/input/whip/pictures.h"
#include "media/input/whip/reorder.h"

#define OPUS_HZ       48000
#define ARRIVALS_US   100000
#define REPORT_US     1000000
#define KEY_US        2000000 /* browsers make key frames only on request */
#define KEY_RETRY_US  (WHIP_VIDEO_WAIT_US + 200000)
#define CONCEALED_MAX 6 /* frames of sound in a row; the node fills longer gaps */

struct track {
    struct sdp_track sdp;
    uint32_t source; /* once the queue is started */
    struct reorder queue;
    struct track_clock clock;
    struct tags tags;
    int64_t sender_report_us;
    uint32_t reported_end, reported_late; /* the queue's counts at the last receiver report */
};

struct whip_stream {
    struct whip_stream_events events;
    struct track tracks[SDP_KINDS];
    struct tags_stream tags;
    struct pictures_state pictures;
    struct decode_times decode_times;
    int64_t sound_end;   /* TAGS_NO_TIME */
    bool has_lost_sound; /* the last packet */
    struct rtp_arrivals arrivals;
    uint32_t last_source;
    struct bytes rtcp;
    int64_t arrivals_us, report_us, key_us, key_request_us; /* the last of each */
};

/* --- Frames --- */

static void on_picture(void *data, const struct rtp_picture *p)
{
    struct whip_stream *s = data;
    struct track *t = &s->tracks[SDP_VIDEO];
    int64_t pts = clock_time(&t->clock, p->timestamp, p->arrival_us);
    if (p->follows_gap || t->clock.has_leaped) {
        decode_times_restart(&s->decode_times);
    }
    if (p->is_key) {
        s->key_us = p->arrival_us;
        s->key_request_us = 0;
    }
    int64_t dts = decode_times_next(&s->decode_times, pts, p->is_key, p->may_reorder);
    int64_t origin = clock_origin(&t->clock, &s->tracks[SDP_AUDIO].clock, dts);
    tags_put(&t->tags, &(struct tags_frame){.dts = dts + origin,
                                            .pts = pts + origin,
                                            .key = p->is_key,
                                            .data = p->data,
                                            .len = p->len});
    clock_sample(&t->clock, dts, true, &s->tags);
}

static int64_t duration_of(const uint8_t *opus, size_t len)
{
    return (int64_t)opus_samples(opus, len) * CLOCKS_HZ / OPUS_HZ;
}

/* RTP does not say whether the sound is mono. A stereo decoder plays both (RFC 7587, 7). */
static void emit_sound(struct whip_stream *s, int64_t time, const uint8_t *data, size_t len)
{
    static const uint8_t head[] = "OpusHead\1\2\0\0\x80\xbb\0\0\0\0\0";
    const struct tags_frame frame = {
        .dts = time, .data = data, .len = len, .config = head, .config_len = sizeof(head) - 1};
    tags_put(&s->tracks[SDP_AUDIO].tags, &frame);
    s->sound_end = time + duration_of(data, len);
}

/* A frame without data makes a decoder conceal the gap (RFC 6716, 3.2.1). */
static void on_sound(struct whip_stream *s, const struct rtp_packet *p, int64_t arrival_us)
{
    struct track_clock *clock = &s->tracks[SDP_AUDIO].clock;
    if (opus_samples(p->payload, p->len) == 0) {
        return;
    }
    int64_t own_time = clock_time(clock, p->timestamp, arrival_us);
    int64_t time = own_time + clock_origin(clock, &s->tracks[SDP_VIDEO].clock, own_time);
    const uint8_t empty = p->payload[0] & 0xfc;
    int64_t step = duration_of(&empty, 1);
    while (s->has_lost_sound && s->sound_end + step <= time &&
           s->sound_end + CONCEALED_MAX * step >= time) {
        emit_sound(s, s->sound_end, &empty, 1);
    }
    emit_sound(s, time, p->payload, p->len);
    clock_sample(clock, own_time, false, &s->tags);
}

static bool is_ready(const struct reorder *queue, int64_t overdue_us)
{
    const struct reorder_slot *slot = reorder_peek(queue);
    return slot != NULL &&
           (slot->packet != NULL || slot->due_us <= overdue_us || reorder_is_crowded(queue));
}

static void release(struct whip_stream *s, int64_t now_us)
{
    struct reorder *video = &s->tracks[SDP_VIDEO].queue;
    struct reorder *audio = &s->tracks[SDP_AUDIO].queue;
    for (;;) {
        const struct reorder_slot *picture = reorder_peek(video);
        const struct reorder_slot *sound = reorder_peek(audio);
        if (sound != NULL && is_ready(audio, now_us - WHIP_AUDIO_WAIT_US) &&
            (picture == NULL || sound->due_us < picture->due_us)) {
            if (sound->packet != NULL) {
                on_sound(s, sound->packet, sound->due_us);
            }
            s->has_lost_sound = sound->packet == NULL;
            reorder_pop(audio);
            continue;
        }
        if (picture == NULL || !is_ready(video, now_us - WHIP_VIDEO_WAIT_US)) {
            return;
        }
        if (picture->packet != NULL) {
            pictures_add(&s->pictures, picture->packet, picture->due_us);
        } else {
            pictures_lose(&s->pictures);
        }
        reorder_pop(video);
    }
}

/* --- Feedback. Each is a datagram of its own: FFmpeg finds no NACK in a compound packet. --- */

static void send_feedback(struct whip_stream *s)
{
    rtcp_end(&s->rtcp);
    if (bytes_error(&s->rtcp) == 0) {
        s->events.feedback(s->events.data, s->rtcp.data, s->rtcp.len);
    }
}

static void send_arrivals(struct whip_stream *s, int64_t now_us)
{
    s->arrivals_us = now_us;
    rtcp_begin(&s->rtcp, RTCP_TRANSPORT_CC, s->last_source);
    rtp_arrivals_put_report(&s->arrivals, &s->rtcp);
    send_feedback(s);
}

/* RFC 3550, 6.4.2. The sender computes the round trip from it. */
static void send_report(struct whip_stream *s, struct track *t, int64_t now_us)
{
    uint64_t expected = t->queue.end - t->reported_end;
    uint64_t late = t->queue.n_late - t->reported_late;
    int64_t delay_us = t->clock.has_report ? now_us - t->sender_report_us : 0;
    t->reported_end = t->queue.end;
    t->reported_late = t->queue.n_late;
    rtcp_begin(&s->rtcp, RTCP_RECEIVER_REPORT, t->source);
    bytes_put_u8(&s->rtcp, (uint8_t)(late < expected ? 256 * late / expected : 0));
    bytes_put_be24(&s->rtcp, MIN(t->queue.n_late, 0x7fffffU));
    bytes_put_be32(&s->rtcp, t->queue.end - 1);
    bytes_put_be32(&s->rtcp, 0); /* jitter is not measured */
    bytes_put_be32(&s->rtcp, (uint32_t)(t->clock.report.ntp >> 16));
    bytes_put_be32(&s->rtcp, (uint32_t)(delay_us * 65536 / 1000000));
    send_feedback(s);
}

static void request_key_if_due(struct whip_stream *s, int64_t now_us)
{
    const struct track *t = &s->tracks[SDP_VIDEO];
    bool is_wanted = s->pictures.needs_key || now_us - s->key_us >= KEY_US;
    if (t->queue.is_started && is_wanted && now_us - s->key_request_us >= KEY_RETRY_US) {
        s->key_request_us = now_us;
        rtcp_begin(&s->rtcp, RTCP_PICTURE_LOSS, t->source);
        send_feedback(s);
    }
}

void whip_stream_tick(struct whip_stream *s, int64_t now_us)
{
    bool is_report_due = now_us - s->report_us >= REPORT_US;
    release(s, now_us);
    for (struct track *t = s->tracks; t < s->tracks + SDP_KINDS; t++) {
        rtcp_begin(&s->rtcp, RTCP_NACK, t->source);
        if (reorder_put_requests(&t->queue, now_us, &s->rtcp)) {
            send_feedback(s);
        }
        if (is_report_due && t->queue.is_started) {
            s->report_us = now_us;
            send_report(s, t, now_us);
        }
    }
    if (s->arrivals.n > 0 && now_us - s->arrivals_us >= ARRIVALS_US) {
        send_arrivals(s, now_us);
    }
    request_key_if_due(s, now_us);
}

/* --- Packets --- */

static void put_rtcp(struct whip_stream *s, const uint8_t *packet, size_t len, int64_t arrival_us)
{
    struct rtcp_sender_report report;
    struct cursor c;
    cursor_init(&c, packet, len);
    while (rtcp_next_report(&c, &report)) {
        for (struct track *t = s->tracks; t < s->tracks + SDP_KINDS; t++) {
            if (t->queue.is_started && t->source == report.source) {
                t->clock.report = report;
                t->clock.has_report = true;
                t->sender_report_us = arrival_us;
            }
        }
    }
}

/* A track keeps its first source. RTX has the original number before the payload (RFC 4588, 4). */
static void offer_to(struct track *t, struct rtp_packet p, int64_t arrival_us)
{
    if (p.type == t->sdp.repair_type && t->queue.is_started && p.len >= 2) {
        p.sequence = load_be16(p.payload);
        p.payload += 2;
        p.len -= 2;
        reorder_put(&t->queue, &p, arrival_us);
    } else if (p.type == t->sdp.type && !t->queue.is_started && p.len > 0) {
        t->source = p.source;
        t->reported_end = p.sequence;
        reorder_put(&t->queue, &p, arrival_us);
    } else if (p.type == t->sdp.type && t->queue.is_started && p.source == t->source) {
        reorder_put(&t->queue, &p, arrival_us);
    }
}

void whip_stream_put(struct whip_stream *s, const uint8_t *packet, size_t len, int64_t arrival_us)
{
    struct track *video = &s->tracks[SDP_VIDEO];
    struct track *audio = &s->tracks[SDP_AUDIO];
    struct rtp_packet p;
    if (rtp_is_rtcp(packet, len)) {
        put_rtcp(s, packet, len, arrival_us);
        return;
    }
    if (!rtp_parse(packet, len, MAX(video->sdp.counter_id, audio->sdp.counter_id), &p)) {
        return;
    }
    while (p.counter >= 0 && !rtp_arrivals_add(&s->arrivals, (uint16_t)p.counter, arrival_us)) {
        send_arrivals(s, arrival_us);
    }
    s->last_source = p.source;
    if (!video->queue.is_started) {
        s->key_request_us = arrival_us; /* the first key frame needs no request */
    }
    offer_to(video, p, arrival_us);
    offer_to(audio, p, arrival_us);
    release(s, arrival_us);
}

struct whip_stream *whip_stream_new(const struct sdp_offer *offer,
                                    const struct whip_stream_events *events)
{
    struct whip_stream *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return NULL;
    }
    s->events = *events;
    s->tags =
        (struct tags_stream){.cb = events->tag, .data = events->data, .sample = events->sample};
    s->sound_end = TAGS_NO_TIME;
    for (unsigned kind = 0; kind < SDP_KINDS; kind++) {
        struct track *t = &s->tracks[kind];
        t->sdp = offer->tracks[kind];
        t->clock.hz = kind == SDP_VIDEO ? CLOCKS_HZ : OPUS_HZ;
        tags_init(&t->tags, kind == SDP_VIDEO ? TAGS_H264 : TAGS_OPUS, &s->tags);
    }
    pictures_init(&s->pictures, on_picture, s);
    bytes_init(&s->rtcp, RTCP_SIZE_MAX);
    return s;
}

void whip_stream_free(struct whip_stream *s)
{
    if (s == NULL) {
        return;
    }
    for (struct track *t = s->tracks; t < s->tracks + SDP_KINDS; t++) {
        reorder_close(&t->queue);
        tags_close(&t->tags);
    }
    pictures_close(&s->pictures);
    bytes_close(&s->rtcp);
    free(s);
}
