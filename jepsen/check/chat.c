/* Chat rooms, as shown by their gateways.
 *
 *   :say {:room 1, :user 3, :id 17} -> and :offset
 *   :ban, :unban {:room 1, :user 3} -> and :offset
 *   :slow {:room 1, :seconds 2} -> and :offset
 *   :mode {:room 1, :value 3} -> and :offset     twice the mode's number, plus 1 for on
 *   :undo {:room 1, :value 40} -> and :offset    invalidates the command at offset 40
 *   :logout {:user 3, :token 0}      ends the token with which the user's :say says :token 0
 *                                    if a rule forbids it: :refused :banned (:slow_mode, ..)
 *   :join {:room 1, :gateway "n1"}   a listener starts again, anywhere
 *   :recv -> {:room 1, :gateway "n1", :events [[offset :msg id user ms] [offset :ban user ms until]
 *       [offset :unban user ms] [offset :slow seconds ms by] [offset :mode value ms by]
 *       [offset :undo value ms by state] ..]}
 *                                    the events shown since the last :recv
 *
 * Ids of messages are unique in a room; ms is the log's time. A ban ends before `until` (ms; absent
 * or 0: never). The user who set slow mode or a mode (`by`) is exempt.
 * Mode 0 forbids messages with even ids, the others all. `state` is 1 for a ban, or a setting's value.
 *
 *   inconsistent-offsets  two events at one offset
 *   malformed-event       an event without an offset, or of no known kind
 *   duplicate             a message at two offsets
 *   G1a, phantom          shown, but refused, or never sent (or sent by another user)
 *   lost-message          acknowledged, not shown by any gateway, but a later one was
 *   lost-command          the same for a ban, its end, or slow mode
 *   unseen                acknowledged, not shown by any gateway, and nothing later was
 *   recv-skip, nonmonotonic-recv   a listener missed an event that others saw, or saw one late or
 *                         twice
 *   wrong-offset          acknowledged at one offset, shown at another
 *   banned-message        by a banned user, after the ban
 *   said-after-logout     acknowledged, although it was sent with a token that had ended LOGOUT_NS before
 *   too-fast              two messages of a user closer together than slow mode allows
 *   mode-ignored          a message that a mode forbids
 *   undo-lost             the state after an undo is not that of the remaining commands
 *   kept-silent           refused as too fast, by the rate or by slow mode, although nothing of the
 *                         user had been accepted for more than twice as long, by the clients' clock
 */
#include <stdlib.h>
#include <string.h>

#include "jepsen/check/check.h"
#include "jepsen/check/table.h"
#include "jepsen/history/memory.h"

/* Longest wait between two messages that the rate limit alone can cause. */
#define RATE_WAIT_NS INT64_C(2500000000)
/* Until a node that was cut off knows everything again. */
#define LOGOUT_NS INT64_C(3000000000)

enum kind { EVENT_MSG, EVENT_BAN, EVENT_UNBAN, EVENT_SLOW, EVENT_MODE, EVENT_UNDO, KINDS };
static const char *const kinds[] = {"msg", "ban", "unban", "slow", "mode", "undo"};

struct event {
    /* what: id of a message, seconds of slow mode, end of a ban; user of slow mode: the one who set
     * it */
    int64_t room, offset, what, user, ms, state;
    bool undone;
    enum kind kind;
    int64_t index;
};

struct sent {
    const struct op *op;
    int64_t room, id, user, offset; /* as reported; -1: not reported */
    bool acknowledged, may_exist, shown;
};

struct chat {
    const struct ops *ops;
    struct report *r;
    struct sent *sent;
    size_t n_sent;
    struct table sent_at;  /* room, id -> sent */
    struct table place;    /* room, id -> offset */
    struct table event_at; /* room, offset -> events */
    struct table highest;  /* room -> offset */
    struct table rank;     /* room, offset -> position */
    struct table position; /* process, room -> rank */
    struct table user;     /* room, user -> state of judge_rules */
    struct table command;  /* room and kind, user or seconds -> invocation, may be in effect */
    struct table ended;    /* user, token -> when it ended */
    struct table silent;   /* room, user -> number of open sends; time of the last accepted one */
    uint64_t shown[KINDS]; /* events, by kind */
    int64_t slow_most_s;
    struct event *events;
    size_t n, cap;
};

