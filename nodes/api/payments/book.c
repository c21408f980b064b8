/* Payments, plans and refunds as records of the ledger. */
#include <stdio.h>
#include <string.h>

#include "nodes/api/payments/payments.h"

static bool has_rules(struct views *views, const char *channel, uint32_t level)
{
    return views_partitions(views, VIEW_LEDGER) > 0 &&
           views_rules(views, VIEW_LEDGER, views_partition(views, VIEW_LEDGER, channel)) >= level;
}

bool payments_may_book(struct api_request *req, const char *channel)
{
    if (has_rules(req->api->node->views, channel, VIEW_RULES_4)) {
        return true;
    }
    api_failed(req->ex, WEIR_EUNAVAILABLE, "payments");
    api_request_free(req);
    return false;
}

static char *currency_name(const char *currency)
{
    return message_text(strcmp(currency, LEDGER_CURRENCY) == 0 ? "" : currency);
}

static void posting_add(struct payment_record *x, char *account, int64_t minor)
{
    Weir__Posting *p = &x->postings[x->r.n_postings];
    weir__posting__init(p);
    p->account = account;
    p->amount_minor = minor;
    x->list[x->r.n_postings] = p;
    x->r.n_postings += minor != 0;
}

/* The head of the record, and who gets what; what is free has no postings. */
static void money_put(struct payment_record *x, const struct payments *all, const char *channel,
                      const char *key, const char *currency, int64_t minor)
{
    int64_t share = minor * all->config->payments_share / 100;
    const int64_t amounts[] = {minor, -share, share - minor};
    (void)snprintf(x->accounts[0], sizeof(x->accounts[0]), "provider:%s", all->provider->name);
    (void)snprintf(x->accounts[1], sizeof(x->accounts[1]), "channel:%s", channel);
    (void)snprintf(x->accounts[2], sizeof(x->accounts[2]), "platform");
    weir__ledger_record__init(&x->r);
    x->r.channel = message_text(channel);
    x->r.idempotency_key = message_text(key);
    x->r.currency = currency_name(currency);
    x->r.postings = x->list;
    for (size_t i = 0; i < sizeof(amounts) / sizeof(amounts[0]); i++) {
        posting_add(x, x->accounts[i], amounts[i]);
    }
}

void payment_make(struct payment_record *x, const struct payments *all, const struct payment *p)
{
    money_put(x, all, p->channel, p->key, p->currency, p->minor);
    weir__subscription_payment__init(&x->payment);
    x->payment.user = message_text(p->user);
    x->payment.tier = p->tier;
    x->payment.months = p->months;
    x->payment.by = message_text(p->by);
    x->payment.anonymous = p->anonymous;
    x->payment.plan = message_text(p->plan);
    x->payment.until_ms = p->until_ms;
    x->payment.version = p->version;
    x->r.body_case = WEIR__LEDGER_RECORD__BODY_PAYMENT;
    x->r.payment = &x->payment;
}

void payments_book(struct api_request *req, const struct payment *p,
                   void (*done)(struct api_request *req, enum verdict verdict))
{
    struct payment_record x;
    if (payments_may_book(req, p->channel)) {
        payment_make(&x, req->api->payments, p);
        api_submit(req, VIEW_LEDGER, p->channel, &x.r.base, done);
    }
}

void payments_tip(struct api_request *req, const struct payment_order *o,
                  void (*done)(struct api_request *req, enum verdict verdict))
{
    struct payment_record x;
    money_put(&x, req->api->payments, o->channel, o->key, o->currency, o->minor);
    weir__tip__init(&x.tip);
    x.tip.user = message_text(o->user);
    x.tip.text = message_text(o->text);
    x.tip.anonymous = o->anonymous;
    x.r.body_case = WEIR__LEDGER_RECORD__BODY_TIP;
    x.r.tip = &x.tip;
    api_submit(req, VIEW_LEDGER, o->channel, &x.r.base, done);
}

void payments_plan(struct api_request *req, const char *channel, const char *key,
                   const Weir__SubscriptionPlan *plan,
                   void (*done)(struct api_request *req, enum verdict verdict))
{
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    if (!payments_may_book(req, channel)) {
        return;
    }
    r.channel = message_text(channel);
    r.idempotency_key = message_text(key);
    r.body_case = WEIR__LEDGER_RECORD__BODY_PLAN;
    r.plan = (Weir__SubscriptionPlan *)(uintptr_t)plan;
    api_submit(req, VIEW_LEDGER, channel, &r.base, done);
}

