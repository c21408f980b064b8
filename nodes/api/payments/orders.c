/* Purchases, and a user's own subscriptions. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/field_error.h"
#include "nodes/api/homes.h"
#include "nodes/api/limits.h"
#include "nodes/api/owned_list.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/payments/purchase.h"
#include "nodes/api/shared_bans.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/subscriptions.h"

#define TIP_MIN   100
#define ID_DIGITS 16 /* of a recording or clip */

/* NULL: it was answered. */
static const struct payment_provider *provider_of(struct api_request *req)
{
    if (req->api->payments == NULL) {
        api_error(req, 404, "not_found", "nothing is sold on this site");
        return NULL;
    }
    return req->api->payments->provider;
}

/* A plan of a trial with another provider or key: nothing renews it. */
static bool is_left_from_trial(const struct payments *p, const struct ledger_plan *plan)
{
    return payments_is_trial(plan->id) && (p == NULL || payments_plan_name(p, plan->id) == NULL);
}

/* --- Buying --- */

/* Only these pages of the channel, so that no purchase leads to another site. */
static void parse_page(struct api_request *req, struct payment_order *o)
{
    static const char *const kinds[] = {"vod/", "clip/"};
    const char *page = api_text(req, "page");
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        size_t n = strlen(kinds[i]);
        if (strncmp(page, kinds[i], n) == 0 && strlen(page + n) == ID_DIGITS &&
            strspn(page + n, "0123456789abcdef") == ID_DIGITS) {
            (void)snprintf(o->page, sizeof(o->page), "/%s", page);
            return;
        }
    }
    if (page[0] != '\0') {
        API_MALFORMED(req, "page", "vod/ID or clip/ID was expected");
    }
}

/* The channel, the payer and the key, which subscriptions and tips share. False: it was
 * answered. */
