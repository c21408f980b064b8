/* Subscriptions granted by an operator, refunds, and the books. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "net/json/text.h"
#include "nodes/api/homes.h"
#include "nodes/api/list.h"
#include "nodes/api/payments/payments.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "proto/ledger.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/ledger/ledger.h"

#define ENTRIES_MAX   500 /* in one answer */
#define ENTRY_WORK    7   /* work of an entry with its postings, beyond other items */
#define CHECK_SLICE   500 /* entries summed at once */
#define CHANNEL_SHARE 70  /* per cent of a subscription; the rest is the platform's */

/* Cents a month. */
static const int64_t tier_price_minor[LEDGER_TIER_MAX + 1] = {0, 499, 999, 2499};

static json_t *sub_json(const struct ledger_sub *s)
{
    return JSON_OBJECT(JSON_TEXT("channel", s->channel), JSON_TEXT("user", s->user),
                       JSON_INT("tier", s->tier), JSON_FLAG("gift", s->gift),
                       JSON_TEXT("by", s->by), JSON_INT("months_total", s->months_total),
                       JSON_INT("started_ms", s->started_ms),
                       JSON_INT("expires_ms", s->expires_ms));
}

static json_t *present_sub_json(const struct api_list *l, const struct ledger_sub *stored)
{
    const struct ledger_sub present = ledger_sub_at(l->views, stored, api_now_ms(l->req));
    return sub_json(&present);
}

const char *ledger_kind_name(enum ledger_kind kind)
{
    static const char *const names[LEDGER_KINDS] = {
        [LEDGER_GRANT] = "sub",         [LEDGER_REFUND] = "refund",
        [LEDGER_PAYMENT] = "payment",   [LEDGER_PLAN] = "plan",
        [LEDGER_PAYOUT] = "payout",     [LEDGER_TIP] = "tip",
        [LEDGER_GOAL] = "goal",         [LEDGER_PARTIAL_REFUND] = "partial_refund",
        [LEDGER_REVERSAL] = "reversal", [LEDGER_HANDOVER] = "handover",
        [LEDGER_RESET] = "reset"};
    return names[kind];
}

static json_t *entry_json(const struct ledger_entry *e, bool duplicate)
{
    json_t *json = sub_json(&e->after);
    if (json != NULL) {
        json = json_with_field(json, "key", json_string(e->key));
        json = json_with_field(json, "kind", json_string(ledger_kind_name(e->kind)));
        if (e->of[0] != '\0') {
            json = json_with_field(json, "of", json_string(e->of));
        }
        json = json_with_field(json, "months", json_integer(e->months));
        json = json_with_field(json, "partition", json_integer(e->partition));
        json = json_with_field(json, "offset", json_integer(e->offset));
        json = json_with_field(json, "duplicate", json_boolean(duplicate));
    }
    return json;
}

/* The same key with another grant is an error of the caller, not a repetition. `of` is the key
 * of the refunded entry; "" for a grant. */
static void reply_entry(struct api_request *req, const char *of)
{
    const char *key = api_text(req, "key");
    struct ledger_entry e;
    if (!api_check(req, ledger_entry_by_key(req->views, api_text(req, "channel"), key, &e),
                   "grant")) {
        return;
    }
    bool is_refund = e.kind == LEDGER_REFUND;
    if (strcmp(e.of, of) != 0) {
        api_error(req, 409, "key_reused", "key %s has booked %s before", key,
                  is_refund ? "another refund" : "a subscription");
    } else if (!is_refund &&
               (strcmp(e.after.user, req->user.name) != 0 ||
                strcmp(e.after.channel, api_text(req, "channel")) != 0 ||
                e.tier != api_number(req, "tier", 1) || e.months != api_number(req, "months", 1))) {
        api_error(req, 409, "key_reused",
                  "key %s has booked tier %u, %u months of %s for %s before", key, e.tier, e.months,
                  e.after.channel, e.after.user);
    } else {
        bool duplicate = req->verdict == VERDICT_DUPLICATE;
        api_reply(req, duplicate ? 200 : 201, entry_json(&e, duplicate));
    }
}

