/* Joins ordered RTP packets of H.264 or HEVC to pictures (RFC 6184 and 7798: single units,
 * aggregates and fragments). After a loss, the next picture is an intact key frame. Pure. */
#ifndef MEDIA_INPUT_WHIP_PICTURES_H
#define MEDIA_INPUT_WHIP_PICTURES_H

#include "media/input/whip/rtp.h"

#define PICTURES_BYTES_MAX (4U << 20) /* a larger picture counts as lost */

struct rtp_picture {
    const uint8_t *data; /* NAL units behind lengths of 4 bytes; key frames have SPS and PPS */
    size_t len;
    uint32_t timestamp;
    int64_t arrival_us; /* of its first slice */
    bool is_key;
    bool follows_gap; /* it is the first one, or others were dropped */
    bool may_reorder; /* the stream's parameters allow B-frames */
};

typedef void (*pictures_cb)(void *data, const struct rtp_picture *picture);

struct pictures_state {
    pictures_cb cb;
    void *data;
    bool is_hevc; /* set it before the first packet; units then follow start codes */
    struct bytes units, vps, sps, pps;
    struct rtp_picture open;
    size_t unit_at; /* of the last unit's length */
    bool in_fragment, has_slice, has_sps, has_pps;
    bool is_headless; /* its first slice is missing */
    bool needs_key;
    /* The marker saves the wait for the next picture, but some encoders set it on every slice. */
    enum { MARKERS_UNKNOWN, MARKERS_RIGHT, MARKERS_WRONG } markers;
    bool is_marked; /* a slice with the time stamp of `open` had one */
};

void pictures_init(struct pictures_state *s, pictures_cb cb, void *data);
void pictures_close(struct pictures_state *s);
void pictures_add(struct pictures_state *s, const struct rtp_packet *packet, int64_t arrival_us);
/* Parameter sets from a description, behind start codes of 4 bytes. Before the first packet. */
void pictures_describe(struct pictures_state *s, const uint8_t *sets, size_t len);
/* A packet is lost for good. */
void pictures_lose(struct pictures_state *s);

#endif