static bool parse_order(struct api_request *req, struct payment_order *o)
{
    if (provider_of(req) == NULL) {
        return false;
    }
    struct prices prices;
    policy_prices(req->node, &prices);
    const char *currency = api_text_or(req, "currency", prices.items[0].currency),
               *key = api_text(req, "key");
    size_t n = strlen(key);
    o->anonymous = api_flag(req, "anonymous", false);
    if (strspn(key, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-") != n) {
        API_MALFORMED(req, "key", "random letters and digits were expected");
    } else if (prices_find(&prices, currency) == NULL) {
        API_MALFORMED(req, "currency", "nothing is sold in it");
    }
    parse_page(req, o);
    if (!api_find_channel(req, NULL)) {
        return false;
    }
    memcpy(o->currency, currency, sizeof(o->currency));
    memcpy(o->key, key, n + 1);
    memcpy(o->channel, req->name, sizeof(o->channel));
    memcpy(o->user, req->who.user, sizeof(o->user));
    return true;
}

/* A second plan would be charged besides the first one. */
static bool is_subscribed(struct api_request *req)
{
    struct ledger_plan plan;
    return ledger_plan_of(req->views, req->name, req->who.user, &plan) == 0 &&
           payments_plan_name(req->api->payments, plan.id) != NULL &&
           ledger_plan_runs(&plan, api_now_ms(req));
}

/* False: it was answered. */
static bool can_receive(struct api_request *req, const char *user)
{
    const struct gate_request request = {req->node->env, req->views, req->name, user,
                                         shared_bans_list_of(req, user)};
    struct gate_answer answer;
    if (api_check(req, gate_check(&request, GATE_PURCHASE, "", &answer), "to") &&
        answer.verdict != VERDICT_OK) {
        api_field_error(req, "to", 409, "to", "This user can't get a subscription here.");
    }
    return !req->answered;
}

static bool ask_bans_of_recipients(struct api_request *req)
{
    char to[NAME_LEN_MAX + 1];
    if (!shared_bans_are_away(req->node, req->name)) {
        return true;
    }
    api_name_parse(api_text(req, "to"), to);
    json_t *recipients = api_number(req, "count", 0) > 0
                             ? payments_room_writers(req, req->name, req->who.user)
                             : JSON_LIST(JSON_TEXT(NULL, to));
    return shared_bans_ask_about(req, req->name, recipients);
}

static void post_subscribe(struct api_request *req)
{
    struct payment_order o = {0};
    if (!ask_bans_of_recipients(req) || !parse_order(req, &o)) {
        return;
    }
    const char *to = api_text(req, "to");
    uint32_t room = api_number(req, "count", 0);
    uint32_t people = room > 0 ? payments_room(req, o.channel, o.user) : 0;
    api_name_parse(to, o.to);
    o.tier = api_number(req, "tier", 1);
    o.minor = payments_price(req->node, o.channel, o.tier, o.currency);
    o.kind = to[0] != '\0' || room > 0 ? PAYMENT_GIFT : PAYMENT_SUB;
    o.count = MAX(room, 1);
    (void)api_check_limits(req, "count");
    if (o.minor == 0) {
        API_MALFORMED(req, "tier", "it is not sold");
    } else if (to[0] != '\0' && room > 0) {
        API_MALFORMED(req, "count", "it excludes `to`");
    } else if (to[0] != '\0' && accounts_user(req->views, o.to, &req->user) != 0) {
        api_field_error(req, "to", 404, "to", "There is no user with this name.");
    } else if (room > people) {
        api_field_error(req, "count", 409, "room", "Only %u people here can get a gift now.",
                        people);
    } else if (o.kind == PAYMENT_SUB && is_subscribed(req)) {
        api_error(req, 409, "subscribed",
                  "You subscribe to this channel. Change the tier in your account.");
    }
    if (api_gate(req, GATE_PURCHASE, "") && (o.to[0] == '\0' || can_receive(req, o.to))) {
        req->api->payments->provider->buy(req, &o);
    }
}

static void post_tip(struct api_request *req)
{
    struct payment_order o = {.kind = PAYMENT_TIP, .count = 1};
    if (!parse_order(req, &o)) {
        return;
    }
    const char *text = api_text(req, "text");
    o.minor = api_number(req, "minor", 0);
    if (!api_is_within_limits(req, "minor")) {
        api_refuse(req, "minor", "amount", "Choose an amount from %s.",
                   payments_digits(o.currency) == 0 ? "100 to 100,000,000" : "1 to 1,000,000");
    } else if (o.minor % payments_step(o.currency) != 0) {
        api_refuse(req, "minor", "amount", "Choose a whole amount.");
    } else if (!api_is_within_limits(req, "text")) {
        api_refuse(req, "text", "too_big", "The text is too long.");
    }
    if (!req->answered) {
        api_one_line(text, o.text);
    }
    if (api_gate(req, GATE_MESSAGE, o.text)) {
        req->api->payments->provider->buy(req, &o);
    }
}

/* --- The user's own subscriptions --- */

struct own_subs {
    const struct api_request *req;
    struct views *views;
    json_t *list;
    const struct payments *payments; /* may be NULL */
    int64_t now_ms;
};

/* What a change to this tier costs a month; 0: it is unknown. */
static uint32_t present_price(const struct own_subs *own, const char *channel,
                              const struct ledger_plan *plan, uint32_t tier)
{
    if (own->payments == NULL || plan->paid_tier == 0) {
        return 0;
    }
    return payments_price(own->req->node, channel, tier, ledger_currency_name(plan->currency));
}

/* A plan keeps its price until its tier is changed. NULL: it is unknown. */
static struct json_field price_field(const struct own_subs *own, const char *channel,
                                     const struct ledger_plan *plan)
{
    int64_t minor = plan->paid_minor;
    if (plan->tier != plan->paid_tier) {
        minor = present_price(own, channel, plan, plan->tier);
    }
    const char *currency = ledger_currency_name(plan->currency);
    return JSON_WHEN(minor != 0, JSON_TAKE("price", payments_amount_json(minor, currency)));
}

static json_t *change_prices_json(const struct own_subs *own, const char *channel,
                                  const struct ledger_plan *plan)
{
    json_t *list = json_array();
    for (uint32_t tier = 1; tier <= LEDGER_TIER_MAX; tier++) {
        list = json_with_element(list, json_integer(present_price(own, channel, plan, tier)));
    }
    return list;
}

/* In the order of their use. */
static json_t *tiers_json(const struct own_subs *own, const struct ledger_sub *s)
{
    int64_t until_ms[LEDGER_TIER_MAX];
    json_t *list = json_array();
    (void)ledger_sub_tiers(own->views, s, own->now_ms, until_ms);
    for (int tier = LEDGER_TIER_MAX; tier >= 1; tier--) {
        if (until_ms[tier - 1] != 0) {
            list = json_with_element(list, JSON_OBJECT(JSON_INT("tier", tier),
                                                       JSON_INT("until_ms", until_ms[tier - 1])));
        }
    }
    return list;
}

static int add_sub(void *data, const struct ledger_sub *stored)
{
    const struct own_subs *own = data;
    if (!api_covers(own->req, stored->channel)) {
        return 0;
    }
    const struct ledger_sub s = ledger_sub_at(own->views, stored, own->now_ms);
    struct ledger_plan plan = {0};
    int rc = ledger_plan_of(own->views, s.channel, s.user, &plan);
    bool is_plan = rc == 0 && plan.ended_ms == 0 && !is_left_from_trial(own->payments, &plan);
    return json_array_append_new(
        own->list,
        JSON_OBJECT(
            JSON_TEXT("channel", s.channel), JSON_INT("tier", s.tier), JSON_TEXT("by", s.by),
            JSON_INT("months_total", s.months_total), JSON_INT("started_ms", s.started_ms),
            JSON_INT("expires_ms", s.expires_ms), JSON_INT("paid_until_ms", plan.until_ms),
            JSON_FLAG("plan", is_plan), JSON_INT("plan_tier", plan.tier),
            JSON_FLAG("renews", is_plan && plan.renews),
            JSON_FLAG("paused", is_plan && plan.paused_ms != 0),
            JSON_FLAG("card", own->payments != NULL && own->payments->provider->manage != NULL),
            price_field(own, s.channel, &plan),
            JSON_WHEN(present_price(own, s.channel, &plan, 1) != 0,
                      JSON_TAKE("change_prices", change_prices_json(own, s.channel, &plan))),
            JSON_TAKE("tiers", tiers_json(own, stored))));
}

static int add_subs(struct own_subs *own, const char *channel)
{
    const char *user = own->req->who.user;
    struct ledger_sub sub;
    if (channel == NULL) {
        return ledger_subs_by_user(own->views, user, add_sub, own);
    }
    int rc = ledger_sub_of(own->views, channel, user, &sub);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return add_sub(own, &sub);
}

static bool has_complete_index(const struct api_request *req)
{
    uint32_t n = MAX(homes_partitions(req->node->homes), views_partitions(req->views, VIEW_LEDGER));
    return accounts_partitions_indexed(req->views, 0, n) == 0;
}

/* The answers of the homes at which the user may have a subscription. NULL: it was answered. */
static json_t *ask_subscribed_homes(struct api_request *req)
{
    if (!api_needs_other_homes(req) || !has_complete_index(req)) {
        return api_gather(req, &home_own_subs);
    }
    if (!api_catch_up(req, VIEW_ACCOUNTS, req->who.user)) {
        return NULL;
    }
    json_t *channels = api_own_json(req, json_array());
    int rc = accounts_subscribed_channels(req->views, req->who.user, api_add_name, channels);
    if (!api_check(req, rc, "subscriptions")) {
        return NULL;
    }
    return api_ask_homes_of(req, &home_own_subs, channels);
}

static void join_subs(struct api_request *req)
{
    const json_t *answers = ask_subscribed_homes(req);
    if (answers == NULL) {
        return;
    }
    api_reply_with(req, 200,
                   JSON_OBJECT(JSON_TAKE("subscriptions", api_joined(answers, "subscriptions")),
                               JSON_WHEN(req->is_incomplete, JSON_FLAG("incomplete", true))),
                   "");
}

static void get_subs(struct api_request *req)
{
    const char *channel = api_query(req, "channel");
    if (channel == NULL && !api_is_at_home(req)) {
        join_subs(req);
        return;
    }
    if (channel != NULL && api_hand_to_home(req, &home_own_subs, channel)) {
        return;
    }
    struct own_subs own = {req, req->views, json_array(), req->api->payments, api_now_ms(req)};
    (void)api_check(req, add_subs(&own, channel), "subscriptions");
    api_reply_with(req, 200, JSON_OBJECT(JSON_TAKE("subscriptions", own.list)), "");
}

const struct api_home_step home_own_subs = {
    .name = "own_subs", .run = get_subs, .freshness = FRESH_PARTITION, .is_of_ledger = true};

/* The user's plan in the channel. False: it was answered. */
static bool find_plan(struct api_request *req, bool to_stop, struct ledger_plan *ret_plan)
{
    if (provider_of(req) == NULL) {
        return false;
    }
    int rc = ledger_plan_of(req->views, req->name, req->who.user, ret_plan);
    bool is_reached = rc == 0 && (payments_plan_name(req->api->payments, ret_plan->id) != NULL ||
                                  (to_stop && payments_is_trial(ret_plan->id)));
    if (rc == 0 && (ret_plan->ended_ms != 0 || !is_reached)) {
        rc = WEIR_ENOTFOUND;
    }
    return api_check(req, rc, "subscription that renews itself");
}

static bool change_tier(struct api_request *req, struct ledger_plan *plan, uint32_t tier)
{
    const struct payment_provider *provider = req->api->payments->provider;
    plan->tier = tier;
    return provider->change == NULL || provider->change(req, plan);
}

static bool change_renewal(struct api_request *req, struct ledger_plan *plan, bool renews)
{
    const struct payment_provider *provider = req->api->payments->provider;
    const char *name = payments_plan_name(req->api->payments, plan->id);
    plan->renews = renews;
    return name == NULL || provider->renew == NULL || provider->renew(req, name, renews);
}

/* The provider reports the change, too; the page need not wait for that. */
static bool book_change(struct api_request *req, const struct ledger_plan *wanted)
{
    struct ledger_plan now = *wanted;
    char key[LEDGER_KEY_MAX + 1];
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    (void)ledger_plan_of(req->views, req->name, req->who.user, &now);
    payments_key(req->api, "renewal", key);
    m.id = message_text(wanted->id);
    m.user = req->who.user;
    m.tier = wanted->tier;
    m.renews = wanted->renews;
    m.version = MAX((uint64_t)api_now_ms(req) / 1000, now.version); /* clocks differ */
    return payments_submit(req, req->name, key, &m.base, NULL, ACCEPT(DUPLICATE));
}

static void put_sub(struct api_request *req)
{
    bool renews = api_flag(req, "renews", false);
    uint32_t tier = api_number(req, "tier", 0);
    if (tier == 0 && !api_has(req, "renews")) {
        api_error(req, 400, "malformed", "expected `renews` or a tier");
    }
    bool stops = tier == 0 && !renews;
    struct ledger_plan plan = {0};
    if (!find_plan(req, stops, &plan) || (!stops && !api_gate(req, GATE_PURCHASE, ""))) {
        return;
    }
    if (!stops && plan.paused_ms != 0) {
        api_error(req, 409, "subscription_paused",
                  "This subscription is paused. Continue it under Card and invoices, or subscribe "
                  "again.");
        return;
    }
    bool is_changed =
        tier != 0 ? change_tier(req, &plan, tier) : change_renewal(req, &plan, renews);
    if (is_changed && book_change(req, &plan)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_FLAG("renews", plan.renews),
                              JSON_INT("tier", plan.tier)));
    }
}

