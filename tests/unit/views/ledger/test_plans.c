/* Subscriptions that renew themselves: reports about them arrive late, repeatedly and in any order. */
#include "../feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/messages.h"
#include "views/ledger/ledger.h"

#define TEXT(s) ((char *)(uintptr_t)(s))
#define PLAN    "stripe:sub_1"
#define DAY     86400000LL

struct report {
    const char *key, *currency;
    uint32_t tier, months;
    int64_t until_days, ended_days; /* after the begin; ended: -1: it goes on */
    int64_t minor;                  /* 0: about the plan */
    uint64_t version;
    bool ends; /* does not renew */
};

static int64_t begin_ms;

static const char *who = "alice", *which = PLAN; /* whom reports are about */

static void report_put(const struct report *r, struct bytes *out)
{
    Weir__SubscriptionPayment payment = WEIR__SUBSCRIPTION_PAYMENT__INIT;
    Weir__SubscriptionPlan plan = WEIR__SUBSCRIPTION_PLAN__INIT;
    Weir__Posting postings[2] = {WEIR__POSTING__INIT, WEIR__POSTING__INIT};
    Weir__Posting *list[2] = {&postings[0], &postings[1]};
    Weir__LedgerRecord m = WEIR__LEDGER_RECORD__INIT;
    m.channel = TEXT("demo");
    m.idempotency_key = TEXT(r->key);
    if (r->minor == 0) {
        plan.id = TEXT(which);
        plan.user = TEXT(who);
        plan.tier = r->tier;
        plan.version = r->version;
        plan.renews = !r->ends;
        plan.until_ms = r->until_days == 0 ? 0 : begin_ms + r->until_days * DAY;
        plan.ended_ms = r->ended_days <= 0 ? 0 : begin_ms + r->ended_days * DAY;
        m.body_case = WEIR__LEDGER_RECORD__BODY_PLAN;
        m.plan = &plan;
        message_pack(out, &m.base);
        return;
    }
    payment.user = TEXT(who);
    payment.tier = r->tier;
    payment.months = r->months;
    payment.plan = TEXT(which);
    payment.until_ms = begin_ms + r->until_days * DAY;
    payment.version = r->version;
    postings[0].account = TEXT("provider:stripe");
    postings[0].amount_minor = r->minor;
    postings[1].account = TEXT("channel:demo");
    postings[1].amount_minor = -r->minor;
    m.currency = TEXT(r->currency);
    m.body_case = WEIR__LEDGER_RECORD__BODY_PAYMENT;
    m.payment = &payment;
    m.postings = list;
    m.n_postings = 2;
    message_pack(out, &m.base);
}

static enum verdict tell(struct feed *f, const struct report *r)
{
    struct bytes b;
    bytes_init(&b, 4096);
    report_put(r, &b);
    enum verdict v = feed_raw(f, VIEW_LEDGER, b.data, b.len);
    bytes_close(&b);
    return v;
}

static void open_at_level_4(struct feed *f)
{
    feed_open(f);
    feed_rules(f, VIEW_LEDGER, VIEW_RULES_4);
    begin_ms = f->now_ms;
}

static const struct report first = {"in_1", "eur", 1, 1, 31, 0, 499, 10, false};

static void payments__are_unknown_before_all_nodes_know_them(void **state)
{
    struct feed f;
    (void)state;
    feed_open(&f);
    begin_ms = f.now_ms;
    assert_int_equal(tell(&f, &first), VERDICT_MALFORMED);
    feed_rules(&f, VIEW_LEDGER, VIEW_RULES_4);
    assert_int_equal(tell(&f, &first), VERDICT_OK);
    assert_int_equal(tell(&f, &first), VERDICT_DUPLICATE);
    feed_close(&f);
}

static int add_balance(void *data, uint32_t partition, const char *account, int64_t minor)
{
    char *text = data;
    size_t n = strlen(text);
    (void)partition;
    (void)snprintf(text + n, 256 - n, "%s=%lld;", account, (long long)minor);
    return 0;
}

