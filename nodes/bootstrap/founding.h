/* Founds a cluster with a new id from records that are written into one node's data folder.
 *
 *   founding_begin -> founding_topic ... -> founding_partition, log_writer_*, founding_end_log ...
 *                  -> founding_commit
 *
 * The members are the cluster.node lines of the configuration. This node is at first the only voter
 * of every partition. The others start with empty folders, in any order, and fetch their replicas.
 *
 *   <data>/founding/   the new files while they are written; the old ones are still valid
 *   <data>/founded/    the same folder after the commit; its entries replace the old files
 *
 * The rename between the two is the commit. It discards `log`, `votes`, `views` and `cluster`, and
 * keeps everything else, such as media. Synchronous; one thread. */
#ifndef NODES_BOOTSTRAP_FOUNDING_H
#define NODES_BOOTSTRAP_FOUNDING_H

#include "base/env.h"
#include "config/config.h"
#include "log/writer.h"
#include "nodes/bootstrap/former.h"

/* More offsets than a partition can have used without the founder knowing. */
#define FOUNDING_OFFSET_GAP (INT64_C(1) << 32)

#define FOUNDING_PARTITIONS_MAX 1024 /* of a topic */

struct founding;
struct home_table;

/* WEIR_ECONFIG: this node can't found a cluster. The commit checks that, too. */
int founding_check(const struct config *config, struct error *err);
/* Creates and locks config->data_dir. `config` outlives the founding. WEIR_EBUSY: a node runs in
 * the folder. WEIR_ECONFIG: this user or this folder is unsuitable. `resume` keeps the finished
 * partitions of an interrupted founding of the same node. */
int founding_begin(struct env *env, const struct config *config, bool resume,
                   struct founding **ret_founding, struct error *err);
/* Names the highest term of the former cluster, before the first partition. */
void founding_above_term(struct founding *f, struct log_term term);
/* The same, for founding_commit_replicas: the votes stay, so their terms count too. */
int founding_above_votes(struct founding *f, struct log_term term, struct error *err);
/* Unlocks the folder. Without a commit, finished partitions stay for `resume`. NULL is allowed. */
void founding_close(struct founding *f);
/* Removes what was written. Only before the commit. */
void founding_discard(struct founding *f);

/* Before the first topic: the new cluster gets these created topics and users. Borrowed until the
 * commit. NULL is allowed. */
void founding_inherit(struct founding *f, const struct former *former);
/* Adds a topic, or gives an inherited one more partitions. `meta` is ignored: the commit writes it.
 * WEIR_ECONFIG: a log.topic line has another number of partitions, or there are too many topics. */
int founding_topic(struct founding *f, const char *name, uint32_t partitions, struct error *err);
/* Starts a partition of an added or inherited topic, or starts it again. Its first readable offset
 * is `start`. The caller ends the writer with log_writer_finish or log_writer_abandon. Several may
 * be open. */
int founding_partition(struct founding *f, const char *topic, uint32_t partition,
                       struct log_offset start, struct log_writer **ret_writer, struct error *err);
/* Finishes that writer if `rc` is 0, else abandons it. Returns the result. */
int founding_end_log(struct log_writer *writer, int rc, struct error *err);
/* log_writer_finish has succeeded for it, in this run or in a resumed one. */
bool founding_has(struct founding *f, const char *topic, uint32_t partition);
/* A folder for further files. The commit moves them into the data folder, with the log. */
const char *founding_dir(const struct founding *f);

/* What the new cluster takes over from the former one. */
struct founding_cluster {
    bool has_new_defaults; /* see MetaCluster */
    uint64_t id;           /* its nodes stop when they meet the new cluster; 0: leave them alone */
    uint32_t replicas;     /* 0: log.replicas */
    struct log_offset meta_offset; /* of the first record in `meta` */
    /* Borrowed. NULL: the new cluster is not divided at first. */
    const struct home_table *homes;
};
/* Writes `meta`, and commits. Partitions that were not written, and topics that only the
 * configuration has, are empty. */
int founding_commit(struct founding *f, const struct founding_cluster *cluster, uint64_t *ret_id,
                    struct error *err);
/* Instead: the written partitions replace their folders. The cluster keeps its id, and all other
 * files. Only for a cluster whose log is on this node alone. */
int founding_commit_replicas(struct founding *f, struct error *err);
/* Commits an empty log instead: the node then fetches everything from the cluster that it meets. */
int founding_commit_empty(struct founding *f, struct error *err);

#endif
