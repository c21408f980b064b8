/* The bridge copies events of other partitions into chat rooms (bridge_source.h).
 *
 * It runs on every node and stores no position. It walks the events of each partition in order, and
 * produces those that the chat view lacks. The chat fold counts each one once. To avoid a copy from every node, each waits by its rank for the
 * partition: the first not at all, the second half a second, ... Then it checks again before it
 * produces. A node whose last copy counted does not wait: the nodes before it may be dead.
 *
 * After a restart the walk starts at the beginning: a few local reads for each event, in slices. */
#include <assert.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/api/api.h"
#include "nodes/api/bridge/source.h"

#define TOPICS        VIEW_PRIVATE /* all before it */
#define RANK_DELAY_NS 500000000ull
#define RETRY_US      1000000
#define POLL_US       250000
#define SLICE_ENTRIES 256

/* One partition. */
struct bridge_lane {
    struct bridge *bridge;
    enum view_topic topic;
    uint32_t partition, rank;
    bool leading;
    int64_t next;    /* entries below are bridged */
    int64_t waiting; /* entry waiting for this node's turn; -1: none */
    uint64_t due_ns;
    bool producing;
    bool idle;   /* nothing is missing; the next entry restarts the walk */
    bool logged; /* the failure is logged */
    struct view_submit submit;
};

struct bridge {
    struct node *node;
    struct env_timer timer;
    struct view_listener listeners[TOPICS];
    uint32_t first_lane[TOPICS];
    struct bridge_lane *lanes;
    uint32_t n_lanes, n_producing;
    bool closing;
    void (*cb)(void *data);
    void *data;
};

static void bridge_poll(struct bridge *b);

static void on_timer(struct env_timer *timer)
{
    bridge_poll(timer->data);
}

/* A new entry may need a notice at once. The work happens outside the listener. */
static void on_record(void *data, const struct view_event *event)
{
    struct bridge *b = data;
    if (b->n_lanes > 0 && bridge_source_changed(event)) {
        b->lanes[b->first_lane[event->topic] + event->partition].idle = false;
        env_timer_start(&b->timer, 0, on_timer);
    }
}

static void bridge_finish(struct bridge *b)
{
    void (*cb)(void *data) = b->cb;
    void *data = b->data;
    free(b->lanes);
    free(b);
    cb(data);
}

static void on_folded(struct view_submit *submit, int status, enum verdict verdict)
{
    struct bridge_lane *lane = submit->data;
    struct bridge *b = lane->bridge;
    lane->producing = false;
    b->n_producing--;
    if (b->closing) {
        if (b->n_producing == 0) {
            bridge_finish(b);
        }
        return;
    }
    if (status == 0 && (verdict == VERDICT_OK || verdict == VERDICT_DUPLICATE)) {
        lane->leading = verdict == VERDICT_OK;
        lane->logged = false;
        env_timer_start(&b->timer, 0, on_timer); /* the walk then skips the entry */
        return;
    }
    if (!lane->logged) {
        log_warn("bridge_retry", "topic=%s partition=%u offset=%lld status=\"%s\" verdict=%s",
                 view_topic_names[lane->topic], lane->partition, (long long)lane->waiting,
                 error_name(status), verdict_name(verdict));
        lane->logged = true;
    }
    if (status == 0) { /* the notice stays rejected: the entry stays booked, without a notice */
        lane->next = lane->waiting + 1;
        lane->waiting = -1;
        lane->logged = false;
    } else {
        lane->due_ns = env_now_ns(b->node->env) + RETRY_US * 1000ull;
    }
    env_timer_start(&b->timer, RETRY_US, on_timer);
}

static void produce_in_turn(struct bridge_lane *lane, const struct bridge_event *e)
{
    struct bridge *b = lane->bridge;
    uint64_t now = env_now_ns(b->node->env);
    if (lane->waiting != e->number) {
        lane->waiting = e->number;
        lane->due_ns = lane->leading ? now : now + lane->rank * RANK_DELAY_NS;
    }
    if (now < lane->due_ns) {
        return;
    }
    lane->submit.data = lane;
    lane->producing = views_submit(b->node->views, VIEW_CHAT, e->room, e->record.data,
                                   e->record.len, &lane->submit, on_folded) == 0;
    b->n_producing += lane->producing;
    lane->due_ns = now + RETRY_US * 1000ull;
}

