/* What Stripe reports: payments, changes of subscriptions, refunds and disputes.
 *
 * Each report is understood without the others. Until the log has stored what it means, the answer
 * is an error, and Stripe repeats the report for three days. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/logging.h"
#include "nodes/api/endpoint.h"
#include "nodes/api/payments/stripe.h"

#define SIGNED_S    300
#define TIME_TO_PAY (7 * 86400000LL) /* after the invoice; Stripe tries again meanwhile */
#define INVOICE_MS  (86400000LL) /* a renewal is charged an hour or more after the period's end */
#define ID_MAX      100
#define PREFIX      "stripe:" /* of keys and plans */

/* --- Signatures --- */

/* The value of the next "name=value" that begins with `name`; NULL: none. */
static const char *next_part(const char **at, const char *name)
{
    size_t n = strlen(name);
    while (*at != NULL && **at != '\0') {
        const char *part = *at + strspn(*at, " ,");
        *at = strchr(part, ',');
        if (strncmp(part, name, n) == 0 && part[n] == '=') {
            return part + n + 1;
        }
    }
    return NULL;
}

bool stripe_is_signed(const char *header, const void *body, size_t n, const char *secret,
                      int64_t now_s)
{
    crypto_auth_hmacsha256_state state;
    uint8_t want[crypto_auth_hmacsha256_BYTES], given[crypto_auth_hmacsha256_BYTES];
    const char *at = header, *time = next_part(&at, "t");
    size_t digits = time == NULL ? 0 : strspn(time, "0123456789"), len = 0;
    int64_t signed_s = digits == 0 || digits > 12 ? 0 : strtoll(time, NULL, 10);
    if (signed_s < now_s - SIGNED_S || signed_s > now_s + SIGNED_S) {
        return false;
    }
    crypto_auth_hmacsha256_init(&state, (const uint8_t *)secret, strlen(secret));
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)time, digits);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)".", 1);
    crypto_auth_hmacsha256_update(&state, body, n);
    crypto_auth_hmacsha256_final(&state, want);
    at = header;
    for (const char *hex; (hex = next_part(&at, "v1")) != NULL;) {
        if (sodium_hex2bin(given, sizeof(given), hex, strcspn(hex, ", "), NULL, &len, NULL) == 0 &&
            len == sizeof(want) && sodium_memcmp(given, want, sizeof(want)) == 0) {
            return true;
        }
    }
    return false;
}

/* --- Reading reports --- */

struct event {
    const struct api_call *call;
    const char *id;
    uint64_t created_s;
    const json_t *object;
};

static json_int_t number_of(const json_t *o, const char *name)
{
    return json_integer_value(json_object_get(o, name));
}

/* What the purchase was for: see put_words in stripe.c. */
struct words {
    const char *channel, *user, *to;
    uint32_t tier;
};

static bool take_words(const json_t *metadata, struct words *w)
{
    w->channel = stripe_text(metadata, "weir_channel");
    w->user = stripe_text(metadata, "weir_user");
    w->to = stripe_text(metadata, "weir_to");
    w->tier = (uint32_t)strtoul(stripe_text(metadata, "weir_tier"), NULL, 10);
    return w->channel[0] != '\0' && w->user[0] != '\0';
}

/* Versions of the API differ in where an invoice names its subscription. */
static const json_t *details_of(const json_t *invoice)
{
    const json_t *now = json_object_get(json_object_get(invoice, "parent"), "subscription_details");
    return now != NULL ? now : json_object_get(invoice, "subscription_details");
}

static bool invoice_words(const json_t *invoice, struct words *w, const char **ret_plan)
{
    const json_t *details = details_of(invoice);
    const char *plan = stripe_text(details, "subscription");
    *ret_plan = plan[0] != '\0' ? plan : stripe_text(invoice, "subscription");
    return take_words(json_object_get(details, "metadata"), w) && (*ret_plan)[0] != '\0';
}

