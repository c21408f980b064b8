/* One decoder, and the rungs that encode its pictures side by side.
 *
 * It decodes only what its rungs need: it skips B-frames that all of them leave out, and deblocks
 * fewer frames for small ones.
 *
 * On a slow machine they use a cheaper preset, and then the most expensive ones become thin
 * (overload.h). When all are, only key frames are decoded. One thread at a time. */
#ifndef MEDIA_WORKER_PIPELINE_H
#define MEDIA_WORKER_PIPELINE_H

#include "media/worker/crew.h"
#include "media/worker/decoder.h"
#include "media/worker/overload.h"
#include "media/worker/rung.h"
#include "media/worker/spool.h"

struct pipeline {
    struct decoder *decoder; /* NULL: not open */
    unsigned decoder_threads;
    struct overload overload;
    int64_t idle_us; /* of its thread since the last frame; the owner adds to it */
    struct crew crew;
    const struct AVFrame *picture; /* that the crew encodes */
    decoder_cb observer;           /* gets each frame, exact, before the rungs; may be set */
    void *observer_data;
    unsigned n_rungs;
    struct pipeline_step {
        struct rung *rung;
        struct error err;
        int rc;
    } steps[WIRE_RENDITIONS]; /* the cheapest first, and refused ones last */
};

/* Starts that many more threads. */
void pipeline_init(struct pipeline *p, unsigned helpers);
void pipeline_close(struct pipeline *p);
/* Only before a key frame. Errors as pipeline_handle. */
int pipeline_set_decoder_threads(struct pipeline *p, unsigned threads, struct error *err);
/* Borrows the rung. With `is_thin`, no more rungs than before get all pictures. */
void pipeline_add(struct pipeline *p, struct rung *r, bool is_thin);
void pipeline_remove(struct pipeline *p, const struct rung *r);
/* `overload` does not count a refused rung, so it is thin. Admit one only before a key frame. */
void pipeline_set_refused(struct pipeline *p, struct rung *r, bool is_refused);
/* Takes the only rung of another pipeline, which has handled the same last item. Keeps the more
 * exact decoder, so that the rung gets nothing that was decoded for smaller ones. With a budget, a
 * rung that has become thin there counts as refused, so that the owner can admit it again. */
void pipeline_merge(struct pipeline *p, struct pipeline *other);
/* False when that rung would be thin here. */
bool pipeline_has_room(const struct pipeline *p, const struct rung *r);
/* After an error, of x264 or of memory, it can only be closed. */
int pipeline_handle(struct pipeline *p, const struct item *item, int64_t waited_us,
                    struct error *err);

#endif
