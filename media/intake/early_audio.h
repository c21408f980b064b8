/* Keeps the audio that arrives before the first video frame, because a stream can only begin with a
 * keyframe. Beyond 1 MiB, it starts again. Pure. */
#ifndef MEDIA_INTAKE_EARLY_AUDIO_H
#define MEDIA_INTAKE_EARLY_AUDIO_H

#include "media/worker_wire.h"

struct early_audio {
    struct bytes frames;
    size_t at; /* of the next one */
};

void early_audio_init(struct early_audio *e);
void early_audio_close(struct early_audio *e);
void early_audio_put(struct early_audio *e, const struct wire_audio *frame, uint32_t sample_rate);
/* Makes all frames earlier, and drops those that would then start before `from_ms`. */
void early_audio_move_back(struct early_audio *e, int64_t by_ms, int64_t from_ms,
                           uint32_t sample_rate);
/* The time of the next frame, or `fallback_ms` if there is none. */
int64_t early_audio_start_ms(const struct early_audio *e, int64_t fallback_ms);
/* Takes the next frame if it starts before that time. It is valid until the next call. */
bool early_audio_next(struct early_audio *e, int64_t before_ms, struct wire_audio *ret_frame);

#endif
