/* Shared by dispatch.c, which divides messages among the tracks, and intake.c, which repairs
 * track 0. */
#ifndef MEDIA_INTAKE_INTAKE_PRIV_H
#define MEDIA_INTAKE_INTAKE_PRIV_H

#include "media/codec/codec.h"
#include "media/codec/g711.h"
#include "media/intake/early_audio.h"
#include "media/intake/freeze.h"
#include "media/intake/intake.h"
#include "media/intake/timeline.h"
#include "media/intake/tracks.h"

#define NONE INT64_MIN

/* Source of the pictures. */
enum source {
    SOURCE_NONE,   /* no picture yet */
    SOURCE_CAMERA, /* the encoder; `freeze` fills its gaps */
    SOURCE_STILL,  /* the still picture, until the first key frame */
};

struct video {
    enum source source;
    bool known; /* there is a configuration */
    bool due;   /* send it before the encoder's next key frame: repeated ones use the old one */
    struct codec_video avc;
    struct bytes unit;        /* NAL units since the last picture */
    struct wire_span picture; /* in `unit`, or in its packet if that needs no repair */
    struct pool_buffer key;   /* a key frame with its parameter sets */
    struct freeze freeze;
    unsigned length_size; /* of NAL units in packets */
    bool held_key;        /* one of the packets in `unit` was marked as a key frame */
    bool own_parameters;  /* frames have had others than the configuration */
    bool was_joined_late; /* frames came before the first keyframe */
    bool marked;          /* the encoder marks key frames */
    unsigned n_unmarked;  /* key frames without a mark */
    unsigned n_useless;   /* packets in a row without a usable picture */
    int64_t waits_ms;     /* start of the pictures without a key frame; NONE */
    int64_t last_ms;      /* time of the last picture sent */
    int64_t lag_ms;       /* behind sound */
};

struct audio {
    bool known;     /* a configuration is in force */
    bool announced; /* and it came from the encoder */
    bool muted;     /* silence replaces it */
    struct codec_audio codec;
    uint8_t silence[CODEC_SILENCE_MAX];
    size_t silence_len;
    struct early_audio early;
    struct bytes last; /* the last frame */
    int64_t first_ms;  /* of the first frame; NONE */
    int64_t from_ms;   /* of the first picture: silence starts there without frames; NONE */
    int64_t lag_ms;    /* behind pictures */

    uint8_t g711[G711_FRAME_SAMPLES]; /* the start of the next frame */
    size_t g711_len;
};

struct intake {
    struct intake_events events;
    struct timeline timeline;
    struct video video;
    struct audio audio;
    struct fill_budget budget;
    struct pool *pool;
    struct bytes config;   /* scratch */
    struct tracks *tracks; /* NULL: the encoder has sent no others */
    bool is_continuing;
    uint8_t chosen_audio; /* as in intake_choose_audio */
    uint8_t main_audio;   /* the encoder's track that is track 0 */
};

/* As intake_events.skipped. */
void intake_skip(struct intake *in, const char *what);
/* A packet for track 0. Errors as intake_media. */
int intake_first_track(struct intake *in, bool video, uint32_t timestamp_ms,
                       const struct flv_packet *p, struct error *err);

#endif
