/* A webhook event of Stripe, as the state of its request. Loop thread. */
#ifndef NODES_API_PAYMENTS_STRIPE_EVENTS_H
#define NODES_API_PAYMENTS_STRIPE_EVENTS_H

#include "nodes/api/payments/stripe.h"

#define STRIPE_PREFIX "stripe:" /* of keys */
/* Only entries with such a key are reversed when a refund fails. */
#define STRIPE_REFUND_PREFIX STRIPE_PREFIX "refund-"

/* req->name is the channel. */
struct stripe_event {
    struct api_request *req;
    const struct api_home_step *at_home;
    const char *id;
    uint64_t created_s;
    bool is_test;      /* no money has moved */
    bool is_handed_on; /* to a home of its channel, whose answer counts */
    const json_t *object;
    char key[LEDGER_KEY_MAX + 1]; /* of its entry */
    struct payment_order order;   /* that it is about; `key` is that of the payment */
    char plan[LEDGER_PLAN_MAX + 1];

    /* Of refunds and disputes */
    const char *charge;
    int64_t refunded_minor; /* by the charge's refunds that have not failed */
};

/* The types of events that are booked; NULL behind the last one. */
const char *stripe_event_type(size_t i);
/* Books the event in the request's body, which the caller trusts. Sets req->state. If this node
 * does not serve its channel, `at_home` answers the request, and no further step runs here. */
void stripe_book_event(struct api_request *req, const struct api_home_step *at_home);
/* A step behind it: ends the event's plan if its user or channel is gone. */
void stripe_stop_unwanted_plan(struct api_request *req);

void stripe_key(char ret_key[LEDGER_KEY_MAX + 1], const char *kind, const char *id);
/* Both fill in e->order. False: it is no purchase of this site, or it was handed on. */
bool stripe_parse_invoice(struct stripe_event *e, const json_t *invoice);
bool stripe_parse_one_time(struct stripe_event *e, const json_t *session_or_charge);

/* stripe_refunds.c */
void stripe_on_refund(struct stripe_event *e);
void stripe_on_refund_changed(struct stripe_event *e);
void stripe_on_dispute(struct stripe_event *e);
void stripe_on_dispute_won(struct stripe_event *e);

#endif
