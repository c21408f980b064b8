/* Each month of a subscription keeps the tier and the payer of its purchase. */
#include "../feed.h"

#include <stdio.h>
#include <string.h>

#include "proto/messages.h"
#include "views/chat/chat.h"
#include "views/ledger/ledger.h"
#include "views/user_slices.h"

#define DAY 86400000LL

struct books {
    struct feed f;
    int64_t begin_ms;
    unsigned n_keys; /* keys are "k1", "k2", ... */
    uint64_t version;
};

static void open_books(struct books *b, uint32_t level)
{
    *b = (struct books){0};
    feed_open(&b->f);
    feed_rules(&b->f, VIEW_LEDGER, level);
    b->begin_ms = b->f.now_ms;
}

static void go_to_day(struct books *b, int64_t day)
{
    b->f.now_ms = b->begin_ms + day * DAY;
}

static enum verdict book(struct books *b, Weir__LedgerRecord r, int64_t minor)
{
    char key[16];
    Weir__Posting postings[2] = {WEIR__POSTING__INIT, WEIR__POSTING__INIT};
    Weir__Posting *list[2] = {&postings[0], &postings[1]};
    (void)snprintf(key, sizeof(key), "k%u", ++b->n_keys);
    postings[0].account = message_text("provider:stripe");
    postings[0].amount_minor = minor;
    postings[1].account = message_text("channel:demo");
    postings[1].amount_minor = -minor;
    r.channel = message_text("demo");
    r.idempotency_key = key;
    r.postings = list;
    r.n_postings = minor != 0 ? 2 : 0;
    return feed_ledger(&b->f, &r);
}

static void book_payment(struct books *b, Weir__SubscriptionPayment *m, uint32_t tier)
{
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    m->user = message_text("alice");
    m->tier = tier;
    r.body_case = WEIR__LEDGER_RECORD__BODY_PAYMENT;
    r.payment = m;
    assert_int_equal(book(b, r, 500), VERDICT_OK);
}

static void give(struct books *b, const char *by, uint32_t tier)
{
    Weir__SubscriptionPayment m = WEIR__SUBSCRIPTION_PAYMENT__INIT;
    m.by = message_text(by);
    m.months = 1;
    book_payment(b, &m, tier);
}

static void pay_months(struct books *b, const char *plan, uint32_t tier, int64_t until_day,
                       uint32_t months)
{
    Weir__SubscriptionPayment m = WEIR__SUBSCRIPTION_PAYMENT__INIT;
    m.months = months;
    m.plan = message_text(plan);
    m.until_ms = b->begin_ms + until_day * DAY;
    m.version = ++b->version;
    book_payment(b, &m, tier);
}

static void pay(struct books *b, const char *plan, uint32_t tier, int64_t until_day)
{
    pay_months(b, plan, tier, until_day, 1);
}

static void book_plan(struct books *b, const char *plan, Weir__SubscriptionPlan m)
{
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    m.id = message_text(plan);
    m.user = message_text("alice");
    r.body_case = WEIR__LEDGER_RECORD__BODY_PLAN;
    r.plan = &m;
    assert_int_equal(book(b, r, 0), VERDICT_OK);
}

static void change(struct books *b, const char *plan, uint32_t tier, bool renews)
{
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    m.tier = tier;
    m.renews = renews;
    m.version = ++b->version;
    book_plan(b, plan, m);
}

static void fail_payment(struct books *b, const char *plan, uint32_t tier, int64_t until_day)
{
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    m.tier = tier;
    m.renews = true;
    m.until_ms = b->begin_ms + until_day * DAY;
    book_plan(b, plan, m);
}

static void refund(struct books *b, const char *of)
{
    Weir__SubscriptionRefund m = WEIR__SUBSCRIPTION_REFUND__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    m.of = message_text(of);
    r.body_case = WEIR__LEDGER_RECORD__BODY_REFUND;
    r.refund = &m;
    assert_int_equal(book(b, r, -500), VERDICT_OK);
}

static enum verdict refund_part(struct books *b, int64_t total, int64_t minor)
{
    Weir__PartialRefund m = WEIR__PARTIAL_REFUND__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    m.of = message_text("k1");
    m.total_minor = total;
    m.failed = minor > 0;
    r.body_case = WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND;
    r.partial_refund = &m;
    return book(b, r, minor);
}

