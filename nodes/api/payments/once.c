/* What is paid once: months for others, and tips. Gifts to the room are one entry for each person,
 * one after the other; a repeated report continues where the first one stopped. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/payments/payments.h"
#include "nodes/api/record.h"
#include "proto/chat.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/chat/chat.h"

#define SEARCHED 1000 /* newest events of the room */

/* --- Orders as text --- */

json_t *order_json(const struct payment_order *o)
{
    return json_pack("{s:i, s:s, s:s, s:s, s:s, s:s, s:s, s:i, s:i, s:i, s:b}", "kind",
                     (int)o->kind, "channel", o->channel, "user", o->user, "to", o->to, "key",
                     o->key, "currency", o->currency, "text", o->text, "tier", (int)o->tier,
                     "count", (int)o->count, "minor", (int)o->minor, "anonymous", o->anonymous);
}

bool order_take(const json_t *json, struct payment_order *o)
{
    const char *channel, *user, *to, *key, *currency, *text;
    int kind, tier, count, minor, anonymous;
    if (json_unpack((json_t *)(uintptr_t)json,
                    "{s:i, s:s, s:s, s:s, s:s, s:s, s:s, s:i, s:i, s:i, s:b}", "kind", &kind,
                    "channel", &channel, "user", &user, "to", &to, "key", &key, "currency",
                    &currency, "text", &text, "tier", &tier, "count", &count, "minor", &minor,
                    "anonymous", &anonymous) != 0 ||
        count < 1 || count > PAYMENTS_GIFTS_MAX) {
        return false;
    }
    *o = (struct payment_order){.kind = (enum payment_kind)kind,
                                .tier = (uint32_t)tier,
                                .count = (uint32_t)count,
                                .minor = (uint32_t)minor,
                                .anonymous = anonymous != 0};
    (void)snprintf(o->channel, sizeof(o->channel), "%s", channel);
    (void)snprintf(o->user, sizeof(o->user), "%s", user);
    (void)snprintf(o->to, sizeof(o->to), "%s", to);
    (void)snprintf(o->key, sizeof(o->key), "%s", key);
    (void)snprintf(o->currency, sizeof(o->currency), "%s", currency);
    (void)snprintf(o->text, sizeof(o->text), "%s", text);
    return true;
}

/* --- Gifts to the room --- */

struct gifts {
    struct api_request *req;
    struct payment_order order;
    struct refund refund; /* without a reason: they are booked */
    void (*done)(struct api_request *req, enum verdict verdict);
    char people[PAYMENTS_GIFTS_MAX][NAME_LEN_MAX + 1];
    uint32_t n, i;
    char owner[NAME_LEN_MAX + 1]; /* gets none */
    bool subscribers;             /* the second choice */
    char key[LEDGER_KEY_MAX + 1], of[LEDGER_KEY_MAX + 1];
};

static bool is_chosen(const struct gifts *g, const char *user)
{
    for (uint32_t i = 0; i < g->n; i++) {
        if (strcmp(g->people[i], user) == 0) {
            return true;
        }
    }
    return strcmp(g->order.user, user) == 0 || strcmp(g->owner, user) == 0;
}

static int choose(void *data, const struct chat_item *item)
{
    struct gifts *g = data;
    const Weir__ChatRecord *m = item->record;
    struct ledger_sub sub;
    if (g->n == g->order.count) {
        return 1;
    }
    if (m->body_case != WEIR__CHAT_RECORD__BODY_MESSAGE || item->deleted_by != NULL ||
        is_chosen(g, m->message->user)) {
        return 0;
    }
    struct api *api = g->req->api;
    bool runs = ledger_sub_of(api->node->views, g->order.channel, m->message->user, &sub) == 0 &&
                sub.expires_ms > env_wall_ms(api->node->env);
    if (runs == g->subscribers) {
        (void)snprintf(g->people[g->n++], sizeof(g->people[0]), "%s", m->message->user);
    }
    return 0;
}

/* Those who wrote last and have no subscription; then those who have one, and get a month more.
 * Months that are left are the giver's. */
static void choose_people(struct gifts *g)
{
    struct views *views = g->req->api->node->views;
    struct account_channel channel;
    if (accounts_channel(views, g->order.channel, &channel) == 0) {
        memcpy(g->owner, channel.owner, sizeof(g->owner));
    }
    for (unsigned turn = 0; turn < 2; turn++) {
        g->subscribers = turn == 1;
        (void)chat_before(views, g->order.channel, INT64_MAX, SEARCHED, choose, g);
    }
    while (g->n < g->order.count) {
        memcpy(g->people[g->n++], g->order.user, sizeof(g->people[0]));
    }
}

static int count_writer(void *data, const struct chat_item *item)
{
    struct gifts *g = data;
    const Weir__ChatRecord *m = item->record;
    if (m->body_case == WEIR__CHAT_RECORD__BODY_MESSAGE && !is_chosen(g, m->message->user)) {
        (void)snprintf(g->people[g->n++], sizeof(g->people[0]), "%s", m->message->user);
    }
    return g->n == PAYMENTS_GIFTS_MAX;
}

