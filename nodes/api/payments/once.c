/* What is paid once: months for others, and tips. Gifts to the room are one entry for each person;
 * a repeated webhook event books those that are missing. */
#include <stdio.h>
#include <string.h>

#include "nodes/api/payments/payments.h"
#include "nodes/api/shared_bans.h"
#include "nodes/runtime/json/build.h"
#include "proto/chat.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/chat/chat.h"

#define SEARCHED    1000 /* newest events of the room */
#define WRITERS_MAX 200  /* the newest of their authors */

/* --- Orders as text --- */

json_t *order_json(const struct payment_order *o)
{
    return JSON_OBJECT(JSON_INT("kind", o->kind), JSON_TEXT("channel", o->channel),
                       JSON_TEXT("user", o->user), JSON_TEXT("to", o->to), JSON_TEXT("key", o->key),
                       JSON_TEXT("currency", o->currency), JSON_TEXT("text", o->text),
                       JSON_INT("tier", o->tier), JSON_INT("count", o->count),
                       JSON_INT("minor", o->minor), JSON_FLAG("anonymous", o->anonymous),
                       JSON_TEXT("page", o->page));
}

bool order_take(const json_t *json, struct payment_order *o)
{
    const char *channel, *user, *to, *key, *currency, *text, *page = "";
    int kind, tier, count, minor, anonymous;
    if (json_unpack((json_t *)(uintptr_t)json,
                    "{s:i, s:s, s:s, s:s, s:s, s:s, s:s, s:i, s:i, s:i, s:b, s?s}", "kind", &kind,
                    "channel", &channel, "user", &user, "to", &to, "key", &key, "currency",
                    &currency, "text", &text, "tier", &tier, "count", &count, "minor", &minor,
                    "anonymous", &anonymous, "page", &page) != 0 ||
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
    (void)snprintf(o->page, sizeof(o->page), "%s", page);
    return true;
}

/* --- Gifts to the room --- */

struct room {
    const struct api_request *req;
    const char *channel, *giver;
    char owner[NAME_LEN_MAX + 1]; /* gets none */
    char writers[WRITERS_MAX][NAME_LEN_MAX + 1];
    uint32_t n_writers;
    const char *chosen[PAYMENTS_GIFTS_MAX];
    uint32_t n_chosen;
};

static int add_writer(void *data, const struct chat_item *item)
{
    struct room *r = data;
    const Weir__ChatRecord *m = item->record;
    if (m->body_case != WEIR__CHAT_RECORD__BODY_MESSAGE || item->deleted_by != NULL) {
        return 0;
    }
    const char *user = m->message->user;
    bool is_known = strcmp(user, r->giver) == 0 || strcmp(user, r->owner) == 0;
    for (uint32_t i = 0; i < r->n_writers && !is_known; i++) {
        is_known = strcmp(r->writers[i], user) == 0;
    }
    if (!is_known) {
        (void)snprintf(r->writers[r->n_writers++], sizeof(r->writers[0]), "%s", user);
    }
    return r->n_writers == WRITERS_MAX;
}

static bool subscribes(const struct room *r, const char *user)
{
    struct ledger_sub sub;
    return ledger_sub_of(r->req->views, r->channel, user, &sub) == 0 &&
           sub.expires_ms > api_now_ms(r->req);
}

static bool can_receive(const struct room *r, const char *user)
{
    const struct gate_request request = {r->req->node->env, r->req->views, r->channel, user,
                                         shared_bans_list_of(r->req, user)};
    struct gate_answer answer;
    return gate_check(&request, GATE_PURCHASE, "", &answer) == 0 && answer.verdict == VERDICT_OK;
}

static void choose_among(struct room *r, bool subscribers, uint32_t wanted)
{
    for (uint32_t i = 0; i < r->n_writers && r->n_chosen < wanted; i++) {
        if (subscribes(r, r->writers[i]) == subscribers && can_receive(r, r->writers[i])) {
            r->chosen[r->n_chosen++] = r->writers[i];
        }
    }
}

static void find_writers(struct room *r)
{
    struct account_channel channel;
    if (accounts_channel(r->req->views, r->channel, &channel) == 0) {
        memcpy(r->owner, channel.owner, sizeof(r->owner));
    }
    (void)chat_before(r->req->views, r->channel, INT64_MAX, SEARCHED, add_writer, r);
}

/* Those who wrote last and have no subscription; then those who have one, and get a month more. */
static void choose_people(struct room *r, uint32_t wanted)
{
    find_writers(r);
    choose_among(r, false, wanted);
    choose_among(r, true, wanted);
}

uint32_t payments_room(const struct api_request *req, const char *channel, const char *user)
{
    struct room room = {.req = req, .channel = channel, .giver = user};
    choose_people(&room, PAYMENTS_GIFTS_MAX);
    return room.n_chosen;
}

json_t *payments_room_writers(const struct api_request *req, const char *channel, const char *user)
{
    struct room room = {.req = req, .channel = channel, .giver = user};
    json_t *names = json_array();
    find_writers(&room);
    for (uint32_t i = 0; i < room.n_writers; i++) {
        if (json_array_append_new(names, json_string(room.writers[i])) != 0) {
            json_decref(names);
            return NULL;
        }
    }
    return names;
}

/* --- Records --- */

static bool is_for_room(const struct payment_order *o)
{
    return o->kind == PAYMENT_GIFT && o->to[0] == '\0';
}

void order_entry_key(const struct payment_order *o, const char *key, uint32_t index,
                     char ret_key[LEDGER_KEY_MAX + 1])
{
    if (is_for_room(o)) {
        (void)snprintf(ret_key, LEDGER_KEY_MAX + 1, "%.*s#%u", LEDGER_KEY_MAX - 8, key,
                       index % 1000);
    } else {
        (void)snprintf(ret_key, LEDGER_KEY_MAX + 1, "%s", key);
    }
}

static void start_gift(struct api_request *req, const struct payment_order *o, const char *user,
                       uint32_t index)
{
    char key[LEDGER_KEY_MAX + 1];
    uint32_t odd_tax = index < o->tax_minor % o->count ? 1 : 0;
    order_entry_key(o, o->key, index, key);
    const struct payment p = {.channel = o->channel,
                              .user = user,
                              .by = o->user,
                              .anonymous = o->anonymous,
                              .key = key,
                              .plan = "",
                              .currency = o->currency,
                              .tier = o->tier,
                              .months = 1,
                              .count = is_for_room(o) ? o->count : 0,
                              .index = index,
                              .minor = o->minor,
                              .tax_minor = o->tax_minor / o->count + odd_tax,
                              .is_trial = o->is_trial};
    payments_start_book(req, &p);
}

/* Months that nobody can get since the order are the giver's. */
static bool give_to_room(struct api_request *req, const struct payment_order *o)
{
    if (shared_bans_are_away(req->node, o->channel) &&
        !shared_bans_ask_about(req, o->channel, payments_room_writers(req, o->channel, o->user))) {
        return false;
    }
    struct room room = {.req = req, .channel = o->channel, .giver = o->user};
    choose_people(&room, o->count);
    for (uint32_t i = 0; i < o->count; i++) {
        start_gift(req, o, i < room.n_chosen ? room.chosen[i] : o->user, i);
    }
    return api_await(req, "records");
}

bool payments_once(struct api_request *req, const struct payment_order *o)
{
    if (o->kind == PAYMENT_TIP) {
        return payments_tip(req, o);
    }
    if (is_for_room(o)) {
        return give_to_room(req, o);
    }
    bool is_deleted = accounts_user_state(req->views, o->to) == ACCOUNT_CLOSED;
    start_gift(req, o, is_deleted ? o->user : o->to, 0);
    return api_await(req, "record");
}