/* "3 by bob; 3:30 1:60": the present tier and payer, then the day on which each tier ends. */
static const char *shown(const struct books *b)
{
    static char text[128];
    struct ledger_sub stored;
    int64_t until_ms[LEDGER_TIER_MAX];
    assert_int_equal(ledger_sub_of(b->f.views, "demo", "alice", &stored), 0);
    assert_int_equal(ledger_sub_tiers(b->f.views, &stored, b->f.now_ms, until_ms), 0);
    if (stored.expires_ms <= b->f.now_ms) {
        return "none";
    }
    const struct ledger_sub sub = ledger_sub_at(b->f.views, &stored, b->f.now_ms);
    int n = snprintf(text, sizeof(text), "%u by %s;", sub.tier, sub.by);
    for (unsigned tier = LEDGER_TIER_MAX; tier >= 1; tier--) {
        if (until_ms[tier - 1] != 0) {
            n += snprintf(text + n, sizeof(text) - (size_t)n, " %u:%lld", tier,
                          (long long)((until_ms[tier - 1] - b->begin_ms + DAY / 2) / DAY));
        }
    }
    return text;
}

static void gifts__keep_their_tiers_and_givers(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_8);
    give(&b, "otto", 1);
    give(&b, "gina", 3);
    for (unsigned i = 0; i < 39; i++) { /* more than there are periods */
        give(&b, "otto", 1);
    }
    give(&b, "hugo", 2);
    assert_string_equal(shown(&b), "3 by gina; 3:30 2:60 1:1260");
    go_to_day(&b, 31);
    assert_string_equal(shown(&b), "2 by hugo; 2:60 1:1260");
    go_to_day(&b, 1259);
    assert_string_equal(shown(&b), "1 by otto; 1:1260");
    go_to_day(&b, 1261);
    assert_string_equal(shown(&b), "none");
    feed_close(&b.f);
}

static void plan__changes_only_the_tier_of_its_present_month(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_8);
    pay(&b, "stripe:a", 1, 30);
    give(&b, "gina", 2);
    assert_string_equal(shown(&b), "2 by gina; 2:30 1:60");
    go_to_day(&b, 20);
    change(&b, "stripe:a", 3, true);
    assert_string_equal(shown(&b), "3 by alice; 3:30 2:40 1:60");
    go_to_day(&b, 30);
    pay(&b, "stripe:a", 3, 60);
    assert_string_equal(shown(&b), "3 by alice; 3:60 2:70 1:90");
    refund(&b, "k4");
    assert_string_equal(shown(&b), "2 by gina; 2:40 1:60");
    feed_close(&b.f);
}

static void stopped_plans__are_not_raised_by_a_new_one(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_8);
    pay(&b, "stripe:a", 1, 30);
    change(&b, "stripe:a", 1, false);
    pay(&b, "stripe:b", 1, 30);
    change(&b, "stripe:b", 1, false);
    pay(&b, "stripe:c", 3, 30);
    assert_string_equal(shown(&b), "3 by alice; 3:30 1:90");
    feed_close(&b.f);
}

static void time_to_pay__is_only_for_a_paid_plan_and_changes_nothing_else(void **state)
{
    struct books b;
    struct ledger_plan plan;
    (void)state;
    open_books(&b, VIEW_RULES_8);
    pay(&b, "stripe:a", 1, 30);
    change(&b, "stripe:a", 2, false);
    fail_payment(&b, "stripe:a", 1, 37);
    assert_string_equal(shown(&b), "2 by alice; 2:37");
    assert_int_equal(ledger_plan_of(b.f.views, "demo", "alice", &plan), 0);
    assert_false(plan.renews);
    go_to_day(&b, 90);
    fail_payment(&b, "stripe:b", 3, 97);
    assert_string_equal(shown(&b), "none");
    feed_close(&b.f);
}

