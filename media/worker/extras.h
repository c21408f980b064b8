/* The renditions that need no video encoder: further tracks, sound alone, and captions. They follow
 * the source's parts. One that fails ends with a warning; the others continue. The worker's main
 * thread. */
#ifndef MEDIA_WORKER_EXTRAS_H
#define MEDIA_WORKER_EXTRAS_H

#include "media/package/follower.h"
#include "media/worker/demand.h"
#include "media/worker/sink.h"

struct extras;

/* Makes those of outlet->start, into the sinks of their numbers. WEIR_ENOMEM. */
int extras_new(struct outlet *outlet, struct sink *sinks, struct extras **ret_extras);
void extras_free(struct extras *x); /* may be NULL */
/* Input of any track; that of track 0 after the packager has handled it. */
void extras_input(struct extras *x, const struct wire_frame *frame);
void extras_part(struct extras *x, const struct follower_part *part);
/* Only the first sound track and the first video track can pause. */
void extras_demand(struct extras *x, const struct demand_bits *demand);
void extras_finish(struct extras *x);

#endif
