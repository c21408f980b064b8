/* Paid subscriptions: prices, the providers that collect the money, and what they report.
 *
 * A purchase begins on a page of the provider. Its reports become records of the ledger, once per
 * payment. They may come late, repeatedly, in any order, and to any node. Loop thread. */
#ifndef NODES_API_PAYMENTS_PAYMENTS_H
#define NODES_API_PAYMENTS_PAYMENTS_H

#include "nodes/api/request.h"
#include "nodes/site/policy/policy.h"
#include "proto/ledger.pb-c.h"
#include "views/ledger/ledger.h"

#define PAYMENTS_SECRET_MAX 256

/* What the provider's key is for. */
enum payments_mode {
    PAYMENTS_UNSTATED,
    PAYMENTS_LIVE,
    PAYMENTS_TRIAL, /* no money moves */
};
#define PAYMENTS_TRIAL_PLAN "stripe-test:" /* begins the plans of Stripe's test mode */

struct payment_provider;
struct payments {
    const struct payment_provider *provider;
    const struct config *config;
    struct prices configured; /* policy.h has those that apply */
    char key[PAYMENTS_SECRET_MAX], signing[PAYMENTS_SECRET_MAX];
    enum payments_mode mode;
    char site[SEAL_HASH_SIZE]; /* marks purchases, because sites can share a provider's account */
    int64_t started_ms;        /* when this node was first ready to fetch missed events */
};
/* *ret_payments is NULL without payments.provider. WEIR_ECONFIG. */
int payments_new(const struct config *config, struct payments **ret_payments, struct error *err);
/* Derives the mark by which the provider's events name this site. */
void payments_set_site(struct payments *payments, const struct seal *seal);
void payments_free(struct payments *payments); /* may be NULL */
/* Adds a warning for each price that nobody can pay. */
void payments_warn(const struct payments *payments, struct config *config);
/* What the page needs for its buttons, with the prices of the channel or, for NULL, of the site.
 * NULL: there are none. */
json_t *payments_json(const struct api *api, const char *channel);

/* The present price of a tier in a channel; 0: it is not sold. */
uint32_t payments_price(const struct node *node, const char *channel, uint32_t tier,
                        const char *currency);
/* The provider's own name of a plan of the ledger. NULL: this provider and key can't reach it. */
const char *payments_plan_name(const struct payments *payments, const char *plan);
/* True for a plan that charges no money. */
bool payments_is_trial(const char *plan);

/* --- Providers --- */

#define PAYMENTS_GIFTS_MAX 50
#define PAYMENTS_PAGE_MAX  22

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
    char page[PAYMENTS_PAGE_MAX + 1];   /* to return to, behind /CHANNEL: "" or "/vod/ID" */
    uint32_t tier, count;               /* count: 1, but for the room */
    uint32_t minor;                     /* of each, without tax */
    uint32_t tax_minor;                 /* of all together */
    bool anonymous;
    bool is_trial; /* no money has moved */
};
/* An order as JSON, for what the provider keeps meanwhile. False: it is none of ours. */
json_t *order_json(const struct payment_order *order);
bool order_take(const json_t *json, struct payment_order *ret_order);
/* Gifts to the room are an entry each: `key` with the index. Other orders have `key` itself. */
void order_entry_key(const struct payment_order *order, const char *key, uint32_t index,
                     char ret_key[LEDGER_KEY_MAX + 1]);

/* False: the cluster is on hold after a restore, and the request was answered. */
bool payments_require_no_hold(struct api_request *req);
/* A transfer to the provider, still without its address. NULL: it was answered. */
struct transfer *payments_transfer(struct api_request *req);

struct purchase;
/* Functions with a request wait for the provider, and answer the request if that refuses. They then
 * return false. A `plan` that is a text is the provider's own name of it. */
