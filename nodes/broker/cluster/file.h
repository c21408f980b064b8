/* A node's last known cluster view. The node starts with these addresses and placements, until it
 * reads `meta` again. Little endian:
 *
 *   at size field
 *    0  4   crc32c of bytes 4..end
 *    4  4   "WCLU"
 *    8  4   version: 2 while a created topic exists, else 1
 *   12  4   length of the records, bytes
 *   16  8   id of the cluster; 0: not known
 *   24  8   offset in `meta` of the first record that is not folded
 *   32      records: key length u32, value length u32, key, value (nodes/broker/cluster/cluster.h)
 *
 * The versions have the same layout. Older programs refuse version 2: they would drain and remove
 * nodes without regard to created topics.
 *
 * Losing it only costs reading `meta`. Replaced as a whole: a new file is written, synced,
 * renamed. */
#ifndef NODES_BROKER_CLUSTER_FILE_H
#define NODES_BROKER_CLUSTER_FILE_H

#include "base/env.h"
#include "nodes/broker/cluster/cluster.h"

#define CLUSTER_FILE_VERSION   2
#define CLUSTER_FILE_BYTES_MAX (16u << 20)

/* Appends; errors stick. */
void cluster_encode(const struct cluster *c, uint64_t cluster_id, struct bytes *out);
/* Folds the file's records into `c`, as cluster bootstrap left it. On failure `c` is unchanged.
 * WEIR_ECORRUPT, WEIR_EVERSION, WEIR_ENOMEM. */
int cluster_decode(struct cluster *c, const void *data, size_t len, uint64_t *ret_cluster_id,
                   struct error *err);

/* WEIR_ENOTFOUND: there is none. */
int cluster_file_load(struct env *env, const char *path, struct cluster *c,
                      uint64_t *ret_cluster_id, struct error *err);
/* Durable on return. */
int cluster_file_save(struct env *env, const char *dir, const char *path, const struct cluster *c,
                      uint64_t cluster_id, struct error *err);

struct cluster_saving;
typedef void (*cluster_saved_cb)(void *data, int status, const struct error *err);
/* The same on an io thread; the arguments are copied. No other save may start before the callback,
 * after which the result is freed. NULL: out of memory. */
struct cluster_saving *cluster_file_save_start(struct env *env, const char *dir, const char *path,
                                               const struct cluster *c, uint64_t cluster_id,
                                               cluster_saved_cb cb, void *data);
/* The write continues without its callback. NULL is allowed. */
void cluster_saving_detach(struct cluster_saving *s);

#endif
