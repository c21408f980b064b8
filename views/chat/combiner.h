/* Writes the votes and the watch time of many users as one ChatCombined record. Loop thread.
 *
 * Each partition collects its entries in their order. They are sent:
 *
 *   a vote        as soon as no other vote is in flight
 *   watch time    with the next vote, or CHAT_COMBINED_WATCH_MS after the previous record
 *   any entry     when there are CHAT_COMBINED_MAX
 *
 * In a quiet partition, a vote never waits, and watch time only for the rest of a burst. */
#ifndef VIEWS_CHAT_COMBINER_H
#define VIEWS_CHAT_COMBINER_H

#include "views/chat/room.h"

#define CHAT_COMBINED_WATCH_MS      1000
#define CHAT_COMBINED_IN_FLIGHT_MAX 64 /* records of one partition */

struct combiner;

/* WEIR_ENOMEM. */
int combiner_open(struct env *env, struct views *views, struct combiner **ret_combiner);
/* Sends the waiting entries. Their requests complete later. NULL is allowed. */
void combiner_close(struct combiner *combiner);

/* True for a vote or watch time, if its partition accepts combined records. */
bool combiner_takes(const struct combiner *combiner, const Weir__ChatRecord *record);
/* As views_submit for such a record, with the entry's own verdict and detail. If this node has not
 * folded the record, a refused entry completes with WEIR_EUNKNOWN. WEIR_EBUSY: too many records
 * are in flight. WEIR_EINVAL: a name is too long. */
int combiner_submit(struct combiner *combiner, const Weir__ChatRecord *record,
                    struct view_submit *req, view_submit_cb cb);
/* Sends what waits in the room's partition, so that a later record does not overtake it. */
void combiner_flush(struct combiner *combiner, const char *room);

#endif
