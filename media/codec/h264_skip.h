/* Writes H.264 pictures that show a stream's last picture again, without decoding anything.
 *
 * All their macroblocks are skipped, so they take 10 to 100 bytes. They use the stream's own
 * parameter sets. They are no reference pictures, so the stream can continue behind them with any
 * picture. For that, several in a row share one picture order count, although the standard wants
 * distinct ones: encoders leave no more room. Pure. */
#ifndef MEDIA_CODEC_H264_SKIP_H
#define MEDIA_CODEC_H264_SKIP_H

#include "base/bytes.h"
#include "media/codec/codec.h"

#define H264_SKIP_PPS_MAX 4

/* What slice headers need of a picture parameter set. */
struct h264_pps {
    bool known, cabac, has_bottom_order, weighted, has_deblocking, has_redundant;
    uint32_t id, sps_id;
    int32_t qp;
};

/* Zeroed: nothing is known. */
struct h264_skip {
    struct codec_h264_sps sps;
    struct h264_pps sets[H264_SKIP_PPS_MAX]; /* by id, modulo their number */
    bool ready;                              /* all pictures since a key frame were understood */
    uint32_t pps_id;
    uint32_t reference_num; /* frame_num of the last reference picture */
    struct {
        int64_t pts;
        uint32_t order; /* pic_order_cnt_lsb */
        uint32_t num;   /* frame_num of the reference picture that is shown last */
    } shown;
};

/* Call it with the configuration before its first key frame, and with every frame in order. */
void h264_skip_config(struct h264_skip *s, const struct codec_video *video);
void h264_skip_see(struct h264_skip *s, const uint8_t *frame, size_t len, bool key, int64_t pts);
/* Appends a sample. Requires s->ready, which fields, slice groups and more than 4K prevent. */
void h264_skip_put(const struct h264_skip *s, struct bytes *out);

#endif
