/* Sends a live session's packets to the channel's restream targets.
 *
 * A connection starts at a key frame, with time stamps from 0. A target that is too slow loses the
 * packets up to a later key frame. Failed connections are repeated after 1, 2, 4 ... 30 s.
 * Missing sound becomes silence (filler.h). During a private test, all targets are as if paused.
 * Loop thread. */
#ifndef NODES_INGEST_RESTREAM_OUTPUTS_H
#define NODES_INGEST_RESTREAM_OUTPUTS_H

#include <jansson.h>

#include "base/limits/shares.h"
#include "nodes/ingest/health.h"
#include "nodes/ingest/recent.h"
#include "nodes/runtime/role.h"

struct outputs;

struct outputs_audio {
    uint8_t track;   /* as in audio_choice.h */
    bool keeps_opus; /* otherwise it becomes AAC (converter.h) */
};

/* A node's slots. Each connection needs one. */
void outputs_init_slots(struct shares *slots);
/* `recent` has the configurations so far. The other pointers are borrowed until outputs_free.
 * WEIR_ENOMEM. */
int outputs_new(struct node *node, struct shares *slots, const char *channel,
                const struct recent *recent, const struct health *health,
                struct outputs_audio audio, struct outputs **ret_outputs);
/* `unpublish`: the broadcast has ended. May be NULL. */
void outputs_free(struct outputs *o, bool unpublish);
/* Reads the channel's targets again. */
void outputs_reload(struct outputs *o);
/* Call it several times a second. */
void outputs_tick(struct outputs *o);
void outputs_put(struct outputs *o, const struct rtmp_message *m);
/* True while the channel has targets, and the first audio track stands in for theirs. `o` may be
 * NULL. */
bool outputs_lack_audio_track(const struct outputs *o);
/* The status of each target, by id. */
json_t *outputs_json(const struct outputs *o);

#endif