/* --- Answers --- */

static void ignored(const struct event *e)
{
    api_reply(e->call->ex, 200, json_pack("{s:b}", "received", 1));
}

/* A report that can't be booked yet, such as the refund of a payment that is on its way, is repeated. */
static void booked(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_OK || verdict == VERDICT_DUPLICATE || verdict == VERDICT_EXISTS) {
        api_reply(req->ex, 200, json_pack("{s:b}", "received", 1));
        return;
    }
    log_warn("payment_rejected", "provider=stripe key=%s channel=%s reason=%s", req->key,
             req->channel, verdict_name(verdict));
    api_rejected(req->ex, verdict, "payment");
}

/* NULL: it was answered. */
static struct api_request *begin(const struct event *e, const char *key, const char *channel)
{
    struct api_request *req = api_request_new(e->call->api, e->call->ex);
    if (req != NULL) {
        (void)snprintf(req->key, sizeof(req->key), PREFIX "%.*s", ID_MAX, key);
        api_name_take(channel, req->channel);
    }
    return req;
}

/* --- Payments --- */

static json_int_t period_end(const json_t *invoice)
{
    const json_t *lines = json_object_get(json_object_get(invoice, "lines"), "data");
    json_int_t end = 0;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        json_int_t one = number_of(json_object_get(json_array_get(lines, i), "period"), "end");
        end = one > end ? one : end;
    }
    return end;
}

static void on_stopped(void *data, int status, const char *place)
{
    struct api_request *req = data;
    (void)place;
    if (status == 0) {
        booked(req, VERDICT_OK);
    } else {
        api_error(req->ex, 503, "provider", "the user's second subscription was not stopped");
    }
    api_request_free(req);
}

/* A user who paid on two open pages has two plans. The second one, req->of, ends with its paid month,
 * which is added to the time of the first. */
static void invoice_booked(struct api_request *req, enum verdict verdict)
{
    struct api *api = req->api;
    struct ledger_plan first, own;
    int64_t now = env_wall_ms(api->node->env);
    if ((verdict != VERDICT_OK && verdict != VERDICT_DUPLICATE) ||
        ledger_plan_of(api->node->views, req->channel, req->user, &first) != 0 ||
        strcmp(first.id, req->of) == 0 || !ledger_plan_runs(&first, now) ||
        ledger_plan_by_id(api->node->views, req->channel, req->of, &own) != 0 ||
        !ledger_plan_runs(&own, now)) {
        booked(req, verdict);
        return;
    }
    struct api_request *next = api_request_new(api, req->ex);
    if (next != NULL) {
        api_request_watch(next);
        int rc = payments_stripe.renew(api, own.id + strlen(PREFIX), false, on_stopped, next);
        if (rc != 0) {
            on_stopped(next, rc, NULL);
        }
    }
}

static void on_invoice_paid(const struct event *e)
{
    struct words w;
    const char *plan = "", *reason = stripe_text(e->object, "billing_reason");
    char id[LEDGER_PLAN_MAX + 1];
    struct api_request *req = NULL;
    if (!invoice_words(e->object, &w, &plan)) {
        ignored(e);
    } else if ((req = begin(e, stripe_text(e->object, "id"), w.channel)) != NULL) {
        (void)snprintf(id, sizeof(id), PREFIX "%s", plan);
        bool is_month =
            strcmp(reason, "subscription_create") == 0 || strcmp(reason, "subscription_cycle") == 0;
        const struct payment p = {.channel = req->channel,
                                  .user = w.user,
                                  .by = "",
                                  .key = req->key,
                                  .plan = id,
                                  .currency = stripe_text(e->object, "currency"),
                                  .tier = w.tier,
                                  .months = is_month ? 1 : 0,
                                  .minor = number_of(e->object, "amount_paid"),
                                  .until_ms = period_end(e->object) * 1000 + INVOICE_MS,
                                  .version = e->created_s};
        (void)snprintf(req->of, sizeof(req->of), "%s", id);
        api_name_take(w.user, req->user);
        payments_book(req, &p, invoice_booked);
    }
}

