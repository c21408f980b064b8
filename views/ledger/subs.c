/* What a record does to a subscription: its tier, its time, and the plan that renews it. Below
 * rules level 8, all its time has one tier. */
#include <string.h>
#include <sys/param.h>

#include "views/ledger/periods.h"
#include "views/text.h"

#define DAY_MS     86400000LL
#define PENDING_MS (14 * DAY_MS) /* a bank debit can take this long */
#define OVERLAP_MS (2 * DAY_MS)  /* paid time reaches less than this into the next month */

/* The subscription, or a new one that has not begun. */
static int sub_open(struct fold_txn *txn, const char *channel, const char *user,
                    struct ledger_sub *sub)
{
    int rc = ledger_sub_get(txn, channel, user, sub);
    if (rc == WEIR_ENOTFOUND) {
        memset(sub, 0, sizeof(*sub));
        text_copy(sub->channel, sizeof(sub->channel), channel);
        text_copy(sub->user, sizeof(sub->user), user);
        return 0;
    }
    return rc;
}

struct purchase {
    const char *user, *by; /* by: "": the user */
    uint32_t tier, months;
    bool gift;
    bool keeps; /* the higher tier of a running subscription */
    bool anonymous;
};

static struct purchase purchase_of(const Weir__LedgerRecord *m)
{
    if (m->body_case == WEIR__LEDGER_RECORD__BODY_GRANT) {
        const Weir__SubscriptionGrant *g = m->grant;
        return (struct purchase){g->user, g->by, g->tier, g->months, g->gift, false, false};
    }
    const Weir__SubscriptionPayment *p = m->payment;
    bool is_gift = p->by[0] != '\0';
    return (struct purchase){p->user, p->by, p->tier, p->months, is_gift, true, p->anonymous};
}

static struct period period_of(const struct purchase *p)
{
    struct period period = {(int64_t)p->months * LEDGER_MONTH_MS, 0, p->tier, p->gift, "", 0};
    if (!p->anonymous) {
        text_copy(period.by, sizeof(period.by), p->by[0] == '\0' ? p->user : p->by);
    }
    return period;
}

static bool has_periods(const struct fold_txn *txn)
{
    return fold_rules(txn) >= PERIODS_RULES;
}

static bool knows_months(const struct fold_txn *txn)
{
    return fold_rules(txn) >= VIEW_RULES_9;
}

static int add_period(struct fold_txn *txn, const struct period *added, int64_t now,
                      struct ledger_sub *sub)
{
    struct periods periods;
    int rc = periods_get(txn, sub, now, &periods);
    if (rc != 0) {
        return rc;
    }
    periods_add(&periods, added);
    return periods_put(txn, &periods, now, sub);
}

/* Extends a running subscription; an ended or new one starts now. */
static int sub_extend(struct fold_txn *txn, const struct fold_record *record,
                      const struct purchase *p, struct ledger_sub *sub)
{
    const Weir__LedgerRecord *m = record->message;
    const struct period added = period_of(p);
    int64_t now = record->append_ms;
    int rc = sub_open(txn, m->channel, p->user, sub);
    if (rc != 0) {
        return rc;
    }
    sub->months_total += p->months;
    sub->last_offset = record->offset;
    if (has_periods(txn)) {
        return add_period(txn, &added, now, sub);
    }
    bool is_less = p->keeps && sub->expires_ms > now && sub->tier > p->tier;
    if (sub->expires_ms > now) {
        sub->expires_ms += added.ms;
    } else {
        sub->started_ms = now;
        sub->expires_ms = now + added.ms;
    }
    if (!is_less) {
        sub->tier = p->tier;
        sub->gift = p->gift;
        text_copy(sub->by, sizeof(sub->by), added.by);
    }
    return ledger_sub_put(txn, sub);
}

int ledger_sub_grant(struct fold_txn *txn, const struct fold_record *record,
                     struct ledger_sub *ret_sub)
{
    const struct purchase p = purchase_of(record->message);
    return sub_extend(txn, record, &p, ret_sub);
}

/* --- Plans --- */

/* Reports about a plan arrive in any order: the newest version counts. */
static int plan_open(struct fold_txn *txn, const char *id, uint32_t tier, uint64_t version,
                     struct ledger_plan *plan, bool *ret_newest)
{
    int rc = ledger_plan_get(txn, id, plan);
    if (rc == WEIR_ENOTFOUND) {
        *plan = (struct ledger_plan){.renews = true};
        text_copy(plan->id, sizeof(plan->id), id);
        rc = 0;
    }
    *ret_newest = rc == 0 && version >= plan->version;
    if (*ret_newest) {
        plan->version = version;
        plan->tier = tier;
    }
    return rc;
}

