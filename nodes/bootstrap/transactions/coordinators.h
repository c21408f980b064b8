/* The folded topic `groups` of a former cluster, and the records that end its transactions in the
 * new one. Synchronous. Errors: WEIR_ENOMEM. */
#ifndef NODES_BOOTSTRAP_TRANSACTIONS_COORDINATORS_H
#define NODES_BOOTSTRAP_TRANSACTIONS_COORDINATORS_H

#include "nodes/bootstrap/transactions/ending.h"

struct coordinators;
struct group_view;
struct Weir__NamedProducer;

int coordinators_new(uint32_t partitions, struct coordinators **ret_all, struct error *err);
void coordinators_free(struct coordinators *all); /* NULL is allowed */
int coordinators_fold(struct coordinators *all, uint32_t partition, const struct batch_record *r,
                      struct error *err);
const struct group_view *coordinators_view(const struct coordinators *all, uint32_t partition);
/* The serial of its last record "committing", also if later ones have replaced it. 0: none. */
uint64_t coordinators_last_commit(const struct coordinators *all, int64_t producer_id);

/* Gives the records that must follow a partition: they commit or drop its pending offsets, and
 * fence the producers of its transactional ids. The callback chooses their offsets. A result other
 * than 0 ends the walk, and is returned. */
typedef int (*closing_record_cb)(void *data, struct batch_record record, struct error *err);
int coordinators_close(struct coordinators *all, uint32_t partition, struct txn_judge judge,
                       closing_record_cb cb, void *data, struct error *err);
/* Raises its epoch and its serial beyond those that the former cluster may have used. */
void coordinators_fence_name(struct Weir__NamedProducer *producer);

#endif
