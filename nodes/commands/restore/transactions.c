/* The backup's topic `groups` ends at its cut. A restore commits exactly the transactions that were
 * decided there, and aborts all others. */
#include "clients/backup/transactions/check.h"
#include "nodes/commands/restore/restore.h"

struct folding {
    struct coordinators *coordinators;
    uint32_t partition;
    struct error *err;
};

static int fold(void *data, const struct batch_record *records, unsigned n)
{
    const struct folding *f = data;
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < n; i++) {
        rc = coordinators_fold(f->coordinators, f->partition, &records[i], f->err);
    }
    return rc;
}

/* Behind an earlier fresh copy, compaction may have removed markers before they were copied. */
void transactions_choose_copy(struct restore *r, const struct backup_partition *source)
{
    backup_choose_time(r->backup, source->has_transactions ? BACKUP_NEWEST : r->facts.time_ms);
}

int transactions_check_cut(const struct restore *r, struct error *err)
{
    if (r->info->cut_ms != 0 || r->ignores_missing_cut) {
        return 0;
    }
    return error_set(err, WEIR_ERANGE,
                     "no pass has got a cut, so " BACKUP_CUT_SUBJECTS " would be empty; let `weir "
                     "backup run` continue, or add --ignore-missing-cut");
}

int transactions_read(struct restore *r, struct error *err)
{
    const struct backup_partition *groups = backup_partition(r->backup, CONFIG_TOPIC_GROUPS, 0);
    const uint32_t n = groups != NULL ? groups->n_partitions : 0;
    int rc = coordinators_new(n, &r->coordinators, err);
    for (uint32_t i = 0; rc == 0 && i < n; i++) {
        struct folding f = {r->coordinators, i, err};
        transactions_choose_copy(r, &groups[i]);
        rc = backup_records(r->backup, &groups[i], groups[i].whole_from, fold, &f, err);
    }
    backup_choose_time(r->backup, r->facts.time_ms);
    return rc;
}

/* Only a producer's last commit can lack markers. Its coordinator may show it as finished, because
 * markers continue while the ends of `groups` are taken. */
static bool commits(const void *data, int64_t producer_id, uint64_t serial, bool has_commit_marker)
{
    const struct restore *r = data;
    if (has_commit_marker) {
        return !backup_is_late(r->backup, producer_id, serial);
    }
    return coordinators_last_commit(r->coordinators, producer_id) == serial;
}

/* In a partition that ends before the cut, only a marker shows that no records are missing. */
static bool commits_if_marked(const void *data, int64_t producer_id, uint64_t serial,
                              bool has_commit_marker)
{
    return has_commit_marker && commits(data, producer_id, serial, true);
}

struct txn_judge transactions_judge(const struct restore *r, const struct backup_partition *source)
{
    return (struct txn_judge){source->is_behind_cut ? commits_if_marked : commits, r};
}

void transactions_close(struct restore *r)
{
    coordinators_free(r->coordinators);
    r->coordinators = NULL;
}