static bool take_event(const struct edn *e, int64_t room, int64_t index, struct event *out)
{
    const struct edn *kind = edn_at(e, 1);
    *out = (struct event){.room = room, .offset = edn_int(edn_at(e, 0), -1), .index = index};
    for (unsigned i = 0; i < KINDS; i++) {
        if (edn_is(kind, kinds[i])) {
            bool user_first = i == EVENT_BAN || i == EVENT_UNBAN;
            out->kind = (enum kind)i;
            out->what = edn_int(edn_at(e, user_first ? 4 : 2), 0);
            out->user = edn_int(edn_at(e, user_first ? 2 : i == EVENT_MSG ? 3 : 4), -1);
            out->ms = edn_int(edn_at(e, i == EVENT_MSG ? 4 : 3), -1);
            out->state = edn_int(edn_at(e, 5), 0);
            return out->offset >= 0;
        }
    }
    return false;
}

/* A message may be sent several times under one id, until it is answered. */
static void collect_sends(struct chat *c)
{
    for (size_t i = 0; i < c->ops->n; i++) {
        const struct op *op = &c->ops->at[i];
        if (!op_is(op, HISTORY_INVOKE, "say")) {
            continue;
        }
        int64_t room = edn_int(edn_get(op->value, "room"), -1);
        int64_t id = edn_int(edn_get(op->value, "id"), -1);
        int64_t *at = table_put(&c->sent_at, room, id, (int64_t)c->n_sent);
        struct sent *s = &c->sent[*at];
        if (s->op == NULL) {
            *s = (struct sent){.op = op, .room = room, .id = id, .offset = -1};
            s->user = edn_int(edn_get(op->value, "user"), -1);
            c->n_sent++;
        }
        s->may_exist |= !op_failed(op);
        if (op_went_well(op)) {
            int64_t offset = edn_int(edn_get(op->other->value, "offset"), -1);
            if (s->acknowledged && s->offset != offset) {
                report_anomaly(c->r, "duplicate", "{:room %lld :id %lld :offsets #{%lld %lld}}",
                               (long long)room, (long long)id, (long long)s->offset,
                               (long long)offset);
            }
            s->acknowledged = true;
            s->offset = offset;
        }
    }
}

/* Bans, unbans, slow mode. Two of a kind with the same target can't be distinguished. */
static int64_t kind_of(const struct op *op)
{
    for (int64_t i = EVENT_BAN; i < KINDS; i++) {
        if (edn_is(op->f, kinds[i])) {
            return i;
        }
    }
    return -1;
}

static int64_t subject_of(const struct op *op, int64_t kind)
{
    return edn_int(edn_get(op->value, kind == EVENT_SLOW  ? "seconds"
                                      : kind > EVENT_SLOW ? "value"
                                                          : "user"),
                   -1);
}

static void take_commands(struct chat *c)
{
    for (size_t i = 0; i < c->ops->n; i++) {
        const struct op *op = &c->ops->at[i];
        int64_t kind = op->type == HISTORY_INVOKE ? kind_of(op) : -1;
        if (kind >= 0) {
            int64_t room = edn_int(edn_get(op->value, "room"), -1);
            int64_t *known = table_put(&c->command, table_key(room, 8, kind), subject_of(op, kind),
                                       op->index * 2);
            *known |= !op_failed(op);
        }
    }
}

/* --- Shown events --- */

static void judge_command(struct chat *c, const struct event *e, const struct op *recv)
{
    int64_t subject = e->kind >= EVENT_SLOW ? e->what : e->user;
    int64_t known = table_get(&c->command, table_key(e->room, 8, e->kind), subject, -1);
    if (known < 0 || known / 2 > recv->index || (known & 1) == 0) {
        report_anomaly(c->r, known < 0 || known / 2 > recv->index ? "phantom" : "G1a",
                       "{:room %lld :%s %lld :offset %lld :index %lld}", (long long)e->room,
                       kinds[e->kind], (long long)subject, (long long)e->offset,
                       (long long)recv->index);
    }
}

