/* Refunds of a purchase, which may have several entries. */
#include <string.h>
#include <sys/param.h>

#include "nodes/api/payments/payments.h"

/* One entry of the purchase. */
struct share {
    const char *channel;
    char of[LEDGER_KEY_MAX + 1];
    char key[LEDGER_KEY_MAX + 1]; /* for the new entry */
    int64_t whole_minor;
    int64_t refunded_minor; /* as it should be */
};

static int submit(struct api_request *req, const struct share *s, const struct refund *refund)
{
    int rc =
        payments_refund(req, s->channel, s->of, s->key, refund, ACCEPT(DUPLICATE) | ACCEPT(EXISTS));
    return rc == WEIR_EEXISTS ? 0 : rc;
}

static struct share share_of(const struct payment_order *o, const char *key, uint32_t index)
{
    struct share s = {.channel = o->channel};
    order_entry_key(o, o->key, index, s.of);
    order_entry_key(o, key, index, s.key);
    return s;
}

void payments_refund_order(struct api_request *req, const struct payment_order *o, const char *key,
                           const struct refund *refund)
{
    for (uint32_t i = 0; i < o->count && !req->answered; i++) {
        const struct share s = share_of(o, key, i);
        int rc = submit(req, &s, refund);
        bool refunded_before = rc == WEIR_ENOTFOUND && refund->reverses && i + 1 < o->count;
        (void)api_check(req, refunded_before ? 0 : rc, "payment to refund");
    }
}

/* --- Following the total at the provider --- */

static int read_whole(struct views *views, struct share *s)
{
    struct ledger_entry e;
    Weir__LedgerRecord *booked = NULL;
    int rc = ledger_entry_by_key(views, s->channel, s->of, &e);
    rc = rc == 0 ? ledger_entry_record(views, e.partition, e.offset, &booked) : rc;
    if (rc == 0) {
        s->whole_minor = ledger_record_minor(booked);
        weir__ledger_record__free_unpacked(booked, NULL);
    }
    return rc;
}

typedef int (*share_cb)(struct api_request *req, const struct share *s, const char *prefix);

/* A part of the money takes back the first gifts. */
static void each_share(struct api_request *req, const struct payment_order *o, const char *key,
                       int64_t total_minor, share_cb cb, const char *prefix)
{
    for (uint32_t i = 0; i < o->count && !req->answered; i++) {
        struct share s = share_of(o, key, i);
        int rc = read_whole(req->views, &s);
        s.refunded_minor = MIN(total_minor, s.whole_minor);
        total_minor -= s.refunded_minor;
        (void)api_check(req, rc == 0 ? cb(req, &s, prefix) : rc, "payment to refund");
    }
}

static int raise_total(struct api_request *req, const struct share *s, const char *prefix)
{
    const struct refund refund = {.by = "", .reason = "refund", .total_minor = s->refunded_minor};
    (void)prefix;
    return s->refunded_minor > 0 ? submit(req, s, &refund) : 0;
}

void payments_refund_total(struct api_request *req, const struct payment_order *o, const char *key,
                           int64_t total_minor)
{
    each_share(req, o, key, total_minor, raise_total, "");
}

static int reverse_refund(struct api_request *req, const struct share *s, const char *prefix)
{
    const struct refund reversal = {.by = "", .reason = "", .reverses = true};
    struct ledger_entry refund;
    struct share reversed = *s;
    int rc = ledger_refund_entry(req->views, s->channel, s->of, &refund);
    if (rc != 0 || s->refunded_minor == s->whole_minor ||
        strncmp(refund.key, prefix, strlen(prefix)) != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    memcpy(reversed.of, refund.key, sizeof(reversed.of));
    return submit(req, &reversed, &reversal);
}

void payments_refunds_failed(struct api_request *req, const struct payment_order *o,
                             const char *key, int64_t total_minor, const char *prefix)
{
    each_share(req, o, key, total_minor, reverse_refund, prefix);
}

static int lower_total(struct api_request *req, const struct share *s, const char *prefix)
{
    const struct refund part = {.total_minor = s->refunded_minor, .failed = true};
    (void)prefix;
    return submit(req, s, &part);
}

void payments_refund_parts_failed(struct api_request *req, const struct payment_order *o,
                                  const char *key, int64_t total_minor)
{
    each_share(req, o, key, total_minor, lower_total, "");
}
