/* The end of a trial. Payments of the provider `test` are booked like real ones, so that a trial
 * shows statements, goals and payouts. Once the site has a real provider, they are refunded: nobody
 * is owed money that was never paid. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/api/jobs.h"
#include "nodes/api/payments/payments.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/serving.h"

#define TASK_CHANNEL "trial"
#define TEST_ACCOUNT "provider:test"
#define SLICE        64 /* entries */

struct booked_payment {
    bool is_test; /* the provider `test` has booked it */
    int64_t offset, earned_minor;
    char channel[NAME_LEN_MAX + 1], currency[4];
};

static uint32_t partition_of(const struct task *t)
{
    return (uint32_t)(t->id - 1);
}

static bool has_real_provider(const struct api *api)
{
    return api->payments != NULL && api->payments->provider != &payments_test;
}

static bool has_test_money(struct views *views, uint32_t partition)
{
    for (const char *at = payments_currencies; *at != '\0'; at += PAYMENTS_CURRENCY_STEP) {
        const char currency[] = {at[0], at[1], at[2], '\0'};
        int64_t minor = 0;
        if (ledger_balance_of(views, partition, currency, TEST_ACCOUNT, &minor) == 0 && minor > 0) {
            return true;
        }
    }
    return false;
}

/* A payout that was noted for test money would be deducted from real earnings. */
static bool take_back_payout(struct api_request *req, const struct booked_payment *p)
{
    char key[LEDGER_KEY_MAX + 1], account[LEDGER_ACCOUNT_MAX + 1];
    struct postings postings = {.currency = p->currency};
    Weir__Payout m = WEIR__PAYOUT__INIT;
    int64_t debt = 0;
    int rc = ledger_earner(req->views, p->channel, p->offset, account);
    if (rc == 0) {
        rc = ledger_balance_of(req->views, partition_of(req->task), p->currency, account, &debt);
    }
    int64_t minor = MIN(debt, p->earned_minor);
    if (!api_check(req, rc, "balance") || minor <= 0) {
        return !req->answered;
    }
    m.reference = message_text("end of the trial");
    (void)snprintf(key, sizeof(key), "trial-payout:%lld", (long long)p->offset);
    postings_add(&postings, account, "", -minor);
    postings_add(&postings, "paid_out", "", minor);
    return payments_submit(req, p->channel, key, &m.base, &postings, ACCEPT(DUPLICATE));
}

static int read_payment(struct views *views, const struct ledger_entry *e, struct booked_payment *p)
{
    Weir__LedgerRecord *m = NULL;
    int rc = ledger_entry_record(views, e->partition, e->offset, &m);
    if (rc != 0) {
        return rc;
    }
    p->is_test = m->n_postings > 0 && strcmp(m->postings[0]->account, TEST_ACCOUNT) == 0;
    p->offset = e->offset;
    p->earned_minor = ledger_earned_minor(m);
    memcpy(p->channel, e->after.channel, sizeof(p->channel));
    (void)snprintf(p->currency, sizeof(p->currency), "%.3s", m->currency);
    weir__ledger_record__free_unpacked(m, NULL);
    return 0;
}

static bool refund(struct api_request *req, const struct ledger_entry *e)
{
    static const struct refund whole = {.by = "", .reason = "end of the trial"};
    char key[LEDGER_KEY_MAX + 1];
    (void)snprintf(key, sizeof(key), "trial-refund:%lld", (long long)e->offset);
    log_info("test_payment_refunded", "channel=%s key=%s", e->after.channel, e->key);
    (void)api_check(req,
                    payments_start_refund(req, e->after.channel, e->key, key, &whole,
                                          ACCEPT(DUPLICATE) | ACCEPT(EXISTS)),
                    "refund");
    return api_await(req, "record");
}

static void refund_partition(struct api_request *req)
{
    struct ledger_entry e = {.offset = -1};
    unsigned n_read = 0; /* since the last wait */
    while (!req->answered) {
        struct booked_payment payment = {0};
        int rc = ledger_entry_from(req->views, partition_of(req->task), e.offset + 1, &e);
        if (rc == WEIR_ENOTFOUND) {
            return;
        }
        if (rc == 0 && ledger_is_refundable(e.kind)) {
            rc = read_payment(req->views, &e, &payment);
        }
        if (!api_check(req, rc, "ledger")) {
            return;
        }
        if (payment.is_test) {
            n_read = 0;
            if (!refund(req, &e) || !take_back_payout(req, &payment)) {
                return;
            }
        } else if (++n_read == SLICE) {
            n_read = 0;
            api_sleep(req, 0);
        }
    }
}

static void run(struct api_request *req)
{
    if (!node_serves(req->node, VIEW_LEDGER, partition_of(req->task))) {
        return; /* it was claimed before the division, and its homes have a task of their own */
    }
    /* Without a claim, all nodes would walk at once. */
    if (api_require_rules(req, VIEW_LIFECYCLE, TASK_CHANNEL, VIEW_RULES_9) &&
        api_catch_up(req, VIEW_LEDGER, NULL)) {
        refund_partition(req);
    }
}

static int offer(struct api *api, struct task_queue *queue)
{
    uint32_t n = has_real_provider(api) ? views_partitions(api->node->views, VIEW_LEDGER) : 0;
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < n; i++) {
        char name[NAME_LEN_MAX + 1];
        if (!homes_serves(api->node->homes, i % homes_partitions(api->node->homes))) {
            continue;
        }
        home_name_in(api->node, TASK_CHANNEL, i, name);
        rc = task_offer(queue, name, i + 1);
    }
    return rc;
}

static bool is_needed(struct api *api, const struct task *t)
{
    return has_real_provider(api) &&
           (t->stored.exists || has_test_money(api->node->views, partition_of(t)));
}

const struct api_job job_refund_trial = {
    .kind = TASK_REFUND_TRIAL, .run = run, .offer = offer, .is_needed = is_needed};
