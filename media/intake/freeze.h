/* Fills the gaps of one video track while its sound goes on: players stop without pictures.
 *
 * H.264 gets copies of its last picture (codec/h264_skip.h) at its frame rate, as soon as a picture
 * is clearly late. They cost nothing, and the encoder can continue with any picture.
 *
 * Longer gaps, and other codecs, get the last key frame again. Then the encoder's pictures are
 * useless until its next key frame. So other codecs wait FREEZE_DROP_MS, and FREEZE_PAUSE_MS if the
 * encoder ended its last gap without a key frame.
 *
 * Times are ticks of the timeline. Pure; one thread at a time. */
#ifndef MEDIA_INTAKE_FREEZE_H
#define MEDIA_INTAKE_FREEZE_H

#include "media/codec/h264_skip.h"
#include "media/worker_wire.h"

#define FREEZE_DROP_MS  400
#define FREEZE_PAUSE_MS 2000 /* key frames are repeated from here on ... */
#define FREEZE_KEY_MS   1000 /* ... at least so often */
#define FREEZE_STEPS    5

struct freeze {
    enum codec_video_id codec;
    struct h264_skip skip;
    struct bytes key, copy;
    bool repeats; /* the key frame was repeated: only another one can follow */
    bool waits;   /* and the encoder's pictures are dropped until then */
    bool resumes; /* the last gap ended without a key frame */
    int64_t real_dts, key_dts, last_dts; /* of the encoder's last picture; the others of any */
    int64_t shown;                       /* highest presentation time */
    int64_t filled_from, filled_pts;     /* the last gap's start, and its last picture; -1: none */
    int32_t compositions[2];             /* of the last two key frames */
    int64_t steps[FREEZE_STEPS];         /* between the encoder's last pictures */
    int64_t lags[2]; /* the most that they were behind the sound, lately and before */
    int64_t new_lags[2], arrived_dts;
    uint64_t n_steps, n_lags;
};

void freeze_init(struct freeze *f);
void freeze_close(struct freeze *f);
/* Call it before the first key frame that uses it. */
void freeze_config(struct freeze *f, const struct codec_video *video);
/* A picture with the encoder's time `dts` arrives, and the sound has reached `now`. */
void freeze_arrival(struct freeze *f, int64_t dts, bool key, int64_t now);
/* Takes the encoder's picture. If its time is filled already, it is shown just behind. False: it
 * can't be decoded any more. */
bool freeze_see(struct freeze *f, struct wire_video *frame);

/* These return the next filling picture, which is valid until the next call. False: none is due. */
/* The sound has reached `now`. */
bool freeze_next(struct freeze *f, int64_t now, struct wire_video *ret_frame);
/* The encoder's next picture has come, with this time. */
bool freeze_rest(struct freeze *f, int64_t dts, struct wire_video *ret_frame);

#endif
