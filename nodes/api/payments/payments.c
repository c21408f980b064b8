/* What people can buy, and their own subscriptions. */
#include "nodes/api/payments/payments.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "nodes/api/endpoint.h"
#include "nodes/api/fetch.h"

#define MINOR_MAX 100000000
#define TIP_MIN   100

/* --- Configuration --- */

static int read_secret(const char *option, const char *path, char out[PAYMENTS_SECRET_MAX],
                       struct error *err)
{
    FILE *file = path[0] == '\0' ? NULL : fopen(path, "r");
    if (file == NULL) {
        return error_set(err, WEIR_ECONFIG, "%s: %s %s", option,
                         path[0] == '\0' ? "missing: a file with the secret was expected" : path,
                         path[0] == '\0' ? "" : strerror(errno));
    }
    size_t n = fread(out, 1, PAYMENTS_SECRET_MAX - 1, file);
    (void)fclose(file);
    while (n > 0 && isspace((unsigned char)out[n - 1])) {
        n--;
    }
    out[n] = '\0';
    if (n == 0 || strcspn(out, " \t\r\n\"") != n) {
        return error_set(err, WEIR_ECONFIG, "%s: %s does not contain one word", option, path);
    }
    return 0;
}

/* "eur 499 999 2499, jpy 700 1400 3500" */
static int parse_prices(struct payments *p, const char *text, struct error *err)
{
    while (*text != '\0') {
        struct payments_price price = {0};
        int n = 0;
        char end = '\0';
        if (sscanf(text, " %3[a-zA-Z] %u %u %u %n", price.currency, &price.minor[0],
                   &price.minor[1], &price.minor[2], &n) != 4 ||
            n == 0 || strlen(price.currency) != 3 || ((end = text[n]) != '\0' && end != ',')) {
            return error_set(
                err, WEIR_ECONFIG,
                "payments.prices: \"%.40s\": expected a currency and the price of each "
                "tier in its smallest unit, such as eur 499 999 2499",
                text);
        }
        for (unsigned i = 0; i < LEDGER_TIER_MAX; i++) {
            price.currency[i] = (char)tolower((unsigned char)price.currency[i]);
            if (price.minor[i] == 0 || price.minor[i] > MINOR_MAX) {
                return error_set(err, WEIR_ECONFIG, "payments.prices: %s: 1 to %d was expected",
                                 price.currency, MINOR_MAX);
            }
        }
        for (unsigned i = 0; i < p->n_prices; i++) {
            if (strcmp(p->prices[i].currency, price.currency) == 0) {
                return error_set(err, WEIR_ECONFIG, "payments.prices: %s is given twice",
                                 price.currency);
            }
        }
        if (p->n_prices == PAYMENTS_CURRENCIES_MAX) {
            return error_set(err, WEIR_ECONFIG, "payments.prices: at most %d currencies",
                             PAYMENTS_CURRENCIES_MAX);
        }
        p->prices[p->n_prices++] = price;
        text += n + (end == ',');
    }
    return p->n_prices > 0
               ? 0
               : error_set(err, WEIR_ECONFIG, "payments.prices is missing: nothing can be bought");
}

static int configure(struct payments *p, struct error *err)
{
    static const struct payment_provider *const all[] = {&payments_stripe, &payments_test};
    const struct config *c = p->config;
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        if (strcmp(all[i]->name, c->payments_provider) == 0) {
            p->provider = all[i];
        }
    }
    if (p->provider == NULL) {
        return error_set(err, WEIR_ECONFIG, "payments.provider: '%s' is neither stripe nor test",
                         c->payments_provider);
    }
    p->schemes = fetch_schemes(c->payments_url);
    if (p->schemes == NULL) {
        return error_set(err, WEIR_ECONFIG, "payments.url: expected https://...");
    }
    int rc = parse_prices(p, c->payments_prices, err);
    if (rc == 0 && p->provider->has_secrets) {
        rc = read_secret("payments.key", c->payments_key, p->key, err);
        rc = rc == 0 ? read_secret("payments.signing", c->payments_signing, p->signing, err) : rc;
    }
    return rc;
}

