/* Stripe's events about refunds and disputes. Each finds its charge's purchase, and reconciles it.
 * The refund of a payment that is not booked yet is an error, and the event comes again. */
#include <string.h>

#include "nodes/api/payments/stripe_charge.h"
#include "nodes/api/payments/stripe_events.h"

/* --- What the charge was for; e->order stays empty if it is no purchase of this site --- */

/* "": it has none, or the request is answered. From version 2025-03-31 on, a charge names no
 * invoice. */
static const char *find_invoice_id(struct api_request *req, const json_t *charge)
{
    const char *id = stripe_text(charge, "invoice");
    const char *payment = stripe_text(charge, "payment_intent");
    if (id[0] != '\0' || payment[0] == '\0') {
        return id;
    }
    const json_t *payments = stripe_get(req,
                                        "invoice_payments?payment%%5Btype%%5D=payment_intent"
                                        "&payment%%5Bpayment_intent%%5D=%s",
                                        payment);
    return stripe_text(json_array_get(json_object_get(payments, "data"), 0), "invoice");
}

/* False: the request is answered. */
static bool find_order(struct stripe_event *e, const json_t *charge)
{
    struct api_request *req = e->req;
    if (stripe_parse_one_time(e, charge) || req->answered) {
        return !req->answered;
    }
    const char *id = find_invoice_id(req, charge);
    const json_t *invoice = id[0] != '\0' ? stripe_get(req, "invoices/%s", id) : NULL;
    if (invoice != NULL) {
        (void)stripe_parse_invoice(e, invoice);
    }
    return !req->answered;
}

/* --- Events --- */

/* `member` of the event's object names the charge. `dispute` may be NULL. */
static void reconcile(struct stripe_event *e, const char *member, const json_t *dispute)
{
    struct api_request *req = e->req;
    const char *id = stripe_text(e->object, member);
    const json_t *charge = stripe_get_charge(req, id);
    if (charge == NULL || !find_order(e, charge)) {
        return;
    }
    if (e->order.channel[0] == '\0') {
        api_reply(req, 200, json_incref(req->prepared)); /* the account sells other things, too */
        return;
    }
    memcpy(e->key, e->order.key, sizeof(e->key));
    stripe_reconcile(req, &e->order, id, dispute);
}

void stripe_on_charge(struct stripe_event *e)
{
    reconcile(e, "id", NULL);
}

/* A refund from a customer's balance has no charge. */
void stripe_on_refund(struct stripe_event *e)
{
    if (!json_is_null(json_object_get(e->object, "charge"))) {
        reconcile(e, "charge", NULL);
    }
}

void stripe_on_dispute(struct stripe_event *e)
{
    reconcile(e, "charge", e->object);
}
