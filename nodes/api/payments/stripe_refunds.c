/* Stripe's events about refunds and disputes. They arrive in any order, so each one requests the
 * charge, and the books follow its present state. The refund of a payment that is not booked yet is
 * an error, and Stripe repeats the event. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/api/payments/stripe_events.h"

#define KEY_PART_MAX 48 /* bytes of an id in the key of a refund */

/* --- What the charge was for; e->order stays empty if it is no purchase of this site --- */

static void parse_invoice(struct api_request *req)
{
    (void)stripe_parse_invoice(req->state, req->remote);
}

static void get_invoice(struct api_request *req, const char *id)
{
    if (id[0] != '\0') {
        API_STEPS(req, parse_invoice);
        stripe_get(req, "invoices/%s", id);
    }
}

static void parse_invoice_payments(struct api_request *req)
{
    const json_t *first = json_array_get(json_object_get(req->remote, "data"), 0);
    get_invoice(req, stripe_text(first, "invoice"));
}

/* The list has the status of each refund. `amount_refunded` serves when the list is incomplete. */
static int64_t refunded_minor(const json_t *charge)
{
    const json_t *refunds = stripe_list(charge, "refunds");
    if (refunds == NULL ||
        json_is_true(json_object_get(json_object_get(charge, "refunds"), "has_more"))) {
        return stripe_number(charge, "amount_refunded");
    }
    return stripe_sum_refunds(refunds);
}

/* From version 2025-03-31 on, a charge names no invoice. */
static void parse_charge(struct api_request *req)
{
    struct stripe_event *e = req->state;
    const json_t *charge = req->remote;
    const char *invoice = stripe_text(charge, "invoice"),
               *payment = stripe_text(charge, "payment_intent");
    e->refunded_minor = refunded_minor(charge);
    if (stripe_parse_one_time(e, charge) || e->is_handed_on) {
        return;
    }
    if (invoice[0] != '\0') {
        get_invoice(req, invoice);
    } else if (payment[0] != '\0') {
        API_STEPS(req, parse_invoice_payments);
        stripe_get(req,
                   "invoice_payments?payment%%5Btype%%5D=payment_intent"
                   "&payment%%5Bpayment_intent%%5D=%s",
                   payment);
    }
}

static void catch_up_with_books(struct api_request *req)
{
    const struct stripe_event *e = req->state;
    if (e->order.channel[0] == '\0') {
        api_reply(req, 200, json_incref(req->prepared)); /* the account sells other things, too */
    } else {
        api_catch_up(req, VIEW_LEDGER, e->order.channel);
    }
}

static void get_charge(struct stripe_event *e, const char *charge)
{
    e->charge = charge;
    API_STEPS(e->req, parse_charge, catch_up_with_books);
    stripe_get(e->req, "charges/%s?expand%%5B%%5D=refunds", charge);
}

/* --- Refunds --- */

/* A long id is replaced by its hash. */
static void make_key_part(const char *id, char ret_part[KEY_PART_MAX + 1])
{
    uint8_t hash[KEY_PART_MAX / 2];
    if (!str_copy(ret_part, KEY_PART_MAX + 1, id)) {
        crypto_generichash(hash, sizeof(hash), (const uint8_t *)id, strlen(id), NULL, 0);
        sodium_bin2hex(ret_part, KEY_PART_MAX + 1, hash, sizeof(hash));
    }
}

/* A charge can be refunded again after a failure, so the key names the event. Older nodes cut long
 * ids. An event under both keys still counts once, because the books follow the charge's total. */
static void make_refund_key(struct stripe_event *e, const char *prefix)
{
    char charge[KEY_PART_MAX + 1];
    char event[KEY_PART_MAX + 1];
    make_key_part(e->charge, charge);
    make_key_part(e->id, event);
    (void)snprintf(e->key, sizeof(e->key), "%s%s-%s", prefix, charge, event);
}

static void book_refunds(struct api_request *req)
{
    struct stripe_event *e = req->state;
    make_refund_key(e, STRIPE_REFUND_PREFIX);
    payments_refund_total(req, &e->order, e->key, e->refunded_minor);
}

static void book_failed_refunds(struct api_request *req)
{
    struct stripe_event *e = req->state;
    make_refund_key(e, STRIPE_PREFIX "failed-");
    payments_refunds_failed(req, &e->order, e->key, e->refunded_minor, STRIPE_REFUND_PREFIX);
}

static void book_failed_parts(struct api_request *req)
{
    struct stripe_event *e = req->state;
    make_refund_key(e, STRIPE_PREFIX "failed-part-");
    payments_refund_parts_failed(req, &e->order, e->key, e->refunded_minor);
}

void stripe_on_refund(struct stripe_event *e)
{
    API_STEPS(e->req, book_refunds);
    get_charge(e, stripe_text(e->object, "id"));
}

void stripe_on_refund_changed(struct stripe_event *e)
{
    const char *status = stripe_text(e->object, "status"),
               *charge = stripe_text(e->object, "charge");
    if ((strcmp(status, "failed") == 0 || strcmp(status, "canceled") == 0) && charge[0] != '\0') {
        API_STEPS(e->req, book_failed_refunds, book_failed_parts, book_refunds);
        get_charge(e, charge);
    }
}

/* --- Disputes --- */

static void book_chargeback(struct api_request *req)
{
    struct stripe_event *e = req->state;
    const struct refund chargeback = {.by = "", .reason = "chargeback"};
    stripe_key(req, &e->order, "", e->object, "id", e->key);
    payments_refund_order(req, &e->order, e->key, &chargeback);
}

/* A transaction with only a fee has the amount 0. */
static bool lists_withdrawal(const json_t *transactions)
{
    for (size_t i = 0; i < json_array_size(transactions); i++) {
        if (stripe_number(json_array_get(transactions, i), "amount") < 0) {
            return true;
        }
    }
    return false;
}

static bool is_chargeback(const json_t *dispute)
{
    const char *status = stripe_text(dispute, "status");
    return strncmp(status, "warning_", strlen("warning_")) != 0 && strcmp(status, "prevented") != 0;
}

static void begin_chargeback(struct stripe_event *e)
{
    API_STEPS(e->req, book_chargeback);
    get_charge(e, stripe_text(e->object, "charge"));
}

/* An inquiry or a blocked dispute moves no money. A later withdrawal has its own event. */
void stripe_on_dispute(struct stripe_event *e)
{
    const json_t *transactions = json_object_get(e->object, "balance_transactions");
    if (transactions != NULL ? lists_withdrawal(transactions) : is_chargeback(e->object)) {
        begin_chargeback(e);
    }
}

void stripe_on_withdrawal(struct stripe_event *e)
{
    const json_t *transactions = json_object_get(e->object, "balance_transactions");
    if (json_array_size(transactions) == 0 || lists_withdrawal(transactions)) {
        begin_chargeback(e);
    }
}

static void reverse_chargeback(struct api_request *req)
{
    struct stripe_event *e = req->state;
    const struct refund reversal = {.by = "", .reason = "", .reverses = true};
    struct payment_order chargeback = e->order;
    stripe_key(req, &e->order, "won-", e->object, "id", e->key);
    stripe_key(req, &e->order, "", e->object, "id", chargeback.key);
    payments_refund_order(req, &chargeback, e->key, &reversal);
}

/* Refunds that were made or failed during the dispute found nothing left to change. */
void stripe_on_dispute_won(struct stripe_event *e)
{
    API_STEPS(e->req, reverse_chargeback, book_failed_parts, book_refunds);
    get_charge(e, stripe_text(e->object, "charge"));
}
