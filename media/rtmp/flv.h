/* Parses FLV tag bodies, the content of RTMP audio and video messages.
 *
 * Supported: H.264, HEVC, AAC and G.711 in the classic form (Adobe FLV 10.1, annex E.4), and the
 * others of codec.h in the enhanced one (Enhanced RTMP v2, also in multitrack messages). Any other codec is
 * WEIR_EVERSION with a text for the streamer. The rest is FLV_IGNORED: undefined packet types,
 * truncated messages. Pure; results borrow from the body. */
#ifndef MEDIA_RTMP_FLV_H
#define MEDIA_RTMP_FLV_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "media/codec/codec.h"

#define FLV_TRACKS 8

enum flv_kind {
    FLV_IGNORED, /* end of sequence, metadata, an empty frame */
    FLV_CONFIG,  /* data is the codec's configuration record */
    FLV_FRAME,   /* data is one frame */
};

struct flv_packet {
    enum flv_kind kind;
    unsigned codec;  /* enum codec_video_id or codec_audio_id */
    unsigned tracks; /* a bit for each track of a multitrack message, below FLV_TRACKS */
    bool key;
    int32_t composition_ms; /* pts - dts, may be negative */
    const uint8_t *data;
    size_t len;
    const char *skipped; /* kind of an unusual ignored packet, a constant; else NULL */
};

/* WEIR_EVERSION: another codec. */
int flv_parse_track(const uint8_t *body, size_t len, bool video, unsigned track,
                    struct flv_packet *ret_packet, struct error *err);
/* The same for track 0. */
int flv_parse_video(const uint8_t *body, size_t len, struct flv_packet *ret_packet,
                    struct error *err);
int flv_parse_audio(const uint8_t *body, size_t len, struct flv_packet *ret_packet,
                    struct error *err);
/* Of a packet of kind FLV_CONFIG. Errors as codec_video_parse. */
int flv_video_config(const struct flv_packet *packet, struct codec_video *ret_video);

#endif