static void post_subs(struct api_request *req)
{
    Weir__SubscriptionGrant m = WEIR__SUBSCRIPTION_GRANT__INIT;
    struct postings postings = {.currency = LEDGER_CURRENCY};
    struct account_user giver;
    struct account_channel ch;
    const char *channel = api_text(req, "channel"), *key = api_text(req, "key");
    if (api_hand_to_home(req, &home_grant, channel)) {
        return;
    }
    m.user = message_text(api_text(req, "user"));
    m.by = message_text(api_text(req, "by"));
    m.tier = api_number(req, "tier", 1);
    m.months = api_number(req, "months", 1);
    m.gift = api_flag(req, "gift", false);
    /* The fold can't check that they exist: they are in other partitions. */
    if (!api_find_user(req, m.user) ||
        (m.by[0] != '\0' && !api_check(req, accounts_user(req->views, m.by, &giver), "by")) ||
        !api_check(req, accounts_channel(req->views, channel, &ch), "channel")) {
        return;
    }
    int64_t price = tier_price_minor[m.tier] * (int64_t)m.months,
            share = price * CHANNEL_SHARE / 100;
    postings_add(&postings, "provider", "manual", price);
    postings_add(&postings, "channel", channel, -share);
    postings_add(&postings, "platform", "", share - price);
    if (payments_submit(req, channel, key, &m.base, &postings, ACCEPT(DUPLICATE))) {
        reply_entry(req, "");
    }
}

/* The fold checks the reason, once the payment is found. */
static void explain_verdict(struct api_request *req)
{
    if (req->verdict == VERDICT_MALFORMED) {
        (void)api_check_limits(req, "reason");
    }
}

static void post_refund(struct api_request *req)
{
    const char *channel = api_text(req, "channel"), *key = api_text(req, "key"),
               *of = api_text(req, "of");
    const struct refund refund = {.by = api_text(req, "by"), .reason = api_text(req, "reason")};
    if (api_hand_to_home(req, &home_refund, channel) || req->answered) {
        return;
    }
    req->before_error = explain_verdict;
    int rc = payments_start_refund(req, channel, of, key, &refund, ACCEPT(DUPLICATE));
    if (api_check(req, rc, "payment to refund") && api_await(req, "record")) {
        reply_entry(req, of);
    }
}

static const struct field grant_fields[] = {
    REQUIRED("user", STRING),
    REQUIRED("channel", STRING),
    REQUIRED("key", STRING, .min = 1, .max = LEDGER_KEY_MAX),
    OPTIONAL("tier", INTEGER, .min = 1, .max = LEDGER_TIER_MAX),
    OPTIONAL("months", INTEGER, .min = 1, .max = LEDGER_MONTHS_MAX),
    OPTIONAL("by", STRING, ANY_CASE),
    OPTIONAL("gift", FLAG),
    {0}};

static const struct field refund_fields[] = {
    REQUIRED("channel", STRING),
    REQUIRED("of", STRING, .min = 1, .max = LEDGER_KEY_MAX),
    REQUIRED("key", STRING, .min = 1, .max = LEDGER_KEY_MAX),
    OPTIONAL("by", STRING),
    OPTIONAL("reason", STRING, .max = LEDGER_REASON_MAX, PRINTABLE, DEFERRED),
    {0}};

static const struct field entries_fields[] = {OPTIONAL("partition", INTEGER),
                                              OPTIONAL("from", INTEGER, .max = INT64_MAX),
                                              OPTIONAL("limit", INTEGER, .max = PAGE_LIMIT_MAX),
                                              {0}};

const struct api_home_step home_grant = {.name = "grant",
                                         .run = post_subs,
                                         .takes = grant_fields,
                                         .freshness = FRESH_ACCOUNTS,
                                         .is_of_ledger = true,
                                         .is_slow = true};
const struct api_home_step home_refund = {.name = "refund",
                                          .run = post_refund,
                                          .takes = refund_fields,
                                          .freshness = FRESH_PARTITION,
                                          .is_of_ledger = true,
                                          .is_slow = true};

/* --- Reading --- */

static int list_sub_by_user(void *data, const struct ledger_sub *sub)
{
    return api_list_add(data, present_sub_json(data, sub), sub->user);
}

static int channel_subs_step(struct api_list *l)
{
    return ledger_subs_by_channel_after(l->views, l->channel, l->cursor, list_sub_by_user, l);
}

