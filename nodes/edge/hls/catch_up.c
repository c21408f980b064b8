#include "nodes/edge/hls/catch_up.h"

#include <stdlib.h>
#include <string.h>

#include "base/timing/timing.h"
#include "net/http/relayed.h"
#include "nodes/edge/hls/reload.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/health/condition.h"
#include "nodes/services/journal/published.h"
#include "nodes/upstream/confirmation.h"
#include "proto/calls/media.pb-c.h"
#include "views/accounts/audience.h"
#include "views/accounts/private_complete.h"
#include "views/lifecycle/journal.h"
#include "views/stop/stop.h"
#include "views/stop/withheld.h"

/* Outlasts the settling of a journal, because some players give up at their first 503. */
#define UNKNOWN_WAIT_US 6000000

enum reason {
    REASON_LOG,     /* the only node is reading its log */
    REASON_UNKNOWN, /* this node has restarted */
    REASON_MOVED,   /* the client's last playlist may be from another home */
    REASON_AHEAD,   /* the request names video that this home lacks */
};

/* IDLE -> ASKING -> RECEIVING -> IDLE. A failed call pauses until the next tick. */
enum round { ROUND_IDLE, ROUND_ASKING, ROUND_RECEIVING, ROUND_PAUSED };

/* Of one channel. All its requests share a round. */
struct catch_up {
    struct map_link link;
    struct edge *edge;
    char name[NAME_LEN_MAX + 1];
    struct list held;
    struct env_defer wake;
    int64_t current_us; /* this home has all that was published before then */
    enum round round;
    struct call *call;
    int64_t asked_us, worker_epoch;
    uint64_t entries; /* that the round waits for */
};

struct held {
    struct list link;
    struct edge *edge;
    struct http_exchange *ex;
    struct edge_path path;
    enum reason reason;
    int64_t need_us, deadline_us;
};

static int64_t now_us(const struct edge *e)
{
    return (int64_t)(env_now_ns(e->node->env) / 1000);
}

static struct catch_up *find(struct edge *e, const char *channel)
{
    return MAP_GET(&e->catch_ups, channel, struct catch_up, name);
}

static bool has_journal(const struct edge *e, const char *channel)
{
    const struct lifecycle_channel *c = lifecycle_live(e->node->views, channel);
    return c != NULL && c->journal.is_open && node_serves_channel(e->node, channel);
}

bool edge_has_caught_up(const struct node *node, const char *channel)
{
    return views_are_screened(node->views, channel) &&
           views_are_screened(node->views, AUDIENCE_SITE_KEY) &&
           (views_caught_up(node->views, VIEW_LIFECYCLE, channel) ||
            !node_serves_channel(node, channel));
}

static void refuse_before_log(struct http_exchange *ex)
{
    edge_error(ex, 503, "this node has not caught up with the log yet\n");
}

/* --- Rounds --- */

static void on_length(void *data, int rc, const void *message)
{
    struct catch_up *u = data;
    const Weir__JournalLengthReply *reply = message;
    if (rc != 0) {
        u->round = ROUND_PAUSED;
        return;
    }
    u->round = ROUND_RECEIVING;
    u->entries = reply->entries;
    edge_catch_up_wake(u->edge, u->name);
}

static void begin_round(struct catch_up *u)
{
    const struct node *node = u->edge->node;
    const struct lifecycle_channel *c = lifecycle_live(node->views, u->name);
    const struct config_node *worker = c != NULL ? node_named(node, c->worker_node) : NULL;
    if (worker == NULL) {
        return;
    }
    Weir__JournalLengthRequest request = WEIR__JOURNAL_LENGTH_REQUEST__INIT;
    request.channel = u->name;
    request.worker_epoch = u->worker_epoch = c->worker_epoch;
    u->asked_us = now_us(u->edge);
    if (call_node(node, worker, &request.base, on_length, u, &u->call) == 0) {
        u->round = ROUND_ASKING;
    }
}

static void count_received(struct catch_up *u)
{
    const struct lifecycle_channel *c = published_live(u->edge->node, u->name);
    if (c == NULL || !c->journal.is_open || c->worker_epoch != u->worker_epoch) {
        u->round = ROUND_IDLE;
        return;
    }
    if (lifecycle_journal_entries(c) >= u->entries) {
        u->round = ROUND_IDLE;
        u->current_us = u->asked_us;
    }
}

