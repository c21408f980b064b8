#include "nodes/upstream/confirmation.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "net/http/relayed.h"

#define STAMP_DIGITS_MAX 9

struct held_request {
    struct confirmation_waiter waiter;
    struct http_exchange *ex;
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

/* --- Waiting --- */

/* Callbacks may add and cancel waiters, so the finished ones leave the list first. */
static void end_waits(struct confirmation *c, int64_t now_us)
{
    struct list done;
    list_init(&done);
    LIST_FOREACH_SAFE(it, next, &c->waiters)
    {
        const struct confirmation_waiter *w = list_entry(it, struct confirmation_waiter, link);
        if (w->need_us <= c->at_us || w->deadline_us <= now_us) {
            list_remove(it);
            list_push_back(&done, it);
        }
    }
    while (!list_empty(&done)) {
        struct confirmation_waiter *w =
            list_entry(list_pop(&done), struct confirmation_waiter, link);
        w->cb(w, w->need_us <= c->at_us);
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
    http_on_abort(held->ex, NULL, NULL);
    held->ended(held->data, held->ex, confirmed);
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
    struct held_request *held = malloc(sizeof(*held));
    if (held == NULL) {
        confirmation_refuse(ex);
        return;
    }
    *held = (struct held_request){.ex = ex, .ended = ended, .data = data};
    http_on_abort(held->ex, on_client_gone, held);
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
    if (need_us <= c->at_us) {
        return true;
    }
    confirmation_await(c, ex, need_us, continue_or_refuse, NULL);
    return false;
}