uint32_t payments_room(struct views *views, const char *channel, const char *user)
{
    struct account_channel ch;
    struct gifts g = {0};
    (void)snprintf(g.order.user, sizeof(g.order.user), "%s", user);
    if (accounts_channel(views, channel, &ch) == 0) {
        memcpy(g.owner, ch.owner, sizeof(g.owner));
    }
    (void)chat_before(views, channel, INT64_MAX, SEARCHED, count_writer, &g);
    return g.n;
}

static void next_gift(struct gifts *g);

static void end_gifts(struct gifts *g, int status, enum verdict verdict)
{
    struct api_request *req = g->req;
    if (status != 0) {
        api_failed(req->ex, status, "gifts");
    } else {
        g->done(req, verdict);
    }
    api_request_free(req);
    free(g);
}

static void on_gift(void *data, int status, enum verdict verdict)
{
    struct gifts *g = data;
    bool good = status == 0 && (verdict == VERDICT_OK || verdict == VERDICT_DUPLICATE ||
                                verdict == VERDICT_EXISTS);
    if (!good || ++g->i == g->order.count) {
        end_gifts(g, status, verdict);
    } else {
        next_gift(g);
    }
}

static void next_gift(struct gifts *g)
{
    struct api *api = g->req->api;
    const struct payment_order *o = &g->order;
    struct payment_record x;
    int rc = 0;
    (void)snprintf(g->key, sizeof(g->key), "%.*s#%u", LEDGER_KEY_MAX - 8,
                   g->refund.reason != NULL ? g->req->key : o->key, g->i);
    if (g->refund.reason != NULL) {
        (void)snprintf(g->of, sizeof(g->of), "%.*s#%u", LEDGER_KEY_MAX - 8, o->key, g->i);
        /* A part of the money takes back the first gifts. */
        struct refund one = g->refund;
        one.total_minor -= one.total_minor > 0 ? (int64_t)g->i * o->minor : 0;
        rc = g->refund.total_minor > 0 && one.total_minor <= 0
                 ? WEIR_EEXISTS
                 : refund_make(&x, api->node->views, o->channel, g->of, g->key, &one);
        if (rc == WEIR_ENOTFOUND && one.reverses && g->i + 1 < o->count) {
            rc = WEIR_EEXISTS; /* it was refunded before the chargeback */
        }
    } else {
        const struct payment p = {.channel = o->channel,
                                  .user = g->people[g->i],
                                  .by = o->user,
                                  .anonymous = o->anonymous,
                                  .key = g->key,
                                  .plan = "",
                                  .currency = o->currency,
                                  .tier = o->tier,
                                  .months = 1,
                                  .minor = o->minor};
        payment_make(&x, api->payments, &p);
    }
    rc = rc == 0 ? api_record(api, VIEW_LEDGER, o->channel, &x.r.base, on_gift, g) : rc;
    if (rc == WEIR_EEXISTS) {
        on_gift(g, 0, VERDICT_EXISTS);
    } else if (rc != 0) {
        end_gifts(g, rc, VERDICT_OK);
    }
}

static void begin_gifts(struct api_request *req, const struct payment_order *o,
                        const struct refund *refund,
                        void (*done)(struct api_request *req, enum verdict verdict))
{
    struct gifts *g = calloc(1, sizeof(*g));
    if (g == NULL) {
        api_failed(req->ex, WEIR_ENOMEM, "gifts");
        api_request_free(req);
        return;
    }
    g->req = req;
    g->order = *o;
    g->done = done;
    api_request_watch(req);
    if (refund == NULL) {
        choose_people(g);
    } else {
        g->refund = *refund;
    }
    next_gift(g);
}

/* --- All of them --- */

void payments_once(struct api_request *req, const struct payment_order *o,
                   void (*done)(struct api_request *req, enum verdict verdict))
{
    const struct payment p = {.channel = o->channel,
                              .user = o->to,
                              .by = o->user,
                              .anonymous = o->anonymous,
                              .key = o->key,
                              .plan = "",
                              .currency = o->currency,
                              .tier = o->tier,
                              .months = 1,
                              .minor = o->minor};
    if (!payments_may_book(req, o->channel)) {
        return;
    }
    if (o->kind == PAYMENT_TIP) {
        payments_tip(req, o, done);
    } else if (o->to[0] != '\0') {
        payments_book(req, &p, done);
    } else {
        begin_gifts(req, o, NULL, done);
    }
}

void payments_once_refund(struct api_request *req, const struct payment_order *o,
                          const struct refund *refund,
                          void (*done)(struct api_request *req, enum verdict verdict))
{
    if (o->kind == PAYMENT_GIFT && o->to[0] == '\0') {
        begin_gifts(req, o, refund, done);
    } else {
        (void)snprintf(req->of, sizeof(req->of), "%s", o->key);
        payments_refund(req, refund, done);
    }
}
