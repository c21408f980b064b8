/* Subscriptions granted by an operator, refunds, and the books. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/endpoint.h"
#include "nodes/api/list.h"
#include "nodes/api/payments/payments.h"
#include "proto/ledger.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/ledger/ledger.h"

#define ENTRIES_MAX   500 /* in one answer */
#define ENTRY_WORK    7   /* work of an entry with its postings, beyond other items */
#define CHECK_SLICE   500 /* entries summed at once */
#define CHANNEL_SHARE 70  /* per cent of a subscription; the rest is the platform's */

/* Cents a month. */
static const int64_t tier_price_minor[LEDGER_TIER_MAX + 1] = {0, 499, 999, 2499};

static char *text(const char *s)
{
    return (char *)(uintptr_t)s;
}

static json_t *sub_json(const struct ledger_sub *s)
{
    return json_pack("{s:s, s:s, s:i, s:b, s:s, s:i, s:I, s:I}", "channel", s->channel, "user",
                     s->user, "tier", (int)s->tier, "gift", s->gift, "by", s->by, "months_total",
                     (int)s->months_total, "started_ms", (json_int_t)s->started_ms, "expires_ms",
                     (json_int_t)s->expires_ms);
}

const char *ledger_kind_name(enum ledger_kind kind)
{
    static const char *const names[LEDGER_KINDS] = {
        [LEDGER_GRANT] = "sub",        [LEDGER_REFUND] = "refund",
        [LEDGER_PAYMENT] = "payment",  [LEDGER_PLAN] = "plan",
        [LEDGER_PAYOUT] = "payout",    [LEDGER_TIP] = "tip",
        [LEDGER_GOAL] = "goal",        [LEDGER_PARTIAL_REFUND] = "partial_refund",
        [LEDGER_REVERSAL] = "reversal"};
    return names[kind];
}

static json_t *entry_json(const struct ledger_entry *e, bool duplicate)
{
    json_t *json = sub_json(&e->after);
    if (json != NULL) {
        json_object_set_new(json, "key", json_string(e->key));
        json_object_set_new(json, "kind", json_string(ledger_kind_name(e->kind)));
        if (e->of[0] != '\0') {
            json_object_set_new(json, "of", json_string(e->of));
        }
        json_object_set_new(json, "months", json_integer(e->months));
        json_object_set_new(json, "partition", json_integer(e->partition));
        json_object_set_new(json, "offset", json_integer(e->offset));
        json_object_set_new(json, "duplicate", json_boolean(duplicate));
    }
    return json;
}

/* The same key with another grant is an error of the caller, not a repetition. */
static void reply_entry(const struct api_request *req, const struct ledger_entry *e, bool duplicate)
{
    bool is_refund = e->kind == LEDGER_REFUND;
    bool same = is_refund || (strcmp(e->after.user, req->user) == 0 &&
                              strcmp(e->after.channel, req->channel) == 0 && e->tier == req->tier &&
                              e->months == req->months);
    if (strcmp(e->of, req->of) != 0) {
        api_error(req->ex, 409, "key_reused", "key %s has booked %s before", req->key,
                  is_refund ? "another refund" : "a subscription");
    } else if (!same) {
        api_error(req->ex, 409, "key_reused",
                  "key %s has booked tier %u, %u months of %s for %s before", req->key, e->tier,
                  e->months, e->after.channel, e->after.user);
    } else {
        api_reply(req->ex, duplicate ? 200 : 201, entry_json(e, duplicate));
    }
}

static void granted(struct api_request *req, enum verdict verdict)
{
    struct ledger_entry e;
    if (verdict != VERDICT_OK && verdict != VERDICT_DUPLICATE) {
        api_rejected(req->ex, verdict, "grant");
        return;
    }
    int rc = ledger_entry_by_key(req->api->node->views, req->channel, req->key, &e);
    if (rc != 0) {
        api_failed(req->ex, rc, "grant");
    } else {
        reply_entry(req, &e, verdict == VERDICT_DUPLICATE);
    }
}

