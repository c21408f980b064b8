/* The verdicts of a process.
 *
 *     new -> admitted and leased -> admitted -> refused -> freed
 *                      ^---------------'
 *
 * A revocation, a purge, another home or its own time ends a verdict's lease. It is then asked
 * about again. Without an answer, an admission only gets older, until it is void. */
#include "nodes/upstream/rights.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/map.h"
#include "base/metrics.h"
#include "nodes/upstream/confirmation.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/parents.h"
#include "nodes/upstream/rights/answer.h"
#include "nodes/upstream/siblings.h"
#include "nodes/upstream/ticket.h"
#include "nodes/upstream/upstream_priv.h"

#define VERDICTS_MAX 262144
/* Of those that no node has admitted. Anybody can invent tickets. */
#define UNPROVEN_MAX 8192
#define CALLS_MAX    256
#define HELD_MAX     64 /* of those calls; further channels get revocations at their renewals */

#define LEASE_US         ((int64_t)RIGHTS_LEASE_MS * 1000)
#define RENEW_US         750000  /* of a lease, if the home does not hold the question */
#define UNLEASED_US      1500000 /* leaves time for a second node after a silent one */
#define REFUSED_US       1000000
#define UNUSED_US        10000000 /* longer than a player's pause between two segments */
#define LEASED_UNUSED_US 70000000 /* the same for the web app's refreshes */
#define GIVE_UP_US       2500000
#define TICK_US          250000
#define GATHER_US        2000
#define RETRY_US         100000
#define TIMEOUT_MS       1000
#define TARGET_SIZE      (CONFIG_NAME_MAX + 128)

METRIC_STATIC(gauge, kept, "weir_relay_tickets", "Viewers' tickets whose check result is cached.");
METRIC_STATIC(counter, asked, "weir_relay_ticket_questions_total",
              "Tickets that this relay has sent to a node for checking.");

/* Exists while it has verdicts or calls. */
struct channel {
    struct map_link link;
    struct list in_due, queue;
    struct list verdicts; /* the one with the oldest answer first */
    size_t n_users, n_calls;
    int64_t purged_us, used_us;
    struct rights_cursor cursor;    /* all revocations up to it are applied */
    int64_t confirmed_us, renew_us; /* of the lease */
    uint32_t home;                  /* that has the lease; 0: it may have failed */
    uint64_t hop_id;                /* through which it has answered */
    char name[CONFIG_NAME_MAX];
};

struct verdict {
    struct map_link link;
    struct list in_channel, waiters;
    struct list place; /* while it is open: in the queue or in a call */
    struct channel *channel;
    uint64_t broadcast;
    int64_t confirmed_us; /* unless it is leased */
    int64_t due_us;       /* it is then asked about again, or freed */
    int64_t queued_us, used_us;
    uint16_t holder;
    bool is_admitted, is_leased;
    size_t ticket_len;
    char ticket[];
};

struct call {
    struct list link, verdicts;
    struct rights *rights;
    struct channel *channel;
    struct upstream_hop hop;
    struct http_call *http;
    int64_t asked_us;
    struct rights_cursor cursor;
    size_t n_verdicts;
    bool is_renewal, may_be_held;
};

struct rights {
    struct upstream *upstream;
    struct upstream_listener listener;
    struct map verdicts, channels;
    struct list due; /* channels with a queue */
    struct list calls;
    size_t n_unproven, n_calls, n_held;
    struct env_timer tick, sender;
    bool is_ticking, is_sending;
};

static void on_tick(struct env_timer *timer);
static void on_send_due(struct env_timer *timer);

/* --- Relays --- */

bool upstream_is_trusted(const struct upstream *u)
{
    if (u->to_homes != NULL || upstream_process()->is_front) {
        return true;
    }
    const struct relay_entry *self = control_self(u->control);
    return self != NULL && self->trusted;
}

bool upstream_is_trusted_downstream(struct upstream *u, const struct http_exchange *ex)
{
    if (upstream_is_from_sibling(ex)) {
        return true;
    }
    const struct relay_entry *child = upstream_child(u, http_header(ex, TICKET_HEADER));
    return child != NULL && child->trusted;
}