/* A change applies to the plan's whole time, between these two calls. So a pause and a payment
 * have the same result in either order. */
static void lift_pause_limit(struct ledger_plan *plan)
{
    if (plan->resume_until_ms != 0) {
        plan->until_ms = plan->resume_until_ms;
        plan->resume_until_ms = 0;
    }
}

static void apply_pause_limit(struct ledger_plan *plan)
{
    if (plan->paused_ms != 0 && plan->until_ms > plan->paused_ms) {
        plan->resume_until_ms = plan->until_ms;
        plan->until_ms = plan->paused_ms;
    }
}

/* Time that others gave comes after the paid time. */
static int64_t given_time(const struct ledger_sub *sub, const struct ledger_plan *plan, int64_t now)
{
    int64_t from = plan->until_ms > now ? plan->until_ms : now;
    return sub->expires_ms > from ? sub->expires_ms - from : 0;
}

static int64_t end_of(const struct ledger_plan *plan, int64_t given, int64_t now)
{
    return given > 0 && plan->until_ms < now ? now + given : plan->until_ms + given;
}

/* Of two plans, the one that the user manages decides the tier. */
static int sub_put_with_plan(struct fold_txn *txn, const char *id, int64_t now,
                             struct ledger_sub *sub)
{
    struct ledger_plan managed;
    int rc = ledger_plan_get_of(txn, sub->channel, sub->user, &managed);
    if (rc == 0 && fold_rules(txn) >= VIEW_RULES_5 && strcmp(managed.id, id) != 0 &&
        managed.until_ms > now) {
        sub->tier = managed.tier;
    }
    return rc == 0 ? ledger_sub_put(txn, sub) : rc;
}

/* What a record does to one month of its plan (period.month). */
struct month_change {
    int64_t paid, refunded; /* 0: none */
};

/* Stores a changed plan, and the subscription with the plan's time. Before the first payment there
 * is only the plan. */
static int put_plan_period(struct fold_txn *txn, const struct ledger_plan *before,
                           const struct ledger_plan *plan, struct month_change change, int64_t now,
                           struct ledger_sub *sub)
{
    struct periods periods;
    int rc = periods_get(txn, sub, now, &periods);
    rc = rc == 0 ? ledger_plan_put(txn, sub->channel, sub->user, plan, now) : rc;
    if (rc != 0 || sub->tier == 0) {
        return rc;
    }
    if (change.refunded != 0 && periods_month_of(&periods, plan) == 0) {
        periods_set_month(&periods, plan, change.refunded); /* it was paid under older rules */
    }
    periods_change_plan(&periods, before, plan, sub->user, now);
    if (change.paid != 0) {
        periods_set_month(&periods, plan, change.paid);
    }
    if (change.refunded != 0) {
        periods_refund_month(&periods, change.refunded);
    }
    if (periods.n == 0 && plan->paid_tier != 0 && plan->until_ms > sub->expires_ms) {
        sub->expires_ms = plan->until_ms; /* the payment was reported after its month */
    }
    return periods_put(txn, &periods, now, sub);
}

