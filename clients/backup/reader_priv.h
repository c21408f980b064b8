/* Shared by the files of the reader. */
#ifndef CLIENTS_BACKUP_READER_PRIV_H
#define CLIENTS_BACKUP_READER_PRIV_H

#include "clients/backup/manifest.h"

struct topic_start {
    struct map_link link;
    const struct backup_partition *first; /* the topic's other partitions follow it */
};

struct backup {
    struct target *target;
    struct backup_key key;
    bool has_key;
    struct manifest m;
    struct backup_info info;
    struct backup_partition *partitions;
    struct topic_start *starts;
    struct map starts_by_name; /* a restore looks up the topic of each committed offset */
    uint64_t *recordings;      /* their ids */
    size_t n_recordings;
    int64_t time_ms;
    /* Of the cut that it was opened with */
    struct serials late;
    int64_t copies_until_ms; /* later fresh copies don't fit it */
    uint64_t bytes_read;
    bool has_prefetched; /* the small files of records */
    struct summary *summaries;
    struct backup *share; /* the open one; NULL: none */
};

#endif
