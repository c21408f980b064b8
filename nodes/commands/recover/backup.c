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

int recover_use_backup(struct survivors *s, struct backup *b, struct error *err)
{
    if (backup_info(b)->cluster_id != s->cluster.id) {
        return error_set(err, WEIR_ECONFIG,
                         "the backup is of cluster %016" PRIx64 ", and this is %016" PRIx64
                         "; only `weir restore` can use it",
                         backup_info(b)->cluster_id, s->cluster.id);
    }
    s->backup = (struct survivors_backup){b, read_batches};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < s->n_partitions; i++) {
        struct survivor_partition *p = &s->partitions[i];
        const struct backup_partition *source = source_of(b, p);
        if (source != NULL && !p->is_untouched) {
            rc = survivors_add_backup(s, p, start_of(source, p), source->end, err);
        }
    }
    return rc;
}
