/* Makes the ledger agree with the present state of a charge. Its refunds and disputes count as one
 * total, up to the amount that was paid. An event only says which charge to look at.
 *
 *   request the charge -> compare -> nothing was written: done
 *          ^------------- write until the books agree
 *
 * Two nodes may have seen different states. Whoever has written requests the charge again, so the
 * last writer corrects the books. If it dies before, its event is not acknowledged, and comes
 * again. Loop thread. */
#ifndef NODES_API_PAYMENTS_STRIPE_CHARGE_H
#define NODES_API_PAYMENTS_STRIPE_CHARGE_H

#include "nodes/api/payments/payments.h"

/* At a home of the order's channel. `dispute` is the object of the event, or NULL. If it shows a
 * withdrawal, Stripe must list that, too. False: the request is answered. */
bool stripe_reconcile(struct api_request *req, const struct payment_order *order,
                      const char *charge, const json_t *dispute);
/* stripe_get for the charge with its refunds. */
json_t *stripe_get_charge(struct api_request *req, const char *charge);

#endif
