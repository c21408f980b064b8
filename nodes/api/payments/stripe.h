/* Requests to Stripe's API (docs.stripe.com/api). Loop thread. */
#ifndef NODES_API_PAYMENTS_STRIPE_H
#define NODES_API_PAYMENTS_STRIPE_H

#include "nodes/api/payments/payments.h"

/* Of our requests. Events of later versions are understood, too. */
#define STRIPE_VERSION "2024-06-20"

/* GET /v1/KIND/ID; the next step finds the object in req->remote. A refusal is answered. */
void stripe_get(struct api_request *req, const char *kind, const char *id);

/* A text member; "" when it is absent. */
const char *stripe_text(const json_t *object, const char *name);

#endif