static void judge_message(struct chat *c, const struct event *e, const struct op *recv)
{
    int64_t at = table_get(&c->sent_at, e->room, e->what, -1);
    struct sent *s = at >= 0 ? &c->sent[at] : NULL;
    int64_t *place = table_put(&c->place, e->room, e->what, e->offset);
    const char *wrong = NULL;
    if (s == NULL || s->op > recv || s->user != e->user) {
        wrong = "phantom";
    } else if (!s->may_exist) {
        wrong = "G1a";
    } else if (*place != e->offset) {
        wrong = "duplicate";
    } else if (s->offset >= 0 && s->offset != e->offset) {
        wrong = "wrong-offset";
    }
    if (s != NULL) {
        s->shown = true;
    }
    if (wrong != NULL) {
        report_anomaly(c->r, wrong, "{:room %lld :id %lld :offset %lld :first %lld :index %lld}",
                       (long long)e->room, (long long)e->what, (long long)e->offset,
                       (long long)*place, (long long)recv->index);
    }
}

static void learn_event(struct chat *c, const struct event *e, const struct op *recv)
{
    int64_t *at = table_put(&c->event_at, e->room, e->offset, -1);
    int64_t *highest = table_put(&c->highest, e->room, 0, -1);
    *highest = e->offset > *highest ? e->offset : *highest;
    if (e->kind == EVENT_MSG) {
        judge_message(c, e, recv);
    } else {
        judge_command(c, e, recv);
    }
    if (*at >= 0) {
        const struct event *known = &c->events[*at];
        if (known->kind != e->kind || known->what != e->what || known->user != e->user ||
            known->ms != e->ms || known->state != e->state) {
            report_anomaly(c->r, "inconsistent-offsets",
                           "{:room %lld :offset %lld :indexes [%lld %lld]}", (long long)e->room,
                           (long long)e->offset, (long long)known->index, (long long)e->index);
        }
        return;
    }
    c->events = memory_grow(c->events, c->n, &c->cap, sizeof(*c->events));
    c->shown[e->kind]++;
    *at = (int64_t)c->n;
    c->events[c->n++] = *e;
}

typedef void (*event_fn)(struct chat *c, const struct event *e, const struct op *recv);

static void each_shown(struct chat *c, const struct op *op, event_fn fn)
{
    int64_t room = edn_int(edn_get(op->value, "room"), -1);
    const struct edn *events = edn_get(op->value, "events");
    struct event e;
    for (const struct edn *x = events != NULL ? events->first : NULL; x != NULL; x = x->next) {
        if (take_event(x, room, op->index, &e)) {
            fn(c, &e, op);
        } else {
            report_anomaly(c->r, "malformed-event", "{:room %lld :index %lld}", (long long)room,
                           (long long)op->index);
        }
    }
}

static void judge_sends(struct chat *c)
{
    uint64_t acknowledged = 0, shown = 0;
    for (size_t i = 0; i < c->n_sent; i++) {
        const struct sent *s = &c->sent[i];
        acknowledged += s->acknowledged;
        shown += s->shown;
        if (s->acknowledged && !s->shown) {
            bool passed = s->offset >= 0 && s->offset <= table_get(&c->highest, s->room, 0, -1);
            report_anomaly(c->r, passed ? "lost-message" : "unseen",
                           "{:room %lld :id %lld :offset %lld :index %lld}", (long long)s->room,
                           (long long)s->id, (long long)s->offset, (long long)s->op->index);
        }
    }
    report_figure(c->r,
                  ":said %zu, :acknowledged %llu, :shown %llu, :bans %llu, :unbans %llu, "
                  ":slow-modes %llu",
                  c->n_sent, (unsigned long long)acknowledged, (unsigned long long)shown,
                  (unsigned long long)c->shown[EVENT_BAN],
                  (unsigned long long)c->shown[EVENT_UNBAN],
                  (unsigned long long)c->shown[EVENT_SLOW]);
    if (c->shown[EVENT_MODE] + c->shown[EVENT_UNDO] > 0) {
        report_figure(c->r, ":modes %llu, :undos %llu", (unsigned long long)c->shown[EVENT_MODE],
                      (unsigned long long)c->shown[EVENT_UNDO]);
    }
}