enum rights_clearance upstream_clearance(struct upstream *u, const struct http_exchange *ex)
{
    if (http_header(ex, RIGHTS_HEADER) == NULL) {
        return CLEARANCE_VIEWER;
    }
    return upstream_is_trusted_downstream(u, ex) ? CLEARANCE_CACHE : CLEARANCE_NONE;
}

/* --- The table --- */

static int64_t now_us_of(const struct rights *r)
{
    return (int64_t)(env_now_ns(r->upstream->env) / 1000);
}

/* NULL: out of memory. */
static struct channel *channel_use(struct rights *r, const char *name)
{
    struct channel *ch = MAP_GET(&r->channels, name, struct channel, name);
    if (ch == NULL) {
        ch = calloc(1, sizeof(*ch));
        if (ch == NULL) {
            return NULL;
        }
        (void)snprintf(ch->name, sizeof(ch->name), "%s", name);
        ch->purged_us = CONFIRMATION_NEVER;
        list_init(&ch->in_due);
        list_init(&ch->queue);
        list_init(&ch->verdicts);
        map_add(&r->channels, &ch->link, map_hash_text(ch->name));
    }
    ch->n_users++;
    return ch;
}

static void channel_release(struct rights *r, struct channel *ch)
{
    if (--ch->n_users == 0) {
        list_remove(&ch->in_due);
        map_remove(&r->channels, &ch->link);
        free(ch);
    }
}

static uint32_t hash_of(const struct rights_question *q)
{
    uint8_t key[sizeof(q->broadcast) + CONFIG_NAME_MAX + RIGHTS_TICKET_SIZE];
    uint8_t *end = mempcpy(key, &q->broadcast, sizeof(q->broadcast));
    end = mempcpy(end, q->channel, strlen(q->channel) + 1);
    end = mempcpy(end, q->ticket, q->ticket_len);
    return map_hash(key, (size_t)(end - key));
}

static struct verdict *verdict_find(const struct rights *r, const struct rights_question *q,
                                    uint32_t hash)
{
    MAP_FIND(it, &r->verdicts, hash)
    {
        struct verdict *v = container_of(it, struct verdict, link);
        if (v->broadcast == q->broadcast && v->ticket_len == q->ticket_len &&
            memcmp(v->ticket, q->ticket, q->ticket_len) == 0 &&
            strcmp(v->channel->name, q->channel) == 0) {
            return v;
        }
    }
    return NULL;
}

static bool is_word(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (!isalnum((unsigned char)text[i]) && text[i] != '-' && text[i] != '_') {
            return false;
        }
    }
    return len > 0;
}

/* NULL: the question is malformed, or there is no room. */
static struct verdict *verdict_new(struct rights *r, const struct rights_question *q, uint32_t hash)
{
    if (r->verdicts.n >= VERDICTS_MAX || r->n_unproven >= UNPROVEN_MAX ||
        !is_word(q->ticket, q->ticket_len) || !is_word(q->channel, strlen(q->channel))) {
        return NULL;
    }
    struct verdict *v = malloc(sizeof(*v) + q->ticket_len);
    struct channel *ch = v != NULL ? channel_use(r, q->channel) : NULL;
    if (ch == NULL) {
        free(v);
        return NULL;
    }
    *v = (struct verdict){.channel = ch,
                          .broadcast = q->broadcast,
                          .confirmed_us = CONFIRMATION_NEVER,
                          .ticket_len = q->ticket_len};
    memcpy(v->ticket, q->ticket, q->ticket_len);
    list_init(&v->place);
    list_init(&v->waiters);
    list_push_back(&ch->verdicts, &v->in_channel);
    map_add(&r->verdicts, &v->link, hash);
    r->n_unproven++;
    metric_add(kept, 1);
    return v;
}

static void verdict_free(struct rights *r, struct verdict *v)
{
    assert(list_empty(&v->waiters));
    r->n_unproven -= !v->is_admitted;
    metric_add(kept, -1);
    list_remove(&v->place);
    list_remove(&v->in_channel);
    map_remove(&r->verdicts, &v->link);
    channel_release(r, v->channel);
    free(v);
}

static struct verdict *first_of(const struct list *verdicts)
{
    return list_empty(verdicts) ? NULL : list_entry(verdicts->next, struct verdict, place);
}

static bool is_open(const struct verdict *v)
{
    return !list_empty(&v->place);
}

/* --- Leases --- */

