/* Operators find purchases, and refund them. */
#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/api/payments/purchase.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "views/ledger/newest.h"
#include "views/text.h"

#define LISTED_MAX       100 /* in one answer */
#define STAFF_TARGET_MAX 40  /* bytes; the fold refuses an action with a longer one */

/* --- The list --- */

struct search {
    const struct api_request *req;
    const char *channel, *user; /* "": any */
    struct dated_list found;    /* `channel`, `key` and `time_ms`; the newest first */
};

static int note_entry(const struct search *s, const struct ledger_entry *e)
{
    char key[LEDGER_KEY_MAX + 1];
    if (dated_list_is_before(&s->found, e->append_ms) || !purchase_begins_at(e, key)) {
        return 0;
    }
    return dated_list_add(&s->found,
                          JSON_OBJECT(JSON_TEXT("channel", e->after.channel), JSON_TEXT("key", key),
                                      JSON_INT("time_ms", e->append_ms)));
}

static int note_of_user(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    const struct search *s = data;
    bool is_wanted = s->channel[0] == '\0' || strcmp(m->channel, s->channel) == 0;
    return is_wanted && api_covers(s->req, m->channel) ? note_entry(s, e) : 0;
}

/* 1: the remaining entries are too old. */
static int note_newest(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    const struct search *s = data;
    (void)m;
    return dated_list_is_beyond(&s->found, e->append_ms) ? 1 : note_entry(s, e);
}

/* An offset from which all entries belong to earlier pages. */
static int64_t end_of_page(const struct search *s, uint32_t partition)
{
    int64_t low = 0, high = INT64_MAX;
    while (s->found.after_ms != 0 && low < high) {
        int64_t middle = high - (high - low) / 2;
        struct ledger_entry e;
        if (ledger_entry_before(s->req->views, partition, middle, &e) == 0 &&
            dated_list_is_before(&s->found, e.append_ms)) {
            high = e.offset;
        } else {
            low = middle;
        }
    }
    return high;
}

static int search_partition(struct search *s, uint32_t partition)
{
    struct ledger_entry e = {.offset = end_of_page(s, partition)};
    int rc = 0;
    while (rc == 0) {
        rc = ledger_entry_before(s->req->views, partition, e.offset, &e);
        rc = rc == 0 ? note_newest(s, &e, NULL) : rc;
    }
    return rc > 0 || rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* A name that can't exist has no purchases. */
static int search(struct search *s)
{
    const struct api_request *req = s->req;
    uint32_t n = views_partitions(req->views, VIEW_LEDGER);
    int rc = 0;
    if (s->user[0] != '\0') {
        rc = ledger_entries_paid_by(req->views, s->user, note_of_user, s);
    } else if (s->channel[0] != '\0') {
        rc = ledger_entries_newest(req->views, s->channel, note_newest, s);
    } else {
        for (uint32_t i = req->partition; rc == 0 && i < n; i += req->n_partitions) {
            rc = search_partition(s, i);
        }
    }
    return rc > 0 || rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int describe(struct views *views, json_t *item)
{
    struct purchase purchase;
    int rc = purchase_read(views, json_string_value(json_object_get(item, "channel")),
                           json_string_value(json_object_get(item, "key")), &purchase);
    if (rc != 0) {
        return rc;
    }
    return json_object_update_new(item, purchase_json(&purchase)) == 0 ? 0 : WEIR_ENOMEM;
}

static const char *query_text(struct api_request *req, const char *name)
{
    const char *text = api_query(req, name);
    return text != NULL ? text : "";
}

static void list_here(struct api_request *req)
{
    struct search s = {
        .req = req, .channel = query_text(req, "channel"), .user = query_text(req, "user")};
    if (!purchase_list_begin(req, LISTED_MAX, &s.found)) {
        return;
    }
    int rc = search(&s);
    for (size_t i = 0; rc == 0 && i < json_array_size(s.found.items); i++) {
        rc = describe(req->views, json_array_get(s.found.items, i));
    }
    (void)api_check(req, rc, "payments");
    purchase_list_reply(req, &s.found);
}

const struct api_home_step home_purchases = {.name = "purchases",
                                             .run = list_here,
                                             .freshness = FRESH_PARTITION,
                                             .is_of_ledger = true,
                                             .works_without_quorum = true};

static void get_payments(struct api_request *req)
{
    const char *channel = query_text(req, "channel");
    struct dated_list empty;
    if (!purchase_list_begin(req, LISTED_MAX, &empty)) {
        return;
    }
    if (channel[0] != '\0' && !name_valid(channel)) {
        purchase_list_reply(req, &empty);
    } else if (channel[0] == '\0') {
        purchase_list_gather(req, &home_purchases, LISTED_MAX);
    } else if (!api_hand_to_home(req, &home_purchases, channel) &&
               api_catch_up(req, VIEW_LEDGER, channel)) {
        list_here(req);
    }
}

/* --- A refund --- */

static bool read_purchase(struct api_request *req, struct purchase *ret_purchase)
{
    int rc = purchase_read(req->views, req->name, api_text(req, "of"), ret_purchase);
    return api_check(req, rc, "payment to refund");
}

static bool refund_in_books(struct api_request *req, const struct purchase *p)
{
    const struct refund whole = {.by = api_author(req), .reason = "refund"};
    char key[LEDGER_KEY_MAX + 1];
    payments_key(req->api, "refund", key);
    return payments_refund_order(req, &p->order, key, &whole);
}

static bool require_provider(struct api_request *req, const struct payment_provider *provider)
{
    const struct payments *payments = req->api->payments;
    if (payments == NULL || payments->provider != provider) {
        api_error(req, 409, "other_provider", "this refund needs payments.provider = %s",
                  provider->name);
        return false;
    }
    return payments_require_no_hold(req);
}

/* The record of the action comes first, so that no money moves without one. The staff reads it, and
 * so it names no anonymous payer. */
static void post_refund(struct api_request *req)
{
    struct purchase p;
    if (!read_purchase(req, &p)) {
        return;
    }
    if (p.refunded_minor == p.paid_minor) {
        api_reply(req, 200, purchase_json(&p));
        return;
    }
    const struct payment_order *o = &p.order;
    const bool moves_money = p.provider != NULL && p.provider->refund != NULL;
    if (moves_money && !require_provider(req, p.provider)) {
        return;
    }
    if (!staff_record(req, "refund_payment", o->anonymous ? "" : o->user, o->channel,
                      text_valid_within(o->key, STAFF_TARGET_MAX) ? o->key : "")) {
        return;
    }
    const bool is_refunded = moves_money ? p.provider->refund(req, &p) : refund_in_books(req, &p);
    if (is_refunded && read_purchase(req, &p)) {
        api_reply(req, 200, purchase_json(&p));
    }
}

const struct endpoint api_payments_admin[] = {
    API_ROW(
        "GET", "/api/admin/payments", API_OPERATOR, AT_CHOSEN, UNCACHED, get_payments,
        TAKES(OPTIONAL("user", STRING), OPTIONAL("channel", STRING), PAGE_LIMIT_FIELD, AFTER_FIELD,
              PARTIAL_FIELD),
        "PurchaseList",
        "payments and grants with their refunds, newest first: 100, or pages; `user` is the payer"),
    API_ROW("POST", "/api/admin/channels/NAME/refunds", API_OPERATOR, AT_HOME, NO_PURGE,
            post_refund, TAKES(REQUIRED("of", STRING), REASON_FIELD), "Purchase",
            "returns what is left of the payment with the key `of`, also at the provider",
            .catch_up = WITH_LEDGER),
    {0},
};
