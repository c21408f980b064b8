/* A live channel as it will be once the log has the published entries of its journal. The entries
 * pass through the fold's own rules, but nothing is stored. Loop thread of the views. */
#ifndef VIEWS_LIFECYCLE_PREVIEW_H
#define VIEWS_LIFECYCLE_PREVIEW_H

#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/lifecycle.h"

struct lifecycle_preview;

/* It borrows segments of `recorded`. WEIR_ENOMEM. */
int lifecycle_preview_new(struct views *views, const struct lifecycle_channel *recorded,
                          struct lifecycle_preview **ret_preview);
void lifecycle_preview_free(struct lifecycle_preview *p); /* may be NULL */
/* False: the channel has changed or was loaded again, and the preview may only be freed. */
bool lifecycle_preview_is_of(const struct lifecycle_preview *p,
                             const struct lifecycle_channel *recorded);

/* Applies a RenditionStart or PartCommitted, whose nodes are those that hold its bytes in memory.
 * Cuts apply to it. Returns an error or a verdict: VERDICT_DUPLICATE if the log has it, and
 * VERDICT_ORDER if the view lacks an earlier step or the division before it. After an error, it may
 * only be freed. */
int lifecycle_preview_apply(struct lifecycle_preview *p, const Weir__LifecycleRecord *entry,
                            int64_t published_ms);
/* Its version differs from that of every other state of the channel in this process. */
const struct lifecycle_channel *lifecycle_preview_channel(const struct lifecycle_preview *p);
/* An init segment, also one that the log lacks. WEIR_ENOTFOUND. */
int lifecycle_preview_init(const struct lifecycle_preview *p, uint32_t rendition, uint32_t init,
                           struct lifecycle_object *ret_object);

#endif