static void currencies__have_balances_of_their_own(void **state)
{
    struct feed f;
    struct error err;
    uint64_t entries = 0;
    char text[256] = "";
    struct report dollars = {"in_2", "", 1, 1, 31, 0, 500, 11, false}, wrong = first;
    (void)state;
    open_at_level_4(&f);
    assert_int_equal(tell(&f, &first), VERDICT_OK);
    assert_int_equal(tell(&f, &dollars), VERDICT_OK);
    wrong.key = "in_3";
    static const char *const bad[] = {"usd", "EUR", "euro", "e", "12 "};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        wrong.currency = bad[i];
        assert_int_equal(tell(&f, &wrong), VERDICT_MALFORMED);
    }
    assert_int_equal(ledger_balances(f.views, add_balance, text), 0);
    assert_string_equal(text, "channel:demo=-500;eur channel:demo=-499;eur provider:stripe=499;"
                              "provider:stripe=500;");
    assert_int_equal(ledger_recompute(f.views, 0, &entries, &err), 0);
    assert_int_equal(entries, 2);
    feed_close(&f);
}

static void state_put(struct feed *f, char out[160])
{
    struct ledger_sub sub;
    struct ledger_plan plan;
    assert_int_equal(ledger_sub_of(f->views, "demo", "alice", &sub), 0);
    assert_int_equal(ledger_plan_of(f->views, "demo", "alice", &plan), 0);
    (void)snprintf(out, 160, "tier %u until %lld months %u renews %d", sub.tier,
                   (long long)((sub.expires_ms - begin_ms) / DAY), sub.months_total, plan.renews);
}

/* Two months, another tier, a failed payment that succeeds later, and the end of the renewal. */
static void reports__mean_the_same_in_any_order(void **state)
{
    static const struct report story[] = {
        {"in_1", "eur", 1, 1, 31, 0, 499, 10, false}, {"evt_1", "", 2, 0, 0, 0, 0, 20, false},
        {"in_2", "eur", 2, 0, 31, 0, 250, 21, false}, {"evt_2", "", 2, 0, 38, 0, 0, 30, false},
        {"in_3", "eur", 2, 1, 62, 0, 999, 40, false}, {"evt_3", "", 2, 0, 0, 0, 0, 50, true},
    };
    enum { N = sizeof(story) / sizeof(story[0]) };
    (void)state;
    srand(5);
    for (unsigned round = 0; round < 60; round++) {
        struct feed f;
        unsigned order[N];
        char text[160];
        open_at_level_4(&f);
        if (round % 2 == 1) {
            feed_rules(&f, VIEW_LEDGER, VIEW_RULES_8);
        }
        for (unsigned i = 0; i < N; i++) {
            unsigned j = (unsigned)rand() % (i + 1);
            order[i] = order[j];
            order[j] = i;
        }
        for (unsigned i = 0; i < 2 * N; i++) {
            enum verdict v = tell(&f, &story[order[i % N]]);
            assert_int_equal(v, i < N ? VERDICT_OK : VERDICT_DUPLICATE);
        }
        state_put(&f, text);
        assert_string_equal(text, "tier 2 until 62 months 2 renews 0");
        feed_close(&f);
    }
}

static void end__closes_a_subscription_also_when_it_comes_first(void **state)
{
    static const struct report end = {"evt_9", "", 1, 0, 0, 5, 0, 90, true};
    (void)state;
    for (unsigned early = 0; early < 2; early++) {
        struct feed f;
        char text[160];
        open_at_level_4(&f);
        assert_int_equal(tell(&f, early == 1 ? &end : &first), VERDICT_OK);
        assert_int_equal(tell(&f, early == 1 ? &first : &end), VERDICT_OK);
        state_put(&f, text);
        assert_string_equal(text, "tier 1 until 5 months 1 renews 0");
        feed_close(&f);
    }
}

/* `r` has its body; `minor` goes back to the provider. */
static enum verdict give_back(struct feed *f, Weir__LedgerRecord r, const char *key,
                              const char *currency, int64_t minor)
{
    Weir__Posting postings[2] = {WEIR__POSTING__INIT, WEIR__POSTING__INIT};
    Weir__Posting *list[2] = {&postings[0], &postings[1]};
    postings[0].account = TEXT("provider:stripe");
    postings[0].amount_minor = -minor;
    postings[1].account = TEXT("channel:demo");
    postings[1].amount_minor = minor;
    r.channel = TEXT("demo");
    r.idempotency_key = TEXT(key);
    r.currency = TEXT(currency);
    r.postings = list;
    r.n_postings = 2;
    return feed_ledger(f, &r);
}