static void refund__removes_its_own_month_once(void **state)
{
    struct books b;
    Weir__Reversal m = WEIR__REVERSAL__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    (void)state;
    open_books(&b, VIEW_RULES_8);
    give(&b, "gina", 3);
    give(&b, "otto", 1);
    give(&b, "hugo", 1);
    refund(&b, "k1");
    assert_string_equal(shown(&b), "1 by hugo; 1:60");
    refund(&b, "k3");
    assert_string_equal(shown(&b), "1 by otto; 1:30");
    m.of = message_text("k5");
    r.body_case = WEIR__LEDGER_RECORD__BODY_REVERSAL;
    r.reversal = &m;
    assert_int_equal(book(&b, r, 500), VERDICT_OK);
    refund(&b, "k3");
    assert_string_equal(shown(&b), "1 by otto; 1:30");
    feed_close(&b.f);
}

static void refunded_upgrade__leaves_the_tier_that_was_paid(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_8);
    pay(&b, "stripe:a", 1, 30);
    go_to_day(&b, 10);
    pay_months(&b, "stripe:a", 3, 30, 0);
    assert_string_equal(shown(&b), "3 by alice; 3:30");
    refund(&b, "k2");
    change(&b, "stripe:a", 3, true);
    assert_string_equal(shown(&b), "1 by alice; 1:30");
    go_to_day(&b, 30);
    pay(&b, "stripe:a", 3, 60);
    assert_string_equal(shown(&b), "3 by alice; 3:60");
    feed_close(&b.f);
}

static void refunded_month__also_loses_the_time_that_has_waited(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_9);
    pay(&b, "stripe:a", 1, 30);
    give(&b, "gina", 3);
    give(&b, "gina", 3);
    go_to_day(&b, 10);
    change(&b, "stripe:a", 1, true);
    go_to_day(&b, 30);
    pay(&b, "stripe:a", 1, 60);
    go_to_day(&b, 40);
    assert_string_equal(shown(&b), "3 by gina; 3:60 1:120");
    refund(&b, "k1");
    assert_string_equal(shown(&b), "3 by gina; 3:60 1:90");
    refund(&b, "k5");
    assert_string_equal(shown(&b), "3 by gina; 3:60");
    feed_close(&b.f);
}

static void refunded_month__of_older_rules_and_after_a_refunded_upgrade(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_7);
    pay(&b, "stripe:a", 1, 30);
    feed_rules(&b.f, VIEW_LEDGER, VIEW_RULES_9);
    give(&b, "gina", 3);
    go_to_day(&b, 20);
    refund(&b, "k1");
    assert_string_equal(shown(&b), "3 by gina; 3:30");
    go_to_day(&b, 30);
    pay(&b, "stripe:a", 1, 60);
    pay_months(&b, "stripe:a", 2, 60, 0);
    refund(&b, "k5");
    assert_string_equal(shown(&b), "1 by alice; 1:60");
    refund(&b, "k4");
    assert_string_equal(shown(&b), "none");
    feed_close(&b.f);
}

static void begin_month(struct books *b, int64_t day)
{
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    m.tier = 1;
    m.renews = true;
    m.month_from_ms = b->begin_ms + day * DAY;
    m.version = ++b->version;
    go_to_day(b, day);
    book_plan(b, "stripe:a", m);
}

static void pending_debit__is_covered_until_it_fails_or_is_refunded(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_9);
    begin_month(&b, 0);
    pay(&b, "stripe:a", 1, 31);
    begin_month(&b, 30);
    assert_string_equal(shown(&b), "1 by alice; 1:44");
    fail_payment(&b, "stripe:a", 1, 7); /* of the month before */
    assert_string_equal(shown(&b), "1 by alice; 1:44");
    fail_payment(&b, "stripe:a", 1, 37);
    begin_month(&b, 30);
    assert_string_equal(shown(&b), "1 by alice; 1:37");
    pay(&b, "stripe:a", 1, 61);
    refund(&b, "k7");
    begin_month(&b, 30);
    assert_string_equal(shown(&b), "none");
    begin_month(&b, 60);
    assert_string_equal(shown(&b), "1 by alice; 1:74");
    feed_close(&b.f);
}

/* `paused_day` 0: it is active. */
static void report_status(struct books *b, uint64_t version, int64_t paused_day)
{
    Weir__SubscriptionPlan m = WEIR__SUBSCRIPTION_PLAN__INIT;
    m.tier = 1;
    m.version = version;
    m.has_status = true;
    m.renews = paused_day == 0;
    m.paused_ms = paused_day != 0 ? b->begin_ms + paused_day * DAY : 0;
    book_plan(b, "stripe:a", m);
}