static int list_sub_by_channel(void *data, const struct ledger_sub *sub)
{
    struct api_list *l = data;
    return api_covers(l->req, sub->channel)
               ? api_list_add(l, present_sub_json(l, sub), sub->channel)
               : 0;
}

static int user_subs_step(struct api_list *l)
{
    return ledger_subs_by_user_after(l->views, l->user, l->cursor, list_sub_by_channel, l);
}

/* For all channels: the cursor is CHANNEL/USER, and the list continues after `user` of
 * `channel`. */
static int list_any_sub(void *data, const struct ledger_sub *sub)
{
    struct api_list *l = data;
    char cursor[API_CURSOR_MAX];
    (void)snprintf(cursor, sizeof(cursor), "%s/%s", sub->channel, sub->user);
    memcpy(l->user, sub->user, sizeof(l->user));
    return api_list_add(l, present_sub_json(l, sub), cursor);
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
    struct views *views = l->views;
    int rc = 0;
    while (rc == 0) {
        if (l->channel[0] != '\0' && api_covers(l->req, l->channel)) {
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

static void get_subs(struct api_request *req)
{
    const char *channel = api_query(req, "channel"), *user = api_query(req, "user");
    if (channel != NULL && api_hand_to_home(req, &home_subs, channel)) {
        return;
    }
    if (channel == NULL && !api_is_at_home(req)) {
        const char *second = user != NULL ? NULL : "user";
        const json_t *answers = api_gather(req, &home_subs);
        if (answers != NULL) {
            api_list_answers(req, answers, "subs", second);
        }
        return;
    }
    struct api_list *list = api_list_new_paged(req, "subs", all_subs_step);
    if (list == NULL) {
        return;
    }
    if (channel != NULL) {
        list->step = channel_subs_step;
        name_copy(list->channel, channel, strlen(channel));
    } else if (user != NULL) {
        list->step = user_subs_step;
        name_copy(list->user, user, strlen(user));
        api_list_in_partition(list);
    } else {
        api_list_in_partition(list);
        size_t n = strcspn(list->cursor, "/");
        const char *after = list->cursor + n + (list->cursor[n] == '/');
        name_copy(list->channel, list->cursor, n);
        name_copy(list->user, after, strlen(after));
    }
    api_list_send(list);
}

const struct api_home_step home_subs = {.name = "subs",
                                        .run = get_subs,
                                        .freshness = FRESH_ACCOUNTS,
                                        .is_of_ledger = true,
                                        .is_slow = true,
                                        .works_without_quorum = true};

/* An account may have balances in several partitions: they are summed first, then listed. */
struct balances {
    json_t *sums;
    json_t *others; /* the same by currency */
    void *at;       /* iterator; NULL while summing */
    char after[LEDGER_BALANCE_MAX + 1];
    struct api_list *list;
};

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
        if (json_object_setn_new(b->others, *account, n, sums) != 0) {
            return NULL;
        }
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
    char *others = json_to_text(b->others, JSON_COMPACT);
    bytes_printf(&l->out, ",\"next\":null,\"other_currencies\":%s",
                 others == NULL ? "null" : others);
    free(others);
}

static int balances_step(struct api_list *l)
{
    struct balances *b = l->state;
    uint32_t n = views_partitions(l->views, VIEW_LEDGER);
    b->list = l;
    for (; b->at == NULL && l->partition < n; l->partition += l->req->n_partitions) {
        int rc = ledger_balances_after(l->views, l->partition, b->after, add_balance, b);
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

/* NULL: it was answered. */
static struct api_list *new_balances_list(struct api_request *req, struct balances *b)
{
    struct api_list *list = api_list_new(req, "balances_minor", '{', balances_step);
    if (list != NULL) {
        b->sums = api_own_json(req, json_object());
        b->others = api_own_json(req, json_object());
        list->end = balances_end;
        list->state = b;
        list->partition = req->partition;
    }
    return list;
}

static int add_sums(json_t *sums, json_t *more)
{
    const char *account = NULL;
    json_t *minor = NULL;
    json_object_foreach(more, account, minor)
    {
        json_int_t sum =
            json_integer_value(json_object_get(sums, account)) + json_integer_value(minor);
        if (json_object_set_new(sums, account, json_integer(sum)) != 0) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

static void add_partition(struct api_request *req, const struct balances *b, const json_t *answer)
{
    json_t *others = json_object_get(answer, "other_currencies"), *more = NULL;
    const char *currency = NULL;
    (void)api_check(req, add_sums(b->sums, json_object_get(answer, "balances_minor")), "balances");
    json_object_foreach(others, currency, more)
    {
        if (json_object_get(b->others, currency) == NULL) {
            if (json_object_set_new(b->others, currency, json_object()) != 0) {
                (void)api_check(req, WEIR_ENOMEM, "balances");
            }
        }
        (void)api_check(req, add_sums(json_object_get(b->others, currency), more), "balances");
    }
}

static void join_balances(struct api_request *req)
{
    const json_t *answers = api_ask_partitions(req, &home_balances);
    struct balances b = {0};
    struct api_list *list = answers != NULL ? new_balances_list(req, &b) : NULL;
    if (list == NULL) {
        return;
    }
    list->partition = UINT32_MAX; /* nothing is left to sum */
    for (size_t i = 0; i < json_array_size(answers); i++) {
        add_partition(req, &b, json_array_get(answers, i));
    }
    api_list_send(list);
}

static void get_balances(struct api_request *req)
{
    if (!api_is_at_home(req)) {
        join_balances(req);
        return;
    }
    struct balances b = {0};
    api_list_send(new_balances_list(req, &b));
}

const struct api_home_step home_balances = {.name = "balances",
                                            .run = get_balances,
                                            .freshness = FRESH_PARTITION,
                                            .is_of_ledger = true,
                                            .is_slow = true};

/* Recomputes every balance of this node's view from the entries. */
static void check_free(void *list)
{
    ledger_audit_free(((struct api_list *)list)->state);
}

static int check_step(struct api_list *l)
{
    struct views *views = l->views;
    uint64_t entries = 0;
    struct error err = {0};
    if (l->partition >= views_partitions(views, VIEW_LEDGER)) {
        return 0;
    }
    struct ledger_audit *audit = l->state;
    int rc = audit == NULL ? ledger_audit_new(l->partition, &audit) : 0;
    l->state = audit;
    rc = rc == 0 ? ledger_audit_step(views, audit, CHECK_SLICE, &entries, &err) : rc;
    if (rc < 0 && err.text[0] != '\0') {
        api_error(l->req, 500, "unbalanced", "%s", err.text);
    }
    if (rc == 0) {
        l->from += (int64_t)entries;
        l->partition += l->req->n_partitions;
        l->state = NULL;
        ledger_audit_free(audit);
    }
    return rc < 0 ? rc : 1;
}

static void check_end(struct api_list *l)
{
    bytes_printf(&l->out, "true,\"entries\":%lld", (long long)l->from);
}

static void join_checks(struct api_request *req)
{
    const json_t *answers = api_ask_partitions(req, &home_check);
    if (answers == NULL) {
        return;
    }
    json_int_t entries = 0;
    for (size_t i = 0; i < json_array_size(answers); i++) {
        entries += json_integer_value(json_object_get(json_array_get(answers, i), "entries"));
    }
    api_reply(req, 200, JSON_OBJECT(JSON_FLAG("balanced", true), JSON_INT("entries", entries)));
}

static void get_check(struct api_request *req)
{
    if (!api_is_at_home(req)) {
        join_checks(req);
        return;
    }
    struct api_list *list = api_own(req, api_list_new(req, "balanced", 0, check_step), check_free);
    if (list != NULL) {
        list->end = check_end;
        list->partition = req->partition;
        api_list_send(list);
    }
}

const struct api_home_step home_check = {.name = "check",
                                         .run = get_check,
                                         .freshness = FRESH_PARTITION,
                                         .is_of_ledger = true,
                                         .is_slow = true};

static int add_entry(struct api_list *l, const struct ledger_entry *e)
{
    Weir__LedgerRecord *m = NULL;
    int rc = ledger_entry_record(l->views, e->partition, e->offset, &m);
    if (rc != 0) {
        return rc;
    }
    json_t *entry = entry_json(e, false), *postings = json_array();
    for (size_t i = 0; rc == 0 && i < m->n_postings; i++) {
        json_t *posting = JSON_OBJECT(JSON_TEXT("account", m->postings[i]->account),
                                      JSON_INT("amount_minor", m->postings[i]->amount_minor));
        rc = json_array_append_new(postings, posting) == 0 ? 0 : WEIR_ENOMEM;
    }
    const char *currency = ledger_currency_name(strlen(m->currency) < 4 ? m->currency : "");
    entry = json_with_field(entry, "currency", json_string(currency));
    weir__ledger_record__free_unpacked(m, NULL);
    entry = json_with_field(entry, "time_ms", json_integer(e->append_ms));
    entry = json_with_field(entry, "postings", postings);
    (void)json_object_del(entry, "duplicate");
    if (rc != 0) {
        json_decref(entry);
        return rc;
    }
    (void)api_list_spend(l, ENTRY_WORK);
    return api_list_add(l, entry, "");
}

/* A partition's entries in order, with their postings, so that clients can verify the balances.
 * `from` is -1 after the last one. */
static int entries_step(struct api_list *l)
{
    struct ledger_entry e;
    int rc = 0;
    while (rc == 0 && l->n < l->limit) {
        rc = ledger_entry_from(l->views, l->partition, l->from, &e);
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
    bytes_printf(&l->out, ",\"partitions\":%u,\"next\":", views_partitions(l->views, VIEW_LEDGER));
    if (l->from >= 0) {
        bytes_printf(&l->out, "%lld", (long long)l->from);
    } else {
        bytes_printf(&l->out, "null");
    }
}

static void get_entries(struct api_request *req)
{
    uint32_t partition = (uint32_t)api_query_number(req, "partition", 0);
    uint32_t n_partitions = views_partitions(req->views, VIEW_LEDGER); /* 0: not known yet */
    if (n_partitions > 0 && partition >= n_partitions) {
        api_error(req, 404, "not_found", "partition: the ledger has %u", n_partitions);
        return;
    }
    if (api_hand_to_partition(req, &home_entries, VIEW_LEDGER, partition)) {
        return;
    }
    /* A node that rebuilds its view would end the list early. Other nodes need no quorum. */
    if (!views_partition_caught_up(req->views, VIEW_LEDGER, partition) &&
        !api_catch_up_partition(req, VIEW_LEDGER, partition)) {
        return;
    }
    struct api_list *list = api_list_new(req, "entries", '[', entries_step);
    if (list != NULL) {
        list->end = entries_end;
        list->partition = partition;
        list->from = (int64_t)api_query_number(req, "from", 0);
        const uint64_t limit = api_query_number(req, "limit", ENTRIES_MAX);
        list->limit = MIN(limit, ENTRIES_MAX);
        api_list_send(list);
    }
}

const struct api_home_step home_entries = {.name = "entries",
                                           .run = get_entries,
                                           .takes = entries_fields,
                                           .freshness = FRESH_PARTITION,
                                           .is_of_ledger = true};

const struct endpoint api_ledger[] = {
    API_ROW(
        "GET", "/api/admin/subs", API_OPERATOR, AT_CHOSEN, UNCACHED, get_subs,
        TAKES(OPTIONAL("channel", STRING), OPTIONAL("user", STRING), PAGE_FIELDS, PARTIAL_FIELD),
        "Paged & Gathered & {subs: AdminSubscription[]}", "subscriptions, also ended ones"),
    API_ROW("POST", "/api/admin/subs", API_OPERATOR, AT_CHOSEN, NO_PURGE, post_subs, grant_fields,
            "201 Grant; Grant", "grants a subscription, once per key", .detects_repeats = true),
    API_ROW("POST", "/api/admin/subs/refund", API_OPERATOR, AT_CHOSEN, NO_PURGE, post_refund,
            refund_fields, "201 Grant; Grant", "reverses a grant in the ledger",
            .detects_repeats = true),
    API_ROW("GET", "/api/admin/ledger/entries", API_OPERATOR, AT_CHOSEN, UNCACHED, get_entries,
            entries_fields, "LedgerEntries",
            "entries with their postings, in the order of the log"),
    API_ROW("GET", "/api/admin/ledger/balances", API_OPERATOR, AT_ANY, UNCACHED, get_balances, NULL,
            "Balances",
            "balance of each account in US cents, and in the smallest unit of `other_currencies`; "
            "positive is debit"),
    API_ROW("GET", "/api/admin/ledger/check", API_OPERATOR, AT_ANY, UNCACHED, get_check, NULL,
            "{balanced: bool, entries: int}",
            "recomputes all balances; 500 `unbalanced` if one differs"),
    {0},
};
