/* Converts an encoder's input to a stream that browsers play: between RTMP and the transcode
 * worker.
 *
 * Repaired on the way: times (timeline.h), NAL units (h264.h), sound (aac.h), parameter sets that
 * are only in the stream, or not in key frames. A missing track is filled, because players stop at the end of the shorter
 * one:
 * - no sound, or not yet: silence. Players would also stop at the start of a track that starts
 *   later than the pictures;
 * - pictures are dropped or paused while sound continues: the last one stays (freeze.h);
 * - video starts late: its first keyframe is also shown for the audio before it;
 * - no picture at all: a still one (still.h), so that every player can play the sound.
 *
 * Input that can't be repaired is an error with a text for the streamer, within seconds. Pure:
 * depends on the packets and their order, and on the given times. One thread at a time. */
#ifndef MEDIA_INTAKE_INTAKE_H
#define MEDIA_INTAKE_INTAKE_H

#include "media/intake/sync.h"
#include "media/rtmp/flv.h"
#include "media/rtmp/rtmp.h"
#include "media/worker_wire.h"

/* All in ms of the stream. */
#define INTAKE_MISSING_MS     1000  /* sound this late counts as missing */
#define INTAKE_NO_PICTURE_MS  3000  /* after so long with sound alone there is no camera */
#define INTAKE_WARM_UP_MS     8000  /* the same if the encoder announced a camera */
#define INTAKE_FILL_MS        1000  /* between still pictures */
#define INTAKE_UNMARKED_MS    4000  /* without marked key frames */
#define INTAKE_FIRST_KEY_MS   12000 /* without a first key frame */
#define INTAKE_KEY_MS         70000 /* between key frames */
#define INTAKE_USELESS_FRAMES 150   /* packets in a row without a decodable picture */

struct intake;

/* Called from intake_media; arguments are valid during the call. */
struct intake_events {
    void *data;
    /* A packet was skipped; `what` names its kind, a constant. */
    void (*skipped)(void *data, const char *what);
    /* A configuration or a frame, of any track. */
    void (*track)(void *data, const struct wire_track *input);
};

/* `start_ms`: see timeline_init. WEIR_ENOMEM. */
int intake_new(int64_t start_ms, const struct intake_events *events, struct intake **ret_intake);
void intake_free(struct intake *in); /* may be NULL */

/* Key frames that get parameter sets are written to this pool. It is borrowed, and may be NULL. */
void intake_set_pool(struct intake *in, struct pool *pool);
/* A session that continues a broadcast begins its video exactly at `start_ms`. Audio before its
 * first keyframe is dropped, unless it gets a lead-in. */
void intake_set_continuing(struct intake *in, bool is_continuing);
/* Once the encoder has announced that audio track, it also becomes track 0, and the encoder's first
 * one becomes WIRE_LIVE_TRACK. Call it before the first message. */
void intake_choose_audio(struct intake *in, uint8_t track);
/* True while the first audio track stands in for the chosen one. */
bool intake_lacks_chosen_audio(const struct intake *in);
/* The node's monotonic time, which limits filling (fill_budget.h). Call it before each message. */
void intake_set_clock(struct intake *in, int64_t now_ms);
/* These two are for timeline.h, which explains them. */
void intake_set_arrival(struct intake *in, int64_t now_ms);
void intake_add_rtp_sample(struct intake *in, const struct sync_sample *sample);

/* Where the last message is on the timeline. */
int64_t intake_last_ms(const struct intake *in, enum rtmp_media type, uint32_t timestamp_ms);
/* Where such a frame will be on the timeline, if it comes next. */
int64_t intake_predict_ms(const struct intake *in, enum rtmp_media type, uint32_t timestamp_ms);
/* One RTMP audio or video message. WEIR_EVERSION, WEIR_EPROTO: the stream can't be played; the text
 * names the setting to change. WEIR_ENOMEM, WEIR_ETOOBIG. */
int intake_media(struct intake *in, enum rtmp_media type, uint32_t timestamp_ms,
                 const uint8_t *body, size_t len, struct error *err);

#endif