void payments_payout(struct api_request *req, const char *currency, int64_t minor,
                     const char *reference, const char *by,
                     void (*done)(struct api_request *req, enum verdict verdict))
{
    char channel[LEDGER_ACCOUNT_MAX + 1];
    Weir__Payout payout = WEIR__PAYOUT__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    Weir__Posting postings[2] = {WEIR__POSTING__INIT, WEIR__POSTING__INIT};
    Weir__Posting *list[2] = {&postings[0], &postings[1]};
    if (!payments_may_book(req, req->channel)) {
        return;
    }
    (void)snprintf(channel, sizeof(channel), "channel:%s", req->channel);
    (void)snprintf(req->key, sizeof(req->key), "payout:%s", reference);
    postings[0].account = channel;
    postings[0].amount_minor = minor;
    postings[1].account = message_text("paid_out");
    postings[1].amount_minor = -minor;
    payout.reference = message_text(reference);
    payout.by = message_text(by);
    r.channel = req->channel;
    r.idempotency_key = req->key;
    r.currency = currency_name(currency);
    r.body_case = WEIR__LEDGER_RECORD__BODY_PAYOUT;
    r.payout = &payout;
    r.postings = list;
    r.n_postings = 2;
    api_submit(req, VIEW_LEDGER, req->channel, &r.base, done);
}

/* --- Refunds --- */

static void refund_postings(struct payment_record *x, const Weir__LedgerRecord *booked,
                            int64_t from_minor, int64_t to_minor)
{
    int64_t amounts[LEDGER_POSTINGS_MAX];
    ledger_refund_amounts(booked, from_minor, to_minor, amounts);
    (void)snprintf(x->currency, sizeof(x->currency), "%s", booked->currency);
    x->r.currency = x->currency;
    x->r.postings = x->list;
    for (size_t i = 0; i < booked->n_postings; i++) {
        (void)snprintf(x->accounts[i], sizeof(x->accounts[i]), "%s", booked->postings[i]->account);
        posting_add(x, x->accounts[i], amounts[i]);
    }
}

static void refund_body(struct payment_record *x, const char *of, const struct refund *r,
                        bool is_part)
{
    if (r->reverses) {
        weir__reversal__init(&x->reversal);
        x->reversal.of = message_text(of);
        x->r.body_case = WEIR__LEDGER_RECORD__BODY_REVERSAL;
        x->r.reversal = &x->reversal;
    } else if (is_part) {
        weir__partial_refund__init(&x->partial_refund);
        x->partial_refund.of = message_text(of);
        x->partial_refund.total_minor = r->total_minor;
        x->r.body_case = WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND;
        x->r.partial_refund = &x->partial_refund;
    } else {
        weir__subscription_refund__init(&x->refund);
        x->refund.of = message_text(of);
        x->refund.by = message_text(r->by);
        x->refund.reason = message_text(r->reason);
        x->r.body_case = WEIR__LEDGER_RECORD__BODY_REFUND;
        x->r.refund = &x->refund;
    }
}

/* The fold decides whether the entry may be refunded. */
int refund_make(struct payment_record *x, struct views *views, const char *channel, const char *of,
                const char *key, const struct refund *r)
{
    struct ledger_entry e;
    Weir__LedgerRecord *booked = NULL;
    int64_t returned = 0;
    int rc = ledger_entry_by_key(views, channel, of, &e);
    if (rc != 0 || !(r->reverses || ledger_is_refundable(e.kind))) {
        return rc != 0 ? rc : WEIR_ENOTFOUND;
    }
    rc = ledger_returned(views, channel, of, &returned);
    rc = rc == 0 ? ledger_entry_record(views, e.partition, e.offset, &booked) : rc;
    if (rc != 0) {
        return rc;
    }
    int64_t whole = ledger_record_minor(booked);
    bool is_part = r->total_minor > 0 && r->total_minor < whole;
    weir__ledger_record__init(&x->r);
    x->r.channel = message_text(channel);
    x->r.idempotency_key = message_text(key);
    refund_body(x, of, r, is_part);
    refund_postings(x, booked, returned, is_part ? r->total_minor : whole);
    weir__ledger_record__free_unpacked(booked, NULL);
    if ((is_part || r->reverses) && !has_rules(views, channel, VIEW_RULES_5)) {
        return WEIR_EUNAVAILABLE;
    }
    return is_part && r->total_minor <= returned ? WEIR_EEXISTS : 0;
}

void payments_refund(struct api_request *req, const struct refund *refund,
                     void (*done)(struct api_request *req, enum verdict verdict))
{
    struct payment_record x;
    int rc = refund_make(&x, req->api->node->views, req->channel, req->of, req->key, refund);
    if (rc == 0) {
        api_submit(req, VIEW_LEDGER, req->channel, &x.r.base, done);
        return;
    }
    if (rc == WEIR_EEXISTS) {
        done(req, VERDICT_EXISTS);
    } else {
        api_failed(req->ex, rc, "payment to refund");
    }
    api_request_free(req);
}
