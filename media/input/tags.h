/* Converts the frames of one MPEG-TS track to FLV tag bodies: H.264 and AAC in the classic form, HEVC
 * and Opus as in Enhanced RTMP. A configuration precedes the first frame, and follows each change.
 * Frames before it are dropped. Pure. */
#ifndef MEDIA_INPUT_TAGS_H
#define MEDIA_INPUT_TAGS_H

#include "media/intake/sync.h"
#include "media/rtmp/rtmp.h"

#define TAGS_NO_TIME INT64_MIN

enum tags_codec { TAGS_H264, TAGS_HEVC, TAGS_AAC, TAGS_OPUS };

struct tags_frame {
    int64_t dts, pts; /* 90 kHz, modulo 2^33; TAGS_NO_TIME: it follows the frame before it */
    bool key;
    const uint8_t *data, *config; /* config: of sound, as in media/codec/codec.h */
    size_t len, config_len;
};

typedef void (*tags_cb)(void *data, enum rtmp_media type, uint32_t timestamp_ms,
                        const uint8_t *body, size_t len);
typedef void (*tags_sample_cb)(void *data, const struct sync_sample *sample);

/* Shared by the tracks of a stream. Starts zeroed but for the callbacks. */
struct tags_stream {
    tags_cb cb;
    void *data;
    bool started;
    int64_t dts, ticks;    /* the last time stamp, and the same without wraps */
    tags_sample_cb sample; /* for RTP (whip/clocks.h); may be NULL */
};

/* The timestamp that a tag would get. The stream must have started. */
uint32_t tags_timestamp_ms(const struct tags_stream *s, int64_t dts);

struct tags {
    struct tags_stream *stream;
    enum tags_codec codec;
    int64_t ticks; /* of the next frame */
    struct bytes config, next_config, body;
};

void tags_init(struct tags *t, enum tags_codec codec, struct tags_stream *stream);
void tags_close(struct tags *t); /* safe on zeroed memory */
void tags_put(struct tags *t, const struct tags_frame *frame);

#endif
