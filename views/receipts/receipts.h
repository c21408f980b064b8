/* Lets a client's request act once, however often it is sent.
 *
 * A gateway marks a record with the request that it stands for. When the record is accepted, the
 * fold keeps a receipt under the channel, the user and the nonce. An equal request is then a
 * duplicate. Another request with that nonce acts, and replaces the receipt: clients of earlier
 * releases count their nonces from 1, or always use the same one. A refused record has not acted,
 * so it leaves no receipt. Loop thread of the views. */
#ifndef VIEWS_RECEIPTS_RECEIPTS_H
#define VIEWS_RECEIPTS_RECEIPTS_H

#include "proto/receipts.pb-c.h"
#include "views/schema/table.h"
#include "views/views.h"

#define RECEIPT_RULES   VIEW_RULES_16
#define RECEIPT_SHORT_S 300
#define RECEIPT_LONG_S  86400

/* Hashes the texts, which end with NULL. Stored: never change it. Pure. */
uint64_t receipt_hash(const char *const *texts);

/* The offset of the record that has acted for this request. WEIR_ENOTFOUND: none. */
int receipt_find(struct views *views, enum view_topic topic, const char *channel,
                 const Weir__RequestMark *mark, int64_t now_ms, int64_t *ret_offset);

/* --- For folds. Without a mark, or below RECEIPT_RULES, these do nothing. --- */

struct fold_txn;
extern const struct view_table request_receipts;

/* 0, an error, VERDICT_MALFORMED, or VERDICT_DUPLICATE with the offset of the first record. */
int receipt_judge(struct fold_txn *txn, const char *channel, const Weir__RequestMark *mark,
                  int64_t now_ms, int64_t *ret_offset);
/* For the accepted record with this offset and append time. */
int receipt_put(struct fold_txn *txn, const char *channel, const Weir__RequestMark *mark,
                int64_t offset, int64_t append_ms);

#endif
