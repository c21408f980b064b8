/* What the log decides about a worker's journal (docs/internals/live.md).
 *
 * - While a journal is open, a SessionClaim or TranscodeAssign that would otherwise count gets
 *   VERDICT_JOURNAL_OPEN, with the worker's epoch as its detail. So does a BroadcastEnd that waits.
 * - A start or part must have its rendition's next step. An earlier step is VERDICT_DUPLICATE, and
 *   a later one VERDICT_ORDER. So any node may send these records, any number of times.
 * - A repeated JournalOpen or JournalClose is VERDICT_DUPLICATE, and an outdated one
 *   VERDICT_FENCED. After the close, all records of the worker are fenced.
 * - A journal stays open during a division, and its steps continue.
 * - A worker publishes only within the limits below. An incomplete close skips that many numbers,
 *   so that no URL gets a second content. The first claim after a recovery skips many more. */
#ifndef VIEWS_LIFECYCLE_JOURNAL_H
#define VIEWS_LIFECYCLE_JOURNAL_H

#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/lifecycle.h"

/* A published part's number is below the sum of this and the log's lifecycle_highest_msn. */
#define JOURNAL_AHEAD_SEGMENTS 1024
/* Published starts of one rendition that the log may lack. */
#define JOURNAL_AHEAD_STARTS 64

/* The highest next_msn of its renditions, and at least floor_msn. */
uint64_t lifecycle_highest_msn(const struct lifecycle_channel *c);
/* How many entries of its open journal the channel has. */
uint64_t lifecycle_journal_entries(const struct lifecycle_channel *c);
/* Fills and returns `ret_end`, for the field `published` of a record. `published` may be NULL.
 * NULL: it has no open journal, or its broadcast has no video yet. */
Weir__PublishedEnd *lifecycle_published_end(const struct lifecycle_channel *published,
                                            int64_t now_ms, Weir__PublishedEnd *ret_end);

#endif
