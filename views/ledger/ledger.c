/* The fold of the ledger. */
#include "views/ledger/ledger.h"

#include <string.h>

#include "base/fault.h"
#include "proto/ledger.pb-c.h"
#include "proto/messages.h"
#include "views/ledger/state.h"
#include "views/text.h"

struct ledger_fold {
    struct fold_txn *txn;
    const struct fold_record *record;
    struct ledger_outcome *outcome;
    struct ledger_target refunded;
    enum verdict verdict;
};

/* Printable ASCII without blanks. */
static bool account_valid(const char *s)
{
    size_t n = 0;
    for (; s[n] != '\0'; n++) {
        if (n == LEDGER_ACCOUNT_MAX || s[n] <= ' ' || s[n] > '~') {
            return false;
        }
    }
    return n > 0;
}

/* Also in a calculation with months. */
static bool time_valid(int64_t ms)
{
    return ms >= 0 && ms < INT64_MAX / 2;
}

static bool key_valid(const char *key)
{
    return key[0] != '\0' && text_valid_within(key, LEDGER_KEY_MAX);
}

/* Of the buyer, or of who gave or took back a subscription. */
static bool by_valid(const char *by)
{
    return by[0] == '\0' || name_valid(by);
}

static bool grant_valid(const Weir__SubscriptionGrant *g)
{
    return name_valid(g->user) && by_valid(g->by) && g->tier >= 1 && g->tier <= LEDGER_TIER_MAX &&
           g->months >= 1 && g->months <= LEDGER_MONTHS_MAX;
}

static bool refund_valid(const Weir__SubscriptionRefund *r)
{
    return key_valid(r->of) && text_valid_within(r->reason, LEDGER_REASON_MAX) && by_valid(r->by);
}

static bool payment_valid(const Weir__SubscriptionPayment *p)
{
    bool is_plan = p->plan[0] != '\0';
    return name_valid(p->user) && by_valid(p->by) && p->tier >= 1 && p->tier <= LEDGER_TIER_MAX &&
           p->months >= (is_plan ? 0 : 1) && p->months <= LEDGER_MONTHS_MAX &&
           (!is_plan || (account_valid(p->plan) && time_valid(p->until_ms) && p->until_ms > 0));
}

static bool plan_valid(const Weir__SubscriptionPlan *p)
{
    return name_valid(p->user) && account_valid(p->id) && p->tier >= 1 &&
           p->tier <= LEDGER_TIER_MAX && time_valid(p->until_ms) && time_valid(p->ended_ms) &&
           time_valid(p->month_from_ms) && time_valid(p->paused_ms);
}

static bool tip_valid(const Weir__Tip *t)
{
    return name_valid(t->user) && text_valid_within(t->text, LEDGER_TIP_TEXT_MAX);
}

static bool goal_valid(const Weir__Goal *g)
{
    return text_valid_within(g->title, LEDGER_GOAL_MAX) && by_valid(g->by) &&
           g->amount_minor <= LEDGER_AMOUNT_MAX &&
           (g->title[0] == '\0' ? g->amount_minor == 0 : g->amount_minor > 0);
}

static bool payout_valid(const Weir__Payout *p)
{
    return key_valid(p->reference) && by_valid(p->by);
}

/* Three small letters. The usual one has no name, so that all its amounts meet in one balance. */
static bool currency_valid(const char *c)
{
    return c[0] == '\0' || (strlen(c) == 3 && strspn(c, "abcdefghijklmnopqrstuvwxyz") == 3 &&
                            strcmp(c, LEDGER_CURRENCY) != 0);
}

