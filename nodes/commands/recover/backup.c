/* A backup as the source of records that the data folder has lost. */
#include <inttypes.h>

#include "clients/backup/reader.h"
#include "nodes/commands/recover/recover.h"

struct passing {
    survivors_batch_cb cb;
    void *data;
    struct error *err;
};

/* NULL: the backup lacks it. */
static const struct backup_partition *source_of(const struct backup *b,
                                                const struct survivor_partition *p)
{
    char topic[BACKUP_TOPIC_SIZE];
    return backup_partition(b, backup_topic_join(p->topic, p->number, topic), p->partition);
}

static int pass_batch(void *data, const uint8_t *batch, const struct entry_info *info)
{
    const struct passing *passing = data;
    return passing->cb(passing->data, batch, info->size, passing->err);
}

static int read_batches(void *b, const struct survivor_partition *p, int64_t from,
                        survivors_batch_cb cb, void *data, struct error *err)
{
    struct passing passing = {cb, data, err};
    return backup_batches(b, source_of(b, p), from, pass_batch, &passing, err);
}

/* The log may begin earlier than the backup, unless its users have deleted those records. */
static int64_t start_of(const struct backup_partition *source, const struct survivor_partition *p)
{
    const bool continues_log = p->folder != NULL && source->whole_from <= p->end;
    return continues_log && !backup_topic_is_outside(source->topic) ? 0 : source->whole_from;
}

static int complete(struct recovery *r, const struct backup *b, struct survivor_partition *p,
                    struct error *err)
{
    const struct backup_partition *source = source_of(b, p);
    if (source == NULL || p->is_untouched) {
        return 0;
    }
    const struct backup_info *info = backup_info(b);
    const int64_t backup_ms = source->has_transactions ? info->cut_ms : info->newest_ms;
    int rc = recover_may_lack_tombstones(r->survivors, p, source->end, backup_ms, err);
    if (rc != 0) {
        p->has_outdated_backup = rc == 1;
        return rc == 1 ? 0 : rc;
    }
    rc = survivors_add_backup(r->survivors, p, start_of(source, p), source->end, err);
    if (rc != 0 || !p->uses_backup || (!source->compacted && p->tombstones_ms == 0)) {
        return rc;
    }
    return recover_drop_deleted(r, p, source->whole_from, source->end, err);
}

int recover_use_backup(struct recovery *r, struct backup *b, struct error *err)
{
    struct survivors *s = r->survivors;
    if (backup_info(b)->cluster_id != s->cluster.id) {
        return error_set(err, WEIR_ECONFIG,
                         "the backup is of cluster %016" PRIx64 ", and this is %016" PRIx64
                         "; only `weir restore` can use it",
                         backup_info(b)->cluster_id, s->cluster.id);
    }
    s->backup = (struct survivors_backup){b, read_batches};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < s->n_partitions; i++) {
        rc = complete(r, b, &s->partitions[i], err);
    }
    return rc;
}