static void post_manage(struct api_request *req)
{
    struct ledger_plan plan = {0};
    if (!find_plan(req, false, &plan)) {
        return;
    }
    const struct payment_provider *provider = req->api->payments->provider;
    if (provider->manage == NULL) {
        api_error(req, 503, "provider", "the payment provider has no such page");
        return;
    }
    provider->manage(req, &plan);
}

/* --- Another person with the same name --- */

struct first_sub {
    const struct api_request *req;
    struct ledger_sub *sub;
};

static int take_first(void *data, const struct ledger_sub *sub)
{
    const struct first_sub *first = data;
    *first->sub = *sub;
    return api_covers(first->req, sub->channel);
}

/* A plan that is charged stays listed, so that stopper.h finds it. */
static bool reset_sub(struct api_request *req, const struct ledger_sub *sub)
{
    char key[LEDGER_KEY_MAX + 1];
    struct ledger_plan plan;
    Weir__SubscriptionReset m = WEIR__SUBSCRIPTION_RESET__INIT;
    if (req->api->payments != NULL &&
        ledger_plan_of(req->views, sub->channel, sub->user, &plan) == 0 &&
        ledger_plan_runs(&plan, api_now_ms(req))) {
        api_error(req, 409, "subscribed",
                  "the subscription of the deleted user %s to %s is still being ended; try again "
                  "in a minute",
                  sub->user, sub->channel);
        return false;
    }
    m.user = message_text(sub->user);
    payments_key(req->api, "reset", key);
    return payments_submit(req, sub->channel, key, &m.base, NULL, ACCEPT(DUPLICATE));
}