static enum verdict record_judge(const Weir__LedgerRecord *m)
{
    bool valid = name_valid(m->channel) && key_valid(m->idempotency_key);
    switch (m->body_case) {
    case WEIR__LEDGER_RECORD__BODY_GRANT:
        valid = valid && grant_valid(m->grant);
        break;
    case WEIR__LEDGER_RECORD__BODY_REFUND:
        valid = valid && refund_valid(m->refund);
        break;
    case WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND:
    case WEIR__LEDGER_RECORD__BODY_REVERSAL:
        valid = valid && key_valid(ledger_refund_of(m));
        break;
    case WEIR__LEDGER_RECORD__BODY_PAYMENT:
        valid = valid && payment_valid(m->payment);
        break;
    case WEIR__LEDGER_RECORD__BODY_PLAN:
        valid = valid && plan_valid(m->plan);
        break;
    case WEIR__LEDGER_RECORD__BODY_PAYOUT:
        valid = valid && payout_valid(m->payout);
        break;
    case WEIR__LEDGER_RECORD__BODY_TIP:
        valid = valid && tip_valid(m->tip);
        break;
    case WEIR__LEDGER_RECORD__BODY_GOAL:
        valid = valid && goal_valid(m->goal);
        break;
    case WEIR__LEDGER_RECORD__BODY_HANDOVER:
        valid = valid && name_valid(m->handover->owner);
        break;
    case WEIR__LEDGER_RECORD__BODY_SUBSCRIPTION_RESET:
        valid = valid && name_valid(m->subscription_reset->user);
        break;
    default:
        valid = false;
        break;
    }
    return valid ? VERDICT_OK : VERDICT_MALFORMED;
}

/* At most POSTINGS_MAX amounts of AMOUNT_MAX: the sum can't overflow. */
static enum verdict postings_judge(const Weir__LedgerRecord *m)
{
    int64_t sum = 0;
    bool has_none = m->body_case == WEIR__LEDGER_RECORD__BODY_PLAN ||
                    m->body_case == WEIR__LEDGER_RECORD__BODY_GOAL ||
                    m->body_case == WEIR__LEDGER_RECORD__BODY_SUBSCRIPTION_RESET;
    bool may_have_none = has_none || m->body_case == WEIR__LEDGER_RECORD__BODY_PAYMENT ||
                         m->body_case == WEIR__LEDGER_RECORD__BODY_HANDOVER;
    if (m->n_postings == 0 && may_have_none) {
        return VERDICT_OK;
    }
    if (has_none || m->n_postings < LEDGER_POSTINGS_MIN || m->n_postings > LEDGER_POSTINGS_MAX) {
        return VERDICT_UNBALANCED;
    }
    for (size_t i = 0; i < m->n_postings; i++) {
        const Weir__Posting *p = m->postings[i];
        if (!account_valid(p->account) || p->amount_minor > LEDGER_AMOUNT_MAX ||
            p->amount_minor < -LEDGER_AMOUNT_MAX || p->amount_minor == 0) {
            return VERDICT_MALFORMED;
        }
        sum += p->amount_minor;
    }
    return sum == 0 ? VERDICT_OK : VERDICT_UNBALANCED;
}

/* VERDICT_DUPLICATE with the first entry in the outcome, or VERDICT_OK. */
static int key_judge(struct ledger_fold *f, const char *key, enum verdict *ret)
{
    int64_t offset = 0;
    int rc = view_read_number(f->txn, KEY(ledger_idempotency_keys, key), &offset);
    *ret = rc == 0 ? VERDICT_DUPLICATE : VERDICT_OK;
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return ledger_entry_get(f->txn, offset, &f->outcome->entry, NULL);
}

bool ledger_is_anonymous(const struct ledger_entry *e)
{
    return e->after.tier == 0 && e->after.by[0] == '\0';
}

/* Rejects an entry whose balances would overflow int64, before anything is written. */
static int postings_fit(struct ledger_fold *f, const Weir__LedgerRecord *m, enum verdict *ret)
{
    for (size_t i = 0; i < m->n_postings; i++) {
        int64_t balance = 0, sum = 0;
        char name[LEDGER_BALANCE_MAX + 1];
        ledger_balance_name(m->currency, m->postings[i]->account, name);
        int rc = ledger_number_or_zero(f->txn, KEY(ledger_account_balances, name), &balance);
        if (rc != 0) {
            return rc;
        }
        /* The same account may appear several times: leave space for all. */
        int64_t room = LEDGER_AMOUNT_MAX * LEDGER_POSTINGS_MAX;
        if (__builtin_add_overflow(balance, balance < 0 ? -room : room, &sum)) {
            *ret = VERDICT_LIMIT;
            return 0;
        }
    }
    *ret = VERDICT_OK;
    return 0;
}