/* The last time at which the verdict is known to have been right. */
static int64_t confirmed_us_of(const struct verdict *v)
{
    return v->is_leased ? MIN(v->channel->confirmed_us, v->due_us) : v->confirmed_us;
}

static bool is_valid(const struct verdict *v, int64_t now_us)
{
    return now_us - confirmed_us_of(v) < LEASE_US;
}

static void end_lease_of(struct verdict *v)
{
    v->confirmed_us = confirmed_us_of(v);
    v->is_leased = false;
    v->due_us = CONFIRMATION_NEVER;
}

static void revoke_holders(struct channel *ch, const uint16_t *holders, size_t n)
{
    uint8_t revoked[(UINT16_MAX + 1) / NBBY] = {0};
    for (size_t i = 0; i < n; i++) {
        revoked[holders[i] / NBBY] |= (uint8_t)(1U << (holders[i] % NBBY));
    }
    LIST_FOREACH(it, &ch->verdicts)
    {
        struct verdict *v = list_entry(it, struct verdict, in_channel);
        if (v->is_leased && (isset(revoked, RIGHTS_EVERYBODY) || isset(revoked, v->holder))) {
            end_lease_of(v);
        }
    }
}

/* An answer that another one has overtaken may admit a ticket whose revocation is already past. */
static bool is_overtaken(const struct call *c, struct rights_cursor answered)
{
    const struct channel *ch = c->channel;
    if (c->asked_us <= ch->purged_us) {
        return true;
    }
    if (answered.lease == ch->cursor.lease) {
        return answered.position < ch->cursor.position;
    }
    return c->cursor.lease != ch->cursor.lease;
}

/* Revocations come first, so that they leave their verdicts with the earlier confirmation. */
static void renew_lease(const struct call *c, const struct rights_answer *answer,
                        int64_t confirmed_us)
{
    struct channel *ch = c->channel;
    bool has_gap = c->cursor.lease == ch->cursor.lease && c->cursor.position > ch->cursor.position;
    if (answer->cursor.lease != ch->cursor.lease || has_gap) {
        revoke_holders(ch, &(uint16_t){RIGHTS_EVERYBODY}, 1);
        ch->confirmed_us = confirmed_us;
    } else if (answer->cursor.position > ch->cursor.position) {
        revoke_holders(ch, answer->revoked, answer->n_revoked);
    }
    ch->cursor = answer->cursor;
    ch->confirmed_us = MAX(ch->confirmed_us, confirmed_us);
    ch->renew_us = c->asked_us + (c->is_renewal && answer->held_ms == 0 ? RENEW_US : 0);
    ch->home = answer->age_ms <= RIGHTS_CONFIRMED_MS ? answer->home : 0;
    ch->hop_id = c->hop.id;
}

/* --- Asking --- */

static void send_after(struct rights *r, uint64_t delay_us)
{
    if (!r->is_sending && !list_empty(&r->due)) {
        r->is_sending = true;
        env_timer_start(&r->sender, delay_us, on_send_due);
    }
}

static void enqueue(struct rights *r, struct verdict *v)
{
    list_remove(&v->place);
    list_push_back(&v->channel->queue, &v->place);
    if (list_empty(&v->channel->in_due)) {
        list_push_back(&r->due, &v->channel->in_due);
    }
}

static void ask_about(struct rights *r, struct verdict *v, int64_t now_us)
{
    v->queued_us = now_us;
    enqueue(r, v);
    send_after(r, GATHER_US);
    if (!r->is_ticking) {
        r->is_ticking = true;
        env_timer_start_aligned(&r->tick, TICK_US, on_tick);
    }
}

/* A callback may cancel other waiters, and ask new questions. */
static void wake(struct list *waiters, bool is_admitted)
{
    while (!list_empty(waiters)) {
        struct rights_waiter *w = list_entry(waiters->next, struct rights_waiter, link);
        list_remove(&w->link);
        w->cb(w, is_admitted);
    }
}

/* The question is asked again, unless its waiters have waited long enough. */
static void repeat(struct rights *r, struct verdict *v)
{
    struct list waiters;
    const int64_t now_us = now_us_of(r);
    if (is_valid(v, now_us)) {
        v->queued_us = now_us; /* nobody waits yet */
    }
    if (now_us - v->queued_us < GIVE_UP_US) {
        enqueue(r, v);
        return;
    }
    list_init(&waiters);
    list_move_all(&waiters, &v->waiters);
    verdict_free(r, v);
    wake(&waiters, false);
}