static void pause__withholds_the_time_of_its_plan_in_any_order(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_10);
    go_to_day(&b, 10);
    report_status(&b, 100, 10);
    pay(&b, "stripe:a", 1, 31);
    report_status(&b, 99, 0);
    assert_string_equal(shown(&b), "none");
    report_status(&b, 102, 0);
    report_status(&b, 101, 10);
    assert_string_equal(shown(&b), "1 by alice; 1:31");
    give(&b, "gina", 1);
    b.version = 200;
    change(&b, "stripe:a", 1, true);
    report_status(&b, 103, 10);
    assert_string_equal(shown(&b), "1 by gina; 1:40");
    refund(&b, "k2");
    report_status(&b, 104, 0);
    assert_string_equal(shown(&b), "1 by gina; 1:40");
    feed_close(&b.f);
}

static void pause__leaves_the_time_below_level_10(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_9);
    pay(&b, "stripe:a", 1, 31);
    report_status(&b, 100, 10);
    assert_string_equal(shown(&b), "1 by alice; 1:31");
    feed_close(&b.f);
}

static void reset__starts_empty_and_ignores_earlier_refunds(void **state)
{
    struct books b;
    struct ledger_sub sub;
    Weir__SubscriptionReset m = WEIR__SUBSCRIPTION_RESET__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    (void)state;
    open_books(&b, VIEW_RULES_9);
    give(&b, "gina", 3);
    m.user = message_text("alice");
    r.body_case = WEIR__LEDGER_RECORD__BODY_SUBSCRIPTION_RESET;
    r.subscription_reset = &m;
    assert_int_equal(book(&b, r, 0), VERDICT_OK);
    assert_string_equal(shown(&b), "none");
    give(&b, "otto", 1);
    refund(&b, "k1");
    assert_string_equal(shown(&b), "1 by otto; 1:30");
    assert_int_equal(ledger_sub_of(b.f.views, "demo", "alice", &sub), 0);
    assert_int_equal(sub.months_total, 1);
    feed_close(&b.f);
}

static void handover__is_refused_while_the_channel_is_owed_money(void **state)
{
    struct books b;
    Weir__Handover m = WEIR__HANDOVER__INIT;
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    (void)state;
    open_books(&b, VIEW_RULES_9);
    give(&b, "gina", 1);
    m.owner = message_text("dora");
    r.body_case = WEIR__LEDGER_RECORD__BODY_HANDOVER;
    r.handover = &m;
    assert_int_equal(book(&b, r, 0), VERDICT_FENCED);
    assert_int_equal(book(&b, r, -500), VERDICT_OK);
    assert_int_equal(book(&b, r, 0), VERDICT_OK);
    assert_int_equal(refund_part(&b, 100, -100), VERDICT_UNBALANCED); /* from the new owner */
    feed_close(&b.f);
}

static void failed_part__lowers_what_was_returned(void **state)
{
    struct books b;
    (void)state;
    open_books(&b, VIEW_RULES_7);
    give(&b, "gina", 1);
    assert_int_equal(refund_part(&b, 300, -300), VERDICT_OK);
    assert_int_equal(refund_part(&b, 100, 200), VERDICT_EXISTS);
    feed_rules(&b.f, VIEW_LEDGER, VIEW_RULES_8);
    assert_int_equal(refund_part(&b, -100, 400), VERDICT_LIMIT);
    assert_int_equal(refund_part(&b, 100, 300), VERDICT_UNBALANCED);
    assert_int_equal(refund_part(&b, 100, 200), VERDICT_OK);
    assert_int_equal(refund_part(&b, 100, 200), VERDICT_EXISTS);
    assert_int_equal(refund_part(&b, 0, 100), VERDICT_OK);
    refund(&b, "k1");
    feed_close(&b.f);
}

static int add_key(void *text, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    size_t n = strlen(text);
    (void)m;
    (void)snprintf((char *)text + n, 64 - n, "%s ", e->key);
    return 0;
}

