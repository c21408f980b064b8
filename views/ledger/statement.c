/* What a channel earned, by month, and an index of the entries behind it. */
#include <string.h>
#include <time.h>

#include "views/ledger/state.h"
#include "views/text.h"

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
    struct view_key k;
    const uint8_t *value = NULL;
    size_t len = 0;
    uint8_t sum[16];
    if (e->kind == LEDGER_PLAN || e->kind == LEDGER_GOAL || e->kind == LEDGER_RESET ||
        (e->kind == LEDGER_HANDOVER && m->n_postings == 0)) {
        return 0; /* no money */
    }
    if (fold_rules(txn) >= VIEW_RULES_9 && ledger_is_of_former_owner(m)) {
        return 0;
    }
    view_key_begin(&k, 'm', m->channel);
    view_key_u32(&k, month_of(e->append_ms));
    view_key_text(&k, m->currency);
    view_key_u8(&k, ledger_line_of(m));
    view_key_u8(&k, (uint8_t)e->tier);
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    if ((rc != 0 && rc != WEIR_ENOTFOUND) || (rc == 0 && len != sizeof(sum))) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    uint64_t n = rc == 0 ? load_be64(value) : 0;
    int64_t minor = rc == 0 ? (int64_t)load_be64(value + 8) : 0;
    store_be64(sum, n + 1);
    store_be64(sum + 8, (uint64_t)(minor + ledger_earned_minor(m)));
    rc = fold_put(txn, k.data, k.len, sum, sizeof(sum));
    if (rc != 0) {
        return rc;
    }
    view_key_begin(&k, 'c', m->channel);
    view_key_number(&k, e->append_ms);
    view_key_number(&k, e->offset);
    return fold_put(txn, k.data, k.len, "", 0);
}

/* --- Queries --- */

struct walk {
    struct fold_txn *txn;
    uint32_t partition;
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
    struct cursor c = stored_key_rest(kv);
    e.month = cursor_be32(&c);
    text_take(&c, e.currency, sizeof(e.currency));
    e.line = (enum ledger_line)cursor_u8(&c);
    e.tier = cursor_u8(&c);
    if (!cursor_ok(&c) || kv->value_len != 16) {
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
    const uint8_t *raw = NULL;
    size_t n = 0;
    if (kv->key_len != kv->prefix_len + 16) {
        return WEIR_ECORRUPT;
    }
    if ((int64_t)load_be64(kv->key + kv->prefix_len) >= w->until_ms) {
        return 1;
    }
    if (stored_key_number(kv) < w->start) {
        return w->reverse;
    }
    w->rc = ledger_entry_raw(w->txn, w->partition, stored_key_number(kv), &e, &raw, &n);
    Weir__LedgerRecord *m = w->rc == 0 ? weir__ledger_record__unpack(NULL, n, raw) : NULL;
    if (w->rc == 0) {
        w->rc = m == NULL ? WEIR_ECORRUPT : w->entry(w->data, &e, m);
    }
    weir__ledger_record__free_unpacked(m, NULL);
    return w->rc != 0;
}

static int walk_channel(struct views *views, const char *channel, char kind, const uint8_t *from,
                        size_t from_len, fold_iter_cb cb, struct walk *w)
{
    struct view_key prefix, first;
    if (!name_valid(channel)) {
        return WEIR_ENOTFOUND;
    }
    w->partition = views_partition(views, VIEW_LEDGER, channel);
    int rc = views_read_begin(views, VIEW_LEDGER, w->partition, &w->txn);
    if (rc != 0) {
        return rc;
    }
    view_key_begin(&prefix, kind, channel);
    first = prefix;
    view_key_bytes(&first, from, from_len);
    rc = ledger_statement_start(w->txn, channel, &w->start);
    if (rc == 0) {
        rc = fold_scan_from(w->txn, prefix.data, prefix.len, first.data, first.len, w->reverse, cb,
                            w);
    }
    views_read_end(w->txn);
    return rc < 0 ? rc : w->rc;
}

int ledger_earnings(struct views *views, const char *channel, ledger_earning_cb cb, void *data)
{
    struct walk w = {.earning = cb, .data = data};
    return walk_channel(views, channel, 'm', (const uint8_t *)"", 0, walk_sum, &w);
}

int ledger_entries_of(struct views *views, const char *channel, int64_t from_ms,
                      int64_t from_offset, int64_t until_ms, ledger_entry_cb cb, void *data)
{
    struct walk w = {.until_ms = until_ms, .entry = cb, .data = data};
    uint8_t from[16];
    store_be64(from, (uint64_t)from_ms);
    store_be64(from + 8, (uint64_t)from_offset);
    return walk_channel(views, channel, 'c', from, sizeof(from), walk_entry, &w);
}

int ledger_entries_newest(struct views *views, const char *channel, ledger_entry_cb cb, void *data)
{
    struct walk w = {.until_ms = INT64_MAX, .reverse = true, .entry = cb, .data = data};
    return walk_channel(views, channel, 'c', (const uint8_t *)"\xff", 1, walk_entry, &w);
}