/* --- Held requests --- */

static bool asks_worker(enum reason reason)
{
    return reason == REASON_MOVED || reason == REASON_AHEAD;
}

static void held_free(void *data, struct http_exchange *ex)
{
    struct held *h = data;
    (void)ex;
    h->edge->n_waiters--;
    list_remove(&h->link);
    free(h);
}

static struct held take(struct held *h)
{
    const struct held copy = *h;
    held_free(h, h->ex);
    http_on_abort(copy.ex, NULL, NULL);
    return copy;
}

/* After a restart, the other homes may lack what this one has listed, so it forwards nothing. */
static void give_up(struct held h)
{
    const struct node *node = h.edge->node;
    if (h.reason == REASON_LOG) {
        refuse_before_log(h.ex);
    } else if (home_is_forwarded(node, h.ex)) {
        home_refuse_misdirected(h.ex);
    } else if (h.reason == REASON_MOVED) {
        home_forward_channel_to_other(node, h.ex, h.path.channel);
    } else {
        edge_error(h.ex, 503, "this node has not caught up with the live video yet\n");
    }
}

static bool has_lost_reason(const struct held *h)
{
    const struct node *node = h->edge->node;
    if (h->reason == REASON_LOG) {
        return edge_has_caught_up(node, h->path.channel) &&
               (!edge_target_is_master(h->path.target) || private_is_complete(node->views));
    }
    if (!has_journal(h->edge, h->path.channel)) {
        return true;
    }
    if (h->reason == REASON_UNKNOWN) {
        return published_is_known(node, h->path.channel);
    }
    return h->reason == REASON_AHEAD && !edge_live_is_ahead(h->edge, h->ex, &h->path);
}

/* A response can add or abort other requests, so each one is taken from the head of a list. */
static void release_due(struct env_defer *defer)
{
    struct catch_up *u = defer->data;
    bool needs_round = false;
    struct list unchecked;
    if (u->round == ROUND_RECEIVING) {
        count_received(u);
    }
    list_init(&unchecked);
    list_move_all(&unchecked, &u->held);
    while (!list_empty(&unchecked)) {
        struct held *h = list_entry(list_pop(&unchecked), struct held, link);
        if (has_lost_reason(h)) {
            http_continue(take(h).ex);
        } else if (h->need_us <= u->current_us) {
            const struct held due = take(h);
            edge_answer(u->edge, due.ex, &due.path);
        } else if (h->deadline_us <= now_us(u->edge)) {
            give_up(take(h));
        } else {
            needs_round = needs_round || asks_worker(h->reason);
            list_push_back(&u->held, &h->link);
        }
    }
    if (needs_round && u->round == ROUND_IDLE) {
        begin_round(u);
    }
}

void edge_catch_up_wake(struct edge *e, const char *channel)
{
    struct catch_up *u = find(e, channel);
    if (u != NULL) {
        env_defer(e->node->env, &u->wake, release_due);
    }
}

/* NULL: out of memory. */
static struct catch_up *find_or_add(struct edge *e, const struct edge_path *path)
{
    struct catch_up *u = find(e, path->channel);
    if (u != NULL) {
        return u;
    }
    u = malloc(sizeof(*u));
    if (u == NULL) {
        return NULL;
    }
    *u = (struct catch_up){.edge = e, .wake.data = u, .current_us = CONFIRMATION_NEVER};
    memcpy(u->name, path->channel, sizeof(u->name));
    list_init(&u->held);
    map_add(&e->catch_ups, &u->link, map_hash_text(u->name));
    return u;
}

static int64_t wait_us(const struct edge *e, const struct http_exchange *ex, enum reason reason)
{
    if (reason == REASON_LOG) {
        return (int64_t)timing_us(TIMING_VIDEO_AT_START);
    }
    /* A cache tries another home only after the refusal. */
    const bool has_other_home = node_is_from_relay(e->node, ex) && !homes_is_alone(e->node->homes);
    return reason == REASON_UNKNOWN && !has_other_home ? UNKNOWN_WAIT_US : CONFIRMATION_WAIT_US;
}

