/* Refunds of a purchase, which may have several entries. */
#include <string.h>
#include <sys/param.h>

#include "nodes/api/payments/payments.h"

#define REPEATED (ACCEPT(DUPLICATE) | ACCEPT(EXISTS))

bool payments_refund_order(struct api_request *req, const struct payment_order *o, const char *key,
                           const struct refund *refund)
{
    for (uint32_t i = 0; i < o->count && !req->answered; i++) {
        char of[LEDGER_KEY_MAX + 1];
        char entry_key[LEDGER_KEY_MAX + 1];
        order_entry_key(o, o->key, i, of);
        order_entry_key(o, key, i, entry_key);
        (void)api_check(req,
                        payments_start_refund(req, o->channel, of, entry_key, refund, REPEATED),
                        "payment to refund");
    }
    return api_await(req, "records");
}

/* --- Following the total at the provider --- */

/* One entry of the purchase. */
struct share {
    const struct payment_order *order;
    uint32_t index;
    char key[LEDGER_KEY_MAX + 1];
    int64_t whole_minor, booked_minor, wanted_minor; /* the last two: returned */
};

static int read_share(struct views *views, struct share *s)
{
    struct ledger_entry e;
    Weir__LedgerRecord *booked = NULL;
    order_entry_key(s->order, s->order->key, s->index, s->key);
    int rc = ledger_entry_by_key(views, s->order->channel, s->key, &e);
    rc = rc == 0 ? ledger_entry_record(views, e.partition, e.offset, &booked) : rc;
    if (rc != 0) {
        return rc;
    }
    s->whole_minor = ledger_record_minor(booked);
    rc = ledger_refunded_minor(views, &e, booked, &s->booked_minor);
    weir__ledger_record__free_unpacked(booked, NULL);
    return rc;
}

/* These two return the number of submitted records, or an error. */
static int submit(struct api_request *req, const struct share *s, const char *of, const char *key,
                  const struct refund *refund)
{
    char entry_key[LEDGER_KEY_MAX + 1];
    order_entry_key(s->order, key, s->index, entry_key);
    int rc = payments_start_refund(req, s->order->channel, of, entry_key, refund,
                                   REPEATED | ACCEPT(UNBALANCED));
    return rc == 0 || rc == WEIR_EEXISTS ? 1 : rc;
}

static int approach(struct api_request *req, const struct share *s,
                    const struct returned_total *total)
{
    struct refund refund = {.by = "", .reason = total->reason, .total_minor = s->wanted_minor};
    struct ledger_entry last;
    if (s->wanted_minor == s->booked_minor) {
        return 0;
    }
    if (s->wanted_minor > s->booked_minor) {
        return submit(req, s, s->key, total->rise_key, &refund);
    }
    if (s->booked_minor < s->whole_minor) {
        refund.failed = true;
        return submit(req, s, s->key, total->fall_key, &refund);
    }
    int rc = ledger_refund_entry(req->views, s->order->channel, s->key, &last);
    if (rc != 0 || strncmp(last.key, total->prefix, strlen(total->prefix)) != 0) {
        return rc;
    }
    return submit(req, s, last.key, total->fall_key, &(struct refund){.reverses = true});
}

/* A part of the money takes back the first gifts. */
bool payments_start_approach(struct api_request *req, const struct payment_order *o,
                             const struct returned_total *total)
{
    int64_t left_minor = MAX(total->minor, 0);
    bool has_submitted = false;
    for (uint32_t i = 0; i < o->count && !req->answered; i++) {
        struct share s = {.order = o, .index = i};
        int rc = read_share(req->views, &s);
        if (rc == WEIR_ENOTFOUND && left_minor == 0) {
            continue;
        }
        s.wanted_minor = MIN(left_minor, s.whole_minor);
        left_minor -= s.wanted_minor;
        rc = rc == 0 ? approach(req, &s, total) : rc;
        has_submitted |= rc > 0;
        (void)api_check(req, rc, "payment to refund");
    }
    return has_submitted;
}
