/* Joins ordered RTP packets of H.264 or HEVC to pictures (RFC 6184 and 7798: single units,
 * aggregates and fragments). After a loss, the next picture is an intact key frame.
 *
 * Slice headers separate the pictures, because timestamps and markers of cameras are unreliable.
 * FFmpeg's parser would delay each picture until the next one, and pass damaged ones. Pure. */
#ifndef MEDIA_INPUT_WHIP_PICTURES_H
#define MEDIA_INPUT_WHIP_PICTURES_H

#include "media/codec/codec.h"
#include "media/input/whip/rtp.h"

#define PICTURES_BYTES_MAX (4U << 20) /* a larger picture counts as lost */
#define PICTURES_SETS      18         /* a VPS, an SPS, and PPSs by their ids */

struct rtp_picture {
    const uint8_t *data; /* NAL units behind lengths of 4 bytes; key frames have SPS and PPS */
    size_t len;
    uint32_t timestamp; /* may equal that of the previous picture */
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
    struct bytes sets[PICTURES_SETS];
    struct codec_h264_sps sps;

    struct bytes fragments; /* of an unfinished unit */
    uint32_t timestamp;     /* of the current unit's first packet */
    int64_t arrival_us;
    struct pictures_units {
        struct bytes bytes;
        unsigned set_kinds; /* a bit for each kind of parameter set among them */
        bool is_key;
    } units, prefix; /* of `open`; those that wait for the next slice */
    struct rtp_picture open;
    unsigned n_fields;
    bool has_slice, is_intra;
    bool is_headless; /* its first slice is missing */
    /* Why pictures were dropped since the last good one. */
    bool lacks_sets, is_too_large;
    bool needs_key;
    /* The marker saves the wait for the next picture, but some encoders set it on every slice. */
    enum { MARKERS_UNKNOWN, MARKERS_RIGHT, MARKERS_WRONG } markers;
    bool is_marked; /* the last slice had one */
};

void pictures_init(struct pictures_state *s, pictures_cb cb, void *data);
void pictures_close(struct pictures_state *s);
void pictures_add(struct pictures_state *s, const struct rtp_packet *packet, int64_t arrival_us);
/* Parameter sets from a description, behind start codes. Before the first packet. */
void pictures_describe(struct pictures_state *s, const uint8_t *sets, size_t len);
/* False: the packet does not show which of the two codecs it has. Those of a key frame do. */
bool pictures_detect_codec(const struct rtp_packet *packet, bool *ret_is_hevc);
/* A packet is lost for good. */
void pictures_lose(struct pictures_state *s);

#endif
