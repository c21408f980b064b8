/* A channel changes its owner. What the former owner has earned stays that person's, in an account
 * of its own, which also bears later refunds of those earnings. The new owner's statement starts
 * empty. */
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "views/ledger/state.h"

#define FORMER "former:"

void ledger_channel_account(const char *channel, char ret_account[LEDGER_ACCOUNT_MAX + 1])
{
    (void)snprintf(ret_account, LEDGER_ACCOUNT_MAX + 1, "channel:%.*s", NAME_LEN_MAX, channel);
}

void ledger_former_account(const char *channel, const char *owner,
                           char ret_account[LEDGER_ACCOUNT_MAX + 1])
{
    (void)snprintf(ret_account, LEDGER_ACCOUNT_MAX + 1, FORMER "%.*s:%.*s", NAME_LEN_MAX, channel,
                   NAME_LEN_MAX, owner);
}

bool ledger_is_of_former_owner(const Weir__LedgerRecord *m)
{
    for (size_t i = 0; i < m->n_postings; i++) {
        if (strncmp(m->postings[i]->account, FORMER, strlen(FORMER)) == 0) {
            return m->body_case != WEIR__LEDGER_RECORD__BODY_HANDOVER;
        }
    }
    return false;
}

const char *ledger_refunded_account(const Weir__LedgerRecord *booked, size_t i, const char *earner)
{
    char own[LEDGER_ACCOUNT_MAX + 1];
    ledger_channel_account(booked->channel, own);
    return strcmp(booked->postings[i]->account, own) == 0 ? earner : booked->postings[i]->account;
}

/* --- The fold --- */

/* 1: something is owed in the currency of this line of the statement. */
static int find_owed(void *account, const struct stored_key *kv)
{
    char currency[4], name[LEDGER_BALANCE_MAX + 1];
    int64_t minor = 0;
    if (!str_copy(currency, sizeof(currency), stored_text(kv, "currency"))) {
        return WEIR_ECORRUPT;
    }
    ledger_balance_name(currency, account, name);
    int rc = ledger_number_or_zero(kv->txn, KEY(ledger_account_balances, name), &minor);
    return rc != 0 ? rc : minor != 0;
}

int ledger_handover_judge(struct fold_txn *txn, const Weir__LedgerRecord *m,
                          enum verdict *ret_verdict)
{
    const struct table_key *lines = KEY(ledger_statements, m->channel);
    char account[LEDGER_ACCOUNT_MAX + 1];
    ledger_channel_account(m->channel, account);
    int rc = m->n_postings == 0 ? view_scan(txn, lines, find_owed, account) : 0;
    *ret_verdict = rc > 0 ? VERDICT_FENCED : VERDICT_OK;
    return rc < 0 ? rc : 0;
}

int ledger_handover_book(struct fold_txn *txn, const struct fold_record *record)
{
    const Weir__LedgerRecord *m = record->message;
    if (m->n_postings > 0) {
        return 0;
    }
    int rc = view_delete_all(txn, KEY(ledger_statements, m->channel));
    if (rc != 0) {
        return rc;
    }
    return view_write(txn, KEY(ledger_handovers, m->channel, record->offset), m->handover->owner,
                      strlen(m->handover->owner));
}

/* --- Queries --- */

struct mark {
    int64_t offset;
    char owner[NAME_LEN_MAX + 1]; /* "": there is none */
};

static int take_mark(void *data, const struct stored_key *kv)
{
    struct mark *mark = data;
    if (kv->value_len > NAME_LEN_MAX) {
        return WEIR_ECORRUPT;
    }
    mark->offset = stored_number(kv, "offset");
    memcpy(mark->owner, kv->value, kv->value_len);
    return 1;
}

int ledger_statement_start(struct fold_txn *txn, const char *channel, int64_t *ret_offset)
{
    struct mark newest = {0};
    const struct view_range range = {KEY(ledger_handovers, channel), .reverse = true};
    int rc = view_scan_range(txn, range, take_mark, &newest);
    *ret_offset = newest.offset;
    return rc < 0 ? rc : 0;
}

int ledger_earner_get(struct fold_txn *txn, const char *channel, int64_t offset,
                      char ret_account[LEDGER_ACCOUNT_MAX + 1])
{
    struct mark next = {0};
    const struct view_range range = {KEY(ledger_handovers, channel),
                                     .from = KEY(ledger_handovers, channel, offset)};
    int rc = view_scan_range(txn, range, take_mark, &next);
    if (next.owner[0] != '\0') {
        ledger_former_account(channel, next.owner, ret_account);
    } else {
        ledger_channel_account(channel, ret_account);
    }
    return rc < 0 ? rc : 0;
}

int ledger_earner(struct views *views, const char *channel, int64_t offset,
                  char ret_account[LEDGER_ACCOUNT_MAX + 1])
{
    struct fold_txn *txn = NULL;
    int rc = views_read_key(views, VIEW_LEDGER, channel, &txn);
    if (rc == 0) {
        rc = ledger_earner_get(txn, channel, offset, ret_account);
        views_read_end(txn);
    }
    return rc;
}
