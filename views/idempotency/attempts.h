/* The attempts of requests that have an Idempotency-Key. `lifecycle` has them in the partition of
 * the user's name, and its fold lets one attempt with each key run:
 *
 *     FREE --claim--> RUNNING --end with a response--> DONE
 *      ^               |   |                            ^
 *      +--end without--+   +--lease ends--> SILENT --end+
 *
 * A lease only tells repeats whether to wait. Its end does not free the key, because the silent
 * attempt may have made its change. Each state is FREE again after ATTEMPT_KEEP_MS, or after
 * ATTEMPTS_MAX further claims of the user. Loop thread of the views. */
#ifndef VIEWS_IDEMPOTENCY_ATTEMPTS_H
#define VIEWS_IDEMPOTENCY_ATTEMPTS_H

#include "base/bytes.h"
#include "proto/lifecycle.pb-c.h"
#include "views/views.h"

/* The fold uses all of these, so another value needs a new level of rules. */
#define ATTEMPT_RULES        VIEW_RULES_16
#define ATTEMPT_KEEP_MS      86400000
#define ATTEMPTS_MAX         10000
#define ATTEMPT_KEEP_MIN_MS  600000 /* a claim that would replace a younger one is refused */
#define ATTEMPT_HASH_MAX     40     /* characters of an id or a fingerprint */
#define ATTEMPT_LEASE_MAX_MS 60000
#define ATTEMPT_RESPONSE_MAX 40960

/* Nodes exchange these numbers. */
enum attempt_state {
    ATTEMPT_FREE,
    ATTEMPT_RUNNING,
    ATTEMPT_SILENT,
    ATTEMPT_DONE,
    ATTEMPT_OF_OTHER_REQUEST, /* it is not free, and has another fingerprint */
};

struct attempt_query {
    const char *user, *id, *fingerprint;
    int64_t now_ms;
};

struct attempt_status {
    enum attempt_state state;
    int64_t wait_ms; /* until the limit allows the user's next claim */
};

/* With ATTEMPT_DONE, it appends the response to `response`. WEIR_EUNAVAILABLE: this is no home. */
int attempt_find(struct views *views, const struct attempt_query *query, struct bytes *response,
                 struct attempt_status *ret_status);

/* For the view. A claim without a fingerprint only renews the lease of its attempt. Verdicts:
 * EXISTS, the key is taken; LIMIT; FENCED, the attempt does not hold the key; DUPLICATE, it has
 * ended. */
struct lifecycle_fold;
extern const struct view_table attempt_keys, attempt_claims;
int attempts_fold_claim(struct lifecycle_fold *f, const Weir__AttemptClaim *m);
int attempts_fold_end(struct lifecycle_fold *f, const Weir__AttemptEnd *m);

#endif