/* What is paid once has no invoice. False: it is none of ours. */
static bool take_once(const json_t *metadata, const char *currency, json_int_t total,
                      const char *payment, struct payment_order *o)
{
    struct words w;
    uint32_t count = (uint32_t)strtoul(stripe_text(metadata, "weir_count"), NULL, 10);
    if (!take_words(metadata, &w) || count < 1 || count > PAYMENTS_GIFTS_MAX || total < 0 ||
        total / count > UINT32_MAX) {
        return false;
    }
    *o = (struct payment_order){.kind = stripe_text(metadata, "weir_tip")[0] != '\0' ? PAYMENT_TIP
                                                                                     : PAYMENT_GIFT,
                                .tier = w.tier,
                                .count = count,
                                .minor = (uint32_t)(total / count),
                                .anonymous = stripe_text(metadata, "weir_anonymous")[0] != '\0'};
    (void)snprintf(o->channel, sizeof(o->channel), "%s", w.channel);
    (void)snprintf(o->user, sizeof(o->user), "%s", w.user);
    (void)snprintf(o->to, sizeof(o->to), "%s", w.to);
    (void)snprintf(o->key, sizeof(o->key), PREFIX "%.*s", ID_MAX, payment);
    (void)snprintf(o->currency, sizeof(o->currency), "%s", currency);
    (void)snprintf(o->text, sizeof(o->text), "%s", stripe_text(metadata, "weir_text"));
    return true;
}

static void on_session(const struct event *e)
{
    struct payment_order o;
    struct api_request *req = NULL;
    const char *payment = stripe_text(e->object, "payment_intent");
    if (strcmp(stripe_text(e->object, "mode"), "payment") != 0 ||
        strcmp(stripe_text(e->object, "payment_status"), "paid") != 0 ||
        !take_once(json_object_get(e->object, "metadata"), stripe_text(e->object, "currency"),
                   number_of(e->object, "amount_total"), payment, &o)) {
        ignored(e);
    } else if ((req = begin(e, payment, o.channel)) != NULL) {
        payments_once(req, &o, booked);
    }
}

/* --- Plans --- */

static void book_plan(const struct event *e, const struct words *w, const char *plan,
                      Weir__SubscriptionPlan *m)
{
    char id[LEDGER_PLAN_MAX + 1];
    struct api_request *req = begin(e, e->id, w->channel);
    if (req != NULL) {
        (void)snprintf(id, sizeof(id), PREFIX "%s", plan);
        m->id = id;
        m->user = message_text(w->user);
        m->tier = w->tier;
        m->version = e->created_s;
        payments_plan(req, req->channel, req->key, m, booked);
    }
}

static void on_invoice_failed(const struct event *e)
{
    struct words w;
    const char *plan = "";
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    if (!invoice_words(e->object, &w, &plan)) {
        ignored(e);
        return;
    }
    m.renews = true;
    m.until_ms = number_of(e->object, "created") * 1000 + TIME_TO_PAY;
    book_plan(e, &w, plan, &m);
}

static void on_subscription(const struct event *e)
{
    struct words w;
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    if (!take_words(json_object_get(e->object, "metadata"), &w)) {
        ignored(e);
        return;
    }
    m.renews = !json_is_true(json_object_get(e->object, "cancel_at_period_end"));
    m.ended_ms = number_of(e->object, "ended_at") * 1000;
    book_plan(e, &w, stripe_text(e->object, "id"), &m);
}

/* --- Refunds and disputes: the invoice says what the charge was for --- */

struct lookup {
    struct api_request *req; /* of a reversal: `of` is the key of its chargeback */
    struct refund refund;
    bool is_dispute;
    void (*done)(struct api_request *req, enum verdict verdict);
};