static void judge_commands(struct chat *c)
{
    for (size_t i = 0; i < c->ops->n; i++) {
        const struct op *op = &c->ops->at[i];
        int64_t kind = op->type == HISTORY_OK ? kind_of(op) : -1;
        if (kind < 0) {
            continue;
        }
        int64_t room = edn_int(edn_get(op->value, "room"), -1);
        int64_t offset = edn_int(edn_get(op->value, "offset"), -1);
        int64_t at = table_get(&c->event_at, room, offset, -1);
        const struct event *e = at >= 0 ? &c->events[at] : NULL;
        const char *wrong = NULL;
        if (e == NULL) {
            wrong = offset <= table_get(&c->highest, room, 0, -1) ? "lost-command" : "unseen";
        } else if ((int64_t)e->kind != kind ||
                   (kind >= EVENT_SLOW ? e->what : e->user) != subject_of(op, kind)) {
            wrong = "wrong-offset";
        }
        if (wrong != NULL) {
            report_anomaly(c->r, wrong, "{:room %lld :%s %lld :offset %lld :index %lld}",
                           (long long)room, kinds[kind], (long long)subject_of(op, kind),
                           (long long)offset, (long long)op->index);
        }
    }
}

/* Counts refusals by reason, to show whether the rules were exercised. */
static void count_refusals(struct chat *c)
{
    uint64_t banned = 0, slow = 0, fast = 0;
    for (size_t i = 0; i < c->ops->n; i++) {
        const struct op *op = &c->ops->at[i];
        if (op_is(op, HISTORY_FAIL, "say")) {
            const struct edn *why = edn_get(op->value, "refused");
            banned += edn_is(why, "banned");
            slow += edn_is(why, "slow_mode");
            fast += edn_is(why, "rate_limited");
        }
    }
    report_figure(c->r, ":refused {:banned %llu, :slow %llu, :rate %llu}",
                  (unsigned long long)banned, (unsigned long long)slow, (unsigned long long)fast);
}

/* --- In room order --- */

static int compare_events(const void *a, const void *b)
{
    const struct event *x = a, *y = b;
    if (x->room != y->room) {
        return x->room < y->room ? -1 : 1;
    }
    return x->offset < y->offset ? -1 : x->offset > y->offset;
}

/* Per user and room: offset and end of the ban, time of the last message, whether exempt. */
enum { BANNED, UNTIL, LAST, EXEMPT, KEPT };

static int64_t *kept(struct chat *c, const struct event *e, int64_t what, int64_t otherwise)
{
    return table_put(&c->user,
                     table_key(e->room, UINT64_C(1) << 32, table_key(e->user, KEPT, KEPT + what)),
                     0, otherwise);
}

struct settings {
    int64_t slow_ms;
    unsigned modes; /* a bit for each */
};

static void judge_rule(struct chat *c, const struct event *e, const struct settings *s)
{
    int64_t slow_ms = s->slow_ms;
    int64_t ban = *kept(c, e, BANNED, -1), until = *kept(c, e, UNTIL, 0);
    int64_t last = *kept(c, e, LAST, INT64_MIN / 2);
    if (ban >= 0 && (until == 0 || e->ms < until)) {
        report_anomaly(c->r, "banned-message",
                       "{:room %lld :user %lld :offset %lld :banned-at %lld :index %lld}",
                       (long long)e->room, (long long)e->user, (long long)e->offset, (long long)ban,
                       (long long)e->index);
    }
    if (e->ms - last < slow_ms && *kept(c, e, EXEMPT, 0) == 0) {
        report_anomaly(c->r, "too-fast",
                       "{:room %lld :user %lld :offset %lld :after-ms %lld :slow-ms %lld}",
                       (long long)e->room, (long long)e->user, (long long)e->offset,
                       (long long)(e->ms - last), (long long)slow_ms);
    }
    if ((s->modes > 1 || (s->modes == 1 && e->what % 2 == 0)) && *kept(c, e, EXEMPT, 0) == 0) {
        report_anomaly(c->r, "mode-ignored", "{:room %lld :offset %lld :modes %u}",
                       (long long)e->room, (long long)e->offset, s->modes);
    }
    *kept(c, e, LAST, 0) = e->ms;
}

