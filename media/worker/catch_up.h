/* Encodes the last seconds for a rung that resumes. It has a thread and a decoder of its own, so
 * that the viewers of other rungs don't wait. If it does not gain on the source, it becomes thin.
 * Calls come from the ladder's thread. */
#ifndef MEDIA_WORKER_CATCH_UP_H
#define MEDIA_WORKER_CATCH_UP_H

#include "media/worker/pipeline.h"

struct catch_up;

/* Where the rung should begin; NULL: at a key frame that is still to come. `with_past`: before the
 * open segment, and the further back the cheaper it is. `rate_milli` is the source's frame rate. */
const struct item *catch_up_first(struct spool *s, const struct rung *r, bool with_past,
                                  uint32_t rate_milli);
/* Has the rung and its sink to itself until the end. WEIR_ENOMEM, or pthread_create's error. */
int catch_up_start(struct spool *s, const struct item *first, struct rung *r, bool is_thin,
                   struct catch_up **ret_catch_up);
/* True when it has ended just before `taken`. */
bool catch_up_has_reached(const struct catch_up *c, const struct item *taken);
/* Waits for its end, moves the rung to `live`, and frees it. Errors as pipeline_handle. */
int catch_up_end(struct catch_up *c, struct pipeline *live, struct error *err);

#endif