static void grant_submit(struct api_request *req, const char *by, bool gift)
{
    char channel_account[LEDGER_ACCOUNT_MAX + 1];
    Weir__SubscriptionGrant grant = WEIR__SUBSCRIPTION_GRANT__INIT;
    Weir__Posting postings[3] = {WEIR__POSTING__INIT, WEIR__POSTING__INIT, WEIR__POSTING__INIT};
    Weir__Posting *list[3] = {&postings[0], &postings[1], &postings[2]};
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    int64_t price = tier_price_minor[req->tier] * (int64_t)req->months;
    int64_t share = price * CHANNEL_SHARE / 100;
    (void)snprintf(channel_account, sizeof(channel_account), "channel:%s", req->channel);
    postings[0].account = text("provider:manual");
    postings[0].amount_minor = price;
    postings[1].account = channel_account;
    postings[1].amount_minor = -share;
    postings[2].account = text("platform");
    postings[2].amount_minor = share - price;
    grant.user = req->user;
    grant.tier = req->tier;
    grant.months = req->months;
    grant.by = text(by);
    grant.gift = gift;
    r.channel = req->channel;
    r.idempotency_key = req->key;
    r.body_case = WEIR__LEDGER_RECORD__BODY_GRANT;
    r.grant = &grant;
    r.postings = list;
    r.n_postings = 3;
    api_submit(req, VIEW_LEDGER, req->channel, &r.base, granted);
}

struct grant_body {
    const char *user, *channel, *key, *by;
    uint32_t tier, months;
    bool gift;
};

/* False: it was answered. */
static bool grant_parse(struct http_exchange *ex, json_t *body, struct grant_body *g)
{
    if (!api_string(ex, body, "user", NULL, &g->user) ||
        !api_string(ex, body, "channel", NULL, &g->channel) ||
        !api_string(ex, body, "key", NULL, &g->key) || !api_string(ex, body, "by", "", &g->by) ||
        !api_uint(ex, body, "tier", 1, &g->tier) || !api_uint(ex, body, "months", 1, &g->months) ||
        !api_bool(ex, body, "gift", &g->gift)) {
        return false;
    }
    if (g->tier < 1 || g->tier > LEDGER_TIER_MAX) {
        api_error(ex, 400, "malformed", "tier: 1 to %d was expected", LEDGER_TIER_MAX);
    } else if (g->months < 1 || g->months > LEDGER_MONTHS_MAX) {
        api_error(ex, 400, "malformed", "months: 1 to %d was expected", LEDGER_MONTHS_MAX);
    } else if (g->key[0] == '\0' || strlen(g->key) > LEDGER_KEY_MAX) {
        api_error(ex, 400, "malformed", "key: 1 to %d bytes were expected", LEDGER_KEY_MAX);
    } else {
        return true;
    }
    return false;
}

/* Checks that user and channel exist. The fold can't: they are in other partitions. False: it was
 * answered. */
static bool parties_exist(struct api *api, struct http_exchange *ex, const struct grant_body *g)
{
    struct account_user user;
    struct account_channel channel;
    int rc = accounts_user(api->node->views, g->user, &user);
    if (rc != 0) {
        api_failed(ex, rc, "user");
        return false;
    }
    rc = g->by[0] == '\0' ? 0 : accounts_user(api->node->views, g->by, &user);
    if (rc != 0) {
        api_failed(ex, rc, "by");
        return false;
    }
    rc = accounts_channel(api->node->views, g->channel, &channel);
    if (rc != 0) {
        api_failed(ex, rc, "channel");
    }
    return rc == 0;
}

static void post_subs(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct grant_body g = {0};
    json_t *body = api_body(ex);
    if (body == NULL) {
        return;
    }
    struct api_request *req = NULL;
    if (grant_parse(ex, body, &g) && parties_exist(api, ex, &g) &&
        (req = api_request_new(api, ex)) != NULL) {
        (void)snprintf(req->user, sizeof(req->user), "%s", g.user);
        (void)snprintf(req->channel, sizeof(req->channel), "%s", g.channel);
        (void)snprintf(req->key, sizeof(req->key), "%s", g.key);
        req->tier = g.tier;
        req->months = g.months;
        grant_submit(req, g.by, g.gift);
    }
    json_decref(body);
}

/* --- Refunds --- */