static void hold(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                 enum reason reason, int64_t need_us)
{
    struct catch_up *u = find_or_add(e, path);
    struct held *h = u != NULL && e->n_waiters < EDGE_WAITERS_MAX ? malloc(sizeof(*h)) : NULL;
    if (h == NULL) {
        edge_error(ex, 503, "too many waiting requests\n");
        return;
    }
    *h = (struct held){.edge = e, .ex = ex, .path = *path, .reason = reason, .need_us = need_us};
    h->deadline_us = now_us(e) + wait_us(e, ex, reason);
    e->n_waiters++;
    list_push_back(&u->held, &h->link);
    http_on_abort(ex, held_free, h);
    if (asks_worker(reason) && u->round == ROUND_IDLE) {
        begin_round(u);
    }
}

static void catch_up_free(struct catch_up *u)
{
    call_cancel(&u->call);
    env_defer_cancel(&u->wake);
    map_remove(&u->edge->catch_ups, &u->link);
    free(u);
}

void edge_catch_up_tick(struct edge *e)
{
    MAP_FOREACH(it, &e->catch_ups)
    {
        struct catch_up *u = container_of(it, struct catch_up, link);
        if (u->round == ROUND_PAUSED) {
            u->round = ROUND_IDLE;
        }
        if (!list_empty(&u->held)) {
            edge_catch_up_wake(e, u->name);
        } else if (now_us(e) - u->current_us > CONFIRMATION_LEASE_US) {
            catch_up_free(u);
        }
    }
}

void edge_catch_up_close(struct edge *e)
{
    MAP_FOREACH(it, &e->catch_ups)
    {
        struct catch_up *u = container_of(it, struct catch_up, link);
        while (!list_empty(&u->held)) {
            struct held *h = list_entry(list_pop(&u->held), struct held, link);
            http_respond_stopping(take(h).ex);
        }
        catch_up_free(u);
    }
}

/* --- Admission --- */

void edge_await_log(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    const bool has_stopped_fold = views_next_stop(e->node->views, NULL) != NULL;
    if (condition_is_only_node(e->node) && !has_stopped_fold) {
        hold(e, ex, path, REASON_LOG, INT64_MAX);
    } else {
        refuse_before_log(ex);
    }
}

static void answer_from_journal(struct edge *e, struct http_exchange *ex,
                                const struct edge_path *path, bool is_ahead)
{
    const bool is_playlist = path->target == EDGE_PLAYLIST;
    const struct catch_up *u = find(e, path->channel);
    const int64_t current_us = u != NULL ? u->current_us : CONFIRMATION_NEVER;
    const int64_t moved_us = is_playlist ? home_playlist_need_us(e->node, ex) : CONFIRMATION_NEVER;
    if (!published_is_known(e->node, path->channel)) {
        hold(e, ex, path, REASON_UNKNOWN, INT64_MAX);
    } else if (is_ahead) {
        hold(e, ex, path, REASON_AHEAD, now_us(e));
    } else if (moved_us > current_us) {
        hold(e, ex, path, REASON_MOVED, moved_us);
    } else {
        edge_answer(e, ex, path);
    }
}

static void on_log_caught_up(void *data, struct http_exchange *ex, bool is_current)
{
    struct edge *e = data;
    struct edge_path path;
    (void)edge_path_parse(http_path(ex), &path);
    if (has_journal(e, path.channel) || !edge_live_is_ahead(e, ex, &path)) {
        http_continue(ex);
    } else if (!is_current && home_is_forwarded(e->node, ex)) {
        home_refuse_misdirected(ex);
    } else {
        edge_answer(e, ex, &path);
    }
}

void edge_answer_when_current(struct edge *e, struct http_exchange *ex,
                              const struct edge_path *path)
{
    const bool is_ahead = edge_live_is_ahead(e, ex, path);
    const bool lists_live = path->target == EDGE_PLAYLIST || path->target == EDGE_MASTER;
    if ((is_ahead || lists_live) && has_journal(e, path->channel)) {
        answer_from_journal(e, ex, path, is_ahead);
    } else if (is_ahead && e->node->relays != NULL) {
        home_catch_up(e->node, ex, on_log_caught_up, e);
    } else {
        edge_answer(e, ex, path);
    }
}
