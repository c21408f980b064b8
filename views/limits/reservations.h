/* Limits that hold for parallel requests on all nodes: a request first reserves a place, and the
 * fold decides in log order.
 *
 * A rate is a number of places that stay taken for its period. For a number of things, the record
 * also lists those that exist; a place then only has to last until all nodes see the new thing. The
 * record contains the limit, so a limit can change without new fold rules. Places can also have
 * amounts, such as bytes, whose sum has a limit.
 *
 * `accounts` and `lifecycle` fold these records, each with its own places. */
#ifndef VIEWS_LIMITS_RESERVATIONS_H
#define VIEWS_LIMITS_RESERVATIONS_H

#include "proto/accounts.pb-c.h"
#include "views/views.h"

#define RESERVATION_RULES         VIEW_RULES_8
#define RESERVATION_DIVIDED_RULES VIEW_RULES_13 /* in `lifecycle` */
#define RESERVATION_AMOUNT_RULES  VIEW_RULES_15
#define RESERVATIONS_MAX          256 /* of one subject and kind */
#define RESERVATION_WORD_MAX      40

/* What the fold would say at this time: 0, or the time until a place is free. The event's detail of
 * VERDICT_LIMIT is the same. INT64_MAX: waiting does not help. Also 0 if this node lacks the
 * subject's partition. */
int64_t reservation_wait_ms(struct views *views, enum view_topic topic, const Weir__Reservation *m,
                            int64_t now_ms);
/* The sum of the amounts of that subject and kind, which the function above ignores. */
uint64_t reservation_amount(struct views *views, enum view_topic topic, const Weir__Reservation *m,
                            int64_t now_ms);

struct reservation_place {
    char item[RESERVATION_WORD_MAX + 1];
    int64_t end_ms;
};
/* The oldest place that is taken at this time. WEIR_ENOTFOUND: none is. */
int reservation_find(struct views *views, enum view_topic topic, const char *subject,
                     const char *kind, int64_t now_ms, struct reservation_place *ret_place);

/* For the folds: a verdict, or an error of the store. */
struct fold_txn;
int reservation_fold(struct fold_txn *txn, enum view_topic topic, const Weir__Reservation *m,
                     int64_t now_ms, int64_t *ret_wait_ms);

#endif