struct payment_provider {
    const char *name; /* plans and accounts begin with it: "stripe:sub_...", "provider:stripe" */
    bool has_secrets; /* payments.key and payments.signing are needed */
    /* Answers with the `location` where the browser goes. */
    void (*buy)(struct api_request *req, const struct payment_order *order);
    /* Lets a plan end with its paid time, or go on. NULL: it needs no request. */
    bool (*renew)(struct api_request *req, const char *plan, bool renews);
    /* Makes the transfer end a plan, at once or with its paid time. NULL: it needs none. */
    void (*stop)(const struct payments *payments, struct transfer *transfer, const char *plan,
                 bool at_once);
    /* Another tier, the member `tier`, from now on; the rest of the month is credited, or must be
     * paid first. NULL: it needs no request. */
    bool (*change)(struct api_request *req, const struct ledger_plan *plan);
    /* Answers with the `location` where the payer changes the card and finds invoices. NULL: there
     * is no such page. */
    void (*manage)(struct api_request *req, const struct ledger_plan *plan);
    /* Pays back what is left of the purchase, and books that. NULL: it has taken no money. */
    bool (*refund)(struct api_request *req, const struct purchase *purchase);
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
    uint32_t count, index;              /* of gifts to the room */
    int64_t minor, tax_minor, until_ms; /* minor: without tax */
    uint64_t version;
    bool is_trial; /* it is booked to accounts of its own */
};
struct refund {
    const char *by, *reason;
    int64_t total_minor; /* returned by this refund and earlier ones together; 0: everything */
    bool reverses;       /* what it takes back is itself a refund */
    bool failed;         /* partial refunds came back: `total_minor` is the lower total, also 0 */
};
/* The functions below submit records, and wait as api_submit does. Those named payments_start_...
 * don't wait. A repetition is no error. */

/* Gifts and tips, once they are paid. `order->key` books once. */
bool payments_once(struct api_request *req, const struct payment_order *order);
/* How many people in the room can get a gift from `user`; at most PAYMENTS_GIFTS_MAX. */
uint32_t payments_room(const struct api_request *req, const char *channel, const char *user);
/* The names among which they are chosen, for shared_bans_ask_about. NULL: out of memory. */
json_t *payments_room_writers(const struct api_request *req, const char *channel, const char *user);

/* Takes back all that was booked under `order->key`, and books that under `key` (refunds.c). */
bool payments_refund_order(struct api_request *req, const struct payment_order *order,
                           const char *key, const struct refund *refund);
/* What the payer has got back from the provider. */
struct returned_total {
    int64_t minor;
    const char *reason;
    const char *prefix; /* of the provider's keys; a refund with another key is never reversed */
    char rise_key[LEDGER_KEY_MAX + 1], fall_key[LEDGER_KEY_MAX + 1]; /* both unused so far */
};
/* Moves each entry of the order one record towards the total. False: the books have it already.
 * Repeat it until then, because another node's record can make the fold reject this one. */
bool payments_start_approach(struct api_request *req, const struct payment_order *order,
                             const struct returned_total *total);

bool payments_book(struct api_request *req, const struct payment *payment);
void payments_start_book(struct api_request *req, const struct payment *payment);
bool payments_tip(struct api_request *req, const struct payment_order *order);
/* Any other entry. `postings` may be NULL. */
struct postings {
    Weir__Posting items[LEDGER_POSTINGS_MAX], *list[LEDGER_POSTINGS_MAX];
    char accounts[LEDGER_POSTINGS_MAX][LEDGER_ACCOUNT_MAX + 1];
    size_t n;
    const char *currency;
};
/* The account is "kind", or with a name "kind:name". Amounts of 0 are left out. */
void postings_add(struct postings *postings, const char *kind, const char *name, int64_t minor);
bool payments_submit(struct api_request *req, const char *channel, const char *key,
                     const ProtobufCMessage *body, struct postings *postings, uint64_t accepted);
void payments_start_submit(struct api_request *req, const char *channel, const char *key,
                           const ProtobufCMessage *body, struct postings *postings,
                           uint64_t accepted);

/* Takes back what was booked under `of`. WEIR_ENOTFOUND: this node's view has no such entry.
 * WEIR_EEXISTS: that part has been returned. These two submit and answer nothing. */
int payments_start_refund(struct api_request *req, const char *channel, const char *of,
                          const char *key, const struct refund *refund, uint64_t accepted);
/* The channel req->name leaves its earnings with its present owner (earnings.c). */
bool payments_hand_over(struct api_request *req);
/* The name req->user goes to another person, without its subscriptions (orders.c). */
bool payments_reset_user(struct api_request *req);
/* The kind of an entry in answers: "sub", "payment", ... */
const char *ledger_kind_name(enum ledger_kind kind);
/* A key that no other record has: "goal:" and random digits. */
void payments_key(struct api *api, const char *prefix, char ret_key[LEDGER_KEY_MAX + 1]);
/* {minor, currency, digits}; the currency "" is LEDGER_CURRENCY. */
json_t *payments_amount_json(int64_t minor, const char *currency);
struct owned_list;
/* The tips, gifts and months that req->user has paid. */
int payments_export(struct owned_list *list);

/* True when one of the header's signatures is that of the body (docs.stripe.com/webhooks), and not
 * older than five minutes. Pure. */
bool stripe_is_signed(const char *header, const void *body, size_t n, const char *secret,
                      int64_t now_s);

#endif