static void reset_at_home(struct api_request *req)
{
    for (;;) {
        struct ledger_sub sub = {0};
        struct first_sub first = {req, &sub};
        int rc = ledger_subs_by_user(req->views, req->user.name, take_first, &first);
        if (rc == 0 || !api_check(req, MIN(rc, 0), "subscriptions") || !reset_sub(req, &sub)) {
            return;
        }
    }
}

bool payments_reset_user(struct api_request *req)
{
    return api_ask_partitions(req, &home_reset_user) != NULL;
}

const struct api_home_step home_reset_user = {.name = "reset_user",
                                              .run = reset_at_home,
                                              .freshness = FRESH_PARTITION,
                                              .is_of_ledger = true,
                                              .is_slow = true};

/* --- The export --- */

static int add_payment(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    const struct owned_list *paid = data;
    if (!purchase_is_own(paid->req, e)) {
        return 0;
    }
    json_t *json = payments_amount_json(ledger_record_minor(m), m->currency);
    json = json_with_fields(json, JSON_OBJECT(JSON_TEXT("channel", m->channel),
                                              JSON_TEXT("kind", ledger_kind_name(e->kind)),
                                              JSON_INT("time_ms", e->append_ms)));
    if (e->kind == LEDGER_TIP) {
        json = json_with_fields(json, JSON_OBJECT(JSON_TEXT("text", m->tip->text),
                                                  JSON_FLAG("anonymous", m->tip->anonymous)));
    } else {
        json = json_with_fields(
            json, JSON_OBJECT(
                      JSON_TEXT("to", e->after.user), JSON_INT("tier", e->tier),
                      JSON_INT("months", e->months),
                      JSON_FLAG("anonymous", e->kind == LEDGER_PAYMENT && m->payment->anonymous)));
    }
    return json_array_append_new(paid->items, json) == 0 ? 0 : WEIR_ENOMEM;
}