static unsigned mode_bit(const struct event *e)
{
    return 1u << (e->what / 2 & 7);
}

static void apply(struct chat *c, const struct event *e, struct settings *s)
{
    if (e->kind == EVENT_SLOW) {
        s->slow_ms = e->what * 1000;
        c->slow_most_s = e->what > c->slow_most_s ? e->what : c->slow_most_s;
        *kept(c, e, EXEMPT, 0) = 1;
    } else if (e->kind == EVENT_MODE) {
        s->modes = e->what % 2 != 0 ? s->modes | mode_bit(e) : s->modes & ~mode_bit(e);
        *kept(c, e, EXEMPT, 0) = 1;
    } else if (e->kind == EVENT_UNBAN) {
        *kept(c, e, BANNED, 0) = -1;
    } else if (e->kind == EVENT_BAN) { /* it never shortens another one */
        int64_t until = *kept(c, e, BANNED, -1) >= 0 ? *kept(c, e, UNTIL, 0) : e->what;
        *kept(c, e, BANNED, 0) = e->offset;
        *kept(c, e, UNTIL, 0) = until == 0 || (e->what != 0 && until > e->what) ? until : e->what;
    }
}

/* Applies the room's commands again, from `first` on, without those that are undone. */
static void judge_undo(struct chat *c, struct event *first, const struct event *undo,
                       struct settings *s)
{
    const struct event *target = NULL;
    *s = (struct settings){0};
    for (struct event *e = first; e < undo; e++) {
        target = e->offset == undo->what ? e : target;
        e->undone |= e == target;
        *kept(c, e, BANNED, 0) = -1;
    }
    for (const struct event *e = first; e < undo; e++) {
        if (!e->undone) {
            apply(c, e, s);
        }
    }
    if (target == NULL) {
        return; /* reported as lost-command */
    }
    int64_t until = *kept(c, target, UNTIL, 0);
    int64_t state = target->kind == EVENT_SLOW ? s->slow_ms / 1000
                    : target->kind == EVENT_MODE
                        ? (s->modes & mode_bit(target)) != 0
                        : *kept(c, target, BANNED, -1) >= 0 && (until == 0 || until > undo->ms);
    if (state != undo->state) {
        report_anomaly(c->r, "undo-lost", "{:room %lld :offset %lld :expected %lld}",
                       (long long)undo->room, (long long)undo->offset, (long long)state);
    }
}

static void judge_rules(struct chat *c)
{
    struct settings settings = {0};
    struct event *first = c->events;
    for (size_t i = 0; i < c->n; i++) {
        struct event *e = &c->events[i];
        if (e->room != first->room) {
            first = e;
            settings = (struct settings){0};
        }
        *table_put(&c->rank, e->room, e->offset, 0) = e - first;
        if (e->kind == EVENT_MSG) {
            judge_rule(c, e, &settings);
        } else if (e->kind == EVENT_UNDO) {
            judge_undo(c, first, e, &settings);
        } else {
            apply(c, e, &settings);
        }
    }
}

static void judge_step(struct chat *c, const struct event *e, const struct op *recv)
{
    int64_t rank = table_get(&c->rank, e->room, e->offset, -1);
    int64_t *position = table_put(&c->position, recv->process, e->room, -1);
    bool skipped = rank > *position + 1, back = rank <= *position;
    if (*position >= 0 && (skipped || back)) {
        report_anomaly(c->r, skipped ? "recv-skip" : "nonmonotonic-recv",
                       "{:process %lld :room %lld :offset %lld :by %lld :index %lld}",
                       (long long)recv->process, (long long)e->room, (long long)e->offset,
                       (long long)(rank - *position), (long long)recv->index);
    }
    *position = rank;
}

static void judge_listeners(struct chat *c)
{
    for (size_t i = 0; i < c->ops->n; i++) {
        const struct op *op = &c->ops->at[i];
        if (op_is(op, HISTORY_OK, "join")) {
            *table_put(&c->position, op->process, edn_int(edn_get(op->value, "room"), -1), -1) = -1;
        } else if (op_is(op, HISTORY_OK, "recv")) {
            each_shown(c, op, judge_step);
        }
    }
}