static void decide(const struct call *c, struct verdict *v, struct rights_grant grant,
                   int64_t confirmed_us)
{
    struct rights *r = c->rights;
    struct list waiters;
    list_init(&waiters);
    list_move_all(&waiters, &v->waiters);
    r->n_unproven -= !v->is_admitted;
    r->n_unproven += !grant.is_admitted;
    v->is_admitted = grant.is_admitted;
    v->is_leased = grant.is_admitted && grant.leased_ms > 0 && c->channel->cursor.lease != 0;
    v->holder = grant.holder;
    v->confirmed_us = confirmed_us;
    if (v->is_leased) {
        v->due_us = c->asked_us + (int64_t)grant.leased_ms * 1000;
    } else {
        v->due_us = grant.is_admitted ? c->asked_us + UNLEASED_US : now_us_of(r) + REFUSED_US;
    }
    list_remove(&v->place);
    list_remove(&v->in_channel);
    list_push_back(&c->channel->verdicts, &v->in_channel);
    wake(&waiters, grant.is_admitted);
}

static void call_free(struct call *c)
{
    c->rights->n_calls--;
    c->rights->n_held -= c->may_be_held;
    c->channel->n_calls--;
    list_remove(&c->link);
    channel_release(c->rights, c->channel);
    free(c);
}

static void call_repeat(struct call *c)
{
    struct rights *r = c->rights;
    for (struct verdict *v = first_of(&c->verdicts); v != NULL; v = first_of(&c->verdicts)) {
        repeat(r, v);
    }
    call_free(c);
    send_after(r, RETRY_US);
}

static void apply_answer(struct call *c, const struct rights_answer *answer)
{
    struct rights *r = c->rights;
    const int64_t now_us = now_us_of(r);
    /* It counts from the question, so a delayed answer extends nothing. */
    const int64_t answered_us = MIN(c->asked_us + (int64_t)answer->held_ms * 1000, now_us);
    const int64_t confirmed_us = answered_us - (int64_t)answer->age_ms * 1000;
    if (is_overtaken(c, answer->cursor) || now_us - confirmed_us >= LEASE_US) {
        call_repeat(c);
        return;
    }
    renew_lease(c, answer, confirmed_us);
    for (size_t i = 0; i < c->n_verdicts; i++) {
        decide(c, first_of(&c->verdicts), answer->verdicts[i], confirmed_us);
    }
    call_free(c);
    send_after(r, GATHER_US);
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct call *c = data;
    struct rights_answer answer;
    if (status < 0 || status >= 500 || status == 421) {
        upstream_failed(c->rights->upstream, &c->hop);
        c->channel->home = 0;
        call_repeat(c);
        return;
    }
    if (status != 200 || body == NULL || !rights_answer_decode(body->data, body->len, &answer) ||
        answer.n_verdicts != c->n_verdicts) {
        answer = (struct rights_answer){0}; /* refuses them, and ends the lease */
    }
    apply_answer(c, &answer);
}

/* Moves a batch from the channel's queue to the call. NULL: out of memory. */
static struct http_body *take_questions(struct call *c)
{
    struct bytes lines;
    bytes_init(&lines, RIGHTS_BYTES_MAX + 1);
    while (c->n_verdicts < RIGHTS_BATCH_MAX && !list_empty(&c->channel->queue)) {
        struct verdict *v = first_of(&c->channel->queue);
        bytes_printf(&lines, "%016" PRIx64 " %.*s\n", v->broadcast, (int)v->ticket_len, v->ticket);
        list_remove(&v->place);
        list_push_back(&c->verdicts, &v->place);
        c->n_verdicts++;
    }
    struct http_body *body =
        bytes_error(&lines) == 0 ? http_body_copy(lines.data, lines.len) : NULL;
    bytes_close(&lines);
    return body;
}