static int postings_book(struct ledger_fold *f, const Weir__LedgerRecord *m)
{
    int rc = 0;
    for (size_t i = 0; i < m->n_postings && rc == 0; i++) {
        int64_t balance = 0;
        char name[LEDGER_BALANCE_MAX + 1];
        ledger_balance_name(m->currency, m->postings[i]->account, name);
        rc = ledger_number_or_zero(f->txn, KEY(ledger_account_balances, name), &balance);
        if (rc == 0) {
            rc = view_put_number(f->txn, KEY(ledger_account_balances, name),
                                 balance + m->postings[i]->amount_minor);
        }
    }
    return rc;
}

/* The entry's own fields, and the subscription after it. */
static int entry_fill(struct ledger_fold *f, const Weir__LedgerRecord *m, struct ledger_entry *e)
{
    switch (m->body_case) {
    case WEIR__LEDGER_RECORD__BODY_REFUND:
    case WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND:
    case WEIR__LEDGER_RECORD__BODY_REVERSAL:
        return ledger_refund_book(f->txn, f->record, &f->refunded, e);
    case WEIR__LEDGER_RECORD__BODY_PAYMENT:
        e->kind = LEDGER_PAYMENT;
        e->tier = m->payment->tier;
        e->months = m->payment->months;
        return ledger_sub_pay(f->txn, f->record, &e->after);
    case WEIR__LEDGER_RECORD__BODY_PLAN:
        e->kind = LEDGER_PLAN;
        e->tier = m->plan->tier;
        return ledger_sub_plan(f->txn, f->record, &e->after);
    case WEIR__LEDGER_RECORD__BODY_GOAL:
        e->kind = LEDGER_GOAL;
        text_copy(e->after.channel, sizeof(e->after.channel), m->channel);
        return ledger_goal_set(f->txn, m);
    case WEIR__LEDGER_RECORD__BODY_TIP:
        e->kind = LEDGER_TIP;
        text_copy(e->after.channel, sizeof(e->after.channel), m->channel);
        text_copy(e->after.user, sizeof(e->after.user), m->tip->user);
        text_copy(e->after.by, sizeof(e->after.by), m->tip->anonymous ? "" : m->tip->user);
        return 0;
    case WEIR__LEDGER_RECORD__BODY_PAYOUT:
        e->kind = LEDGER_PAYOUT;
        text_copy(e->after.channel, sizeof(e->after.channel), m->channel);
        return 0;
    case WEIR__LEDGER_RECORD__BODY_HANDOVER:
        e->kind = LEDGER_HANDOVER;
        text_copy(e->after.channel, sizeof(e->after.channel), m->channel);
        return ledger_handover_book(f->txn, f->record);
    case WEIR__LEDGER_RECORD__BODY_SUBSCRIPTION_RESET:
        e->kind = LEDGER_RESET;
        return ledger_sub_reset(f->txn, f->record, &e->after);
    default:
        e->kind = LEDGER_GRANT;
        e->tier = m->grant->tier;
        e->months = m->grant->months;
        return ledger_sub_grant(f->txn, f->record, &e->after);
    }
}

static int entry_book(struct ledger_fold *f, const Weir__LedgerRecord *m)
{
    struct ledger_entry *e = &f->outcome->entry;
    e->partition = f->record->partition;
    e->offset = f->record->offset;
    e->append_ms = f->record->append_ms;
    text_copy(e->key, sizeof(e->key), m->idempotency_key);
    int rc = entry_fill(f, m, e);
    if (rc == 0) {
        rc = postings_book(f, m);
    }
    if (rc == 0) {
        rc = ledger_statement_add(f->txn, f->record, e);
    }
    if (rc == 0) {
        rc = ledger_goal_add(f->txn, m);
    }
    if (rc == 0) {
        rc = ledger_payer_index(f->txn, m, e->offset);
    }
    if (rc == 0) {
        rc = ledger_entry_put(f->txn, e, f->record->value, f->record->len);
    }
    return rc == 0 ? view_put_number(f->txn, KEY(ledger_idempotency_keys, e->key), e->offset) : rc;
}