static void earlier_entries__keep_their_tier_and_are_indexed(void **state)
{
    struct books b;
    char paid[64] = "", newest[64] = "";
    (void)state;
    open_books(&b, VIEW_RULES_7);
    pay(&b, "stripe:a", 2, 30);
    give(&b, "otto", 1);
    assert_string_equal(shown(&b), "2 by alice; 2:60");
    feed_rules(&b.f, VIEW_LEDGER, VIEW_RULES_8);
    give(&b, "otto", 1);
    change(&b, "stripe:a", 3, true);
    assert_string_equal(shown(&b), "3 by alice; 3:30 2:60 1:90");
    assert_int_equal(ledger_entries_paid_by(b.f.views, "otto", add_key, paid), 0);
    assert_string_equal(paid, "k2 k3 ");
    struct user_index_place place = {0};
    const struct user_slice one = {"otto", &place, 1};
    paid[0] = '\0';
    while (paid[0] == '\0' && user_slice_payments(b.f.views, one, add_key, paid) == 1) {}
    assert_string_equal(paid, "k2 ");
    while (user_slice_payments(b.f.views, one, add_key, paid) == 1) {}
    assert_string_equal(paid, "k2 k3 ");
    assert_int_equal(ledger_entries_newest(b.f.views, "demo", add_key, newest), 0);
    assert_string_equal(newest, "k3 k2 k1 ");
    feed_close(&b.f);
}

static uint32_t badge_tier(const struct books *b, int64_t day)
{
    struct chat_badge badge;
    assert_int_equal(chat_badge_of(b->f.views, "demo", "alice", b->begin_ms + day * DAY, &badge),
                     0);
    return badge.tier;
}

static void badge__follows_the_tiers(void **state)
{
    struct books b;
    Weir__ChatNotice m = WEIR__CHAT_NOTICE__INIT;
    Weir__ChatRecord r = WEIR__CHAT_RECORD__INIT;
    (void)state;
    open_books(&b, VIEW_RULES_8);
    int64_t until_ms[] = {b.begin_ms + 60 * DAY, 0, b.begin_ms + 30 * DAY};
    m.source_topic = message_text("ledger");
    m.kind = message_text("sub");
    m.user = message_text("alice");
    m.tier = 1;
    m.expires_ms = until_ms[0];
    m.tier_until_ms = until_ms;
    m.n_tier_until_ms = LEDGER_TIER_MAX;
    r.room = message_text("demo");
    r.body_case = WEIR__CHAT_RECORD__BODY_NOTICE;
    r.notice = &m;
    assert_int_equal(feed_chat(&b.f, &r), VERDICT_OK);
    assert_int_equal(badge_tier(&b, 29), 1);
    feed_rules(&b.f, VIEW_CHAT, VIEW_RULES_8);
    m.source_offset = 1;
    assert_int_equal(feed_chat(&b.f, &r), VERDICT_OK);
    assert_int_equal(badge_tier(&b, 29), 3);
    assert_int_equal(badge_tier(&b, 31), 1);
    assert_int_equal(badge_tier(&b, 61), 0);
    feed_close(&b.f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(gifts__keep_their_tiers_and_givers),
        cmocka_unit_test(plan__changes_only_the_tier_of_its_present_month),
        cmocka_unit_test(stopped_plans__are_not_raised_by_a_new_one),
        cmocka_unit_test(time_to_pay__is_only_for_a_paid_plan_and_changes_nothing_else),
        cmocka_unit_test(refund__removes_its_own_month_once),
        cmocka_unit_test(refunded_upgrade__leaves_the_tier_that_was_paid),
        cmocka_unit_test(refunded_month__also_loses_the_time_that_has_waited),
        cmocka_unit_test(refunded_month__of_older_rules_and_after_a_refunded_upgrade),
        cmocka_unit_test(pending_debit__is_covered_until_it_fails_or_is_refunded),
        cmocka_unit_test(pause__withholds_the_time_of_its_plan_in_any_order),
        cmocka_unit_test(pause__leaves_the_time_below_level_10),
        cmocka_unit_test(reset__starts_empty_and_ignores_earlier_refunds),
        cmocka_unit_test(handover__is_refused_while_the_channel_is_owed_money),
        cmocka_unit_test(failed_part__lowers_what_was_returned),
        cmocka_unit_test(earlier_entries__keep_their_tier_and_are_indexed),
        cmocka_unit_test(badge__follows_the_tiers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
