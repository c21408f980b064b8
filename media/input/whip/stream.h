/* The media of one WHIP encoder: decrypted RTP and RTCP in, FLV tags and RTCP feedback out.
 *
 * Packets leave in the order in which they were due. So sound waits while a picture is repaired;
 * otherwise the node would fill that time with a frozen picture. Times are above 0. Pure. */
#ifndef MEDIA_INPUT_WHIP_STREAM_H
#define MEDIA_INPUT_WHIP_STREAM_H

#include "media/input/tags.h"
#include "media/input/whip/sdp.h"

/* How long a missing packet is waited for. */
#define WHIP_VIDEO_WAIT_US 800000
#define WHIP_AUDIO_WAIT_US 300000

struct whip_stream_events {
    void *data;
    tags_cb tag;
    void (*feedback)(void *data, const uint8_t *rtcp, size_t len); /* up to RTCP_SIZE_MAX */
    tags_sample_cb sample;                                         /* may be NULL */
};

/* NULL: out of memory. */
struct whip_stream;
struct whip_stream *whip_stream_new(const struct sdp_offer *offer,
                                    const struct whip_stream_events *events);
void whip_stream_free(struct whip_stream *s); /* may be NULL */
void whip_stream_put(struct whip_stream *s, const uint8_t *packet, size_t len, int64_t arrival_us);
/* Gives up on overdue packets, and sends the feedback that is due. Call it after each batch. */
void whip_stream_tick(struct whip_stream *s, int64_t now_us);

#endif