int ledger_sub_pay(struct fold_txn *txn, const struct fold_record *record,
                   struct ledger_sub *ret_sub)
{
    const Weir__LedgerRecord *m = record->message;
    const Weir__SubscriptionPayment *p = m->payment;
    struct ledger_plan plan;
    bool newest = false;
    if (p->plan[0] == '\0') {
        const struct purchase once = purchase_of(m);
        return sub_extend(txn, record, &once, ret_sub);
    }
    int rc = plan_open(txn, p->plan, p->tier, p->version, &plan, &newest);
    rc = rc == 0 ? sub_open(txn, m->channel, p->user, ret_sub) : rc;
    if (rc != 0) {
        return rc;
    }
    int64_t now = record->append_ms, given = given_time(ret_sub, &plan, now);
    const struct ledger_plan before = plan;
    lift_pause_limit(&plan);
    int64_t until = plan.ended_ms == 0 ? p->until_ms : MIN(p->until_ms, plan.ended_ms);
    bool is_later = until >= plan.until_ms;
    plan.until_ms = is_later ? until : plan.until_ms;
    apply_pause_limit(&plan);
    if (p->months > 0 && (is_later || plan.paid_tier == 0)) {
        plan.paid_tier = p->tier;
        plan.paid_minor = ledger_record_minor(m);
        text_copy(plan.currency, sizeof(plan.currency), m->currency);
    }
    ret_sub->last_offset = record->offset;
    if (has_periods(txn)) {
        if (ret_sub->expires_ms <= now) {
            ret_sub->tier = plan.tier;
            ret_sub->gift = false;
            text_copy(ret_sub->by, sizeof(ret_sub->by), p->user);
        }
        bool begins_month = knows_months(txn) && p->months > 0 && is_later;
        const struct month_change change = {.paid = begins_month ? record->offset + 1 : 0};
        ret_sub->months_total += p->months;
        return put_plan_period(txn, &before, &plan, change, now, ret_sub);
    }
    if (ret_sub->expires_ms <= now || ret_sub->months_total == 0) {
        ret_sub->started_ms = now;
    }
    if (is_later || ret_sub->months_total == 0) {
        ret_sub->expires_ms = end_of(&plan, given, now);
        ret_sub->tier = plan.tier;
        ret_sub->gift = false;
        text_copy(ret_sub->by, sizeof(ret_sub->by), p->user);
    }
    ret_sub->months_total += p->months;
    rc = ledger_plan_put(txn, m->channel, p->user, &plan, now);
    return rc == 0 ? sub_put_with_plan(txn, plan.id, now, ret_sub) : rc;
}

/* Up to this time, no payment of the plan is under way: it has failed, or was refunded. */
static int note_settled(struct fold_txn *txn, const char *id, int64_t until_ms)
{
    int64_t settled_ms = 0;
    int rc = ledger_number_or_zero(txn, KEY(ledger_settled_plans, id), &settled_ms);
    return rc == 0 && until_ms > settled_ms
               ? view_put_number(txn, KEY(ledger_settled_plans, id), until_ms)
               : rc;
}

/* A paid plan goes on while the payment of its next month is under way. */
static int begin_waiting(struct fold_txn *txn, int64_t month_from_ms, struct ledger_plan *plan)
{
    int64_t settled_ms = 0, until_ms = month_from_ms + PENDING_MS;
    int rc = ledger_number_or_zero(txn, KEY(ledger_settled_plans, plan->id), &settled_ms);
    if (rc != 0 || plan->paid_tier == 0 || until_ms <= plan->until_ms ||
        settled_ms > month_from_ms + OVERLAP_MS) {
        return rc;
    }
    plan->until_ms = until_ms;
    return view_put_number(txn, KEY(ledger_waiting_plans, plan->id), until_ms);
}

/* The time to pay after a failure replaces the waiting time of the same month. */
static int end_waiting(struct fold_txn *txn, int64_t time_to_pay_ms, struct ledger_plan *plan)
{
    int64_t waits_until_ms = 0;
    int rc = ledger_number_or_zero(txn, KEY(ledger_waiting_plans, plan->id), &waits_until_ms);
    if (plan->until_ms == waits_until_ms &&
        time_to_pay_ms > waits_until_ms - PENDING_MS + OVERLAP_MS) {
        plan->until_ms = time_to_pay_ms;
    }
    return rc == 0 ? note_settled(txn, plan->id, time_to_pay_ms) : rc;
}

static int update_waiting(struct fold_txn *txn, const Weir__SubscriptionPlan *p,
                          struct ledger_plan *plan)
{
    if (!knows_months(txn) || plan->ended_ms != 0) {
        return 0;
    }
    if (p->until_ms != 0) {
        return end_waiting(txn, p->until_ms, plan);
    }
    return p->month_from_ms != 0 ? begin_waiting(txn, p->month_from_ms, plan) : 0;
}

/* The status has its own version: payments and the user's changes say nothing about it. */
static void update_status(const Weir__SubscriptionPlan *p, struct ledger_plan *plan)
{
    if (p->has_status && p->version >= plan->status_version) {
        if (plan->paused_ms != 0) {
            plan->renews = p->renews && plan->ended_ms == 0;
        }
        plan->status_version = p->version;
        plan->paused_ms = p->paused_ms;
    }
    plan->renews = plan->renews && plan->paused_ms == 0;
}

