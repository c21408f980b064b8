/* A grant, payment or tip in the ledger, as its payer has bought it: gifts to the room are several
 * entries, but one purchase. Loop thread. */
#ifndef NODES_API_PAYMENTS_PURCHASE_H
#define NODES_API_PAYMENTS_PURCHASE_H

#include "nodes/api/dated_list.h"
#include "nodes/api/payments/payments.h"

struct purchase {
    struct payment_order order;              /* without `minor`, `tax_minor` and `text` */
    const struct payment_provider *provider; /* NULL: an operator has granted it */
    int64_t paid_minor, refunded_minor;      /* with tax */
};

/* False for an entry that is no purchase, or a later one of gifts to the room. */
bool purchase_begins_at(const struct ledger_entry *entry, char ret_key[LEDGER_KEY_MAX + 1]);
/* WEIR_ENOTFOUND, or an error of the ledger's queries. */
int purchase_read(struct views *views, const char *channel, const char *key,
                  struct purchase *ret_purchase);
/* NULL: out of memory. */
json_t *purchase_json(const struct purchase *purchase);

/* For an entry that the name of req->user has paid. False: the request does not cover its channel,
 * or the payer was a deleted user with this name. */
bool purchase_is_own(const struct api_request *req, const struct ledger_entry *entry);

/* An empty list of payments, the newest first. False: the request is answered. */
bool purchase_list_begin(struct api_request *req, size_t max, struct dated_list *ret_list);
void purchase_list_reply(struct api_request *req, const struct dated_list *list);
/* Answers with the newest items of those that the step lists at the homes. */
void purchase_list_gather(struct api_request *req, const struct api_home_step *step, size_t max);

/* admin.c */
extern const struct api_home_step home_purchases;

#endif
