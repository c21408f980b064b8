#include "nodes/upstream/confirmation.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "net/http/relayed.h"

#define STAMP_DIGITS_MAX 9

struct held_request {
    struct confirmation_waiter waiter;
    void (*ended)(void *data, struct http_exchange *ex, bool confirmed);
    void *data;
};

int confirmation_init(struct confirmation *c, struct env *env, void (*renew)(void *data),
                      void *data)
{
    *c = (struct confirmation){
        .env = env, .at_us = CONFIRMATION_NEVER, .renew = renew, .data = data};
    list_init(&c->waiters);
    int rc = env_timer_init(env, &c->timer);
    c->timer.data = c;
    return rc;
}

int64_t confirmation_now_us(const struct confirmation *c)
{
    return (int64_t)(env_now_ns(c->env) / 1000);
}

bool confirmation_is_current(const struct confirmation *c)
{
    return confirmation_now_us(c) - c->at_us < CONFIRMATION_LEASE_US;
}

/* --- Scopes --- */

void confirmation_lags_set(struct confirmation_lags *lags, unsigned scope, int64_t lag_us)
{
    assert(scope < SCOPE_LIFECYCLE + lags->n_partitions && scope < SCOPES);
    if (lag_us > 0) {
        lags->us[scope] = (uint32_t)MIN(lag_us, CONFIRMATION_LAG_MAX_US);
        lags->max_us = MAX(lags->max_us, lags->us[scope]);
    }
}

int64_t confirmation_of(const struct confirmation *c, unsigned scope)
{
    if (scope > SCOPE_ALL) {
        return c->of_local_scope(c->data, scope);
    }
    uint32_t lag_us = scope == SCOPE_ALL ? c->lags.max_us : c->lags.us[scope];
    if (lag_us == CONFIRMATION_LAG_MAX_US || c->at_us == CONFIRMATION_NEVER) {
        return CONFIRMATION_NEVER;
    }
    return c->at_us - lag_us;
}

int64_t confirmation_of_channel(const struct confirmation *c, const char *channel)
{
    if (c->lags.max_us == 0) {
        return c->at_us;
    }
    return confirmation_of(c, scope_of_channel(channel, c->lags.n_partitions));
}

int64_t confirmation_of_request(const struct confirmation *c, struct http_exchange *ex)
{
    if (c->lags.max_us == 0) {
        return c->at_us;
    }
    return confirmation_of(c, scope_of_request(ex, c->lags.n_partitions));
}

/* Each scope keeps the later of its two times. */
static void merge_lags(struct confirmation *c, int64_t at_us, const struct confirmation_lags *lags)
{
    struct confirmation_lags merged = {
        .n_partitions = lags->n_partitions > 0 ? lags->n_partitions : c->lags.n_partitions};
    const int64_t latest_us = MAX(c->at_us, at_us);
    for (unsigned i = 0; i < SCOPE_LIFECYCLE + merged.n_partitions; i++) {
        int64_t scope_us = MAX(c->at_us - c->lags.us[i], at_us - lags->us[i]);
        confirmation_lags_set(&merged, i, latest_us - scope_us);
    }
    c->lags = merged;
}

/* --- Waiting --- */

static bool satisfies(const struct confirmation *c, const struct confirmation_waiter *w)
{
    return w->need_us <= confirmation_of(c, w->scope) &&
           (w->ex == NULL || w->need_us <= confirmation_of_request(c, w->ex));
}

/* Callbacks may add and cancel waiters, so the finished ones leave the list first. */
static void end_waits(struct confirmation *c, int64_t now_us)
{
    struct list done;
    list_init(&done);
    LIST_FOREACH_SAFE(it, next, &c->waiters)
    {
        const struct confirmation_waiter *w = list_entry(it, struct confirmation_waiter, link);
        if (satisfies(c, w) || w->deadline_us <= now_us) {
            list_remove(it);
            list_push_back(&done, it);
        }
    }
    while (!list_empty(&done)) {
        struct confirmation_waiter *w =
            list_entry(list_pop(&done), struct confirmation_waiter, link);
        w->cb(w, satisfies(c, w));
    }
}

static void on_timer(struct env_timer *timer)
{
    struct confirmation *c = timer->data;
    int64_t now_us = confirmation_now_us(c);
    end_waits(c, now_us);
    if (!list_empty(&c->waiters)) {
        const struct confirmation_waiter *first =
            list_entry(c->waiters.next, struct confirmation_waiter, link);
        env_timer_start(timer, (uint64_t)(first->deadline_us - now_us), on_timer);
    }
}

