#include "nodes/program/handover.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/homes/homes.h"
#include "nodes/program/handover_wait.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/journal/writer.h"
#include "proto/calls/media.pb-c.h"

#define POLL_US      20000
#define SUCCESSOR_MS 500

/* The last one of another node. */
struct notice {
    uint32_t node_id;
    bool is_stopping;
    uint64_t until_ms;
};

struct handover {
    struct node *node;
    struct services *services;
    struct env_timer timer;
    uint64_t begun_ms, successors_until_ms;
    void (*done)(void *data, bool is_complete);
    void *data;
    unsigned n_notices;
    struct notice notices[HOMES_NODES_MAX];
};

static uint64_t now_ms(const struct handover *h)
{
    return env_now_ns(h->node->env) / 1000000;
}

static void on_notice(void *data, struct incoming *in, const void *request)
{
    struct handover *h = data;
    const Weir__JournalNoticeRequest *m = request;
    const uint64_t at_ms = now_ms(h);
    for (unsigned i = h->n_notices; i-- > 0;) {
        if (h->notices[i].node_id == m->node || h->notices[i].until_ms <= at_ms) {
            h->notices[i] = h->notices[--h->n_notices];
        }
    }
    if (h->n_notices < HOMES_NODES_MAX) {
        h->notices[h->n_notices++] = (struct notice){m->node, m->is_stopping, at_ms + m->valid_ms};
    }
    call_reply(in, NULL);
}

static struct handover_state state_of(const struct handover *h, bool has_work)
{
    const struct node *node = h->node;
    const uint64_t at_ms = now_ms(h);
    struct handover_state s = {
        .elapsed_ms = at_ms - h->begun_ms,
        .has_work = has_work,
        .has_journals = node->journals != NULL && journal_writers_count(node) > 0,
        .had_journals_recently = at_ms < h->successors_until_ms,
    };
    if (node->client != NULL) {
        s.no_majority_ms = weir_client_no_majority_ns(node->client) / 1000000;
    }
    for (unsigned i = 0; i < h->n_notices; i++) {
        if (at_ms < h->notices[i].until_ms) {
            s.others_have_journals = true;
            s.others_close_journals |= h->notices[i].is_stopping;
        }
    }
    return s;
}

static void on_poll(struct env_timer *timer)
{
    struct handover *h = timer->data;
    const bool has_work = !services_hand_over(h->services, now_ms(h) - h->begun_ms);
    const struct handover_state s = state_of(h, has_work);
    if (s.has_journals && homes_fronts(h->node->homes) > 1) {
        h->successors_until_ms = now_ms(h) + SUCCESSOR_MS;
    }
    const enum handover_result result = handover_decide(&s);
    if (result == HANDOVER_WAIT) {
        env_timer_start(timer, POLL_US, on_poll);
        return;
    }
    if (result == HANDOVER_INCOMPLETE) {
        log_warn("handover_incomplete", "ms=%" PRIu64 " journals_open=%d no_majority_ms=%" PRIu64,
                 s.elapsed_ms, s.has_journals, s.no_majority_ms);
    } else {
        log_info("handover_complete", "ms=%" PRIu64, s.elapsed_ms);
    }
    h->done(h->data, result == HANDOVER_COMPLETE);
}

void handover_begin(struct handover *h, struct services *services,
                    void (*done)(void *data, bool is_complete), void *data)
{
    assert(h->done == NULL && h->node->is_stopping);
    h->services = services;
    h->done = done;
    h->data = data;
    h->begun_ms = now_ms(h);
    on_poll(&h->timer);
}

int handover_new(struct node *node, struct handover **ret_handover, struct error *err)
{
    struct handover *h = calloc(1, sizeof(*h));
    if (h == NULL || env_timer_init(node->env, &h->timer) != 0) {
        free(h);
        return error_set(err, WEIR_ENOMEM, "no memory for the handover");
    }
    h->node = node;
    h->timer.data = h;
    call_serve(node, &weir__journal_notice_request__descriptor, on_notice, h);
    *ret_handover = h;
    return 0;
}

void handover_free(struct handover *h)
{
    if (h != NULL) {
        env_timer_close(&h->timer);
        free(h);
    }
}
