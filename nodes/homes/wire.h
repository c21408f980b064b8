/* The table of homes as messages (proto/homes.proto), and as a front node's file. Any thread.
 *
 * The file is <data>/homes. Little endian:
 *
 *   at size field
 *    0  4   crc32c of bytes 4..end
 *    4  4   "WHOM"
 *    8  4   version, 1
 *   12      HomesChanges, with the whole table
 *
 * Losing it only costs waiting for the controller. */
#ifndef NODES_HOMES_WIRE_H
#define NODES_HOMES_WIRE_H

#include "base/address.h"
#include "base/bytes.h"
#include "nodes/homes/table.h"
#include "proto/homes.pb-c.h"

#define HOME_FILE_VERSION    1
#define HOME_TABLE_BYTES_MAX (8u << 20)

#define HOME_TOO_OLD                                                                               \
    "it runs a version without homes, or without added partitions, which this cluster needs; "     \
    "upgrade it"

/* A message and its memory. It borrows from what it was made of. */
struct home_front_message {
    Weir__HomesFront front;
    char addresses[NODE_ADDRESSES][ADDRESS_TEXT_MAX];
};
struct home_partition_message {
    Weir__HomesPartition partition;
    Weir__HomesPlace places[HOME_PLACES_MAX], *list[HOME_PLACES_MAX];
};
void home_front_to_message(const struct home_front *front, struct home_front_message *ret);
void home_partition_to_message(const struct home_partition *partition,
                               struct home_partition_message *ret);
/* Checks all but the state. WEIR_EINVAL. */
int home_front_from_message(const Weir__HomesFront *m, struct home_front *ret_front);

/* WEIR_EINVAL, WEIR_ENOMEM: the table is unchanged. */
int home_fold_front(struct home_table *table, const Weir__HomesFront *m);
int home_fold_partition(struct home_table *table, const Weir__HomesPartition *m);

/* Appends a HomesChanges with the records after version `since`; 0: all. Errors stick. */
void home_changes_put(const struct home_table *table, uint64_t cluster_id, uint64_t since,
                      struct bytes *out);
/* After a failure, some records may be applied, and the table's version is 0. */
int home_changes_apply(struct home_table *table, const Weir__HomesChanges *m);

/* Appends a partition's HomesReady to a packed HomesRequest. Errors stick. */
void home_ready_put(const struct home_partition *partition, uint32_t duties, struct bytes *out);
/* The same for its HomesUsage, and after that for the entry of a partition. */
void home_usage_put(const struct home_usage *usage, struct bytes *out);
void home_partition_usage_put(uint32_t index, const struct home_partition_usage *usage,
                              struct bytes *out);
/* `m` may be NULL. */
struct home_usage home_usage_from_message(const Weir__HomesUsage *m);
/* Of the ids in HomesReply.down; 0 for none. */
uint32_t home_down_checksum(const uint32_t *ids, size_t n);

/* Appends; errors stick. */
void home_file_encode(const struct home_table *table, uint64_t cluster_id, struct bytes *out);
/* WEIR_ECORRUPT, WEIR_EVERSION, WEIR_ENOMEM: the table is empty. */
int home_file_decode(struct home_table *table, const void *data, size_t len,
                     uint64_t *ret_cluster_id, struct error *err);

#endif