void confirmation_close(struct confirmation *c)
{
    if (c->env != NULL) {
        end_waits(c, INT64_MAX);
        env_timer_close(&c->timer);
        c->timer = (struct env_timer){0};
    }
}

void confirmation_advance(struct confirmation *c, int64_t at_us)
{
    static const struct confirmation_lags none;
    confirmation_advance_scopes(c, at_us, &none);
}

void confirmation_advance_scopes(struct confirmation *c, int64_t at_us,
                                 const struct confirmation_lags *lags)
{
    merge_lags(c, at_us, lags);
    c->at_us = MAX(c->at_us, at_us);
    end_waits(c, confirmation_now_us(c));
    if (!list_empty(&c->waiters)) {
        c->renew(c->data);
    }
}

void confirmation_wait(struct confirmation *c, struct confirmation_waiter *waiter, int64_t need_us,
                       void (*cb)(struct confirmation_waiter *waiter, bool confirmed))
{
    waiter->need_us = need_us;
    waiter->deadline_us = confirmation_now_us(c) + CONFIRMATION_WAIT_US;
    waiter->cb = cb;
    if (list_empty(&c->waiters)) {
        env_timer_start(&c->timer, CONFIRMATION_WAIT_US, on_timer);
    }
    list_push_back(&c->waiters, &waiter->link);
    c->renew(c->data);
}

void confirmation_cancel(struct confirmation_waiter *waiter)
{
    list_remove(&waiter->link);
}

/* --- Requests --- */

int64_t confirmation_stamp(const struct confirmation *c, const struct http_exchange *ex)
{
    return confirmation_time_of(c, http_header(ex, CONFIRMATION_STAMP_HEADER));
}

int64_t confirmation_time_of(const struct confirmation *c, const char *age_ms)
{
    if (age_ms == NULL) {
        return CONFIRMATION_NEVER;
    }
    size_t digits = strspn(age_ms, "0123456789");
    if (digits > STAMP_DIGITS_MAX || age_ms[digits] != '\0') {
        return confirmation_now_us(c); /* the strictest one */
    }
    return confirmation_now_us(c) - strtoll(age_ms, NULL, 10) * 1000;
}

void confirmation_refuse(struct http_exchange *ex)
{
    static const char text[] = "the cluster has not confirmed that this server is up to date\n";
    http_respond(ex, 503, "text/plain; charset=utf-8", "Cache-Control: no-store\r\n" HTTP_OPEN,
                 http_body_copy(text, strlen(text)));
}

static void on_hold_ended(struct confirmation_waiter *waiter, bool confirmed)
{
    struct held_request *held = container_of(waiter, struct held_request, waiter);
    http_on_abort(waiter->ex, NULL, NULL);
    held->ended(held->data, waiter->ex, confirmed);
    free(held);
}

static void on_client_gone(void *data, struct http_exchange *ex)
{
    struct held_request *held = data;
    (void)ex;
    confirmation_cancel(&held->waiter);
    free(held);
}

void confirmation_await(struct confirmation *c, struct http_exchange *ex, int64_t need_us,
                        void (*ended)(void *data, struct http_exchange *ex, bool confirmed),
                        void *data)
{
    confirmation_await_scope(c, ex, SCOPE_ACCOUNTS, need_us, ended, data);
}

void confirmation_await_scope(struct confirmation *c, struct http_exchange *ex, unsigned scope,
                              int64_t need_us,
                              void (*ended)(void *data, struct http_exchange *ex, bool confirmed),
                              void *data)
{
    struct held_request *held = malloc(sizeof(*held));
    if (held == NULL) {
        confirmation_refuse(ex);
        return;
    }
    *held =
        (struct held_request){.waiter = {.scope = scope, .ex = ex}, .ended = ended, .data = data};
    http_on_abort(ex, on_client_gone, held);
    confirmation_wait(c, &held->waiter, need_us, on_hold_ended);
}

static void continue_or_refuse(void *data, struct http_exchange *ex, bool confirmed)
{
    (void)data;
    if (confirmed) {
        http_continue(ex);
    } else {
        confirmation_refuse(ex);
    }
}

bool confirmation_admit(struct confirmation *c, struct http_exchange *ex, int64_t need_us)
{
    return confirmation_admit_scope(c, ex, SCOPE_ACCOUNTS, need_us);
}

bool confirmation_admit_scope(struct confirmation *c, struct http_exchange *ex, unsigned scope,
                              int64_t need_us)
{
    if (need_us <= confirmation_of(c, scope) && need_us <= confirmation_of_request(c, ex)) {
        return true;
    }
    confirmation_await_scope(c, ex, scope, need_us, continue_or_refuse, NULL);
    return false;
}
