/* The encoded renditions and the thumbnails. Threads of a lower priority make them, so that the
 * source never waits.
 *
 * The source is decoded once for all rungs that viewers need (pipeline.h), and not at all without
 * one. A paused rung first encodes the last seconds (catch_up.h), and then joins the others. Only a
 * failure of x264 or of memory ends the rungs. All calls come from one thread. */
#ifndef MEDIA_WORKER_LADDER_H
#define MEDIA_WORKER_LADDER_H

#include "media/worker/demand.h"
#include "media/worker/rung.h"

#define LADDER_THUMBNAIL_TICKS      (10 * CMAF_VIDEO_HZ)
#define LADDER_RARE_THUMBNAIL_TICKS (60 * CMAF_VIDEO_HZ) /* on demand, without a request */

struct ladder;

/* Makes the encoded renditions of outlet->start, into the sinks of their numbers. Without a plan, the
 * low rendition begins with the first source that is larger, or that few browsers decode.
 * WEIR_ENOMEM, or pthread_create's error. */
int ladder_new(struct outlet *outlet, struct sink *sinks, struct ladder **ret_ladder);
/* Discards unfinished parts unless ladder_finish was called. May be NULL. */
void ladder_free(struct ladder *l);
/* The source's configuration; call it before the first key frame that uses it. */
void ladder_config(struct ladder *l, const struct codec_video *video);
/* Call it after the packager has handled the frame, so that parts come first. */
void ladder_video(struct ladder *l, const struct wire_video *frame, uint64_t msn);
void ladder_part(struct ladder *l, const struct follower_part *part);
void ladder_demand(struct ladder *l, const struct demand_bits *demand);
void ladder_request_thumbnail(struct ladder *l);
/* Blocks until everything has been sent. */
void ladder_finish(struct ladder *l);

#endif
