/* A webhook event of Stripe, while its request books it. Loop thread. */
#ifndef NODES_API_PAYMENTS_STRIPE_EVENTS_H
#define NODES_API_PAYMENTS_STRIPE_EVENTS_H

#include "nodes/api/payments/stripe.h"

#define STRIPE_PREFIX "stripe:" /* of keys */

/* req->name is the channel. */
struct stripe_event {
    struct api_request *req;
    const struct api_home_step *at_home;
    uint64_t created_s;
    bool is_test; /* no money has moved */
    const json_t *object;
    char key[LEDGER_KEY_MAX + 1]; /* of its entry */
    struct payment_order order;   /* that it is about; `key` is that of the payment */
    char plan[LEDGER_PLAN_MAX + 1];
};

/* The types of events that are booked; NULL behind the last one. */
const char *stripe_event_type(size_t i);
/* False for a type whose content another one also reports. */
bool stripe_event_is_required(size_t i);
/* A page of such events, newest first; `after` is the last id of the previous page, or "". It has
 * the array `data` and `has_more`, and belongs to the request. NULL: the request is answered. */
json_t *stripe_list_events(struct api_request *req, int64_t from_s, const char *after);
/* Books the event in the request's body, which the caller trusts, and prepares the answer. The
 * result belongs to the request. NULL: the request is answered. `at_home` answers it if this node
 * does not serve the event's channel. */
struct stripe_event *stripe_book_event(struct api_request *req,
                                       const struct api_home_step *at_home);
/* Ends the plan of a booked event if its user or channel is gone. False: the request is
 * answered. */
bool stripe_stop_unwanted_plan(struct api_request *req, const struct stripe_event *e);

/* The key for the id in a member of the object. `kind` has at most 4 bytes. While older nodes run,
 * a new long id is answered with 503. */
void stripe_key(struct api_request *req, const struct payment_order *order, const char *kind,
                const json_t *object, const char *member, char ret_key[LEDGER_KEY_MAX + 1]);
bool stripe_key_is_used(struct views *views, const struct payment_order *order, const char *key);
/* Both fill in e->order. False: it is no purchase of this site, or the request is answered. They
 * wait if they hand the request to a home. */
bool stripe_parse_invoice(struct stripe_event *e, const json_t *invoice);
bool stripe_parse_one_time(struct stripe_event *e, const json_t *session_or_charge);

/* stripe_thin.c */
/* "invoice.paid" for itself and for "v1.invoice.paid". */
const char *stripe_snapshot_type(const char *type);
/* Replaces req->body by an event with its object. False: the request is answered. */
bool stripe_expand_thin_event(struct api_request *req, bool is_test);

/* stripe_refunds.c */
void stripe_on_charge(struct stripe_event *e);
void stripe_on_refund(struct stripe_event *e);
void stripe_on_dispute(struct stripe_event *e);

#endif
