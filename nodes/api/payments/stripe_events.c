/* What Stripe reports: payments, changes of subscriptions, refunds and disputes.
 *
 * Each report is understood without the others. Until the log has stored what it means, the answer
 * is an error, and Stripe repeats the report for three days. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/logging.h"
#include "nodes/api/payments/stripe.h"
#include "nodes/api/request.h"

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

/* The state of the request. req->name is the channel. */
struct event {
    struct api_request *req;
    const char *id;
    uint64_t created_s;
    const json_t *object;
    char key[LEDGER_KEY_MAX + 1]; /* of its entry */
    /* Of a refund or a dispute */
    char of[LEDGER_KEY_MAX + 1];
    struct refund refund;
    bool is_dispute;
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

static void make_key(char out[LEDGER_KEY_MAX + 1], const char *kind, const char *id)
{
    (void)snprintf(out, LEDGER_KEY_MAX + 1, PREFIX "%s%.*s", kind, ID_MAX - 8, id);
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

/* A user who paid on two open pages has two plans. The second one ends with its paid month, which
 * is added to the time of the first. */
static void stop_second_plan(struct api_request *req)
{
    const struct event *e = req->state;
    struct ledger_plan first, own;
    int64_t now = api_now_ms(req);
    if (ledger_plan_of(req->views, req->name, req->user.name, &first) == 0 &&
        strcmp(first.id, e->of) != 0 && ledger_plan_runs(&first, now) &&
        ledger_plan_by_id(req->views, req->name, e->of, &own) == 0 && ledger_plan_runs(&own, now)) {
        payments_stripe.renew(req, own.id + strlen(PREFIX), false);
    }
}

static void on_invoice_paid(struct event *e)
{
    struct api_request *req = e->req;
    struct words w;
    const char *plan = "", *reason = stripe_text(e->object, "billing_reason");
    if (!invoice_words(e->object, &w, &plan)) {
        return;
    }
    make_key(e->key, "", stripe_text(e->object, "id"));
    make_key(e->of, "", plan);
    api_name_parse(w.channel, req->name);
    api_name_parse(w.user, req->user.name);
    bool is_month =
        strcmp(reason, "subscription_create") == 0 || strcmp(reason, "subscription_cycle") == 0;
    const struct payment p = {.channel = req->name,
                              .user = w.user,
                              .by = "",
                              .key = e->key,
                              .plan = e->of,
                              .currency = stripe_text(e->object, "currency"),
                              .tier = w.tier,
                              .months = is_month ? 1 : 0,
                              .minor = number_of(e->object, "amount_paid"),
                              .until_ms = period_end(e->object) * 1000 + INVOICE_MS,
                              .version = e->created_s};
    API_STEPS(req, stop_second_plan);
    payments_book(req, &p);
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

static void on_session(struct event *e)
{
    struct payment_order o;
    const char *payment = stripe_text(e->object, "payment_intent");
    if (strcmp(stripe_text(e->object, "mode"), "payment") == 0 &&
        strcmp(stripe_text(e->object, "payment_status"), "paid") == 0 &&
        take_once(json_object_get(e->object, "metadata"), stripe_text(e->object, "currency"),
                  number_of(e->object, "amount_total"), payment, &o)) {
        make_key(e->key, "", payment);
        payments_once(e->req, &o);
    }
}

/* --- Plans --- */

static void book_plan(struct event *e, const struct words *w, const char *plan,
                      Weir__SubscriptionPlan *m)
{
    make_key(e->key, "", e->id);
    make_key(e->of, "", plan);
    api_name_parse(w->channel, e->req->name);
    m->id = e->of;
    m->user = message_text(w->user);
    m->tier = w->tier;
    m->version = e->created_s;
    payments_submit(e->req, e->req->name, e->key, &m->base, NULL,
                    ACCEPT(DUPLICATE) | ACCEPT(EXISTS));
}

static void on_invoice_failed(struct event *e)
{
    struct words w;
    const char *plan = "";
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    if (!invoice_words(e->object, &w, &plan)) {
        return;
    }
    m.renews = true;
    m.until_ms = number_of(e->object, "created") * 1000 + TIME_TO_PAY;
    book_plan(e, &w, plan, &m);
}

static void on_subscription(struct event *e)
{
    struct words w;
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    if (!take_words(json_object_get(e->object, "metadata"), &w)) {
        return;
    }
    m.renews = !json_is_true(json_object_get(e->object, "cancel_at_period_end"));
    m.ended_ms = number_of(e->object, "ended_at") * 1000;
    book_plan(e, &w, stripe_text(e->object, "id"), &m);
}

/* --- Refunds and disputes: the invoice says what the charge was for --- */

/* The refund of a payment that is not booked yet is an error, so Stripe repeats it. */
static void refund_invoice(struct api_request *req)
{
    struct event *e = req->state;
    struct words w;
    const char *plan = "";
    if (!invoice_words(req->remote, &w, &plan)) {
        return; /* this Stripe account sells other things, too */
    }
    api_name_parse(w.channel, req->name);
    if (!e->refund.reverses) {
        make_key(e->of, "", stripe_text(req->remote, "id"));
    }
    int rc = payments_refund(req, req->name, e->of, e->key, &e->refund,
                             ACCEPT(DUPLICATE) | ACCEPT(EXISTS));
    (void)api_check(req, rc == WEIR_EEXISTS ? 0 : rc, "payment to refund");
}

/* All that was refunded of the charge so far. False: nothing. */
static bool read_refunded(struct event *e, const json_t *charge)
{
    json_int_t minor = number_of(charge, "amount_refunded");
    int n = snprintf(e->key, sizeof(e->key), PREFIX "refund-%.*s", ID_MAX - 32,
                     stripe_text(charge, "id"));
    if (!json_is_true(json_object_get(charge, "refunded"))) {
        e->refund.total_minor = minor;
        (void)snprintf(e->key + n, sizeof(e->key) - (size_t)n, "-%lld", (long long)minor);
    }
    return minor > 0;
}

static void refund_charge(struct api_request *req)
{
    struct event *e = req->state;
    const json_t *charge = req->remote;
    struct payment_order o;
    if (!e->is_dispute && !read_refunded(e, charge)) {
        return;
    }
    if (take_once(json_object_get(charge, "metadata"), "", number_of(charge, "amount"),
                  stripe_text(charge, "payment_intent"), &o)) {
        if (e->refund.reverses) {
            memcpy(o.key, e->of, sizeof(o.key));
        }
        payments_once_refund(req, &o, e->key, &e->refund);
    } else if (stripe_text(charge, "invoice")[0] != '\0') {
        API_STEPS(req, refund_invoice);
        stripe_get(req, "invoices", stripe_text(charge, "invoice"));
    }
}

/* The charge is requested in STRIPE_VERSION: in events of later versions it names no invoice. */
static void take_back(struct event *e, const char *charge, const char *reason, bool is_dispute)
{
    e->refund = (struct refund){.by = "", .reason = reason, .reverses = reason[0] == '\0'};
    e->is_dispute = is_dispute;
    API_STEPS(e->req, refund_charge);
    stripe_get(e->req, "charges", charge);
}

static void on_refund(struct event *e)
{
    take_back(e, stripe_text(e->object, "id"), "refund", false);
}

/* An inquiry of the bank moves no money. If it becomes a chargeback, the withdrawal is reported. */
static void on_dispute(struct event *e)
{
    if (strncmp(stripe_text(e->object, "status"), "warning_", strlen("warning_")) != 0) {
        make_key(e->key, "", stripe_text(e->object, "id"));
        take_back(e, stripe_text(e->object, "charge"), "chargeback", true);
    }
}

/* Refunds that were reported during the dispute found nothing left to return. */
static void book_refunds_again(struct api_request *req)
{
    struct event *e = req->state;
    take_back(e, stripe_text(e->object, "charge"), "refund", false);
}

static void on_dispute_won(struct event *e)
{
    make_key(e->key, "won-", stripe_text(e->object, "id"));
    make_key(e->of, "", stripe_text(e->object, "id"));
    API_STEPS(e->req, book_refunds_again);
    take_back(e, stripe_text(e->object, "charge"), "", true);
}

/* --- The address for reports --- */

static const struct {
    const char *type;
    void (*run)(struct event *e);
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

static void log_rejection(void *event)
{
    const struct event *e = event;
    enum verdict verdict = e->req->verdict;
    if (verdict != VERDICT_OK && verdict != VERDICT_DUPLICATE && verdict != VERDICT_EXISTS) {
        log_warn("payment_rejected", "provider=stripe key=%s channel=%s reason=%s", e->key,
                 e->req->name, verdict_name(verdict));
    }
}

static void post_event(struct api_request *req)
{
    const struct payments *p = req->api->payments;
    size_t n = 0;
    const uint8_t *body = http_request_body(req->ex, &n);
    const char *signature = api_header(req, "stripe-signature");
    if (p == NULL || p->provider != &payments_stripe) {
        api_error(req, 404, "not_found", "payments.provider is not stripe");
        return;
    }
    if (signature == NULL ||
        !stripe_is_signed(signature, body, n, p->signing, api_now_ms(req) / 1000)) {
        api_error(req, 400, "signature",
                  "the signature is wrong or old: compare payments.signing with the secret of "
                  "Stripe's endpoint, and this machine's clock");
        return;
    }
    const json_t *json = api_own_json(req, json_loadb((const char *)body, n, 0, NULL));
    struct event *e = api_state(req, sizeof(*e));
    if (req->answered) {
        return;
    }
    *e = (struct event){.req = req,
                        .id = stripe_text(json, "id"),
                        .created_s = (uint64_t)number_of(json, "created"),
                        .object = json_object_get(json_object_get(json, "data"), "object")};
    (void)api_own(req, e, log_rejection);
    api_prepare(req, 200, json_pack("{s:b}", "received", 1));
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        if (strcmp(events[i].type, stripe_text(json, "type")) == 0) {
            events[i].run(e);
        }
    }
}

const struct endpoint api_payments_stripe[] = {
    API_ROW("POST", "/api/payments/stripe", API_ANYONE, post_event, "(a report of Stripe)",
            "the address for Stripe's webhooks; each report is signed"),
    {0},
};