/* Validates the record itself first: only a valid one can be a duplicate. */
static int fold_entry(struct ledger_fold *f, const Weir__LedgerRecord *m, enum verdict *ret)
{
    *ret = record_judge(m);
    if (*ret == VERDICT_OK) {
        *ret = postings_judge(m);
    }
    if (*ret != VERDICT_OK) {
        return 0;
    }
    bool repeats =
        fault_on("ledger_repeats") ||
        (m->body_case == WEIR__LEDGER_RECORD__BODY_PAYMENT && fault_on("report_repeats"));
    int rc = repeats ? 0 : key_judge(f, m->idempotency_key, ret);
    if (rc == 0 && *ret == VERDICT_OK && ledger_refund_of(m) != NULL) {
        rc = ledger_refund_judge(f->txn, f->record, &f->refunded, ret);
    }
    if (rc == 0 && *ret == VERDICT_OK && m->body_case == WEIR__LEDGER_RECORD__BODY_HANDOVER) {
        rc = ledger_handover_judge(f->txn, m, ret);
    }
    if (rc == 0 && *ret == VERDICT_OK) {
        rc = postings_fit(f, m, ret);
    }
    return rc == 0 && *ret == VERDICT_OK ? entry_book(f, m) : rc;
}

/* All types share most fields. Currencies came with the fourth level. */
static int fold_any(struct ledger_fold *f, const void *body)
{
    Weir__LedgerRecord *m = (Weir__LedgerRecord *)(uintptr_t)f->record->message;
    (void)body;
    if (fold_rules(f->txn) < VIEW_RULES_8 &&
        m->body_case == WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND) {
        m->partial_refund->failed = false;
    }
    if (fold_rules(f->txn) < VIEW_RULES_9 && m->body_case == WEIR__LEDGER_RECORD__BODY_PLAN) {
        m->plan->month_from_ms = 0;
    }
    if (fold_rules(f->txn) < VIEW_RULES_10 && m->body_case == WEIR__LEDGER_RECORD__BODY_PLAN) {
        m->plan->has_status = false;
        m->plan->paused_ms = 0;
    }
    if (fold_rules(f->txn) < VIEW_RULES_4) {
        m->currency = message_text("");
    } else if (!currency_valid(m->currency)) {
        f->verdict = VERDICT_MALFORMED;
        return 0;
    }
    return fold_entry(f, f->record->message, &f->verdict);
}

#define RECORD_BODY(name) WEIR__LEDGER_RECORD__BODY_##name
#define RECORDS(X)                                                                                 \
    X(GRANT, 1, fold_any, RESTORE_KEEP, EVENT_OWN)                                                 \
    X(REFUND, 1, fold_any, RESTORE_KEEP, EVENT_OWN)                                                \
    X(PAYMENT, 4, fold_any, RESTORE_KEEP, EVENT_OWN)                                               \
    X(PLAN, 4, fold_any, RESTORE_KEEP, EVENT_OWN)                                                  \
    X(PAYOUT, 4, fold_any, RESTORE_KEEP, EVENT_OWN)                                                \
    X(TIP, 4, fold_any, RESTORE_KEEP, EVENT_OWN)                                                   \
    X(GOAL, 4, fold_any, RESTORE_KEEP, EVENT_OWN)                                                  \
    X(PARTIAL_REFUND, 5, fold_any, RESTORE_KEEP, EVENT_OWN)                                        \
    X(REVERSAL, 5, fold_any, RESTORE_KEEP, EVENT_OWN)                                              \
    X(HANDOVER, 9, fold_any, RESTORE_KEEP, EVENT_OWN)                                              \
    X(SUBSCRIPTION_RESET, 9, fold_any, RESTORE_KEEP, EVENT_OWN)

RECORDS(RECORD_FOLD)
static const struct record_type types[] = {RECORDS(RECORD_TYPE)};

static int ledger_fold(void *state, struct fold_txn *txn, const struct fold_record *record,
                       struct view_event *ret_event, struct error *err)
{
    struct ledger_fold f = {.txn = txn, .record = record, .outcome = record->outcome};
    (void)state;
    (void)err;
    if (record->type == NULL) {
        ret_event->verdict = VERDICT_MALFORMED;
        return 0;
    }
    int rc = record->type->fold(&f, record->body);
    ret_event->verdict = f.verdict;
    return rc;
}

static const struct view_migration *const migrations[] = {&ledger_payments_index.migration, NULL};

const struct view_ops ledger_view = {
    .topic = VIEW_LEDGER,
    .version = 5,
    .message = &weir__ledger_record__descriptor,
    .bytes_max = 8192,
    .outcome_size = sizeof(struct ledger_outcome),
    .types = types,
    .n_types = sizeof(types) / sizeof(types[0]),
    .fold = ledger_fold,
    .tables = ledger_tables,
    .migrations = migrations,
};
