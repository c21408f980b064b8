#include "nodes/api/lock.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "views/limits/reservations.h"

#define LEASE_S      15
#define PATIENCE_NS  UINT64_C(45000000000)
#define PAUSE_US_MIN 20000
#define PAUSE_US_MAX 640000

struct api_lock {
    const struct node *node;
    Weir__Reservation record;
    char subject[RESERVATION_WORD_MAX + 1], item[17];
    bool may_hold;
};

static void release(void *data)
{
    struct api_lock *lock = data;
    if (lock->may_hold) {
        lock->record.seconds = 0;
        node_submit_detached(lock->node, VIEW_ACCOUNTS, lock->subject, &lock->record.base);
    }
    free(lock);
}

/* True if it has the lock now, or if the request is answered. */
static bool try_lock(struct api_request *req, struct api_lock *lock)
{
    if (reservation_wait_ms(req->views, VIEW_ACCOUNTS, &lock->record, api_now_ms(req)) != 0) {
        return false;
    }
    lock->may_hold = true;
    if (!api_submit(req, "request", VIEW_ACCOUNTS, lock->subject, &lock->record.base,
                    ACCEPT(LIMIT))) {
        return true;
    }
    lock->may_hold = req->verdict == VERDICT_OK;
    return lock->may_hold;
}

/* The pause is random, so that few of the waiting requests write a record at each release. */
static bool await_turn(struct api_request *req, struct api_lock *lock)
{
    struct env *env = req->node->env;
    const uint64_t deadline_ns = env_now_ns(env) + PATIENCE_NS;
    uint64_t pause_us = PAUSE_US_MIN;
    while (!try_lock(req, lock)) {
        if (!api_is_awaited(req) || req->api->stopping || env_now_ns(env) > deadline_ns) {
            return api_check(req, WEIR_EBUSY, "request");
        }
        if (!api_sleep(req, env_random_u64(env) % pause_us)) {
            return false;
        }
        pause_us = MIN(2 * pause_us, PAUSE_US_MAX);
    }
    return !req->answered;
}

bool api_lock(struct api_request *req, const char *kind, const char *subject)
{
    struct env *env = req->node->env;
    if (!api_require_rules(req, VIEW_ACCOUNTS, subject, RESERVATION_RULES)) {
        return false;
    }
    struct api_lock *lock = api_own(req, calloc(1, sizeof(*lock)), release);
    if (lock == NULL) {
        return api_check(req, WEIR_ENOMEM, "request");
    }
    lock->node = req->node;
    (void)snprintf(lock->subject, sizeof(lock->subject), "%s", subject);
    (void)snprintf(lock->item, sizeof(lock->item), "%016" PRIx64, env_random_u64(env));
    weir__reservation__init(&lock->record);
    lock->record.subject = lock->subject;
    lock->record.kind = message_text(kind);
    lock->record.item = lock->item;
    lock->record.max = 1;
    lock->record.seconds = LEASE_S;
    return await_turn(req, lock);
}
