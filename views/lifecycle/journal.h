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
 *   so that no URL gets a second content. */
#ifndef VIEWS_LIFECYCLE_JOURNAL_H
#define VIEWS_LIFECYCLE_JOURNAL_H

/* A published part's number is below the sum of this and the highest next_msn in the log. */
#define JOURNAL_AHEAD_SEGMENTS 1024
/* Published starts of one rendition that the log may lack. */
#define JOURNAL_AHEAD_STARTS 64

#endif
