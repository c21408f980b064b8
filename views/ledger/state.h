/* Internals of the ledger view, shared by the fold (ledger.c) and the queries (query.c). */
#ifndef VIEWS_LEDGER_STATE_H
#define VIEWS_LEDGER_STATE_H

#include "proto/ledger.pb-c.h"
#include "views/ledger/ledger.h"
#include "views/ledger/tables.h"
#include "views/schema/entry.h"
#include "views/user_index.h"

int ledger_number_or_zero(struct fold_txn *txn, const struct table_key *key, int64_t *ret_number);

/* WEIR_ENOTFOUND when there is none. */
int ledger_sub_get(struct fold_txn *txn, const char *channel, const char *user,
                   struct ledger_sub *ret_sub);
int ledger_sub_put(struct fold_txn *txn, const struct ledger_sub *sub);
int ledger_plan_get(struct fold_txn *txn, const char *id, struct ledger_plan *ret_plan);
int ledger_plan_get_of(struct fold_txn *txn, const char *channel, const char *user,
                       struct ledger_plan *ret_plan);
int ledger_plan_put(struct fold_txn *txn, const char *channel, const char *user,
                    const struct ledger_plan *plan, int64_t now_ms);
/* Removes it from the user's list, and the plan that the user manages. */
int ledger_sub_unlink(struct fold_txn *txn, const struct ledger_sub *sub);

/* Refunds, partial refunds and reversals (refund.c). */
struct ledger_target {
    struct ledger_entry entry;
    const Weir__LedgerRecord *booked; /* lives as long as the fold of the record */
};
/* The key of the entry that the record takes back; NULL: it is of another type. */
const char *ledger_refund_of(const Weir__LedgerRecord *m);
int ledger_refund_judge(struct fold_txn *txn, const struct fold_record *record,
                        struct ledger_target *ret_target, enum verdict *ret_verdict);
/* Notes an accepted record, and fills in its entry. */
int ledger_refund_book(struct fold_txn *txn, const struct fold_record *record,
                       const struct ledger_target *target, struct ledger_entry *entry);

/* Adds an entry to the channel's statement (statement.c). */
int ledger_statement_add(struct fold_txn *txn, const struct fold_record *record,
                         const struct ledger_entry *entry);
/* Changes of the owner (handover.c). VERDICT_FENCED while the channel is owed something. */
int ledger_handover_judge(struct fold_txn *txn, const Weir__LedgerRecord *m,
                          enum verdict *ret_verdict);
int ledger_handover_book(struct fold_txn *txn, const struct fold_record *record);
/* The offset at which the present owner's statement begins. */
int ledger_statement_start(struct fold_txn *txn, const char *channel, int64_t *ret_offset);
/* As ledger_earner. */
int ledger_earner_get(struct fold_txn *txn, const char *channel, int64_t offset,
                      char ret_account[LEDGER_ACCOUNT_MAX + 1]);
/* The index of payers (payers.c). */
int ledger_payer_index(struct fold_txn *txn, const Weir__LedgerRecord *m, int64_t offset);
extern const struct user_index ledger_payments_index;
/* The record of a goal (goal.c); and money, which may count for it. */
int ledger_goal_set(struct fold_txn *txn, const Weir__LedgerRecord *m);
int ledger_goal_add(struct fold_txn *txn, const Weir__LedgerRecord *m);

/* What a record does to its subscription (subs.c); the result is in *ret_sub. */
int ledger_sub_grant(struct fold_txn *txn, const struct fold_record *record,
                     struct ledger_sub *ret_sub);
int ledger_sub_pay(struct fold_txn *txn, const struct fold_record *record,
                   struct ledger_sub *ret_sub);
int ledger_sub_plan(struct fold_txn *txn, const struct fold_record *record,
                    struct ledger_sub *ret_sub);
int ledger_sub_reset(struct fold_txn *txn, const struct fold_record *record,
                     struct ledger_sub *ret_sub);
/* `entry` is refunded; `booked` is its record. */
int ledger_sub_refund(struct fold_txn *txn, const struct fold_record *record,
                      const struct ledger_entry *entry, const Weir__LedgerRecord *booked,
                      struct ledger_sub *ret_sub);
/* A subscription's expiry changed from `old_ms` to `new_ms`; negative: there is none. */
int ledger_count_move(struct fold_txn *txn, const char *channel, int64_t old_ms, int64_t new_ms);
/* Subscriptions that expire after `after_ms`. */
int ledger_count_after(struct fold_txn *txn, const char *channel, int64_t after_ms,
                       uint64_t *ret_n);
int ledger_sub_decode(const char *channel, const char *user, const uint8_t *value, size_t len,
                      struct ledger_sub *ret_sub);
/* `ret_packed` is its booked record, borrowed from the txn or from `kv`. It may be NULL. */
int ledger_entry_get(struct fold_txn *txn, int64_t offset, struct ledger_entry *ret_entry,
                     struct cursor *ret_packed);
int ledger_entry_decode(const struct stored_key *kv, struct ledger_entry *ret_entry,
                        struct cursor *ret_packed);
int ledger_entry_put(struct fold_txn *txn, const struct ledger_entry *entry, const uint8_t *raw,
                     size_t raw_len);
/* The account's name among the balances. */
void ledger_balance_name(const char *currency, const char *account,
                         char ret_name[LEDGER_BALANCE_MAX + 1]);

#endif
