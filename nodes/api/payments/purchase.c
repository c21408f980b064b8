#include "nodes/api/payments/purchase.h"

#include <stdio.h>
#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/api/payments/stripe_events.h"
#include "nodes/runtime/json/build.h"

bool purchase_begins_at(const struct ledger_entry *e, char ret_key[LEDGER_KEY_MAX + 1])
{
    const char *index = e->kind == LEDGER_PAYMENT ? strrchr(e->key, '#') : NULL;
    if (!ledger_is_refundable(e->kind) || (index != NULL && strcmp(index, "#0") != 0)) {
        return false;
    }
    size_t n = index != NULL ? (size_t)(index - e->key) : strlen(e->key);
    (void)snprintf(ret_key, LEDGER_KEY_MAX + 1, "%.*s", (int)n, e->key);
    return true;
}

/* The operator chooses the key of a grant, so it says nothing. */
static const struct payment_provider *provider_of(const struct ledger_entry *e)
{
    if (e->kind == LEDGER_GRANT) {
        return NULL;
    }
    return strncmp(e->key, STRIPE_PREFIX, strlen(STRIPE_PREFIX)) == 0 ? &payments_stripe
                                                                      : &payments_test;
}

static void describe(struct purchase *p, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    struct payment_order *o = &p->order;
    bool is_for_room = strcmp(e->key, o->key) != 0;
    p->provider = provider_of(e);
    o->tier = e->tier;
    o->anonymous = ledger_shown_payer(m)[0] == '\0';
    (void)snprintf(o->user, sizeof(o->user), "%s", ledger_payer(m));
    (void)snprintf(o->currency, sizeof(o->currency), "%s", m->currency);
    if (e->kind == LEDGER_TIP) {
        o->kind = PAYMENT_TIP;
    } else if (is_for_room) {
        o->kind = PAYMENT_GIFT;
    } else if (ledger_line_of(m) == LEDGER_LINE_GIFTS) {
        o->kind = PAYMENT_GIFT;
        memcpy(o->to, e->after.user, sizeof(o->to));
    } else {
        o->kind = PAYMENT_SUB;
    }
}

static int add_entry(struct views *views, const char *key, struct purchase *p)
{
    struct ledger_entry e;
    Weir__LedgerRecord *m = NULL;
    char purchase_key[LEDGER_KEY_MAX + 1];
    int64_t refunded_minor = 0;
    int rc = ledger_entry_by_key(views, p->order.channel, key, &e);
    if (rc != 0) {
        return rc;
    }
    bool is_first = p->order.count == 0;
    /* A key is unique in a partition, which has several channels. */
    if (strcmp(e.after.channel, p->order.channel) != 0 || !ledger_is_refundable(e.kind) ||
        (is_first &&
         (!purchase_begins_at(&e, purchase_key) || strcmp(purchase_key, p->order.key) != 0))) {
        return WEIR_ENOTFOUND;
    }
    rc = ledger_entry_record(views, e.partition, e.offset, &m);
    if (rc != 0) {
        return rc;
    }
    if (is_first) {
        describe(p, &e, m);
    }
    rc = ledger_refunded_minor(views, &e, m, &refunded_minor);
    p->paid_minor += ledger_record_minor(m);
    p->refunded_minor += refunded_minor;
    p->order.count++;
    weir__ledger_record__free_unpacked(m, NULL);
    return rc;
}

/* Entries below rules level 8 don't say how many gifts there are. */
static int add_gifts_to_room(struct views *views, struct purchase *p)
{
    int rc = 0;
    p->order.kind = PAYMENT_GIFT;
    while (rc == 0 && p->order.count < PAYMENTS_GIFTS_MAX) {
        char key[LEDGER_KEY_MAX + 1];
        order_entry_key(&p->order, p->order.key, p->order.count, key);
        rc = add_entry(views, key, p);
    }
    return rc == WEIR_ENOTFOUND && p->order.count > 0 ? 0 : rc;
}

int purchase_read(struct views *views, const char *channel, const char *key,
                  struct purchase *ret_purchase)
{
    struct purchase p = {0};
    if (key[0] == '\0' || strlen(key) > LEDGER_KEY_MAX) {
        return WEIR_ENOTFOUND;
    }
    (void)snprintf(p.order.channel, sizeof(p.order.channel), "%s", channel);
    (void)snprintf(p.order.key, sizeof(p.order.key), "%s", key);
    int rc = add_entry(views, key, &p);
    if (rc == WEIR_ENOTFOUND) {
        rc = add_gifts_to_room(views, &p);
    }
    if (rc == 0) {
        *ret_purchase = p;
    }
    return rc;
}

json_t *purchase_json(const struct purchase *p)
{
    static const char *const kinds[] = {
        [PAYMENT_SUB] = "subscription", [PAYMENT_GIFT] = "gift", [PAYMENT_TIP] = "tip"};
    const struct payment_order *o = &p->order;
    json_t *json = payments_amount_json(p->paid_minor, o->currency);
    json_t *more =
        JSON_OBJECT(JSON_TEXT("channel", o->channel), JSON_TEXT("key", o->key),
                    JSON_TEXT("kind", kinds[o->kind]), JSON_TEXT("user", o->user),
                    JSON_TEXT("to", o->to), JSON_INT("tier", o->tier), JSON_INT("count", o->count),
                    JSON_FLAG("anonymous", o->anonymous),
                    JSON_TEXT("provider", p->provider != NULL ? p->provider->name : "manual"),
                    JSON_INT("refunded_minor", p->refunded_minor));
    if (json_object_update_new(json, more) != 0) {
        json_decref(json);
        return NULL;
    }
    return json;
}

bool purchase_is_own(const struct api_request *req, const struct ledger_entry *e)
{
    bool is_of_namesake = req->user.reused && e->append_ms < req->user.created_ms;
    return !is_of_namesake && api_covers(req, e->after.channel);
}

/* --- Lists --- */

bool purchase_list_begin(struct api_request *req, size_t max, struct dated_list *ret_list)
{
    *ret_list = (struct dated_list){.time_member = "time_ms", .max = max};
    return dated_list_begin(req, ret_list);
}

void purchase_list_reply(struct api_request *req, const struct dated_list *list)
{
    api_reply_with(req, 200,
                   JSON_OBJECT(JSON_SHARE("payments", list->items),
                               JSON_WHEN(list->is_page, JSON_TAKE("next", dated_list_next(list))),
                               JSON_WHEN(req->is_incomplete, JSON_FLAG("incomplete", true))),
                   "");
}

void purchase_list_gather(struct api_request *req, const struct api_home_step *step, size_t max)
{
    const json_t *answers = api_gather(req, step);
    if (answers == NULL) {
        return;
    }
    const json_t *all = api_own_json(req, api_joined(answers, "payments"));
    struct dated_list list;
    if (!purchase_list_begin(req, max, &list)) {
        return;
    }
    for (size_t i = 0; i < json_array_size(all); i++) {
        (void)api_check(req, dated_list_add(&list, json_incref(json_array_get(all, i))),
                        "payments");
    }
    purchase_list_reply(req, &list);
}
