/* The utterances in one range of a recording, from its source's segments. On a task's fiber. */
#ifndef NODES_MAINTENANCE_TRANSCRIPTION_AUDIO_H
#define NODES_MAINTENANCE_TRANSCRIPTION_AUDIO_H

#include "nodes/runtime/task_queue.h"
#include "nodes/services/video/utterances.h"
#include "views/captions/speech.h"

struct recorded_audio {
    const struct task *task;
    struct speech_range range;
    int64_t msn, end_msn; /* of the segments that are left */
    int64_t init;         /* that the child has; -1: none */
    bool has_all;         /* the child has got the last segment, and a break */
    struct utterances utterances;
};

/* Never waits. The range has no cut and no gap. Close it also after a failure. */
int recorded_audio_open(struct recorded_audio *a, const struct task *t, struct recording *r,
                        struct speech_range range);
void recorded_audio_close(struct recorded_audio *a);

enum { AUDIO_ENDED, AUDIO_UTTERANCE, AUDIO_NOTHING_YET };
/* Waits for an utterance within the range, but reads at most one segment. Errors are those of
 * utterances_next and of the store. WEIR_ENOTFOUND: the segment was removed. */
int recorded_audio_next(struct recorded_audio *a, struct utterance *ret_utterance);

#endif
