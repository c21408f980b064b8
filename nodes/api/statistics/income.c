/* The channel's part of what viewers have paid, read from the ledger. */
#include <string.h>

#include "nodes/api/payments/payments.h"
#include "nodes/api/statistics/page.h"
#include "nodes/runtime/json/build.h"
#include "views/ledger/ledger.h"

#define ENTRY_WORK 4

static int add_income(struct period *period, const char *currency, int64_t minor)
{
    currency = ledger_currency_name(currency);
    const json_t *before = json_object_get(period->income, currency);
    minor += json_integer_value(json_object_get(before, "minor"));
    json_t *sum =
        JSON_OBJECT(JSON_INT("minor", minor), JSON_INT("digits", payments_digits(currency)));
    return json_object_set_new(period->income, currency, sum) == 0 ? 0 : WEIR_ENOMEM;
}

/* --- Of a month: its statement, without payouts --- */

static int add_line(void *page, const struct ledger_earning *e)
{
    const uint32_t month = e->month / 100 * 12 + e->month % 100 - 1;
    struct period *period = statistics_period_at(page, statistics_month_start_ms(month));
    if (period == NULL || e->line == LEDGER_LINE_PAYOUTS) {
        return 0;
    }
    return add_income(period, e->currency, e->minor);
}

int statistics_month_income(struct statistics_page *page)
{
    return ledger_earnings(page->list->views, page->list->channel, add_line, page);
}

/* --- Of a broadcast: the payments during it, less their refunds at any time --- */

static int add_payment(struct statistics_page *page, const struct ledger_entry *e,
                       const Weir__LedgerRecord *m)
{
    char account[LEDGER_ACCOUNT_MAX + 1];
    int64_t refunded[LEDGER_POSTINGS_MAX] = {0};
    int64_t returned = 0, minor = 0;
    int rc = ledger_refunded_minor(page->list->views, e, m, &returned);
    if (rc != 0) {
        return rc;
    }
    if (returned > 0) {
        ledger_refund_amounts(m, 0, returned, refunded);
    }
    ledger_channel_account(m->channel, account);
    for (size_t i = 0; i < m->n_postings; i++) {
        if (strcmp(m->postings[i]->account, account) == 0) {
            minor -= m->postings[i]->amount_minor + refunded[i];
        }
    }
    return add_income(&page->periods[page->n_paid], m->currency, minor);
}

static int add_entry(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    struct statistics_page *page = data;
    int rc = ledger_is_refundable(e->kind) ? add_payment(page, e, m) : 0;
    page->entry_ms = e->append_ms;
    page->entry_offset = e->offset + 1;
    if (rc != 0) {
        return rc;
    }
    return api_list_spend(page->list, ENTRY_WORK) ? 1 : 0;
}

int statistics_broadcast_income(struct statistics_page *page)
{
    struct api_list *l = page->list;
    while (page->n_paid < page->n) {
        const struct period *p = &page->periods[page->n_paid];
        const int64_t from_ms = page->entry_ms != 0 ? page->entry_ms : p->from_ms;
        int rc = ledger_entries_of(l->views, l->channel, from_ms, page->entry_offset, p->until_ms,
                                   add_entry, page);
        if (rc != 0) {
            return rc;
        }
        page->n_paid++;
        page->entry_ms = page->entry_offset = 0;
        if (api_list_spend(l, 1)) {
            return 1;
        }
    }
    return 0;
}
