/* What a new cluster takes from the topic `meta` of the former one: the topics that were created at
 * run time, with their numbers, and the users. One thread. */
#ifndef NODES_BOOTSTRAP_FORMER_H
#define NODES_BOOTSTRAP_FORMER_H

#include "config/config.h"
#include "config/release.h"
#include "log/batch.h"

struct cluster;
struct former;

struct former_topic {
    const char *name;
    uint32_t number, partitions;
};

/* An empty one. `config` outlives it. NULL: no memory. */
struct former *former_new(const struct config *config);
/* A copy of this fold. NULL: no memory. */
struct former *former_of(const struct cluster *c);
void former_free(struct former *former); /* NULL is allowed */

/* Takes the next record of `meta`. The topics that exist at the first record with `is_later`
 * outlast later deletions, and displace later topics of their names. WEIR_ENOMEM. */
int former_fold(struct former *former, const struct batch_record *record, bool is_later);

/* `former` may be NULL in the following. */

/* The oldest release that could run the cluster before the later records. */
enum release_id former_release(const struct former *former);
/* After the last record: sets the oldest release that can run the new cluster. */
void former_set_release(struct former *former, enum release_id release);

/* False: there is none. A cursor starts at 0. */
bool former_next_topic(const struct former *former, uint32_t *cursor,
                       struct former_topic *ret_topic);
bool former_topic(const struct former *former, const char *name, struct former_topic *ret_topic);
/* Its nodes and placements mean nothing. */
const struct cluster *former_cluster(const struct former *former);

#endif