int payments_export(struct owned_list *list)
{
    return user_slice_payments(list->req->views, owned_list_slice(list), add_payment, list);
}

const struct endpoint api_payments[] = {
    API_ROW("POST", "/api/channels/NAME/subscribe", API_USER, AT_HOME, NO_PURGE, post_subscribe,
            TAKES(OPTIONAL("tier", INTEGER, .min = 1, .max = LEDGER_TIER_MAX),
                  REQUIRED("key", STRING, .min = 16, .max = 64), OPTIONAL("currency", STRING),
                  OPTIONAL("to", STRING),
                  OPTIONAL("count", INTEGER, .max = PAYMENTS_GIFTS_MAX, DEFERRED),
                  OPTIONAL("anonymous", FLAG), OPTIONAL("page", STRING)),
            "Redirect",
            "begins a purchase, or a gift for `to` or for `count` people of the room: `location` "
            "is the provider's page",
            .guard = GUARD_BUYERS, .pass = true, .limit = LIMIT_PURCHASES,
            .takes_video_link = true),
    API_ROW("POST", "/api/channels/NAME/tip", API_USER, AT_HOME, NO_PURGE, post_tip,
            TAKES(REQUIRED("minor", INTEGER, .min = TIP_MIN, .max = PAYMENTS_MINOR_MAX,
                           .code = "amount", DEFERRED),
                  REQUIRED("key", STRING, .min = 16, .max = 64), OPTIONAL("currency", STRING),
                  OPTIONAL("text", STRING, .max = LEDGER_TIP_TEXT_MAX, DEFERRED),
                  OPTIONAL("anonymous", FLAG), OPTIONAL("page", STRING)),
            "Redirect", "begins a tip: `location` is the provider's page", .pass = true,
            .limit = LIMIT_PURCHASES, .catch_up = WITH_LIFECYCLE, .takes_video_link = true),
    API_ROW("GET", "/api/me/subscriptions", API_USER, AT_CHOSEN, UNCACHED, get_subs,
            TAKES(OPTIONAL("channel", STRING), PARTIAL_FIELD), "SubscriptionList",
            "the user's subscriptions, and whether they renew themselves"),
    API_ROW("PUT", "/api/me/subscriptions/NAME", API_USER, AT_HOME, NO_PURGE, put_sub,
            TAKES(OPTIONAL("renews", FLAG), OPTIONAL("tier", INTEGER, .max = LEDGER_TIER_MAX),
                  OPTIONAL("minor", INTEGER)),
            "{channel, renews: bool, tier: int}",
            "turns a subscription's renewal on or off, or changes its tier at the price `minor`",
            .limit = LIMIT_PURCHASES),
    API_ROW("POST", "/api/me/subscriptions/NAME/payment", API_USER, AT_HOME, NO_PURGE, post_manage,
            NULL, "Redirect", "`location` is the provider's page for cards and invoices",
            .limit = LIMIT_PURCHASES),
    {0},
};