static void post_refund(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct api_request *req = NULL;
    const char *channel, *key, *of, *by, *reason;
    json_t *body = api_body(ex);
    if (body == NULL) {
        return;
    }
    if (api_string(ex, body, "channel", NULL, &channel) &&
        api_string(ex, body, "key", NULL, &key) && api_string(ex, body, "of", NULL, &of) &&
        api_string(ex, body, "by", "", &by) && api_string(ex, body, "reason", "", &reason)) {
        if (key[0] == '\0' || strlen(key) > LEDGER_KEY_MAX || strlen(of) > LEDGER_KEY_MAX) {
            api_error(ex, 400, "malformed", "key, of: 1 to %d bytes were expected", LEDGER_KEY_MAX);
        } else if ((req = api_request_new(api, ex)) != NULL) {
            (void)snprintf(req->channel, sizeof(req->channel), "%s", channel);
            (void)snprintf(req->key, sizeof(req->key), "%s", key);
            (void)snprintf(req->of, sizeof(req->of), "%s", of);
            payments_refund(req, &(struct refund){.by = by, .reason = reason}, granted);
        }
    }
    json_decref(body);
}

/* --- Reading --- */

static int list_sub_by_user(void *data, const struct ledger_sub *sub)
{
    return api_list_add(data, sub_json(sub), sub->user);
}

static int channel_subs_step(struct api_list *l)
{
    return ledger_subs_by_channel_after(api_list_views(l), l->channel, l->cursor, list_sub_by_user,
                                        l);
}

static int list_sub_by_channel(void *data, const struct ledger_sub *sub)
{
    return api_list_add(data, sub_json(sub), sub->channel);
}

static int user_subs_step(struct api_list *l)
{
    return ledger_subs_by_user_after(api_list_views(l), l->user, l->cursor, list_sub_by_channel, l);
}

/* For all channels: the cursor is CHANNEL/USER, and the list continues after `user` of
 * `channel`. */
static int list_any_sub(void *data, const struct ledger_sub *sub)
{
    struct api_list *l = data;
    char cursor[API_CURSOR_MAX];
    (void)snprintf(cursor, sizeof(cursor), "%s/%s", sub->channel, sub->user);
    memcpy(l->user, sub->user, sizeof(l->user));
    return api_list_add(l, sub_json(sub), cursor);
}

static int next_channel(void *data, const struct account_channel *channel)
{
    struct api_list *l = data;
    memcpy(l->channel, channel->name, sizeof(l->channel));
    l->user[0] = '\0';
    return 1;
}

static int all_subs_step(struct api_list *l)
{
    struct views *views = api_list_views(l);
    int rc = 0;
    while (rc == 0) {
        if (l->channel[0] != '\0') {
            rc = ledger_subs_by_channel_after(views, l->channel, l->user, list_any_sub, l);
        }
        if (rc == 0) {
            rc = accounts_channels_after(views, l->channel, next_channel, l);
            if (rc <= 0) {
                return rc; /* the last channel */
            }
            rc = api_list_spend(l, 1);
        }
    }
    return rc;
}

/* A name that is too long becomes "": both are unknown. */
static void name_copy(char out[NAME_LEN_MAX + 1], const char *name, size_t n)
{
    n = n < 26 ? n : 0;
    memcpy(out, name, n);
    out[n] = '\0';
}

static void get_subs(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct api_list list = {.what = "subs", .bracket = '['};
    if (!api_list_page(&list, ex)) {
        return;
    }
    const char *channel = http_query(ex, "channel"), *user = http_query(ex, "user");
    if (channel != NULL) {
        list.step = channel_subs_step;
        name_copy(list.channel, channel, strlen(channel));
    } else if (user != NULL) {
        list.step = user_subs_step;
        name_copy(list.user, user, strlen(user));
    } else {
        size_t n = strcspn(list.cursor, "/");
        list.step = all_subs_step;
        name_copy(list.channel, list.cursor, n);
        name_copy(list.user, list.cursor + n + (list.cursor[n] == '/'),
                  strlen(list.cursor + n + (list.cursor[n] == '/')));
    }
    api_list_start(api, &list, ex);
}

/* An account may have balances in several partitions: they are summed first, then listed. */
struct balances {
    json_t *sums;
    json_t *others; /* the same by currency */
    void *at;       /* iterator; NULL while summing */
    char after[LEDGER_BALANCE_MAX + 1];
    struct api_list *list;
};

