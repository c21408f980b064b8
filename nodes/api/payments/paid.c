/* The tips and gifts that a user has paid. */
#include "nodes/api/homes.h"
#include "nodes/api/limits.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/payments/purchase.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"

#define LISTED_MAX 200 /* in one answer */

struct listing {
    const struct api_request *req;
    struct dated_list list;
};

static json_t *purpose_json(const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    if (e->kind == LEDGER_TIP) {
        return JSON_OBJECT(JSON_TEXT("kind", "tip"), JSON_TEXT("text", m->tip->text),
                           JSON_FLAG("anonymous", m->tip->anonymous));
    }
    return JSON_OBJECT(JSON_TEXT("kind", "gift"), JSON_TEXT("to", e->after.user),
                       JSON_INT("tier", e->tier), JSON_FLAG("anonymous", m->payment->anonymous));
}

static int add_entry(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    const struct listing *l = data;
    struct ledger_entry refund;
    bool is_listed = e->kind == LEDGER_TIP || (e->kind == LEDGER_PAYMENT && ledger_is_gift(m));
    if (!is_listed || !purchase_is_own(l->req, e) || dated_list_is_before(&l->list, e->append_ms) ||
        dated_list_is_beyond(&l->list, e->append_ms)) {
        return 0;
    }
    bool is_refunded = ledger_refund_entry(l->req->views, m->channel, e->key, &refund) == 0;
    json_t *item = payments_amount_json(ledger_record_minor(m), m->currency);
    item = json_with_fields(item, purpose_json(e, m));
    item = json_with_fields(item, JSON_OBJECT(JSON_TEXT("channel", m->channel),
                                              JSON_INT("time_ms", e->append_ms),
                                              JSON_FLAG("refunded", is_refunded)));
    return dated_list_add(&l->list, item);
}

static void list_paid(struct api_request *req)
{
    struct listing l = {.req = req};
    if (!purchase_list_begin(req, LISTED_MAX, &l.list)) {
        return;
    }
    if (!api_is_at_home(req)) {
        purchase_list_gather(req, &home_paid, LISTED_MAX);
        return;
    }
    uint64_t began_ns = env_now_ns(req->node->env);
    l.list.later_first = true;
    int rc = ledger_entries_paid_by(req->views, req->user.name, add_entry, &l);
    api_charge(req, began_ns);
    (void)api_check(req, rc, "payments");
    purchase_list_reply(req, &l.list);
}

const struct api_home_step home_paid = {
    .name = "paid", .run = list_paid, .freshness = FRESH_PARTITION, .is_of_ledger = true};

static void get_paid(struct api_request *req)
{
    if (!api_find_self(req) || !api_within_budget(req)) {
        return;
    }
    if (api_needs_other_homes(req) &&
        !api_limit_rate(req, LIMIT_PAID_LISTS, req->user.name, NULL)) {
        return;
    }
    list_paid(req);
}

const struct endpoint api_paid[] = {
    API_ROW("GET", "/api/me/payments", API_USER, AT_ANY, UNCACHED, get_paid,
            TAKES(PAGE_LIMIT_FIELD, AFTER_FIELD, PARTIAL_FIELD), "OwnPaymentList",
            "the user's tips and gifts, newest first: 200, or pages"),
    {0},
};
