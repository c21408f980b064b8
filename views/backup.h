/* What the cluster knows of its backups. Each `weir backup run` reports its progress, which becomes
 * a record in the topic `private`. Loop thread of the views.
 *
 * A restored or recovered cluster inherits the reports of its original. They count for nothing. */
#ifndef VIEWS_BACKUP_H
#define VIEWS_BACKUP_H

#include "views/accounts/private.h"

#define BACKUP_HOLD_MS (24 * 3600 * 1000ll)
/* In a backup's requests: its cluster's id, in hex. A node of another cluster refuses them. */
#define BACKUP_CLUSTER_HEADER "X-Weir-Cluster"

/* The reports of this cluster's backups. A records-only cluster has no views, but a list. */
struct backup_reports {
    struct views *views;
    uint64_t cluster_id;
    Weir__PrivateRecord **list;
    size_t n;
};
int backup_each(const struct backup_reports *reports, private_cb cb, void *data);

/* The first offset that a backup still needs; INT64_MAX: none does. A backup holds records for
 * BACKUP_HOLD_MS after its last complete pass, or after its start. 0 if the store fails. Ask only
 * when the views are ready. */
int64_t backup_held_from(struct views *views, uint64_t cluster_id, const char *topic,
                         uint32_t partition, int64_t now_ms);

/* Times are 0 if there is none. */
struct backup_summary {
    int64_t newest_ms;  /* of the newest complete pass */
    int64_t started_ms; /* of the last backup that has begun and completed one */
    /* Of the backups in use */
    int64_t media_ms; /* the newest; a backup whose media is not complete yet has its start */
    uint64_t missing_files;
    unsigned n_failing;
};
int backup_summarize(const struct backup_reports *reports, int64_t now_ms,
                     struct backup_summary *ret_summary);
/* True for the newest backup. Also for a continuous one that has reported within BACKUP_HOLD_MS,
 * unless another one has begun since and so replaced it. */
bool backup_is_in_use(const Weir__PrivateBackup *backup, const struct backup_summary *summary,
                      int64_t now_ms);

#endif