static void balances_free(void *state)
{
    struct balances *b = state;
    json_decref(b->sums);
    json_decref(b->others);
    free(b);
}

/* Amounts of different currencies never meet in a sum. */
static json_t *sums_of(struct balances *b, const char **account)
{
    const char *end = strchr(*account, ' ');
    if (end == NULL) {
        return b->sums;
    }
    size_t n = (size_t)(end - *account);
    json_t *sums = json_object_getn(b->others, *account, n);
    if (sums == NULL) {
        sums = json_object();
        (void)json_object_setn_new(b->others, *account, n, sums);
    }
    *account = end + 1;
    return sums;
}

static int add_balance(void *data, uint32_t partition, const char *account, int64_t minor)
{
    struct balances *b = data;
    (void)partition;
    (void)snprintf(b->after, sizeof(b->after), "%s", account);
    json_t *sums = sums_of(b, &account);
    json_int_t sum = json_integer_value(json_object_get(sums, account)) + minor;
    return json_object_set_new(sums, account, json_integer(sum)) != 0 ? WEIR_ENOMEM
                                                                      : api_list_spend(b->list, 1);
}

static void balances_end(struct api_list *l)
{
    const struct balances *b = l->state;
    char *others = json_dumps(b->others, JSON_COMPACT);
    bytes_printf(&l->out, ",\"next\":null,\"other_currencies\":%s",
                 others == NULL ? "null" : others);
    free(others);
}

static int balances_step(struct api_list *l)
{
    struct balances *b = l->state;
    uint32_t n = views_partitions(api_list_views(l), VIEW_LEDGER);
    b->list = l;
    for (; b->at == NULL && l->partition < n; l->partition++) {
        int rc = ledger_balances_after(api_list_views(l), l->partition, b->after, add_balance, b);
        if (rc != 0) {
            return rc;
        }
        b->after[0] = '\0';
    }
    b->at = b->at == NULL ? json_object_iter(b->sums) : b->at;
    while (b->at != NULL) {
        const char *account = json_object_iter_key(b->at);
        json_t *sum = json_incref(json_object_iter_value(b->at));
        b->at = json_object_iter_next(b->sums, b->at);
        int rc = api_list_add(l, sum, account);
        if (rc != 0) {
            return b->at == NULL && rc > 0 ? 0 : rc;
        }
    }
    return n == 0 ? WEIR_EUNAVAILABLE : 0;
}

static void get_balances(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct api_list list = {.what = "balances_minor",
                            .bracket = '{',
                            .step = balances_step,
                            .end = balances_end,
                            .free_state = balances_free};
    struct balances *b = calloc(1, sizeof(*b));
    if (b == NULL || (b->sums = json_object()) == NULL || (b->others = json_object()) == NULL) {
        if (b != NULL) {
            balances_free(b);
        }
        api_failed(ex, WEIR_ENOMEM, "balances");
        return;
    }
    list.state = b;
    api_list_start(api, &list, ex);
}

/* Recomputes every balance of this node's view from the entries. */
static void check_free(void *state)
{
    ledger_audit_free(state);
}

static int check_step(struct api_list *l)
{
    struct views *views = api_list_views(l);
    uint64_t entries = 0;
    if (l->partition == views_partitions(views, VIEW_LEDGER)) {
        return 0;
    }
    struct ledger_audit *audit = l->state;
    int rc = audit == NULL ? ledger_audit_new(l->partition, &audit) : 0;
    l->state = audit;
    rc = rc == 0 ? ledger_audit_step(views, audit, CHECK_SLICE, &entries, &l->err) : rc;
    if (rc == 0) {
        l->from += (int64_t)entries;
        l->partition++;
        l->state = NULL;
        ledger_audit_free(audit);
    }
    return rc < 0 ? rc : 1;
}

static void check_end(struct api_list *l)
{
    bytes_printf(&l->out, "true,\"entries\":%lld", (long long)l->from);
}

static void get_check(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    const struct api_list list = {.what = "balanced",
                                  .step = check_step,
                                  .end = check_end,
                                  .free_state = check_free,
                                  .error_code = "unbalanced"};
    api_list_start(api, &list, ex);
}