/* 200: nothing was refunded, or the charge is for something else that this Stripe account sells. */
static void lookup_end(struct lookup *l, int status)
{
    if (status == 200) {
        booked(l->req, VERDICT_OK);
    } else {
        log_warn("payment_refused", "provider=stripe request=refund status=%d", status);
        api_error(l->req->ex, 503, "provider", "what was refunded is unknown");
    }
    api_request_free(l->req);
    free(l);
}

static void lookup_ask(struct lookup *l, const char *kind, const char *id, fetch_cb cb)
{
    char path[ID_MAX + 32];
    (void)snprintf(path, sizeof(path), "/v1/%s/%.*s", kind, ID_MAX, id);
    int rc = stripe_ask(l->req->api, path, NULL, NULL, cb, l);
    if (rc != 0) {
        lookup_end(l, rc);
    }
}

static void on_invoice(void *data, int status, const json_t *invoice)
{
    struct lookup *l = data;
    struct words w;
    const char *plan = "";
    if (status != 200 || !invoice_words(invoice, &w, &plan)) {
        lookup_end(l, status);
        return;
    }
    api_name_take(w.channel, l->req->channel);
    if (!l->refund.reverses) {
        (void)snprintf(l->req->of, sizeof(l->req->of), PREFIX "%.*s", ID_MAX,
                       stripe_text(invoice, "id"));
    }
    payments_refund(l->req, &l->refund, l->done);
    free(l);
}

/* All that was refunded of the charge so far. False: nothing. */
static bool take_refunded(struct lookup *l, const json_t *charge)
{
    char *key = l->req->key;
    json_int_t minor = number_of(charge, "amount_refunded");
    int n = snprintf(key, sizeof(l->req->key), PREFIX "refund-%.*s", ID_MAX - 32,
                     stripe_text(charge, "id"));
    if (!json_is_true(json_object_get(charge, "refunded"))) {
        l->refund.total_minor = minor;
        (void)snprintf(key + n, sizeof(l->req->key) - (size_t)n, "-%lld", (long long)minor);
    }
    return minor > 0;
}

static void on_charge(void *data, int status, const json_t *charge)
{
    struct lookup *l = data;
    struct payment_order o;
    const char *invoice = stripe_text(charge, "invoice");
    if (status != 200 || (!l->is_dispute && !take_refunded(l, charge))) {
        lookup_end(l, status);
    } else if (take_once(json_object_get(charge, "metadata"), "", number_of(charge, "amount"),
                         stripe_text(charge, "payment_intent"), &o)) {
        memcpy(l->req->channel, o.channel, sizeof(l->req->channel));
        if (l->refund.reverses) {
            memcpy(o.key, l->req->of, sizeof(o.key));
        }
        payments_once_refund(l->req, &o, &l->refund, l->done);
        free(l);
    } else if (invoice[0] != '\0') {
        lookup_ask(l, "invoices", invoice, on_invoice);
    } else {
        lookup_end(l, status);
    }
}

/* The charge is requested in STRIPE_VERSION: in reports of later versions it names no invoice. */
static void lookup_begin(struct lookup lookup, const char *charge)
{
    struct lookup *l = lookup.req != NULL ? malloc(sizeof(*l)) : NULL;
    if (l != NULL) {
        *l = lookup;
        api_request_watch(l->req);
        lookup_ask(l, "charges", charge, on_charge);
    } else if (lookup.req != NULL) {
        api_failed(lookup.req->ex, WEIR_ENOMEM, "refund");
        api_request_free(lookup.req);
    }
}

static void book_refunds(struct api *api, struct http_exchange *ex, const char *charge)
{
    const struct refund refund = {.by = "", .reason = "refund"};
    lookup_begin((struct lookup){api_request_new(api, ex), refund, false, booked}, charge);
}