/* Before the first payment there is only the plan. */
int ledger_sub_plan(struct fold_txn *txn, const struct fold_record *record,
                    struct ledger_sub *ret_sub)
{
    const Weir__LedgerRecord *m = record->message;
    const Weir__SubscriptionPlan *p = m->plan;
    struct ledger_plan plan;
    bool newest = false;
    int rc = plan_open(txn, p->id, p->tier, p->version, &plan, &newest);
    rc = rc == 0 ? sub_open(txn, m->channel, p->user, ret_sub) : rc;
    if (rc != 0) {
        return rc;
    }
    int64_t now = record->append_ms, given = given_time(ret_sub, &plan, now);
    const struct ledger_plan before = plan;
    if (p->ended_ms != 0 && (plan.ended_ms == 0 || p->ended_ms < plan.ended_ms)) {
        plan.ended_ms = p->ended_ms;
    }
    plan.renews = plan.ended_ms == 0 && (newest ? p->renews : plan.renews);
    update_status(p, &plan);
    lift_pause_limit(&plan);
    if (plan.ended_ms != 0) {
        plan.until_ms = MIN(plan.until_ms, plan.ended_ms);
    } else if ((newest || has_periods(txn)) && p->until_ms > plan.until_ms) {
        plan.until_ms = p->until_ms;
    }
    if (has_periods(txn)) {
        ret_sub->last_offset = record->offset;
        rc = update_waiting(txn, p, &plan);
        apply_pause_limit(&plan);
        return rc == 0
                   ? put_plan_period(txn, &before, &plan, (struct month_change){0}, now, ret_sub)
                   : rc;
    }
    rc = ledger_plan_put(txn, m->channel, p->user, &plan, now);
    if (rc != 0 || ret_sub->months_total == 0) {
        return rc;
    }
    ret_sub->expires_ms = end_of(&plan, given, now);
    ret_sub->tier = plan.until_ms > now ? plan.tier : ret_sub->tier;
    ret_sub->last_offset = record->offset;
    return sub_put_with_plan(txn, plan.id, now, ret_sub);
}

/* --- Another person with the same name --- */

/* The subscription stays as an empty one, because earlier entries refer to it. */
int ledger_sub_reset(struct fold_txn *txn, const struct fold_record *record,
                     struct ledger_sub *ret_sub)
{
    const Weir__LedgerRecord *m = record->message;
    const struct periods none = {0};
    int rc = sub_open(txn, m->channel, m->subscription_reset->user, ret_sub);
    if (rc != 0 || ret_sub->tier == 0) {
        return rc == 0 ? ledger_sub_unlink(txn, ret_sub) : rc;
    }
    ret_sub->months_total = 0;
    ret_sub->gift = false;
    ret_sub->by[0] = '\0';
    ret_sub->last_offset = record->offset;
    const struct table_key *reset = KEY(ledger_resets, ret_sub->channel, ret_sub->user);
    rc = periods_put(txn, &none, record->append_ms, ret_sub);
    rc = rc == 0 ? ledger_sub_unlink(txn, ret_sub) : rc;
    return rc == 0 ? view_put_number(txn, reset, record->offset) : rc;
}

/* --- Refunds --- */

static int refund_earlier_month(struct fold_txn *txn, const struct ledger_plan *plan, int64_t month,
                                int64_t now, struct ledger_sub *sub)
{
    struct periods periods;
    int rc = periods_get(txn, sub, now, &periods);
    if (rc != 0) {
        return rc;
    }
    periods_change_plan(&periods, plan, plan, sub->user, now);
    periods_refund_month(&periods, month);
    return periods_put(txn, &periods, now, sub);
}

/* A plan's refunded month ends now, unless a later one is paid. What of it has waited behind a
 * higher tier is removed in both cases. */
static int plan_refund(struct fold_txn *txn, const Weir__LedgerRecord *booked, int64_t offset,
                       int64_t now, struct ledger_sub *sub)
{
    const Weir__SubscriptionPayment *p = booked->payment;
    const struct month_change change = {.refunded = knows_months(txn) ? offset + 1 : 0};
    struct ledger_plan plan;
    int rc = ledger_plan_get(txn, p->plan, &plan);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
    }
    if (plan.until_ms > p->until_ms || plan.resume_until_ms > p->until_ms) {
        return change.refunded != 0 ? refund_earlier_month(txn, &plan, change.refunded, now, sub)
                                    : 0;
    }
    const struct ledger_plan before = plan;
    lift_pause_limit(&plan);
    int64_t unused = plan.until_ms > now ? plan.until_ms - now : 0;
    plan.until_ms -= unused;
    apply_pause_limit(&plan);
    if (has_periods(txn)) {
        return put_plan_period(txn, &before, &plan, change, now, sub);
    }
    sub->expires_ms -= sub->expires_ms > now ? unused : 0;
    return ledger_plan_put(txn, booked->channel, p->user, &plan, now);
}

