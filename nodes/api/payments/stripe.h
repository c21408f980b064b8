/* Requests to Stripe's API (docs.stripe.com/api). Loop thread. */
#ifndef NODES_API_PAYMENTS_STRIPE_H
#define NODES_API_PAYMENTS_STRIPE_H

#include "nodes/api/payments/payments.h"

/* Of our requests. Events have the version of their endpoint, which may be 2024-06-20 or later. */
#define STRIPE_VERSION "2026-12-16.endive"

#define STRIPE_ID_MAX     255
#define STRIPE_ID_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

bool stripe_is_provider(const struct api *api);

/* A transfer to /v1/PATH/ID for api_fetch; `id` may be "". NULL: it was answered. */
struct transfer *stripe_transfer(struct api_request *req, const char *path, const char *id);
/* Answers the request if Stripe has refused the transfer. False: the request is answered. */
bool stripe_check_answer(struct api_request *req, const struct api_fetched *fetched);
/* GET /v1/PATH. Returns the response, which belongs to the request, or JSON's null if it is no
 * JSON. NULL: the request is answered, as after a refusal. */
json_t *stripe_get(struct api_request *req, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Makes the transfer a request for /v1/PATH. */
void stripe_address(const struct payments *payments, struct transfer *transfer, const char *path);
/* The same for the account's event destinations, which include those for thin events. */
void stripe_list_destinations(const struct payments *payments, struct transfer *transfer);

/* A text member; "" when it is absent. */
const char *stripe_text(const json_t *object, const char *name);
/* The same for a number; 0. */
json_int_t stripe_number(const json_t *object, const char *name);
/* The elements of a member that is a list; may be NULL. */
const json_t *stripe_list(const json_t *object, const char *name);
/* False if the subscription is set to end. Stripe's portal sets only `cancel_at`. */
bool stripe_renews(const json_t *subscription);
/* True for an id that is safe in a URL and in the log. */
bool stripe_is_id(const char *text);

/* The provider's `refund` (stripe_pay_back.c). */
bool stripe_pay_back(struct api_request *req, const struct purchase *purchase);

#endif