static enum verdict refund_rest(struct feed *f, const char *key, const char *of,
                                const char *currency, int64_t minor)
{
    Weir__SubscriptionRefund m = WEIR__SUBSCRIPTION_REFUND__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    m.of = TEXT(of);
    r.body_case = WEIR__LEDGER_RECORD__BODY_REFUND;
    r.refund = &m;
    return give_back(f, r, key, currency, minor);
}

static enum verdict refund(struct feed *f, const char *key, const char *of, const char *currency)
{
    return refund_rest(f, key, of, currency, 499);
}

static enum verdict refund_part(struct feed *f, const char *key, int64_t total, int64_t minor)
{
    Weir__PartialRefund m = WEIR__PARTIAL_REFUND__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    m.of = TEXT("in_1");
    m.total_minor = total;
    r.body_case = WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND;
    r.partial_refund = &m;
    return give_back(f, r, key, "eur", minor);
}

static enum verdict reverse(struct feed *f, const char *key, const char *of, int64_t minor)
{
    Weir__Reversal m = WEIR__REVERSAL__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    m.of = TEXT(of);
    r.body_case = WEIR__LEDGER_RECORD__BODY_REVERSAL;
    r.reversal = &m;
    return give_back(f, r, key, "eur", -minor);
}

static void refunds__never_return_more_than_was_paid(void **state)
{
    struct feed f;
    char text[256] = "";
    (void)state;
    open_at_level_4(&f);
    assert_int_equal(tell(&f, &first), VERDICT_OK);
    assert_int_equal(refund_part(&f, "a", 100, 100), VERDICT_MALFORMED);
    feed_rules(&f, VIEW_LEDGER, VIEW_RULES_5);
    assert_int_equal(refund_part(&f, "a", 100, 100), VERDICT_OK);
    assert_int_equal(refund_part(&f, "b", 50, 50), VERDICT_EXISTS);
    assert_int_equal(refund_part(&f, "b", 150, 150), VERDICT_UNBALANCED); /* of a late view */
    assert_int_equal(refund_part(&f, "b", 500, 400), VERDICT_LIMIT);
    assert_int_equal(refund(&f, "c", "in_1", "eur"), VERDICT_UNBALANCED);
    assert_int_equal(refund_rest(&f, "c", "in_1", "eur", 399), VERDICT_OK);
    assert_int_equal(refund_part(&f, "d", 200, 100), VERDICT_EXISTS);
    assert_int_equal(reverse(&f, "e", "in_1", -399), VERDICT_NOT_FOUND);
    assert_int_equal(reverse(&f, "e", "c", 399), VERDICT_OK);
    assert_int_equal(reverse(&f, "f", "c", 399), VERDICT_EXISTS);
    assert_int_equal(refund_rest(&f, "g", "in_1", "eur", 399), VERDICT_OK);
    assert_int_equal(ledger_balances(f.views, add_balance, text), 0);
    assert_string_equal(text, "eur channel:demo=0;eur provider:stripe=0;");
    feed_close(&f);
}

static void refund__ends_the_month_unless_a_later_one_is_paid(void **state)
{
    static const struct report second = {"in_2", "eur", 1, 1, 62, 0, 499, 11, false};
    struct feed f;
    struct ledger_sub sub;
    char text[160];
    (void)state;
    open_at_level_4(&f);
    assert_int_equal(refund(&f, "re_1", "in_1", "eur"), VERDICT_NOT_FOUND);
    assert_int_equal(tell(&f, &first), VERDICT_OK);
    assert_int_equal(tell(&f, &second), VERDICT_OK);
    assert_int_equal(refund(&f, "re_1", "in_1", ""), VERDICT_UNBALANCED);
    assert_int_equal(refund(&f, "re_1", "in_1", "eur"), VERDICT_OK);
    state_put(&f, text);
    assert_string_equal(text, "tier 1 until 62 months 1 renews 1");
    assert_int_equal(refund(&f, "re_2", "in_2", "eur"), VERDICT_OK);
    assert_int_equal(refund(&f, "re_3", "in_2", "eur"), VERDICT_EXISTS);
    assert_int_equal(ledger_sub_of(f.views, "demo", "alice", &sub), 0);
    assert_int_equal(sub.expires_ms, f.now_ms);
    struct report late = {"evt_1", "", 1, 0, 0, 0, 0, 20, true};
    assert_int_equal(tell(&f, &late), VERDICT_OK); /* does not bring the month back */
    assert_int_equal(ledger_sub_of(f.views, "demo", "alice", &sub), 0);
    assert_int_equal(sub.expires_ms, f.now_ms);
    feed_close(&f);
}