/* True: continue with the lane's next event. A failure of the store is reported elsewhere. */
static bool lane_step(struct bridge_lane *lane)
{
    struct bridge_event e = {.number = lane->next};
    bytes_init(&e.record, API_RECORD_MAX);
    int rc = bridge_source_next(lane->bridge->node->views, lane->topic, lane->partition, &e);
    bool done = rc == 0 && e.record.len == 0;
    lane->idle = rc == WEIR_ENOTFOUND;
    if (done) {
        lane->next = e.number + 1;
        lane->waiting = -1;
    } else if (rc == 0) {
        produce_in_turn(lane, &e);
    }
    bytes_close(&e.record);
    return done;
}

/* Ranks rotate: each partition starts with another node. */
static uint32_t rank_of(const struct node *node, uint32_t partition)
{
    const struct config *config = node->config;
    uint32_t n = config->n_nodes, self = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (config->nodes[i].id == node->self->id) {
            self = i;
        }
    }
    assert(n > 0); /* this node at least */
    return (self + n - partition % n) % n;
}

/* The partitions are unknown for some time after the start. */
static bool lanes_open(struct bridge *b)
{
    uint32_t n = 0;
    if (b->n_lanes != 0) {
        return true;
    }
    for (enum view_topic t = 0; t < TOPICS; t++) {
        uint32_t partitions = views_partitions(b->node->views, t);
        if (partitions == 0) {
            return false;
        }
        b->first_lane[t] = n;
        n += partitions;
    }
    b->lanes = calloc(n, sizeof(*b->lanes));
    for (enum view_topic t = 0; t < TOPICS && b->lanes != NULL; t++) {
        for (uint32_t i = 0; i < views_partitions(b->node->views, t); i++) {
            b->lanes[b->n_lanes++] = (struct bridge_lane){.bridge = b,
                                                          .topic = t,
                                                          .partition = i,
                                                          .rank = rank_of(b->node, i),
                                                          .waiting = -1};
        }
    }
    return b->lanes != NULL;
}

static bool lanes_idle(const struct bridge *b)
{
    for (uint32_t i = 0; i < b->n_lanes; i++) {
        if (!b->lanes[i].idle) {
            return false;
        }
    }
    return true;
}

/* Before the views have caught up, a notice may only seem to be missing. */
static void bridge_poll(struct bridge *b)
{
    unsigned left = SLICE_ENTRIES;
    if (!views_ready(b->node->views) || !lanes_open(b)) {
        env_timer_start(&b->timer, POLL_US, on_timer);
        return;
    }
    for (uint32_t i = 0; i < b->n_lanes && left > 0; i++) {
        struct bridge_lane *lane = &b->lanes[i];
        while (left > 0 && !lane->idle && !lane->producing && lane_step(lane)) {
            left--;
        }
    }
    if (left == 0 || !lanes_idle(b)) {
        env_timer_start(&b->timer, left == 0 ? 0 : POLL_US, on_timer);
    }
}

int bridge_new(struct node *node, struct bridge **ret_bridge, struct error *err)
{
    struct bridge *b = calloc(1, sizeof(*b));
    if (b == NULL || env_timer_init(node->env, &b->timer) != 0) {
        free(b);
        return error_set(err, WEIR_ENOMEM, "bridge");
    }
    b->node = node;
    b->timer.data = b;
    for (enum view_topic t = 0; t < TOPICS; t++) {
        b->listeners[t] = (struct view_listener){.data = b, .event = on_record};
        views_listen(node->views, t, &b->listeners[t]);
    }
    env_timer_start(&b->timer, POLL_US, on_timer);
    *ret_bridge = b;
    return 0;
}

void bridge_free(struct bridge *b, void (*cb)(void *data), void *data)
{
    b->closing = true;
    b->cb = cb;
    b->data = data;
    for (unsigned t = 0; t < TOPICS; t++) {
        views_unlisten(&b->listeners[t]);
    }
    env_timer_close(&b->timer);
    if (b->n_producing == 0) {
        bridge_finish(b);
    }
}