/* Never a sibling or a parent: each level would add to the age of a verdict. */
static bool choose_node(struct upstream *u, const char *channel, struct upstream_hop *ret_hop)
{
    if (u->to_homes == NULL) {
        (void)upstream_nodes_choose(u, channel, NULL, 0, ret_hop);
        upstream_hop_add_age(ret_hop, CONFIRMATION_STAMP_HEADER, RIGHTS_CONFIRMED_MS * 1000LL);
    } else if (!to_homes_choose(u, channel, NULL, 0, ret_hop)) {
        return false;
    }
    upstream_hop_add_link_header(u, ret_hop);
    upstream_hop_add_header(ret_hop, "X-Forwarded-Proto", "https"); /* against a redirect */
    return true;
}

/* A load balancer leads to any node, but only one has the lease. */
static uint32_t home_for(const struct call *c)
{
    return c->hop.id == c->channel->hop_id ? c->channel->home : 0;
}

static void note_renewal(struct call *c)
{
    const struct verdict *v = first_of(&c->verdicts);
    c->is_renewal = c->n_verdicts == 1 && v->is_leased;
    c->may_be_held = c->is_renewal && home_for(c) != 0 && c->rights->n_held < HELD_MAX &&
                     c->asked_us - confirmed_us_of(v) < LEASE_US / 3;
    c->rights->n_held += c->may_be_held;
}

static bool call_send(struct call *c)
{
    char target[TARGET_SIZE];
    struct http_body *body = take_questions(c);
    bool is_sent = body != NULL && choose_node(c->rights->upstream, c->channel->name, &c->hop);
    if (is_sent) {
        note_renewal(c);
        (void)snprintf(target, sizeof(target),
                       RIGHTS_PATH "?channel=%s&lease=%" PRIu64 "&position=%" PRIu64
                                   "&home=%" PRIu32 "&wait=%d",
                       c->channel->name, c->cursor.lease, c->cursor.position, home_for(c),
                       c->may_be_held);
        const uint32_t timeout_ms = TIMEOUT_MS + (c->may_be_held ? RIGHTS_HELD_MS : 0);
        struct http_call_options options =
            upstream_request(&c->hop, target, timeout_ms, RIGHTS_ANSWER_MAX);
        options.method = "POST";
        options.body = body;
        is_sent = http_call(c->hop.client, &options, on_answer, c, &c->http, NULL) == 0;
        metric_add(asked, (int64_t)c->n_verdicts);
    }
    http_body_unref(body);
    return is_sent;
}

/* Channels take turns. False: it has failed. */
static bool call_start(struct rights *r, struct channel *ch)
{
    struct call *c = malloc(sizeof(*c));
    if (c == NULL) {
        return false;
    }
    *c = (struct call){.rights = r, .channel = ch, .asked_us = now_us_of(r), .cursor = ch->cursor};
    list_init(&c->verdicts);
    list_push_back(&r->calls, &c->link);
    r->n_calls++;
    ch->n_calls++;
    ch->n_users++;
    bool is_sent = call_send(c);
    list_remove(&ch->in_due);
    if (!list_empty(&ch->queue)) {
        list_push_back(&r->due, &ch->in_due);
    }
    if (!is_sent) {
        call_repeat(c);
    }
    return is_sent;
}

static void on_send_due(struct env_timer *timer)
{
    struct rights *r = timer->data;
    r->is_sending = false;
    while (!list_empty(&r->due) && r->n_calls < CALLS_MAX) {
        if (!call_start(r, list_entry(r->due.next, struct channel, in_due))) {
            send_after(r, RETRY_US);
            return;
        }
    }
}

/* --- Ageing --- */

static bool is_wanted(const struct verdict *v, int64_t now_us)
{
    if (!v->is_admitted) {
        return now_us < v->due_us;
    }
    return now_us - v->channel->used_us < UNUSED_US &&
           now_us - v->used_us < (v->is_leased ? LEASED_UNUSED_US : UNUSED_US);
}

/* Any question renews the lease. If there is no other, it is about the oldest admission. */
static void age_channel(struct rights *r, struct channel *ch, int64_t now_us)
{
    struct verdict *oldest = NULL;
    ch->n_users++;
    LIST_FOREACH_SAFE(it, next, &ch->verdicts)
    {
        struct verdict *v = list_entry(it, struct verdict, in_channel);
        if (is_open(v)) {
            continue;
        }
        if (!is_wanted(v, now_us)) {
            verdict_free(r, v);
        } else if (now_us >= v->due_us) {
            end_lease_of(v);
            ask_about(r, v, now_us);
        } else if (oldest == NULL && v->is_leased) {
            oldest = v;
        }
    }
    if (oldest != NULL && now_us >= ch->renew_us && ch->n_calls == 0 && list_empty(&ch->queue)) {
        ask_about(r, oldest, now_us);
    }
    channel_release(r, ch);
}