static int list_posting(void *data, const char *account, int64_t amount_minor)
{
    json_t *posting =
        json_pack("{s:s, s:I}", "account", account, "amount_minor", (json_int_t)amount_minor);
    return json_array_append_new(data, posting) == 0 ? 0 : WEIR_ENOMEM;
}

static int add_entry(struct api_list *l, const struct ledger_entry *e)
{
    char currency[4] = "";
    json_t *entry = entry_json(e, false), *postings = json_array();
    int rc = ledger_entry_postings(api_list_views(l), e->partition, e->offset, list_posting,
                                   postings, currency);
    json_object_set_new(entry, "currency",
                        json_string(currency[0] == '\0' ? LEDGER_CURRENCY : currency));
    json_object_set_new(entry, "time_ms", json_integer(e->append_ms));
    json_object_set_new(entry, "postings", postings);
    (void)json_object_del(entry, "duplicate");
    if (rc != 0) {
        json_decref(entry);
        return rc;
    }
    (void)api_list_spend(l, ENTRY_WORK);
    return api_list_add(l, entry, "");
}

/* False: it was answered. */
static bool query_number(struct http_exchange *ex, const char *name, int64_t otherwise, int64_t max,
                         int64_t *ret)
{
    const char *value = http_query(ex, name);
    char *end = NULL;
    errno = 0;
    *ret = value == NULL ? otherwise : strtoll(value, &end, 10);
    if (value == NULL || (end != value && *end == '\0' && errno == 0 && *ret >= 0 && *ret <= max)) {
        return true;
    }
    api_error(ex, 400, "malformed", "%s: a whole number up to %lld was expected", name,
              (long long)max);
    return false;
}

/* A partition's entries in order, with their postings, so that clients can verify the balances.
 * `from` is -1 after the last one. */
static int entries_step(struct api_list *l)
{
    struct ledger_entry e;
    int rc = 0;
    while (rc == 0 && l->n < l->limit) {
        rc = ledger_entry_from(api_list_views(l), l->partition, l->from, &e);
        if (rc == WEIR_ENOTFOUND) {
            l->from = -1;
            return 0;
        }
        if (rc == 0) {
            l->from = e.offset + 1;
            rc = add_entry(l, &e);
        }
    }
    return rc;
}

static void entries_end(struct api_list *l)
{
    bytes_printf(&l->out,
                 ",\"partitions\":%u,\"next\":", views_partitions(api_list_views(l), VIEW_LEDGER));
    if (l->from >= 0) {
        bytes_printf(&l->out, "%lld", (long long)l->from);
    } else {
        bytes_printf(&l->out, "null");
    }
}

static void get_entries(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    int64_t partition, from, limit;
    if (!query_number(ex, "partition", 0, UINT32_MAX, &partition) ||
        !query_number(ex, "from", 0, INT64_MAX, &from) ||
        !query_number(ex, "limit", ENTRIES_MAX, ENTRIES_MAX, &limit)) {
        return;
    }
    const struct api_list list = {.what = "entries",
                                  .bracket = '[',
                                  .step = entries_step,
                                  .end = entries_end,
                                  .partition = (uint32_t)partition,
                                  .from = from,
                                  .limit = (uint64_t)limit};
    api_list_start(api, &list, ex);
}

const struct api_endpoint api_ledger[] = {
    {"GET", "/api/admin/subs", API_OPERATOR, get_subs, "channel?, user?, limit?, after?",
     "subscriptions, also ended ones"},
    {"POST", "/api/admin/subs", API_OPERATOR, post_subs,
     "user, channel, key, tier?, months?, by?, gift?", "grants a subscription, once per key"},
    {"POST", "/api/admin/subs/refund", API_OPERATOR, post_refund, "channel, of, key, by?, reason?",
     "takes a grant back"},
    {"GET", "/api/admin/ledger/entries", API_OPERATOR, get_entries, "partition?, from?, limit?",
     "entries with their postings, in the order of the log"},
    {"GET", "/api/admin/ledger/balances", API_OPERATOR, get_balances, "",
     "balance of each account in US cents, and in the smallest unit of `other_currencies`; "
     "positive "
     "is debit"},
    {"GET", "/api/admin/ledger/check", API_OPERATOR, get_check, "",
     "recomputes all balances; 500 `unbalanced` if one differs"},
    {0},
};
