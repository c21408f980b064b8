/* The records txn/ of the topic `groups`, and their fold: a part of groups/view.h. */
#ifndef NODES_BROKER_TRANSACTIONS_RECORDS_H
#define NODES_BROKER_TRANSACTIONS_RECORDS_H

#include "base/map.h"
#include "log/batch.h"
#include "nodes/broker/groups/usage.h"
#include "nodes/broker/transactions/state.h"

#define TXN_KEY "txn/"
/* 0.4 ignores a record with a longer timeout. */
#define TXN_LEVEL_2_TIMEOUT_MS_MAX 900000

struct group_view;
struct Weir__Transaction;

struct view_txn {
    struct map_link link;
    struct list order;
    int64_t time_ms; /* append time */
    struct txn txn;
};

/* How many transactions an id has had. */
enum txn_use { TXN_USED_AT_MOST_ONCE, TXN_REUSED, TXN_USES };

static inline enum txn_use txn_use_of(const struct txn *t)
{
    return t->serial > 1 ? TXN_REUSED : TXN_USED_AT_MOST_ONCE;
}

struct view_txns {
    struct map by_id;
    struct list unfinished, finished; /* struct view_txn.order, in the order of the log */
    uint32_t n_of_user[GROUP_USERS];
    uint32_t n_finished[GROUP_USERS][TXN_USES];
};

/* WEIR_ECORRUPT: a field is out of range. WEIR_ENOMEM. Close the result. */
int txn_decode(const struct Weir__Transaction *m, struct txn *ret_txn);
/* Adds its record to a batch. WEIR_ENOMEM; other errors stick in the builder's buffer. */
int txn_put(struct batch_builder *b, int64_t now_ms, const struct txn *t);
void txn_put_tombstone(struct batch_builder *b, int64_t now_ms, const char *id);

void view_txns_init(struct view_txns *all);
void view_txns_close(struct group_view *v);
struct view_txn *view_txn_find(const struct group_view *v, const char *id); /* or NULL */
/* Errors as of txn_decode; nothing has changed then. */
int view_txn_put(struct group_view *v, const struct Weir__Transaction *m, int64_t time_ms);
void view_txn_remove(struct group_view *v, const char *id);

#endif