static enum verdict give(struct feed *f, const char *key)
{
    Weir__SubscriptionPayment payment = WEIR__SUBSCRIPTION_PAYMENT__INIT;
    Weir__LedgerRecord m = WEIR__LEDGER_RECORD__INIT;
    payment.user = TEXT("alice");
    payment.by = TEXT("bob");
    payment.tier = 1;
    payment.months = 1;
    m.channel = TEXT("demo");
    m.idempotency_key = TEXT(key);
    m.body_case = WEIR__LEDGER_RECORD__BODY_PAYMENT;
    m.payment = &payment;
    return feed_ledger(f, &m);
}

static void gift__is_added_to_what_is_paid(void **state)
{
    static const struct report own = {"in_1", "eur", 2, 1, 31, 0, 999, 10, false},
                               next = {"in_2", "eur", 2, 1, 62, 0, 999, 20, false},
                               end = {"evt_1", "", 2, 0, 0, 40, 0, 30, true};
    struct feed f;
    struct ledger_sub sub;
    char text[160];
    (void)state;
    open_at_level_4(&f);
    assert_int_equal(tell(&f, &own), VERDICT_OK);
    assert_int_equal(give(&f, "gift"), VERDICT_OK);
    state_put(&f, text);
    assert_string_equal(text, "tier 2 until 61 months 2 renews 1");
    assert_int_equal(tell(&f, &next), VERDICT_OK);
    state_put(&f, text);
    assert_string_equal(text, "tier 2 until 92 months 3 renews 1");
    assert_int_equal(tell(&f, &end), VERDICT_OK);
    state_put(&f, text);
    assert_string_equal(text, "tier 2 until 70 months 3 renews 0");
    assert_int_equal(ledger_sub_of(f.views, "demo", "alice", &sub), 0);
    assert_string_equal(sub.by, "alice");
    feed_close(&f);
}

/* --- Statements --- */

static enum verdict pay_out(struct feed *f, const char *key, int64_t minor)
{
    Weir__Payout m = WEIR__PAYOUT__INIT;
    Weir__Posting postings[2] = {WEIR__POSTING__INIT, WEIR__POSTING__INIT};
    Weir__Posting *list[2] = {&postings[0], &postings[1]};
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    postings[0].account = TEXT("channel:demo");
    postings[0].amount_minor = minor;
    postings[1].account = TEXT("paid_out");
    postings[1].amount_minor = -minor;
    m.reference = TEXT(key);
    r.channel = TEXT("demo");
    r.idempotency_key = TEXT(key);
    r.currency = TEXT("eur");
    r.body_case = WEIR__LEDGER_RECORD__BODY_PAYOUT;
    r.payout = &m;
    r.postings = list;
    r.n_postings = 2;
    return feed_ledger(f, &r);
}

static int print_earning(void *data, const struct ledger_earning *e)
{
    char *text = data;
    size_t n = strlen(text);
    (void)snprintf(text + n, 512 - n, "%u %s line %d tier %u: %u, %lld;", e->month, e->currency,
                   (int)e->line, e->tier, (unsigned)e->count, (long long)e->minor);
    return 0;
}

static int print_entry(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    char *text = data;
    size_t n = strlen(text);
    (void)m;
    (void)snprintf(text + n, 512 - n, "%s;", e->key);
    return 0;
}

/* The clock of the tests begins in November. */
static void statement__has_a_line_for_each_kind_and_month(void **state)
{
    static const struct report second = {"in_2", "eur", 2, 1, 62, 0, 999, 11, false};
    struct feed f;
    char text[512] = "", keys[512] = "";
    (void)state;
    open_at_level_4(&f);
    assert_int_equal(tell(&f, &first), VERDICT_OK);
    f.now_ms += 30 * DAY;
    int64_t december = f.now_ms;
    assert_int_equal(tell(&f, &second), VERDICT_OK);
    assert_int_equal(refund(&f, "re_1", "in_1", "eur"), VERDICT_OK);
    assert_int_equal(pay_out(&f, "bank 1", 500), VERDICT_OK);
    assert_int_equal(pay_out(&f, "bank 1", 500), VERDICT_DUPLICATE);
    assert_int_equal(ledger_earnings(f.views, "demo", print_earning, text), 0);
    assert_string_equal(text,
                        "202311 eur line 0 tier 1: 1, 499;202312 eur line 0 tier 2: 1, 999;"
                        "202312 eur line 2 tier 1: 1, -499;202312 eur line 3 tier 0: 1, -500;");
    assert_int_equal(
        ledger_entries_of(f.views, "demo", december, 0, december + DAY, print_entry, keys), 0);
    assert_string_equal(keys, "in_2;re_1;bank 1;");
    feed_close(&f);
}

