/* What a channel earned, by month, and an index of the entries behind it. */
#include <string.h>
#include <time.h>

#include "base/text/strbuf.h"
#include "views/ledger/state.h"

/* 202612, in UTC */
static uint32_t month_of(int64_t ms)
{
    time_t s = (time_t)(ms / 1000);
    struct tm tm;
    return gmtime_r(&s, &tm) == NULL
               ? 0
               : (uint32_t)(tm.tm_year + 1900) * 100 + (uint32_t)tm.tm_mon + 1;
}

enum ledger_line ledger_line_of(const Weir__LedgerRecord *m)
{
    switch (m->body_case) {
    case WEIR__LEDGER_RECORD__BODY_REFUND:
        return LEDGER_LINE_REFUNDS;
    case WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND:
        return m->partial_refund->failed ? LEDGER_LINE_REVERSALS : LEDGER_LINE_REFUNDS;
    case WEIR__LEDGER_RECORD__BODY_REVERSAL:
        return LEDGER_LINE_REVERSALS;
    case WEIR__LEDGER_RECORD__BODY_PAYOUT:
    case WEIR__LEDGER_RECORD__BODY_HANDOVER:
        return LEDGER_LINE_PAYOUTS;
    case WEIR__LEDGER_RECORD__BODY_TIP:
        return LEDGER_LINE_TIPS;
    case WEIR__LEDGER_RECORD__BODY_PAYMENT:
        return m->payment->by[0] == '\0' ? LEDGER_LINE_SUBS : LEDGER_LINE_GIFTS;
    default:
        return m->grant->gift ? LEDGER_LINE_GIFTS : LEDGER_LINE_SUBS;
    }
}

int64_t ledger_earned_minor(const Weir__LedgerRecord *m)
{
    char account[LEDGER_ACCOUNT_MAX + 1];
    int64_t minor = 0;
    ledger_channel_account(m->channel, account);
    for (size_t i = 0; i < m->n_postings; i++) {
        if (strcmp(m->postings[i]->account, account) == 0) {
            minor -= m->postings[i]->amount_minor;
        }
    }
    return minor;
}

int ledger_statement_add(struct fold_txn *txn, const struct fold_record *record,
                         const struct ledger_entry *e)
{
    const Weir__LedgerRecord *m = record->message;
    struct cursor value;
    uint8_t sum[16];
    if (e->kind == LEDGER_PLAN || e->kind == LEDGER_GOAL || e->kind == LEDGER_RESET ||
        (e->kind == LEDGER_HANDOVER && m->n_postings == 0)) {
        return 0; /* no money */
    }
    if (fold_rules(txn) >= VIEW_RULES_9 && ledger_is_of_former_owner(m)) {
        return 0;
    }
    const struct table_key *line = KEY(ledger_statements, m->channel, month_of(e->append_ms),
                                       m->currency, ledger_line_of(m), e->tier);
    int rc = view_read(txn, line, &value);
    if ((rc != 0 && rc != WEIR_ENOTFOUND) || (rc == 0 && value.len != sizeof(sum))) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    uint64_t n = rc == 0 ? cursor_be64(&value) : 0;
    int64_t minor = rc == 0 ? (int64_t)cursor_be64(&value) : 0;
    store_be64(sum, n + 1);
    store_be64(sum + 8, (uint64_t)(minor + ledger_earned_minor(m)));
    rc = view_write(txn, line, sum, sizeof(sum));
    if (rc != 0) {
        return rc;
    }
    return view_set(txn, KEY(ledger_entries_by_channel, m->channel, e->append_ms, e->offset), true);
}

/* --- Queries --- */

struct walk {
    int64_t until_ms;
    int64_t start; /* offset of the present owner's statement */
    bool reverse;
    ledger_earning_cb earning;
    ledger_entry_cb entry;
    void *data;
    int rc;
};

static int walk_sum(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    struct ledger_earning e = {0};
    e.month = (uint32_t)stored_number(kv, "month");
    e.line = (enum ledger_line)stored_number(kv, "line");
    e.tier = (uint32_t)stored_number(kv, "tier");
    if (!str_copy(e.currency, sizeof(e.currency), stored_text(kv, "currency")) ||
        kv->value_len != 16) {
        return WEIR_ECORRUPT;
    }
    e.count = load_be64(kv->value);
    e.minor = (int64_t)load_be64(kv->value + 8);
    w->rc = w->earning(w->data, &e);
    return w->rc != 0;
}

static int walk_entry(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    struct ledger_entry e;
    struct cursor packed;
    if (stored_number(kv, "append_ms") >= w->until_ms) {
        return 1;
    }
    if (stored_number(kv, "offset") < w->start) {
        return w->reverse;
    }
    w->rc = ledger_entry_get(kv->txn, stored_number(kv, "offset"), &e, &packed);
    Weir__LedgerRecord *m =
        w->rc == 0 ? weir__ledger_record__unpack(NULL, packed.len, packed.data) : NULL;
    if (w->rc == 0) {
        w->rc = m == NULL ? WEIR_ECORRUPT : w->entry(w->data, &e, m);
    }
    weir__ledger_record__free_unpacked(m, NULL);
    return w->rc != 0;
}

static int walk_channel(struct views *views, const char *channel, const struct table_key *from,
                        fold_iter_cb cb, struct walk *w)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_name(views, VIEW_LEDGER, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    const struct view_range range = {KEY(*from->table, channel), from, .reverse = w->reverse};
    rc = ledger_statement_start(txn, channel, &w->start);
    if (rc == 0) {
        rc = view_scan_range(txn, range, cb, w);
    }
    views_read_end(txn);
    return rc < 0 ? rc : w->rc;
}

int ledger_earnings(struct views *views, const char *channel, ledger_earning_cb cb, void *data)
{
    struct walk w = {.earning = cb, .data = data};
    return walk_channel(views, channel, KEY(ledger_statements, channel), walk_sum, &w);
}

int ledger_entries_of(struct views *views, const char *channel, int64_t from_ms,
                      int64_t from_offset, int64_t until_ms, ledger_entry_cb cb, void *data)
{
    struct walk w = {.until_ms = until_ms, .entry = cb, .data = data};
    const struct table_key *from = KEY(ledger_entries_by_channel, channel, from_ms, from_offset);
    return walk_channel(views, channel, from, walk_entry, &w);
}

int ledger_entries_newest(struct views *views, const char *channel, ledger_entry_cb cb, void *data)
{
    struct walk w = {.until_ms = INT64_MAX, .reverse = true, .entry = cb, .data = data};
    const struct table_key *end = KEY(ledger_entries_by_channel, channel, INT64_MAX);
    return walk_channel(views, channel, end, walk_entry, &w);
}
