/* Puts the segments of a stream on one timeline, and releases their frames in real time. Times
 * that restart or jump continue where the last segment has ended. Only inside the sandbox. */
#ifndef MEDIA_INPUT_PULL_HLS_PLAYER_H
#define MEDIA_INPUT_PULL_HLS_PLAYER_H

#include "media/input/audio.h"
#include "media/input/pull/hls_segment.h"

/* The variant, and its sound if that has a playlist of its own. */
#define HLS_LANES 2

struct hls_lane {
    struct list frames;
    size_t bytes;
    int64_t offset, end; /* ticks: added to its times; of its last segment */
    unsigned epoch;      /* counts offsets; 0: it has had no segment */
    bool is_expected;    /* more segments will come: the clock waits for them */
};

struct hls_player {
    struct tags_stream *stream;
    struct hls_lane lanes[HLS_LANES];
    int64_t position; /* ticks */
    int64_t waited;   /* ticks for which the picture has stood, for lack of separate sound */
    bool is_mute;     /* it goes on without that, until the sound has caught up */
    struct tags video, aac;
    struct input_audio *sound; /* all but the AAC of MP4 */
    enum AVCodecID sound_codec;
};

void hls_player_init(struct hls_player *p, struct tags_stream *stream);
void hls_player_close(struct hls_player *p);
/* Takes its frames. Lane 0 must have the first one. */
void hls_player_add(struct hls_player *p, unsigned lane, struct hls_segment *s,
                    bool is_discontinuous);
/* True while the lane has room for another segment. */
bool hls_player_wants(const struct hls_player *p, unsigned lane, uint32_t target_ms);
/* Advances the clock. Returns the number of frames that it has released. */
unsigned hls_player_play(struct hls_player *p, int64_t ticks);
/* No frame is left, and none is expected. */
bool hls_player_has_ended(const struct hls_player *p);

#endif
