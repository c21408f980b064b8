/* Changes of users, rules and quotas, from any shard. The controller checks a change against the
 * newest table, and writes all of it or nothing. Loop thread. */
#ifndef NODES_BROKER_ACCESS_CHANGE_H
#define NODES_BROKER_ACCESS_CHANGE_H

#include "nodes/broker/access/session.h"
#include "nodes/broker/cluster/meta_request.h"

#define ACCESS_FILTERS_MAX 1024 /* in one change */

struct access_change;
/* `reply` is borrowed; this shard has applied the change. NULL: see `err`. Its code is WEIR_EINVAL,
 * WEIR_EEXISTS, WEIR_ENOTFOUND, WEIR_ETOOBIG (a limit), or one of meta_request.h. */
typedef void (*access_change_cb)(struct access_change *change, const struct error *err,
                                 const Weir__AccessChanged *reply);
struct access_change {
    void *data;
    access_change_cb cb;
    struct meta_request request;
    char by[ACCESS_USER_SIZE]; /* for the log */
};

/* The caller has checked the right of `by`. Errors of meta_request_start, without cb. */
int access_change_start(struct broker *b, struct access_change *change,
                        const struct access_session *by, const Weir__AccessChange *m,
                        access_change_cb cb);

/* plan.c. The planner of META_ACCESS. */
int access_plan(struct meta_plan *plan, struct error *err);

#endif
