/* One audio track as AAC that every player decodes, collected for the source's next part. Runs
 * inside the sandbox; one thread at a time. */
#ifndef MEDIA_WORKER_SOUND_H
#define MEDIA_WORKER_SOUND_H

#include "media/package/packager.h"
#include "media/package/pending.h"
#include "media/worker/downmix.h"

#define SOUND_MISSING_TICKS (3 * CMAF_VIDEO_HZ / 2) /* behind the pictures: silence replaces it */

struct sound {
    struct codec_audio codec; /* of the output; sample_rate 0: none */
    struct downmix *downmix;  /* NULL: frames pass */
    struct pending frames;
    struct cmaf_run taken;
    int64_t next; /* samples; end of the last frame, -1: none */
};

void sound_init(struct sound *s);
void sound_close(struct sound *s);
/* Discards frames of the old one. Errors as downmix_new; then the track is empty. */
int sound_config(struct sound *s, const struct codec_audio *input, struct error *err);
/* The same, but the output is always stereo. */
int sound_convert(struct sound *s, const struct codec_audio *input, struct error *err);
/* True if only the source may have this audio. */
bool sound_needs_conversion(const struct codec_audio *input, const struct wire_start *start);
/* Gaps become silence; frames for a time that has sound are dropped. Errors as pending_add. */
int sound_frame(struct sound *s, const struct wire_audio *frame);
int sound_run(struct sound *s, const struct cmaf_run *run);
/* All frames since the last take; borrowed until the next call. */
struct cmaf_run sound_take(struct sound *s);
/* The same for a part of sound alone, which must not be empty. */
int sound_take_alone(struct sound *s, const struct packager_part *part, struct cmaf_run *ret_run);

#endif