static void on_tick(struct env_timer *timer)
{
    struct rights *r = timer->data;
    const int64_t now_us = now_us_of(r);
    MAP_FOREACH(it, &r->channels)
    {
        age_channel(r, container_of(it, struct channel, link), now_us);
    }
    r->is_ticking = r->verdicts.n > 0;
    if (r->is_ticking) {
        env_timer_start_aligned(timer, TICK_US, on_tick);
    }
}

static void purge_channel(struct channel *ch, int64_t now_us)
{
    ch->purged_us = now_us;
    LIST_FOREACH(it, &ch->verdicts)
    {
        struct verdict *v = list_entry(it, struct verdict, in_channel);
        end_lease_of(v);
        if (!v->is_admitted) {
            v->confirmed_us = CONFIRMATION_NEVER; /* the viewer may just have got the right */
        }
    }
}

static void on_purge(void *data, const char *name)
{
    struct rights *r = data;
    if (name == NULL) {
        MAP_FOREACH(it, &r->channels)
        {
            purge_channel(container_of(it, struct channel, link), now_us_of(r));
        }
        return;
    }
    struct channel *ch = MAP_GET(&r->channels, name, struct channel, name);
    if (ch != NULL) {
        purge_channel(ch, now_us_of(r));
    }
}

/* --- Interface --- */

enum rights_verdict rights_check(struct upstream *u, const struct rights_question *question,
                                 struct rights_waiter *waiter)
{
    struct rights *r = u->rights;
    if (r == NULL || question->ticket_len == 0 || question->ticket_len >= RIGHTS_TICKET_SIZE ||
        strlen(question->channel) >= CONFIG_NAME_MAX || !upstream_is_trusted(u)) {
        return RIGHTS_NO;
    }
    uint32_t hash = hash_of(question);
    struct verdict *v = verdict_find(r, question, hash);
    if (v == NULL) {
        v = verdict_new(r, question, hash);
    }
    if (v == NULL) {
        return RIGHTS_NO;
    }
    int64_t now_us = now_us_of(r);
    v->used_us = v->channel->used_us = now_us;
    if (is_valid(v, now_us)) {
        return v->is_admitted ? RIGHTS_YES : RIGHTS_NO;
    }
    if (!is_open(v)) {
        ask_about(r, v, now_us);
    }
    if (waiter != NULL) {
        list_push_back(&v->waiters, &waiter->link);
    }
    return RIGHTS_PENDING;
}

bool rights_have_lapsed(const struct upstream *u, const char *channel)
{
    const struct rights *r = u->rights;
    const struct channel *ch =
        r != NULL ? MAP_GET(&r->channels, channel, struct channel, name) : NULL;
    return ch != NULL && ch->cursor.lease != 0 && now_us_of(r) - ch->confirmed_us >= LEASE_US;
}

void rights_cancel(struct rights_waiter *waiter)
{
    list_remove(&waiter->link);
}

struct rights *rights_new(struct upstream *u)
{
    struct rights *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return NULL;
    }
    r->upstream = u;
    r->listener = (struct upstream_listener){.data = r, .purge = on_purge};
    list_init(&r->due);
    list_init(&r->calls);
    upstream_listen(u, &r->listener);
    if (env_timer_init(u->env, &r->tick) != 0 || env_timer_init(u->env, &r->sender) != 0) {
        rights_free(r);
        return NULL;
    }
    r->tick.data = r->sender.data = r;
    return r;
}

void rights_free(struct rights *r)
{
    if (r == NULL) {
        return;
    }
    MAP_FOREACH(it, &r->verdicts)
    {
        verdict_free(r, container_of(it, struct verdict, link));
    }
    LIST_FOREACH_SAFE(it, next, &r->calls)
    {
        struct call *c = list_entry(it, struct call, link);
        http_call_cancel(c->http);
        call_free(c);
    }
    upstream_unlisten(&r->listener);
    env_timer_close(&r->tick);
    env_timer_close(&r->sender);
    free(r);
}