/* --- Refused for too long --- */

static int64_t limit_ns(const struct chat *c, const struct op *refused)
{
    const struct edn *why = edn_get(refused->value, "refused");
    if (edn_is(why, "rate_limited")) {
        return 2 * RATE_WAIT_NS;
    }
    return edn_is(why, "slow_mode") ? 2 * (c->slow_most_s * 1000000000 + RATE_WAIT_NS) : INT64_MAX;
}

/* A send whose outcome was open, or may still be accepted later, doesn't count as silence. */
static void judge_silence(struct chat *c)
{
    enum { OPEN, SINCE };
    for (size_t i = 0; i < c->ops->n; i++) {
        const struct op *op = &c->ops->at[i];
        if (!edn_is(op->f, "say") || op->other == NULL) {
            continue;
        }
        int64_t room = edn_int(edn_get(op->value, "room"), -1);
        int64_t user = edn_int(edn_get(op->value, "user"), -1);
        int64_t *open = table_put(&c->silent, room * 2 + OPEN, user, 0);
        if (op->type == HISTORY_INVOKE) {
            *open += op_failed(op) ? 0 : 1;
            continue;
        }
        *open -= op->type == HISTORY_OK;
        bool quiet = *open == 0;
        int64_t *since = table_put(&c->silent, room * 2 + SINCE, user, INT64_MIN / 4);
        int64_t silent_ns = op->other->time_ns - *since;
        if (op->type == HISTORY_OK) {
            *since = op->time_ns;
        } else if (op->type == HISTORY_FAIL && quiet && silent_ns > limit_ns(c, op)) {
            report_anomaly(c->r, "kept-silent", "{:room %lld :user %lld :for-ms %lld :index %lld}",
                           (long long)room, (long long)user, (long long)(silent_ns / 1000000),
                           (long long)op->index);
        }
    }
}

static void judge_logouts(struct chat *c)
{
    uint64_t n = 0;
    for (size_t i = 0; i < c->ops->n; i++) {
        const struct op *op = &c->ops->at[i];
        int64_t user = edn_int(edn_get(op->value, "user"), -1);
        int64_t token = edn_int(edn_get(op->value, "token"), -1);
        if (token < 0 || op->type != HISTORY_OK) {
            continue;
        }
        if (edn_is(op->f, "logout")) {
            *table_put(&c->ended, user, token, op->time_ns) = op->time_ns;
            n++;
            continue;
        }
        int64_t ended_ns = table_get(&c->ended, user, token, INT64_MAX - LOGOUT_NS);
        if (op->other->time_ns > ended_ns + LOGOUT_NS) {
            report_anomaly(c->r, "said-after-logout", "{:user %lld :token %lld :index %lld}",
                           (long long)user, (long long)token, (long long)op->index);
        }
    }
    if (n > 0) {
        report_figure(c->r, ":log-outs %llu", (unsigned long long)n);
    }
}

void check_chat(const struct ops *ops, struct report *r)
{
    struct chat c = {.ops = ops, .r = r, .sent = calloc(ops->n + 1, sizeof(struct sent))};
    struct table *tables[] = {&c.sent_at,  &c.place, &c.event_at, &c.highest, &c.rank,
                              &c.position, &c.user,  &c.command,  &c.silent,  &c.ended};
    if (c.sent == NULL) {
        r->unknown = "no memory";
        return;
    }
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        table_open(tables[i]);
    }
    collect_sends(&c);
    take_commands(&c);
    for (size_t i = 0; i < ops->n; i++) {
        if (op_is(&ops->at[i], HISTORY_OK, "recv")) {
            each_shown(&c, &ops->at[i], learn_event);
        }
    }
    judge_sends(&c);
    judge_commands(&c);
    count_refusals(&c);
    if (c.n > 0) {
        qsort(c.events, c.n, sizeof(*c.events), compare_events);
    }
    judge_rules(&c);
    judge_listeners(&c);
    judge_silence(&c);
    judge_logouts(&c);
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        table_close(tables[i]);
    }
    free(c.sent);
    free(c.events);
}
