/* How current a node or a relay is, and the requests that wait until it is current enough.
 *
 * A process is confirmed at time T when it has applied every purge that was committed before T.
 * Times are microseconds of the own monotonic clock. Between processes they travel as ages, so no
 * clocks are compared. A delay in the network only makes a stamp stricter.
 *
 * A scope (control/scope.h) can lag behind that time, when its partition has no leader or is not
 * folded. Only the requests of that scope wait then. Loop thread. */
#ifndef NODES_UPSTREAM_CONFIRMATION_H
#define NODES_UPSTREAM_CONFIRMATION_H

#include "base/list.h"
#include "net/http.h"
#include "nodes/upstream/control/scope.h"

/* Nothing is served to or by a relay with a confirmation older than this, unless a lost quorum
 * extends its lease (docs/internals/relays.md). */
#define CONFIRMATION_LEASE_US 10000000
/* Short, because a child tries its next hop only after the refusal. */
#define CONFIRMATION_WAIT_US 750000
#define CONFIRMATION_NEVER   (INT64_MIN / 2)
/* The milliseconds since the sender applied its last purge of the requested channel. */
#define CONFIRMATION_STAMP_HEADER "X-Weir-Purged"
/* The sender has an extended lease, and will purge what it gets. */
#define CONFIRMATION_EXTENDED_HEADER "X-Weir-Extended"

/* Zeroed: no scope lags. */
struct confirmation_lags {
    uint32_t n_partitions; /* of `lifecycle`; 0: unknown */
    uint32_t max_us;
    uint32_t us[SCOPES];
};
#define CONFIRMATION_LAG_MAX_US 300000000 /* stands for any longer one */
void confirmation_lags_set(struct confirmation_lags *lags, unsigned scope, int64_t lag_us);

struct confirmation {
    struct env *env;
    int64_t at_us;
    struct confirmation_lags lags;
    struct list waiters; /* oldest first */
    struct env_timer timer;
    /* Somebody waits for a newer one. It must not advance the confirmation before it returns. */
    void (*renew)(void *data);
    /* The time of a scope above SCOPE_ALL. Only a node has these, and no lease names them. */
    int64_t (*of_local_scope)(void *data, unsigned scope);
    void *data;
};
/* WEIR_ENOMEM. */
int confirmation_init(struct confirmation *c, struct env *env, void (*renew)(void *data),
                      void *data);
/* Ends all waits. Also for a zeroed one. */
void confirmation_close(struct confirmation *c);

int64_t confirmation_now_us(const struct confirmation *c);
/* Within the lease. */
bool confirmation_is_current(const struct confirmation *c);
/* Ends the waits that it satisfies. An earlier time than the present one changes nothing. */
void confirmation_advance(struct confirmation *c, int64_t at_us);
void confirmation_advance_scopes(struct confirmation *c, int64_t at_us,
                                 const struct confirmation_lags *lags);
/* The time at which it is confirmed for a scope or SCOPE_ALL, for a channel's video, or for a
 * request. */
int64_t confirmation_of(const struct confirmation *c, unsigned scope);
int64_t confirmation_of_channel(const struct confirmation *c, const char *channel);
int64_t confirmation_of_request(const struct confirmation *c, struct http_exchange *ex);

struct confirmation_waiter {
    struct list link;
    int64_t need_us, deadline_us;
    /* The caller sets these. It waits for that scope, and for that of `ex` unless it is NULL. */
    unsigned scope;
    struct http_exchange *ex;
    /* Runs once, later. False: not within CONFIRMATION_WAIT_US. */
    void (*cb)(struct confirmation_waiter *waiter, bool confirmed);
};
void confirmation_wait(struct confirmation *c, struct confirmation_waiter *waiter, int64_t need_us,
                       void (*cb)(struct confirmation_waiter *waiter, bool confirmed));
void confirmation_cancel(struct confirmation_waiter *waiter);

/* The time at which the request's stamp requires a confirmation; CONFIRMATION_NEVER: it has
 * none. */
int64_t confirmation_stamp(const struct confirmation *c, const struct http_exchange *ex);
/* The same for the text of a stamp, which may be NULL. */
int64_t confirmation_time_of(const struct confirmation *c, const char *age_ms);
/* Answers with 503. */
void confirmation_refuse(struct http_exchange *ex);
/* Holds a request until it is confirmed at `need_us`, or CONFIRMATION_WAIT_US has passed. */
void confirmation_await(struct confirmation *c, struct http_exchange *ex, int64_t need_us,
                        void (*ended)(void *data, struct http_exchange *ex, bool confirmed),
                        void *data);
/* The same for one more scope than the request's own. */
void confirmation_await_scope(struct confirmation *c, struct http_exchange *ex, unsigned scope,
                              int64_t need_us,
                              void (*ended)(void *data, struct http_exchange *ex, bool confirmed),
                              void *data);
/* For the gate. False: the request is held, and continues when it is confirmed at `need_us`. */
bool confirmation_admit(struct confirmation *c, struct http_exchange *ex, int64_t need_us);
bool confirmation_admit_scope(struct confirmation *c, struct http_exchange *ex, unsigned scope,
                              int64_t need_us);

#endif
