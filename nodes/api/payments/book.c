/* Payments, plans and refunds as records of the ledger. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/fault.h"
#include "base/metrics.h"
#include "nodes/api/payments/payments.h"
#include "views/accounts/subscriptions.h"
#include "views/record.h"

enum booking { BOOKING_SUBSCRIPTION, BOOKING_TIP, BOOKING_REFUND };
METRIC_STATIC_ARRAY(counter, bookings, "weir_payments_booked_total",
                    "Payments and refunds that this node has added to the ledger.",
                    [BOOKING_SUBSCRIPTION] = "kind=\"subscription\"",
                    [BOOKING_TIP] = "kind=\"tip\"", [BOOKING_REFUND] = "kind=\"refund\"");

#define REPEATED (ACCEPT(DUPLICATE) | ACCEPT(EXISTS))

void postings_add(struct postings *p, const char *kind, const char *name, int64_t minor)
{
    if (minor == 0) {
        return;
    }
    assert(p->n < LEDGER_POSTINGS_MAX);
    (void)snprintf(p->accounts[p->n], sizeof(p->accounts[0]), "%s%s%s", kind,
                   name[0] != '\0' ? ":" : "", name);
    weir__posting__init(&p->items[p->n]);
    p->items[p->n].account = p->accounts[p->n];
    p->items[p->n].amount_minor = minor;
    p->list[p->n] = &p->items[p->n];
    p->n++;
}

static uint32_t level_of(const ProtobufCMessage *body)
{
    const ProtobufCMessageDescriptor *type = body->descriptor;
    if (type == &weir__subscription_grant__descriptor ||
        type == &weir__subscription_refund__descriptor) {
        return VIEW_RULES_1;
    }
    if (type == &weir__partial_refund__descriptor &&
        ((const Weir__PartialRefund *)(const void *)body)->failed) {
        return VIEW_RULES_8;
    }
    if (type == &weir__partial_refund__descriptor || type == &weir__reversal__descriptor) {
        return VIEW_RULES_5;
    }
    if (type == &weir__handover__descriptor || type == &weir__subscription_reset__descriptor) {
        return VIEW_RULES_9;
    }
    return VIEW_RULES_4;
}

/* NULL: the record is neither a payment nor a refund. */
static struct metric *counter_of(const ProtobufCMessage *body)
{
    const ProtobufCMessageDescriptor *type = body->descriptor;
    if (type == &weir__subscription_payment__descriptor) {
        return bookings[BOOKING_SUBSCRIPTION];
    }
    if (type == &weir__tip__descriptor) {
        return bookings[BOOKING_TIP];
    }
    if (type == &weir__subscription_refund__descriptor ||
        (type == &weir__partial_refund__descriptor &&
         !((const Weir__PartialRefund *)(const void *)body)->failed)) {
        return bookings[BOOKING_REFUND];
    }
    return NULL;
}

/* NULL: the record creates no subscription. */
static char *subscriber_of(const Weir__LedgerRecord *r)
{
    switch (r->body_case) {
    case WEIR__LEDGER_RECORD__BODY_GRANT:
        return r->grant->user;
    case WEIR__LEDGER_RECORD__BODY_PAYMENT:
        return r->payment->user;
    case WEIR__LEDGER_RECORD__BODY_PLAN:
        return r->plan->user;
    default:
        return NULL;
    }
}

/* So the user's list has it when the payment is answered. After a failure, the bridge adds it. */
static void index_subscription(struct api_request *req, const char *channel,
                               const Weir__LedgerRecord *r)
{
    Weir__SubscriptionIndexed m = WEIR__SUBSCRIPTION_INDEXED__INIT;
    m.user = subscriber_of(r);
    m.channel = message_text(channel);
    if (m.user != NULL && views_support(req->views, VIEW_ACCOUNTS, m.user, VIEW_RULES_9) &&
        accounts_subscription_indexed(req->views, m.user, channel) == WEIR_ENOTFOUND) {
        api_start_submit_optional(req, "subscription", VIEW_ACCOUNTS, m.user, &m.base);
    }
}

void payments_start_submit(struct api_request *req, const char *channel, const char *key,
                           const ProtobufCMessage *body, struct postings *postings,
                           uint64_t accepted)
{
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    struct ledger_entry known;
    record_set_body(&r.base, body);
    r.idempotency_key = message_text(key);
    if (postings != NULL) {
        r.currency = message_text(
            strcmp(postings->currency, LEDGER_CURRENCY) == 0 ? "" : postings->currency);
        r.postings = postings->list;
        r.n_postings = postings->n;
    }
    (void)api_require_rules(req, VIEW_LEDGER, channel, level_of(body));
    index_subscription(req, channel, &r);
    /* Fetched events are mostly known, and the ledger would keep each repetition. */
    if ((accepted & REPEATED) == REPEATED && !fault_on("report_repeats") &&
        ledger_entry_by_key(req->views, channel, key, &known) == 0) {
        req->verdict = VERDICT_DUPLICATE;
        return;
    }
    api_start_submit_counted(req, "payment", VIEW_LEDGER, channel, &r.base, accepted,
                             counter_of(body));
}

