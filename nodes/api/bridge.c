/* The bridge from the ledger to chat: every counted ledger entry becomes a notice in the channel's
 * room, which brings the badge.
 *
 * It runs on every node and stores no position: the missing notices are the ledger view minus the
 * chat view. It walks the entries of each ledger partition in order. It skips an entry whose notice
 * the chat view has, else it produces the notice. The chat fold counts each (source topic,
 * partition, offset) once. To avoid a copy from every node, each waits by its rank for the
 * partition: the first not at all, the second half a second, ... Then it checks again before it
 * produces. When nodes die, the next in rank takes over.
 *
 * After a restart the walk starts at the beginning: two local reads for each entry, in slices. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/api.h"
#include "nodes/api/payments/payments.h"
#include "proto/chat.pb-c.h"
#include "views/chat.h"
#include "views/ledger.h"

#define RANK_DELAY_NS       500000000ull
#define RETRY_US            1000000
#define POLL_US             250000
#define SLICE_ENTRIES       256
#define NOTICE_KIND_SUB     "sub"
#define NOTICE_KIND_SUB_END "sub_end" /* the badge changes or ends, without text in the room */

/* One ledger partition. */
struct bridge_lane {
    struct bridge *bridge;
    uint32_t partition, rank;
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
    struct view_listener listener;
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
static void on_ledger(void *data, const struct view_event *event)
{
    struct bridge *b = data;
    if (event->verdict == VERDICT_OK) {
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
        lane->logged = false;
        env_timer_start(&b->timer, 0, on_timer); /* the walk then skips the entry */
        return;
    }
    if (!lane->logged) {
        log_warn("bridge_retry", "partition=%u offset=%lld status=\"%s\" verdict=%s",
                 lane->partition, (long long)lane->waiting, error_name(status),
                 verdict_name(verdict));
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

static const char *who_gave(const struct ledger_sub *s)
{
    return s->by[0] == '\0' ? "Somebody" : s->by;
}

static void notice_text(const struct ledger_entry *e, char *out, size_t size)
{
    const struct ledger_sub *s = &e->after;
    if (e->kind == LEDGER_REFUND || e->kind == LEDGER_PLAN) {
        out[0] = '\0';
    } else if (e->months == 0) {
        (void)snprintf(out, size, "%s subscribes at tier %u now", s->user, e->tier);
    } else if (s->gift && strcmp(s->by, s->user) != 0) {
        (void)snprintf(out, size, "%s gifted a tier %u subscription to %s", who_gave(s), e->tier,
                       s->user);
    } else if (s->months_total > e->months) {
        (void)snprintf(out, size, "%s subscribed at tier %u, %u months in all", s->user, e->tier,
                       s->months_total);
    } else {
        (void)snprintf(out, size, "%s subscribed at tier %u", s->user, e->tier);
    }
}

/* "vera tipped 5.00 EUR: thank you" */
static int tip_text(struct views *views, const struct ledger_entry *e, char *out, size_t size)
{
    Weir__LedgerRecord *m = NULL;
    int rc = ledger_entry_record(views, e->partition, e->offset, &m);
    if (rc != 0) {
        return rc;
    }
    const char *currency = m->currency[0] == '\0' ? LEDGER_CURRENCY : m->currency;
    int digits = payments_digits(currency);
    int64_t minor = m->n_postings > 0 ? m->postings[0]->amount_minor : 0;
    double amount = (double)minor;
    for (int i = 0; i < digits; i++) {
        amount /= 10;
    }
    int n = snprintf(out, size, "%s tipped %.*f %c%c%c%s%s", who_gave(&e->after), digits, amount,
                     currency[0] - 'a' + 'A', currency[1] - 'a' + 'A', currency[2] - 'a' + 'A',
                     m->tip->text[0] == '\0' ? "" : ": ", m->tip->text);
    weir__ledger_record__free_unpacked(m, NULL);
    return n < 0 || (size_t)n >= size ? WEIR_ETOOBIG : 0;
}

static void notice_produce(struct bridge_lane *lane, struct ledger_entry *e)
{
    struct bridge *b = lane->bridge;
    char line[CHAT_NOTICE_TEXT_MAX];
    Weir__ChatNotice m = WEIR__CHAT_NOTICE__INIT;
    Weir__ChatRecord r = WEIR__CHAT_RECORD__INIT;
    char topic[] = "ledger", sub[] = NOTICE_KIND_SUB, sub_end[] = NOTICE_KIND_SUB_END;
    char tip[] = CHAT_NOTICE_TIP;
    struct bytes packed;
    int rc = 0;
    if (e->kind == LEDGER_TIP) {
        rc = tip_text(b->node->views, e, line, sizeof(line));
    } else {
        notice_text(e, line, sizeof(line));
    }
    m.source_topic = topic;
    m.source_partition = lane->partition;
    m.source_offset = e->offset;
    m.kind = e->kind == LEDGER_TIP ? tip : line[0] == '\0' ? sub_end : sub;
    m.user = ledger_is_anonymous(e) ? e->after.channel : e->after.user;
    m.tier = e->after.tier;
    m.months = e->after.months_total;
    m.expires_ms = e->after.expires_ms;
    m.text = line;
    r.room = e->after.channel;
    r.body_case = WEIR__CHAT_RECORD__BODY_NOTICE;
    r.notice = &m;
    bytes_init(&packed, API_RECORD_MAX);
    message_pack(&packed, &r.base);
    lane->submit.data = lane;
    rc = rc == 0 ? bytes_error(&packed) : rc;
    if (rc == 0) {
        rc = views_submit(b->node->views, VIEW_CHAT, r.room, packed.data, packed.len, &lane->submit,
                          on_folded);
    }
    bytes_close(&packed);
    if (rc == 0) {
        lane->producing = true;
        b->n_producing++;
    } else {
        lane->due_ns = env_now_ns(b->node->env) + RETRY_US * 1000ull;
    }
}

/* True: continue with the lane's next entry. */
static bool lane_step(struct bridge_lane *lane)
{
    struct bridge *b = lane->bridge;
    struct ledger_entry e;
    bool seen = false;
    int rc = ledger_entry_from(b->node->views, lane->partition, lane->next, &e);
    if (rc == 0 &&
        (e.kind == LEDGER_PAYOUT || e.kind == LEDGER_GOAL || e.kind == LEDGER_PARTIAL_REFUND ||
         e.kind == LEDGER_REVERSAL)) { /* not for the room */
        lane->next = e.offset + 1;
        return true;
    }
    if (rc == 0) {
        rc = chat_notice_seen(b->node->views, e.after.channel, "ledger", lane->partition, e.offset,
                              &seen);
    }
    lane->idle = rc == WEIR_ENOTFOUND;
    if (rc != 0) {
        return false; /* no entry yet, or a store failure, which is reported elsewhere */
    }
    if (seen) {
        lane->next = e.offset + 1;
        lane->waiting = -1;
        return true;
    }
    uint64_t now = env_now_ns(b->node->env);
    if (lane->waiting != e.offset) {
        lane->waiting = e.offset;
        lane->due_ns = now + lane->rank * RANK_DELAY_NS;
    }
    if (now >= lane->due_ns) {
        notice_produce(lane, &e);
    }
    return false;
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
    uint32_t n = views_partitions(b->node->views, VIEW_LEDGER);
    if (b->n_lanes != 0 || n == 0) {
        return b->n_lanes != 0;
    }
    b->lanes = calloc(n, sizeof(*b->lanes));
    if (b->lanes == NULL) {
        return false;
    }
    b->n_lanes = n;
    for (uint32_t i = 0; i < n; i++) {
        b->lanes[i].bridge = b;
        b->lanes[i].partition = i;
        b->lanes[i].rank = rank_of(b->node, i);
        b->lanes[i].waiting = -1;
    }
    return true;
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

/* Before both views have caught up, a notice may only seem to be missing. */
static void bridge_poll(struct bridge *b)
{
    unsigned left = SLICE_ENTRIES;
    if (!views_ready(b->node->views) || !lanes_open(b)) {
        env_timer_start(&b->timer, POLL_US, on_timer);
        return;
    }
    for (uint32_t i = 0; i < b->n_lanes && left > 0; i++) {
        struct bridge_lane *lane = &b->lanes[i];
        while (left > 0 && !lane->producing && lane_step(lane)) {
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
    b->listener.data = b;
    b->listener.event = on_ledger;
    views_listen(node->views, VIEW_LEDGER, &b->listener);
    env_timer_start(&b->timer, POLL_US, on_timer);
    *ret_bridge = b;
    return 0;
}

void bridge_free(struct bridge *b, void (*cb)(void *data), void *data)
{
    b->closing = true;
    b->cb = cb;
    b->data = data;
    views_unlisten(&b->listener);
    env_timer_close(&b->timer);
    if (b->n_producing == 0) {
        bridge_finish(b);
    }
}