int payments_new(const struct config *config, struct payments **ret_payments, struct error *err)
{
    *ret_payments = NULL;
    if (config->payments_provider[0] == '\0') {
        return 0;
    }
    struct payments *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return error_set(err, WEIR_ENOMEM, "payments");
    }
    p->config = config;
    int rc = configure(p, err);
    if (rc != 0) {
        payments_free(p);
        return rc;
    }
    *ret_payments = p;
    return 0;
}

void payments_free(struct payments *p)
{
    if (p != NULL) {
        sodium_memzero(p, sizeof(*p));
        free(p);
    }
}

void payments_key(struct api *api, const char *prefix, char ret_key[LEDGER_KEY_MAX + 1])
{
    uint8_t random[16];
    char hex[2 * sizeof(random) + 1];
    env_random(api->node->env, random, sizeof(random));
    (void)snprintf(ret_key, LEDGER_KEY_MAX + 1, "%s:%s", prefix,
                   sodium_bin2hex(hex, sizeof(hex), random, sizeof(random)));
}

int payments_digits(const char *currency)
{
    static const char none[] = "bif clp djf gnf jpy kmf krw mga pyg rwf ugx vnd vuv xaf xof xpf";
    static const char three[] = "bhd jod kwd omr tnd";
    return strstr(none, currency) != NULL ? 0 : strstr(three, currency) != NULL ? 3 : 2;
}

json_t *payments_json(const struct payments *p)
{
    json_t *prices = p == NULL ? NULL : json_array();
    for (unsigned i = 0; p != NULL && i < p->n_prices; i++) {
        const struct payments_price *at = &p->prices[i];
        (void)json_array_append_new(
            prices, json_pack("{s:s, s:i, s:[i, i, i]}", "currency", at->currency, "digits",
                              payments_digits(at->currency), "tiers", (int)at->minor[0],
                              (int)at->minor[1], (int)at->minor[2]));
    }
    return p == NULL
               ? NULL
               : json_pack("{s:i, s:o}", "share", (int)p->config->payments_share, "prices", prices);
}

/* --- Buying --- */

/* The provider has answered, or not. */
static void on_order(void *data, int status, const char *place)
{
    struct api_request *req = data;
    if (status != 0) {
        api_error(req->ex, 503, "provider", "the payment provider does not answer");
    } else {
        api_reply(req->ex, 200, json_pack("{s:s}", "location", place));
    }
    api_request_free(req);
}

uint32_t payments_price(const struct payments *p, uint32_t tier, const char *currency)
{
    for (unsigned i = 0; i < p->n_prices && tier >= 1 && tier <= LEDGER_TIER_MAX; i++) {
        if (strcmp(p->prices[i].currency, currency) == 0) {
            return p->prices[i].minor[tier - 1];
        }
    }
    return 0;
}

