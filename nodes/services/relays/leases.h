/* A home's side of the leases of nodes/upstream/rights.h. For each channel, it remembers the keys
 * of the views that admissions have read, and for which holder. A write of such a key revokes that
 * holder, or everybody if several have read it. No kind of record is named here, so none can be
 * forgotten. Front loop. */
#ifndef NODES_SERVICES_RELAYS_LEASES_H
#define NODES_SERVICES_RELAYS_LEASES_H

#include "nodes/upstream/rights/answer.h"
#include "views/views.h"

struct lease;
struct leases;

/* It takes the views' trace. One channel can use half of `keys_max`. NULL: out of memory. */
struct leases *leases_new(struct env *env, struct views *views, size_t keys_max);
void leases_free(struct leases *all); /* may be NULL */
/* Frees a limited amount of what has expired. Call it several times a second. */
void leases_expire(struct leases *all);

/* Finds or begins the channel's lease, which is valid until leases_expire. NULL: out of memory. */
struct lease *leases_use(struct leases *all, const char *channel);
/* False: there are revocations after the cursor, or it is of another lease. */
bool lease_is_at(const struct lease *lease, struct rights_cursor cursor);
/* Sets the answer's cursor and revocations. */
void lease_report(const struct lease *lease, struct rights_cursor since,
                  struct rights_answer *answer);

/* A decision that depends only on tables and on the time. With time alone, a right may end or
 * begin, but must not end and begin again. */
typedef bool (*lease_decision_cb)(void *data, int64_t wall_ms);
/* `user` is the one whose own state the decision reads, or "". */
struct rights_grant lease_decide(struct lease *lease, const char *user, lease_decision_cb admits,
                                 void *data);

#endif