/* Without the money for a higher tier, the rest of the month has the tier that was paid. It leaves
 * the plan, which keeps the higher tier for its next month. */
static int upgrade_refund(struct fold_txn *txn, const Weir__SubscriptionPayment *p, int64_t now,
                          struct ledger_sub *sub)
{
    struct ledger_plan before;
    int rc = ledger_plan_get(txn, p->plan, &before);
    if (rc != 0 || before.until_ms > p->until_ms || before.until_ms <= now ||
        before.paid_tier == 0 || before.paid_tier >= before.tier) {
        return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
    }
    struct periods periods;
    rc = periods_get(txn, sub, now, &periods);
    if (rc != 0) {
        return rc;
    }
    struct period rest = {.ms = before.until_ms - now,
                          .tier = before.paid_tier,
                          .month = periods_month_of(&periods, &before)};
    struct ledger_plan plan = before;
    text_copy(rest.by, sizeof(rest.by), sub->user);
    plan.until_ms = now;
    plan.resume_until_ms = 0;
    rc = add_period(txn, &rest, now, sub);
    return rc == 0 ? put_plan_period(txn, &before, &plan, (struct month_change){0}, now, sub) : rc;
}

static int remove_period(struct fold_txn *txn, const Weir__LedgerRecord *booked, int64_t now,
                         struct ledger_sub *sub)
{
    const struct purchase purchase = purchase_of(booked);
    const struct period refunded = period_of(&purchase);
    struct periods periods;
    int rc = periods_get(txn, sub, now, &periods);
    if (rc != 0) {
        return rc;
    }
    periods_refund(&periods, &refunded);
    return periods_put(txn, &periods, now, sub);
}

/* A reversal allows another refund of the same entry, but does not bring its time back. */
static int note_refund(struct fold_txn *txn, const char *key, int64_t offset, bool *ret_again)
{
    int rc = view_read_number(txn, KEY(ledger_first_refunds, key), &offset);
    *ret_again = rc == 0;
    return rc == WEIR_ENOTFOUND ? view_put_number(txn, KEY(ledger_first_refunds, key), offset) : rc;
}

/* Removes the refunded months from the remaining time; past months stay. */
int ledger_sub_refund(struct fold_txn *txn, const struct fold_record *record,
                      const struct ledger_entry *entry, const Weir__LedgerRecord *booked,
                      struct ledger_sub *ret_sub)
{
    int64_t now = record->append_ms, less = (int64_t)entry->months * LEDGER_MONTH_MS;
    if (booked->body_case == WEIR__LEDGER_RECORD__BODY_TIP) {
        *ret_sub = entry->after;
        return 0;
    }
    int rc = ledger_sub_get(txn, entry->after.channel, entry->after.user, ret_sub);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc; /* the entry must have made one */
    }
    bool again = false;
    rc = has_periods(txn) ? note_refund(txn, entry->key, record->offset, &again) : 0;
    int64_t reset_offset = -1;
    const struct table_key *reset = KEY(ledger_resets, ret_sub->channel, ret_sub->user);
    rc = rc == 0 ? view_get_number(txn, reset, &reset_offset) : rc;
    if (rc != 0 || again || entry->offset < reset_offset) {
        return rc;
    }
    bool is_plan =
        booked->body_case == WEIR__LEDGER_RECORD__BODY_PAYMENT && booked->payment->plan[0] != '\0';
    if (is_plan && knows_months(txn)) {
        rc = note_settled(txn, booked->payment->plan, booked->payment->until_ms);
    }
    if (rc != 0) {
        return rc;
    }
    if (is_plan && entry->months == 0 && has_periods(txn)) {
        rc = upgrade_refund(txn, booked->payment, now, ret_sub);
    } else if (is_plan) {
        rc = entry->months > 0 ? plan_refund(txn, booked, entry->offset, now, ret_sub) : 0;
    } else if (has_periods(txn)) {
        rc = remove_period(txn, booked, now, ret_sub);
    } else if (ret_sub->expires_ms > now) {
        ret_sub->expires_ms = ret_sub->expires_ms - less > now ? ret_sub->expires_ms - less : now;
    }
    if (rc != 0) {
        return rc;
    }
    ret_sub->months_total -=
        entry->months < ret_sub->months_total ? entry->months : ret_sub->months_total;
    ret_sub->last_offset = record->offset;
    return ledger_sub_put(txn, ret_sub);
}