bool payments_submit(struct api_request *req, const char *channel, const char *key,
                     const ProtobufCMessage *body, struct postings *postings, uint64_t accepted)
{
    payments_start_submit(req, channel, key, body, postings, accepted);
    return api_await(req, "record");
}

/* Who gets what; what is free has no postings. Tax is not shared. */
static void share_out(const struct api *api, const struct payment *paid, struct postings *p)
{
    static const struct accounts {
        const char *provider, *channel, *tax, *platform;
    } real = {"provider", "channel", "tax", "platform"},
      trial = {"test:provider", "test:channel", "test:tax", "test:platform"};
    const struct accounts *accounts = paid->is_trial ? &trial : &real;
    int64_t share = paid->minor * policy_share(api->node) / 100;
    postings_add(p, accounts->provider, api->payments->provider->name,
                 paid->minor + paid->tax_minor);
    postings_add(p, accounts->channel, paid->channel, -share);
    postings_add(p, accounts->tax, "", -paid->tax_minor);
    postings_add(p, accounts->platform, "", share - paid->minor);
}

void payments_start_book(struct api_request *req, const struct payment *p)
{
    struct postings postings = {.currency = p->currency};
    Weir__SubscriptionPayment m = WEIR__SUBSCRIPTION_PAYMENT__INIT;
    m.user = message_text(p->user);
    m.tier = p->tier;
    m.months = p->months;
    m.by = message_text(p->by);
    m.anonymous = p->anonymous;
    m.plan = message_text(p->plan);
    m.until_ms = p->until_ms;
    m.version = p->version;
    if (views_support(req->views, VIEW_LEDGER, p->channel, VIEW_RULES_8)) {
        m.count = p->count;
        m.index = p->index;
    }
    share_out(req->api, p, &postings);
    payments_start_submit(req, p->channel, p->key, &m.base, &postings, REPEATED);
}

bool payments_book(struct api_request *req, const struct payment *p)
{
    payments_start_book(req, p);
    return api_await(req, "record");
}

bool payments_tip(struct api_request *req, const struct payment_order *o)
{
    struct postings postings = {.currency = o->currency};
    const struct payment paid = {.channel = o->channel,
                                 .minor = o->minor,
                                 .tax_minor = o->tax_minor,
                                 .is_trial = o->is_trial};
    Weir__Tip m = WEIR__TIP__INIT;
    m.user = message_text(o->user);
    m.text = message_text(o->text);
    m.anonymous = o->anonymous;
    share_out(req->api, &paid, &postings);
    return payments_submit(req, o->channel, o->key, &m.base, &postings, REPEATED);
}

/* --- Refunds --- */

static const ProtobufCMessage *refund_body(union record_body *body, const char *of,
                                           const struct refund *r, bool is_part)
{
    if (r->reverses) {
        Weir__Reversal *m =
            (void *)record_body_init(body, VIEW_LEDGER, WEIR__LEDGER_RECORD__BODY_REVERSAL);
        m->of = message_text(of);
    } else if (is_part) {
        Weir__PartialRefund *m =
            (void *)record_body_init(body, VIEW_LEDGER, WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND);
        m->of = message_text(of);
        m->total_minor = r->total_minor;
        m->failed = r->failed;
    } else {
        Weir__SubscriptionRefund *m =
            (void *)record_body_init(body, VIEW_LEDGER, WEIR__LEDGER_RECORD__BODY_REFUND);
        m->of = message_text(of);
        m->by = message_text(r->by);
        m->reason = message_text(r->reason);
    }
    return &body->base;
}

/* The fold decides whether the entry may be refunded. */
int payments_start_refund(struct api_request *req, const char *channel, const char *of,
                          const char *key, const struct refund *r, uint64_t accepted)
{
    struct ledger_entry e;
    Weir__LedgerRecord *booked = NULL;
    int64_t returned = 0, amounts[LEDGER_POSTINGS_MAX];
    char earner[LEDGER_ACCOUNT_MAX + 1];
    int rc = ledger_entry_by_key(req->views, channel, of, &e);
    if (rc == 0 && !r->reverses && !ledger_is_refundable(e.kind)) {
        return WEIR_ENOTFOUND;
    }
    rc = rc == 0 ? ledger_returned(req->views, channel, of, &returned) : rc;
    rc = rc == 0 ? ledger_earner(req->views, channel, e.offset, earner) : rc;
    rc = rc == 0 ? ledger_entry_record(req->views, e.partition, e.offset, &booked) : rc;
    if (rc != 0) {
        return rc;
    }
    int64_t whole = ledger_record_minor(booked);
    bool is_part = r->failed || (r->total_minor > 0 && r->total_minor < whole);
    struct postings postings = {.currency = booked->currency};
    union record_body body;
    ledger_refund_amounts(booked, returned, is_part ? r->total_minor : whole, amounts);
    for (size_t i = 0; i < booked->n_postings; i++) {
        postings_add(&postings, ledger_refunded_account(booked, i, earner), "", amounts[i]);
    }
    bool is_booked = r->failed ? r->total_minor >= returned : r->total_minor <= returned;
    if (is_part && is_booked) {
        rc = WEIR_EEXISTS;
    } else {
        payments_start_submit(req, channel, key, refund_body(&body, of, r, is_part), &postings,
                              accepted);
    }
    weir__ledger_record__free_unpacked(booked, NULL);
    return rc;
}
