/* An operator's refund through Stripe (docs.stripe.com/api/refunds). req->state is the struct
 * purchase.
 *
 * The request names no amount, so Stripe returns what is left, and refuses a second one. The books
 * then follow Stripe's total, as they do for its events. Whichever comes first books the refund,
 * and the event does so if this node fails. */
#include <string.h>

#include "base/logging.h"
#include "base/text/strbuf.h"
#include "nodes/api/payments/purchase.h"
#include "nodes/api/payments/stripe_charge.h"
#include "nodes/api/payments/stripe_events.h"

static void require_everything(struct api_request *req)
{
    const struct purchase *p = req->state;
    struct purchase now;
    int rc = purchase_read(req->views, p->order.channel, p->order.key, &now);
    if (api_check(req, rc, "payment to refund") && now.refunded_minor < now.paid_minor) {
        api_error(req, 409, "refund_refused",
                  "Stripe has not returned the whole amount. Its dashboard has the reason.");
    }
}

static void reconcile(struct api_request *req)
{
    const struct purchase *p = req->state;
    const json_t *refund = json_array_get(json_object_get(req->remote, "data"), 0);
    if (refund != NULL) {
        stripe_reconcile(req, &p->order, stripe_text(refund, "charge"), NULL);
    }
}

/* The refusal of a second refund does not name the charge, but the list does. */
static void check_refund(struct api_request *req)
{
    const struct purchase *p = req->state;
    const json_t *error = json_object_get(req->remote, "error");
    int status = req->remote_status;
    if (strcmp(stripe_text(error, "code"), "charge_already_refunded") == 0) {
        status = 200;
    }
    if (status == 400 || status == 402 || status == 404) {
        log_warn("refund_refused", "provider=stripe key=%s reason=\"%s\"", p->order.key,
                 stripe_text(error, "message"));
        api_error(req, 409, "refund_refused", "Stripe refuses this refund. %s",
                  stripe_text(error, "message"));
    } else if (status != 200) {
        stripe_check_answer(req);
    } else {
        API_STEPS(req, reconcile, require_everything);
        stripe_get(req, "refunds?payment_intent=%s&limit=1", p->at_provider);
    }
}

/* The idempotency key covers the tries of one transfer. With a lasting one, Stripe would repeat an
 * error, or a refund that has failed since, for a day. */
static void create_refund(struct api_request *req, const char *payment_intent)
{
    struct purchase *p = req->state;
    char key[LEDGER_KEY_MAX + 1];
    if (!str_copy(p->at_provider, sizeof(p->at_provider), payment_intent)) {
        api_error(req, 503, "provider", "the payment provider has sent an id that is too long");
        return;
    }
    struct transfer *t = stripe_transfer(req, "refunds", "");
    if (t == NULL) {
        return;
    }
    payments_key(req->api, "refund", key);
    transfer_form_add(&t->body, "payment_intent", payment_intent);
    transfer_header(t, "Idempotency-Key: %s", key);
    API_STEPS(req, check_refund);
    api_old_fetch(req, t);
}

static void refund_invoice(struct api_request *req)
{
    const json_t *paid = json_object_get(req->remote, "data");
    const char *payment_intent =
        stripe_text(json_object_get(json_array_get(paid, 0), "payment"), "payment_intent");
    if (json_array_size(paid) != 1 || payment_intent[0] == '\0') {
        api_error(req, 409, "refund_refused",
                  "This invoice was paid in parts or outside Stripe. Use Stripe's dashboard.");
    } else {
        create_refund(req, payment_intent);
    }
}

/* The key of a subscription's payment names an invoice. Others name a payment intent. */
void stripe_pay_back(struct api_request *req)
{
    const struct purchase *p = req->state;
    const char *id = p->order.key + strlen(STRIPE_PREFIX);
    if (p->order.kind == PAYMENT_SUB) {
        API_STEPS(req, refund_invoice);
        stripe_get(req, "invoice_payments?invoice=%s&status=paid", id);
    } else {
        create_refund(req, id);
    }
}