static void on_refund(const struct event *e)
{
    book_refunds(e->call->api, e->call->ex, stripe_text(e->object, "id"));
}

/* An inquiry of the bank moves no money. If it becomes a chargeback, the withdrawal is reported. */
static void on_dispute(const struct event *e)
{
    if (strncmp(stripe_text(e->object, "status"), "warning_", strlen("warning_")) == 0) {
        ignored(e);
        return;
    }
    const struct refund refund = {.by = "", .reason = "chargeback"};
    lookup_begin((struct lookup){begin(e, stripe_text(e->object, "id"), ""), refund, true, booked},
                 stripe_text(e->object, "charge"));
}

/* Refunds that were reported during the dispute found nothing left to return. */
static void reversal_booked(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_OK || verdict == VERDICT_DUPLICATE) {
        book_refunds(req->api, req->ex, stripe_text(req->answer, "charge"));
    } else {
        booked(req, verdict);
    }
}

static void on_dispute_won(const struct event *e)
{
    char key[ID_MAX];
    const char *id = stripe_text(e->object, "id"), *charge = stripe_text(e->object, "charge");
    const struct refund refund = {.by = "", .reason = "", .reverses = true};
    (void)snprintf(key, sizeof(key), "won-%.*s", ID_MAX - 8, id);
    struct api_request *req = begin(e, key, "");
    if (req != NULL) {
        (void)snprintf(req->of, sizeof(req->of), PREFIX "%.*s", ID_MAX, id);
        req->answer = json_pack("{s:s}", "charge", charge);
        lookup_begin((struct lookup){req, refund, true, reversal_booked}, charge);
    }
}

/* --- The address for reports --- */

static const struct {
    const char *type;
    void (*run)(const struct event *e);
} events[] = {
    {"invoice.paid", on_invoice_paid},
    {"invoice.payment_failed", on_invoice_failed},
    {"customer.subscription.updated", on_subscription},
    {"customer.subscription.deleted", on_subscription},
    {"checkout.session.completed", on_session},
    {"checkout.session.async_payment_succeeded", on_session},
    {"charge.refunded", on_refund},
    {"charge.dispute.created", on_dispute},
    {"charge.dispute.funds_withdrawn", on_dispute},
    {"charge.dispute.funds_reinstated", on_dispute_won},
};

static void post_event(const struct api_call *call)
{
    struct api *api = call->api;
    size_t n = 0, i = 0;
    const uint8_t *body = http_request_body(call->ex, &n);
    const char *signature = http_header(call->ex, "stripe-signature");
    if (api->payments == NULL || api->payments->provider != &payments_stripe) {
        api_error(call->ex, 404, "not_found", "payments.provider is not stripe");
        return;
    }
    if (signature == NULL || !stripe_is_signed(signature, body, n, api->payments->signing,
                                               env_wall_ms(api->node->env) / 1000)) {
        api_error(call->ex, 400, "signature",
                  "the signature is wrong or old: compare payments.signing with the secret of "
                  "Stripe's endpoint, and this machine's clock");
        return;
    }
    json_t *json = json_loadb((const char *)body, n, 0, NULL);
    const struct event e = {.call = call,
                            .id = stripe_text(json, "id"),
                            .created_s = (uint64_t)number_of(json, "created"),
                            .object = json_object_get(json_object_get(json, "data"), "object")};
    const char *type = stripe_text(json, "type");
    while (i < sizeof(events) / sizeof(events[0]) && strcmp(events[i].type, type) != 0) {
        i++;
    }
    if (i < sizeof(events) / sizeof(events[0])) {
        events[i].run(&e);
    } else {
        ignored(&e);
    }
    json_decref(json);
}

const struct api_endpoint api_payments_stripe[] = {
    {"POST", "/api/payments/stripe", API_ANYONE, post_event, "(a report of Stripe)",
     "the address for Stripe's webhooks; each report is signed"},
    {0},
};
