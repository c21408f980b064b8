/* Entries that take back the money of another one: refunds, partial refunds and reversals. */
#include <string.h>

#include "views/ledger/state.h"
#include "views/text.h"

bool ledger_is_refundable(enum ledger_kind kind)
{
    return kind == LEDGER_GRANT || kind == LEDGER_PAYMENT || kind == LEDGER_TIP;
}

int64_t ledger_record_minor(const Weir__LedgerRecord *m)
{
    int64_t sum = 0;
    for (size_t i = 0; i < m->n_postings; i++) {
        sum += m->postings[i]->amount_minor > 0 ? m->postings[i]->amount_minor : 0;
    }
    return sum;
}

static int64_t share(int64_t amount, int64_t part, int64_t whole)
{
    return whole > 0 ? (int64_t)((__int128)amount * part / whole) : 0;
}

/* The last account takes what rounding leaves. */
void ledger_refund_amounts(const Weir__LedgerRecord *booked, int64_t from_minor, int64_t to_minor,
                           int64_t ret_minor[LEDGER_POSTINGS_MAX])
{
    int64_t whole = ledger_record_minor(booked), sum = 0;
    for (size_t i = 0; i < booked->n_postings; i++) {
        int64_t amount = booked->postings[i]->amount_minor;
        ret_minor[i] = i + 1 == booked->n_postings
                           ? -sum
                           : share(amount, from_minor, whole) - share(amount, to_minor, whole);
        sum += ret_minor[i];
    }
}

const char *ledger_refund_of(const Weir__LedgerRecord *m)
{
    switch (m->body_case) {
    case WEIR__LEDGER_RECORD__BODY_REFUND:
        return m->refund->of;
    case WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND:
        return m->partial_refund->of;
    case WEIR__LEDGER_RECORD__BODY_REVERSAL:
        return m->reversal->of;
    default:
        return NULL;
    }
}

static enum verdict amounts_judge(const Weir__LedgerRecord *m, const Weir__LedgerRecord *booked,
                                  int64_t returned, const char *earner)
{
    int64_t amounts[LEDGER_POSTINGS_MAX], to = ledger_record_minor(booked);
    size_t n = 0;
    if (m->body_case == WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND) {
        int64_t total = m->partial_refund->total_minor;
        if (m->partial_refund->failed ? total >= returned : total <= returned) {
            return VERDICT_EXISTS;
        }
        if (total < 0 || total >= to) {
            return VERDICT_LIMIT;
        }
        to = total;
    }
    ledger_refund_amounts(booked, returned, to, amounts);
    for (size_t i = 0; i < booked->n_postings; i++) {
        if (amounts[i] != 0 &&
            (n == m->n_postings || m->postings[n]->amount_minor != amounts[i] ||
             strcmp(m->postings[n]->account, ledger_refunded_account(booked, i, earner)) != 0)) {
            return VERDICT_UNBALANCED;
        }
        n += amounts[i] != 0;
    }
    return n == m->n_postings && strcmp(m->currency, booked->currency) == 0 ? VERDICT_OK
                                                                            : VERDICT_UNBALANCED;
}

int ledger_refund_judge(struct fold_txn *txn, const struct fold_record *record,
                        struct ledger_target *t, enum verdict *ret)
{
    const Weir__LedgerRecord *m = record->message;
    const char *of = ledger_refund_of(m);
    bool reverses = m->body_case == WEIR__LEDGER_RECORD__BODY_REVERSAL;
    int64_t offset = 0, returned = 0;
    struct cursor packed;
    int rc = view_read_number(txn, KEY(ledger_idempotency_keys, of), &offset);
    if (rc == 0) {
        rc = ledger_entry_get(txn, offset, &t->entry, &packed);
    }
    if (rc != 0 || strcmp(t->entry.after.channel, m->channel) != 0 ||
        !(reverses ? t->entry.kind == LEDGER_REFUND : ledger_is_refundable(t->entry.kind))) {
        *ret = VERDICT_NOT_FOUND;
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    t->booked = weir__ledger_record__unpack(fold_allocator(txn), packed.len, packed.data);
    if (t->booked == NULL) {
        return fold_unpack_failed(txn) != 0 ? WEIR_ENOMEM : WEIR_ECORRUPT;
    }
    rc = view_read_number(txn, KEY(ledger_refunds, of), &offset);
    if (rc != WEIR_ENOTFOUND) {
        *ret = VERDICT_EXISTS;
        return rc;
    }
    rc = ledger_number_or_zero(txn, KEY(ledger_partial_refunds, of), &returned);
    if (rc != 0) {
        return rc;
    }
    char earner[LEDGER_ACCOUNT_MAX + 1];
    rc = ledger_earner_get(txn, m->channel, t->entry.offset, earner);
    *ret = amounts_judge(m, t->booked, returned, earner);
    return rc;
}

int ledger_refund_book(struct fold_txn *txn, const struct fold_record *record,
                       const struct ledger_target *t, struct ledger_entry *e)
{
    const Weir__LedgerRecord *m = record->message;
    int rc = 0;
    e->tier = t->entry.tier;
    e->after = t->entry.after;
    text_copy(e->of, sizeof(e->of), ledger_refund_of(m));
    if (m->body_case == WEIR__LEDGER_RECORD__BODY_PARTIAL_REFUND) {
        e->kind = LEDGER_PARTIAL_REFUND;
        return view_put_number(txn, KEY(ledger_partial_refunds, e->of),
                               m->partial_refund->total_minor);
    }
    if (m->body_case == WEIR__LEDGER_RECORD__BODY_REVERSAL) {
        e->kind = LEDGER_REVERSAL;
        rc = view_delete(txn, KEY(ledger_refunds, t->entry.of)); /* it can be refunded again */
    } else {
        e->kind = LEDGER_REFUND;
        e->months = t->entry.months;
        rc = ledger_sub_refund(txn, record, &t->entry, t->booked, &e->after);
    }
    return rc == 0 ? view_put_number(txn, KEY(ledger_refunds, e->of), record->offset) : rc;
}
