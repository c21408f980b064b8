/* Paid subscriptions: prices, the providers that collect the money, and what they report.
 *
 * A purchase begins on a page of the provider. Its reports become records of the ledger, once per
 * payment. They may come late, repeatedly, in any order, and to any node. Loop thread. */
#ifndef NODES_API_PAYMENTS_PAYMENTS_H
#define NODES_API_PAYMENTS_PAYMENTS_H

#include "nodes/api/request.h"
#include "proto/ledger.pb-c.h"
#include "views/ledger/ledger.h"

#define PAYMENTS_CURRENCIES_MAX 16
#define PAYMENTS_SECRET_MAX     256
#define PAYMENTS_MINOR_MAX      100000000

struct payments_price {
    char currency[4]; /* "eur" */
    uint32_t minor[LEDGER_TIER_MAX];
};

struct payment_provider;
struct payments {
    const struct payment_provider *provider;
    const struct config *config;
    struct payments_price prices[PAYMENTS_CURRENCIES_MAX];
    unsigned n_prices;
    char key[PAYMENTS_SECRET_MAX], signing[PAYMENTS_SECRET_MAX];
};
/* *ret_payments is NULL without payments.provider. WEIR_ECONFIG. */
int payments_new(const struct config *config, struct payments **ret_payments, struct error *err);
void payments_free(struct payments *payments); /* may be NULL */
/* What the page needs for its buttons. NULL: there are none. */
json_t *payments_json(const struct payments *payments);

/* The price of a tier; 0: it is not sold. */
uint32_t payments_price(const struct payments *payments, uint32_t tier, const char *currency);

/* --- Providers --- */

#define PAYMENTS_GIFTS_MAX 50

enum payment_kind {
    PAYMENT_SUB,  /* renews itself */
    PAYMENT_GIFT, /* a month for `to`, or for `count` people of the room */
    PAYMENT_TIP,
};
struct payment_order {
    enum payment_kind kind;
    char channel[NAME_LEN_MAX + 1], user[NAME_LEN_MAX + 1], to[NAME_LEN_MAX + 1];
    char key[LEDGER_KEY_MAX + 1]; /* the same for repetitions of the same purchase */
    char currency[4];
    char text[LEDGER_TIP_TEXT_MAX + 1]; /* of a tip */
    uint32_t tier, count;               /* count: 1, but for the room */
    uint32_t minor;                     /* of each */
    bool anonymous;
};
/* An order as JSON, for what the provider keeps meanwhile. False: it is none of ours. */
json_t *order_json(const struct payment_order *order);
bool order_take(const json_t *json, struct payment_order *ret_order);

/* Each function is a step: the request waits for the provider, and is answered if that refuses.
 * `plan` is the provider's own name of it. */
struct payment_provider {
    const char *name; /* plans and accounts begin with it: "stripe:sub_...", "provider:stripe" */
    bool has_secrets; /* payments.key and payments.signing are needed */
    /* Answers with the `location` where the browser goes. */
    void (*buy)(struct api_request *req, const struct payment_order *order);
    /* Lets a plan end with its paid time, or go on. */
    void (*renew)(struct api_request *req, const char *plan, bool renews);
    /* Another tier, the member `tier`, from now on; the rest of the month is charged or
     * credited. */
    void (*change)(struct api_request *req, const char *plan);
    /* `location`: where the payer changes the card and finds invoices. NULL: there is no such
     * page. */
    void (*manage)(struct api_request *req, const char *plan);
};
extern const struct payment_provider payments_stripe, payments_test;

/* --- Records --- */

struct payment {
    const char *channel, *user, *by; /* by: "": the user */
    bool anonymous;
    const char *key;  /* books once */
    const char *plan; /* "": paid once */
    const char *currency;
    uint32_t tier, months;
    int64_t minor, until_ms;
    uint64_t version;
};
struct refund {
    const char *by, *reason;
    int64_t total_minor; /* returned by this refund and earlier ones together; 0: everything */
    bool reverses;       /* what it takes back is itself a refund */
};
/* The functions below submit records (api_submit). A repetition is no error. */

/* Gifts and tips, once they are paid. `order->key` books once. */
void payments_once(struct api_request *req, const struct payment_order *order);
/* Takes them back, under this key. */
void payments_once_refund(struct api_request *req, const struct payment_order *order,
                          const char *key, const struct refund *refund);
/* How many people have written in the room lately, without its owner and `user`; at most
 * PAYMENTS_GIFTS_MAX. */
uint32_t payments_room(struct views *views, const char *channel, const char *user);

void payments_book(struct api_request *req, const struct payment *payment);
void payments_tip(struct api_request *req, const struct payment_order *order);
/* Any other entry. `postings` may be NULL. */
struct postings {
    Weir__Posting items[LEDGER_POSTINGS_MAX], *list[LEDGER_POSTINGS_MAX];
    char accounts[LEDGER_POSTINGS_MAX][LEDGER_ACCOUNT_MAX + 1];
    size_t n;
    const char *currency;
};
/* The account is "kind", or with a name "kind:name". Amounts of 0 are left out. */
void postings_add(struct postings *postings, const char *kind, const char *name, int64_t minor);
void payments_submit(struct api_request *req, const char *channel, const char *key,
                     const ProtobufCMessage *body, struct postings *postings, uint64_t accepted);

/* Takes back what was booked under `of`. WEIR_ENOTFOUND: this node's view has no such entry.
 * WEIR_EEXISTS: that part has been returned. These two submit and answer nothing. */
int payments_refund(struct api_request *req, const char *channel, const char *of, const char *key,
                    const struct refund *refund, uint64_t accepted);
/* The kind of an entry in answers: "sub", "payment", ... */
const char *ledger_kind_name(enum ledger_kind kind);
/* A key that no other record has: "goal:" and random digits. */
void payments_key(struct api *api, const char *prefix, char ret_key[LEDGER_KEY_MAX + 1]);
/* Digits after the point, as card networks count them. */
int payments_digits(const char *currency);

/* True when one of the header's signatures is that of the body (docs.stripe.com/webhooks), and not
 * older than five minutes. Pure. */
bool stripe_is_signed(const char *header, const void *body, size_t n, const char *secret,
                      int64_t now_s);

#endif
