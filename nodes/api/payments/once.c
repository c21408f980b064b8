/* What is paid once: months for others, and tips. Gifts to the room are one entry for each person;
 * a repeated webhook event books those that are missing. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/payments/payments.h"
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
    char people[PAYMENTS_GIFTS_MAX][NAME_LEN_MAX + 1];
    uint32_t n;
    char owner[NAME_LEN_MAX + 1]; /* gets none */
    bool subscribers;             /* the second choice */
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

/* --- Records --- */

static void gift_key(const char *key, uint32_t index, char ret_key[LEDGER_KEY_MAX + 1])
{
    (void)snprintf(ret_key, LEDGER_KEY_MAX + 1, "%.*s#%u", LEDGER_KEY_MAX - 8, key, index % 1000);
}

static void book_gift(struct api_request *req, const struct payment_order *o, const char *user,
                      const char *key)
{
    const struct payment p = {.channel = o->channel,
                              .user = user,
                              .by = o->user,
                              .anonymous = o->anonymous,
                              .key = key,
                              .plan = "",
                              .currency = o->currency,
                              .tier = o->tier,
                              .months = 1,
                              .minor = o->minor};
    payments_book(req, &p);
}

void payments_once(struct api_request *req, const struct payment_order *o)
{
    struct gifts gifts = {.req = req, .order = *o};
    char key[LEDGER_KEY_MAX + 1];
    if (o->kind == PAYMENT_TIP) {
        payments_tip(req, o);
    } else if (o->to[0] != '\0') {
        book_gift(req, o, o->to, o->key);
    } else {
        choose_people(&gifts);
        for (uint32_t i = 0; i < o->count; i++) {
            gift_key(o->key, i, key);
            book_gift(req, o, gifts.people[i], key);
        }
    }
}

static int refund_one(struct api_request *req, const char *channel, const char *of, const char *key,
                      const struct refund *refund)
{
    int rc = payments_refund(req, channel, of, key, refund, ACCEPT(DUPLICATE) | ACCEPT(EXISTS));
    return rc == WEIR_EEXISTS ? 0 : rc;
}

/* A part of the money takes back the first gifts. */
static void refund_gifts(struct api_request *req, const struct payment_order *o, const char *key,
                         const struct refund *refund)
{
    char own_key[LEDGER_KEY_MAX + 1], of[LEDGER_KEY_MAX + 1];
    struct refund rest = *refund;
    for (uint32_t i = 0; i < o->count && (refund->total_minor == 0 || rest.total_minor > 0); i++) {
        gift_key(key, i, own_key);
        gift_key(o->key, i, of);
        int rc = refund_one(req, o->channel, of, own_key, &rest);
        bool refunded_before =
            rc == WEIR_ENOTFOUND && refund->reverses && i + 1 < o->count; /* the chargeback */
        if (!refunded_before && !api_check(req, rc, "gifts")) {
            return;
        }
        rest.total_minor -= refund->total_minor > 0 ? o->minor : 0;
    }
}

void payments_once_refund(struct api_request *req, const struct payment_order *o, const char *key,
                          const struct refund *refund)
{
    if (o->kind == PAYMENT_GIFT && o->to[0] == '\0') {
        refund_gifts(req, o, key, refund);
    } else {
        (void)api_check(req, refund_one(req, o->channel, o->key, key, refund), "payment to refund");
    }
}
