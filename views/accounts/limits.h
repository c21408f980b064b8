/* Limits that hold for parallel requests on all nodes: a request first reserves a place, and the
 * fold decides in log order.
 *
 * A rate is a number of places that stay taken for its period. For a number of things, the record
 * also lists those that exist; a place then only has to last until all nodes see the new thing. The
 * record contains the limit, so a limit can change without new fold rules. */
#ifndef VIEWS_ACCOUNTS_LIMITS_H
#define VIEWS_ACCOUNTS_LIMITS_H

#include "proto/accounts.pb-c.h"
#include "views/views.h"

#define RESERVATION_RULES    VIEW_RULES_8
#define RESERVATIONS_MAX     256 /* of one subject and kind */
#define RESERVATION_WORD_MAX 40

/* What the fold would say at this time: 0, or the time until a place is free. The event's detail of
 * VERDICT_LIMIT is the same. INT64_MAX: waiting does not help. */
int64_t accounts_reservation_wait_ms(struct views *views, const Weir__Reservation *m,
                                     int64_t now_ms);

#endif