/* The channel, the payer and the key, which subscriptions and tips share. False: it was answered. */
static bool take_head(const struct api_call *call, json_t *body, struct payment_order *o)
{
    struct http_exchange *ex = call->ex;
    const struct payments *p = call->api->payments;
    const char *currency = NULL, *key = NULL;
    struct account_channel channel;
    if (!api_string(ex, body, "currency", p->prices[0].currency, &currency) ||
        !api_string(ex, body, "key", NULL, &key) ||
        !api_bool(ex, body, "anonymous", &o->anonymous)) {
        return false;
    }
    size_t n = strlen(key);
    if (n < 16 || n > 64 ||
        strspn(key, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-") != n) {
        api_error(ex, 400, "malformed", "key: 16 to 64 random letters and digits were expected");
        return false;
    }
    if (payments_price(p, 1, currency) == 0) {
        api_error(ex, 400, "malformed", "currency: nothing is sold in it");
        return false;
    }
    memcpy(o->currency, currency, sizeof(o->currency));
    memcpy(o->key, key, n + 1);
    memcpy(o->channel, call->name, sizeof(o->channel));
    memcpy(o->user, call->who.user, sizeof(o->user));
    int rc = accounts_channel(call->api->node->views, o->channel, &channel);
    if (rc != 0) {
        api_failed(ex, rc, "channel");
    }
    return rc == 0;
}

static bool is_of_provider(const struct api *api, const struct ledger_plan *plan)
{
    size_t n = strlen(api->payments->provider->name);
    return strncmp(plan->id, api->payments->provider->name, n) == 0 && plan->id[n] == ':';
}

/* A second plan would be charged besides the first one. */
static bool is_subscribed(const struct api_call *call)
{
    struct ledger_plan plan;
    struct api *api = call->api;
    return ledger_plan_of(api->node->views, call->name, call->who.user, &plan) == 0 &&
           is_of_provider(api, &plan) && ledger_plan_runs(&plan, env_wall_ms(api->node->env));
}

/* False: it was answered. */
static bool take_order(const struct api_call *call, json_t *body, struct payment_order *o)
{
    struct http_exchange *ex = call->ex;
    const char *to = NULL;
    struct account_user user;
    uint32_t room = 0;
    if (!take_head(call, body, o) || !api_uint(ex, body, "tier", 1, &o->tier) ||
        !api_uint(ex, body, "count", 0, &room) || !api_string(ex, body, "to", "", &to)) {
        return false;
    }
    o->minor = payments_price(call->api->payments, o->tier, o->currency);
    o->kind = to[0] != '\0' || room > 0 ? PAYMENT_GIFT : PAYMENT_SUB;
    o->count = room > 0 ? room : 1;
    if (o->minor == 0 || o->count > PAYMENTS_GIFTS_MAX || (to[0] != '\0' && room > 0)) {
        api_error(ex, 400, "malformed",
                  "expected a tier of 1 to %d, and `to` or a `count` of at most %d",
                  LEDGER_TIER_MAX, PAYMENTS_GIFTS_MAX);
        return false;
    }
    api_name_take(to, o->to);
    struct views *views = call->api->node->views;
    uint32_t people = room > 0 ? payments_room(views, o->channel, o->user) : 0;
    if (to[0] != '\0' && accounts_user(views, o->to, &user) != 0) {
        api_error(ex, 404, "to", "There is no user with this name.");
    } else if (room > people) {
        api_error(ex, 409, "room", "Only %u people have written here lately.", people);
    } else if (o->kind == PAYMENT_SUB && is_subscribed(call)) {
        api_error(ex, 409, "subscribed",
                  "You subscribe to this channel. Change the tier in your account.");
    } else {
        return true;
    }
    return false;
}

/* False: it was answered. */
static bool take_tip(const struct api_call *call, json_t *body, struct payment_order *o)
{
    const char *text = NULL;
    if (!take_head(call, body, o) || !api_uint(call->ex, body, "minor", 0, &o->minor) ||
        !api_string(call->ex, body, "text", "", &text)) {
        return false;
    }
    o->kind = PAYMENT_TIP;
    o->count = 1;
    if (o->minor < TIP_MIN || o->minor > MINOR_MAX) {
        api_error(call->ex, 400, "amount", "Choose an amount from %s.",
                  payments_digits(o->currency) == 0 ? "100 to 100,000,000" : "1 to 1,000,000");
        return false;
    }
    if (strlen(text) > LEDGER_TIP_TEXT_MAX) {
        api_error(call->ex, 400, "too_big", "The text is too long.");
        return false;
    }
    memcpy(o->text, text, strlen(text) + 1);
    return true;
}

static bool is_configured(const struct api_call *call)
{
    if (call->api->payments == NULL) {
        api_error(call->ex, 404, "not_found", "nothing is sold on this site");
    }
    return call->api->payments != NULL;
}

static void order(const struct api_call *call,
                  bool (*take)(const struct api_call *call, json_t *body, struct payment_order *o))
{
    struct payment_order o = {0};
    struct api_request *req = NULL;
    json_t *body = is_configured(call) ? api_body(call->ex) : NULL;
    if (body != NULL && take(call, body, &o) &&
        (req = api_request_new(call->api, call->ex)) != NULL) {
        api_request_watch(req);
        int rc = call->api->payments->provider->buy(call->api, &o, on_order, req);
        if (rc != 0) {
            on_order(req, rc, NULL);
        }
    }
    json_decref(body);
}

static void post_subscribe(const struct api_call *call)
{
    order(call, take_order);
}

static void post_tip(const struct api_call *call)
{
    order(call, take_tip);
}

/* --- The user's own subscriptions --- */

struct own_subs {
    struct views *views;
    json_t *list;
    const struct payments *payments; /* may be NULL */
};

/* A plan keeps its price until its tier is changed. NULL: it is unknown. */
static json_t *price_json(const struct payments *p, const struct ledger_plan *plan)
{
    const char *currency = plan->currency[0] == '\0' ? LEDGER_CURRENCY : plan->currency;
    int64_t minor = plan->paid_minor;
    if (plan->tier != plan->paid_tier) {
        minor = p == NULL || plan->paid_tier == 0 ? 0 : payments_price(p, plan->tier, currency);
    }
    return minor == 0 ? NULL
                      : json_pack("{s:I, s:s, s:i}", "minor", (json_int_t)minor, "currency",
                                  currency, "digits", payments_digits(currency));
}

static int add_sub(void *data, const struct ledger_sub *s)
{
    const struct own_subs *own = data;
    struct ledger_plan plan = {0};
    int rc = ledger_plan_of(own->views, s->channel, s->user, &plan);
    bool renews = rc == 0 && plan.ended_ms == 0 && plan.renews;
    bool is_plan = rc == 0 && plan.ended_ms == 0;
    return json_array_append_new(
        own->list,
        json_pack("{s:s, s:i, s:s, s:i, s:I, s:I, s:I, s:b, s:b, s:b, s:o*}", "channel", s->channel,
                  "tier", (int)s->tier, "by", s->by, "months_total", (int)s->months_total,
                  "started_ms", (json_int_t)s->started_ms, "expires_ms", (json_int_t)s->expires_ms,
                  "paid_until_ms", (json_int_t)plan.until_ms, "plan", is_plan, "renews", renews,
                  "card", own->payments != NULL && own->payments->provider->manage != NULL, "price",
                  price_json(own->payments, &plan)));
}

static void get_subs(const struct api_call *call)
{
    struct own_subs own = {call->api->node->views, json_array(), call->api->payments};
    int rc = ledger_subs_by_user(own.views, call->who.user, add_sub, &own);
    if (rc != 0) {
        json_decref(own.list);
        api_failed(call->ex, rc, "subscriptions");
        return;
    }
    api_reply_with(call->ex, 200, json_pack("{s:o}", "subscriptions", own.list), "");
}

static void renewal_booked(struct api_request *req, enum verdict verdict)
{
    if (verdict != VERDICT_OK && verdict != VERDICT_DUPLICATE) {
        api_rejected(req->ex, verdict, "subscription");
    } else {
        api_reply(req->ex, 200, api_take_answer(req));
    }
}

/* The provider reports the change, too; the page need not wait for that. */
static void on_renewal(void *data, int status, const char *place)
{
    struct api_request *req = data;
    struct api *api = req->api;
    struct ledger_plan plan;
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    char key[LEDGER_KEY_MAX + 1];
    (void)place;
    int rc =
        status != 0 ? status : ledger_plan_of(api->node->views, req->channel, req->user, &plan);
    if (rc != 0) {
        api_error(req->ex, 503, "provider", "the payment provider does not answer");
        api_request_free(req);
        return;
    }
    payments_key(api, "renewal", key);
    m.id = plan.id;
    m.user = req->user;
    m.tier = req->tier;
    m.version = (uint64_t)env_wall_ms(api->node->env) / 1000;
    m.version = m.version > plan.version ? m.version : plan.version; /* clocks differ */
    m.renews = json_is_true(json_object_get(req->answer, "renews"));
    payments_plan(req, req->channel, key, &m, renewal_booked);
}

/* The plan's name at the provider, and a request about it. NULL: it was answered. */
static struct api_request *begin(const struct api_call *call, struct ledger_plan *plan,
                                 const char **ret_id)
{
    struct api *api = call->api;
    int rc = ledger_plan_of(api->node->views, call->name, call->who.user, plan);
    if (rc != 0 || plan->ended_ms != 0 || !is_of_provider(api, plan)) {
        api_failed(call->ex, rc != 0 ? rc : WEIR_ENOTFOUND, "subscription that renews itself");
        return NULL;
    }
    struct api_request *req = api_request_new(api, call->ex);
    if (req != NULL) {
        api_request_watch(req);
        memcpy(req->channel, call->name, sizeof(req->channel));
        memcpy(req->user, call->who.user, sizeof(req->user));
        *ret_id = strchr(plan->id, ':') + 1;
    }
    return req;
}

static void put_sub(const struct api_call *call)
{
    struct ledger_plan plan;
    const char *id = NULL;
    bool renews = false;
    uint32_t tier = 0;
    json_t *body = is_configured(call) ? api_body(call->ex) : NULL;
    if (body == NULL) {
        return;
    }
    bool good =
        api_bool(call->ex, body, "renews", &renews) && api_uint(call->ex, body, "tier", 0, &tier);
    bool is_empty = tier == 0 && !json_is_boolean(json_object_get(body, "renews"));
    json_decref(body);
    if (good && (is_empty || tier > LEDGER_TIER_MAX)) {
        api_error(call->ex, 400, "malformed", "expected `renews`, or a tier of 1 to %d",
                  LEDGER_TIER_MAX);
        return;
    }
    struct api_request *req = good ? begin(call, &plan, &id) : NULL;
    if (req == NULL) {
        return;
    }
    const struct payment_provider *p = call->api->payments->provider;
    renews = tier != 0 ? plan.renews : renews;
    req->tier = tier != 0 ? tier : plan.tier;
    req->answer = json_pack("{s:s, s:b, s:i}", "channel", call->name, "renews", renews, "tier",
                            (int)req->tier);
    int rc = tier != 0 ? p->change(call->api, id, tier, on_renewal, req)
                       : p->renew(call->api, id, renews, on_renewal, req);
    if (rc != 0) {
        on_renewal(req, rc, NULL);
    }
}

static void post_manage(const struct api_call *call)
{
    struct ledger_plan plan;
    const char *id = NULL;
    struct api_request *req = is_configured(call) ? begin(call, &plan, &id) : NULL;
    if (req == NULL) {
        return;
    }
    const struct payment_provider *p = call->api->payments->provider;
    int rc = p->manage == NULL ? WEIR_EUNAVAILABLE : p->manage(call->api, id, on_order, req);
    if (rc != 0) {
        on_order(req, rc, NULL);
    }
}

const struct api_endpoint api_payments[] = {
    {"POST", "/api/channels/NAME/subscribe", API_USER, post_subscribe,
     "tier, key, currency?, to?, count?, anonymous?",
     "begins a purchase, or a gift for `to` or for `count` people of the room: `location` is the "
     "provider's page"},
    {"POST", "/api/channels/NAME/tip", API_USER, post_tip,
     "minor, key, currency?, text?, anonymous?", "the same for a tip"},
    {"GET", "/api/me/subscriptions", API_USER, get_subs, "",
     "the user's subscriptions, and whether they renew themselves"},
    {"PUT", "/api/me/subscriptions/NAME", API_USER, put_sub, "renews?, tier?",
     "lets one end with the paid time or go on, or changes its tier"},
    {"POST", "/api/me/subscriptions/NAME/payment", API_USER, post_manage, "",
     "`location` is the provider's page for cards and invoices"},
    {0},
};