/* --- A month with many subscriptions --- */

#define SUBS  10000
#define BATCH 200

struct month {
    unsigned renewed, ended;
    int64_t now_ms;
};

static int count_sub(void *data, const struct ledger_sub *s)
{
    struct month *m = data;
    bool runs = s->expires_ms > m->now_ms;
    assert_int_equal(s->months_total, runs ? 2 : 1);
    m->renewed += runs;
    m->ended += !runs;
    return 0;
}

/* One in eight does not pay, one in eight has stopped the renewal. Every third report comes twice. */
static void month__renews_or_ends_every_subscription_once(void **state)
{
    struct feed f;
    struct month m = {0};
    struct error err;
    uint64_t entries = 0, running = 0;
    char user[16], plan[24], key[24], text[256] = "";
    struct bytes values[BATCH + 2];
    unsigned renewed = 0, n_values = 0;
    (void)state;
    open_at_level_4(&f);
    for (unsigned i = 0; i < 2 * SUBS; i++) {
        unsigned n = i % SUBS;
        struct report r = {key, "eur", 1 + n % 3, 1, i < SUBS ? 31 : 62, 0, 499, 10 + i, false};
        (void)snprintf(user, sizeof(user), "user%u", n);
        (void)snprintf(plan, sizeof(plan), "stripe:sub_%u", n);
        (void)snprintf(key, sizeof(key), "k%u", i);
        who = user;
        which = plan;
        if (n_values >= BATCH || i == SUBS) {
            feed_many(&f, VIEW_LEDGER, values, n_values);
            n_values = 0;
        }
        f.now_ms += i == SUBS ? 31 * DAY : 0;
        if (i >= SUBS && n % 8 < 2) {
            r.minor = 0;
            r.until_days = 0;
            r.ended_days = 31;
        }
        renewed += i >= SUBS && n % 8 >= 2;
        for (unsigned times = i % 3 == 0 ? 2 : 1; times > 0; times--) {
            bytes_init(&values[n_values], 4096);
            report_put(&r, &values[n_values++]);
        }
    }
    feed_many(&f, VIEW_LEDGER, values, n_values);
    who = "alice";
    which = PLAN;
    m.now_ms = f.now_ms;
    assert_int_equal(ledger_subs_by_channel(f.views, "demo", count_sub, &m), 0);
    assert_int_equal(m.renewed, renewed);
    assert_int_equal(m.ended, SUBS - renewed);
    assert_int_equal(ledger_subs_running(f.views, "demo", f.now_ms, &running), 0);
    assert_int_equal(running, renewed);
    assert_int_equal(ledger_balances(f.views, add_balance, text), 0);
    (void)snprintf(key, sizeof(key), "provider:stripe=%u;", (SUBS + renewed) * 499);
    assert_non_null(strstr(text, key));
    assert_int_equal(ledger_recompute(f.views, 0, &entries, &err), 0);
    assert_int_equal(entries, 2 * SUBS);
    feed_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(payments__are_unknown_before_all_nodes_know_them),
        cmocka_unit_test(currencies__have_balances_of_their_own),
        cmocka_unit_test(reports__mean_the_same_in_any_order),
        cmocka_unit_test(end__closes_a_subscription_also_when_it_comes_first),
        cmocka_unit_test(refund__ends_the_month_unless_a_later_one_is_paid),
        cmocka_unit_test(refunds__never_return_more_than_was_paid),
        cmocka_unit_test(gift__is_added_to_what_is_paid),
        cmocka_unit_test(statement__has_a_line_for_each_kind_and_month),
        cmocka_unit_test(month__renews_or_ends_every_subscription_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
