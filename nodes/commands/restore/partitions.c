/* weir restore --partitions: gives `chat` and `lifecycle` more partitions.
 *
 * Their old partitions are folded to the end, with the closing records, but not written. The state
 * is then split (views/split.h). Each new partition gets a snapshot, and a log that has only its
 * mark. The mark's offset is above all old ones, so epochs and the ids of messages stay valid. */
#include <sys/param.h>

#include "nodes/commands/restore/restore.h"
#include "nodes/commands/restore/snapshot_log.h"
#include "views/split.h"

/* --- Checks --- */

/* 0: the backup lacks the topic. */
static uint32_t count_of(const struct restore *r, const char *topic)
{
    const struct backup_partition *p = backup_partition(r->backup, topic, 0);
    return p != NULL ? p->n_partitions : 0;
}

static uint32_t least_multiple(uint32_t a, uint32_t b)
{
    uint32_t n = a;
    while (n % b != 0) {
        n += a;
    }
    return n;
}

int partitions_check(struct restore *r, struct error *err)
{
    uint32_t chat = count_of(r, view_topic_names[VIEW_CHAT]);
    uint32_t lifecycle = count_of(r, view_topic_names[VIEW_LIFECYCLE]);
    uint32_t ledger = count_of(r, view_topic_names[VIEW_LEDGER]);
    if (r->partitions == 0) {
        return 0;
    }
    if (chat == 0 || lifecycle == 0 || ledger == 0 || count_of(r, SNAPSHOT_TOPIC) < 2) {
        return error_set(err, WEIR_ECONFIG,
                         "--partitions: the backup lacks one of the topics chat, lifecycle, ledger "
                         "and " SNAPSHOT_TOPIC "; upgrade all nodes, and back up again");
    }
    uint32_t step = least_multiple(least_multiple(chat, lifecycle), ledger);
    if (r->partitions % step != 0) {
        return error_set(err, WEIR_ECONFIG,
                         "--partitions: %u is not a multiple of %u; the backup has %u partitions "
                         "of chat, %u of lifecycle and %u of ledger",
                         r->partitions, step, chat, lifecycle, ledger);
    }
    r->splits = r->partitions != chat || r->partitions != lifecycle;
    return 0;
}

int partitions_check_config(const struct restore *r, const char *path, struct error *err)
{
    for (enum view_topic t = 0; t < VIEW_TOPICS; t++) {
        const struct config_topic *line = config_topic_named(r->config, view_topic_names[t]);
        if (partitions_splits(r, t) && line != NULL && !line->implicit &&
            line->partitions != r->partitions) {
            return error_set(err, WEIR_ECONFIG,
                             "%.100s: log.topic %s has partitions=%u; change it to %u, as in "
                             "--partitions",
                             path, line->name, line->partitions, r->partitions);
        }
    }
    return 0;
}

bool partitions_splits(const struct restore *r, enum view_topic topic)
{
    return r->splits && views_can_split(topic);
}

/* --- The new logs --- */

static int write_log(struct restore *r, enum view_topic topic, uint32_t partition, int64_t mark,
                     struct error *err)
{
    struct history h = {.restore = r, .topic = topic, .next = mark, .last_ms = r->last_ms};
    int rc = founding_partition(r->founding, view_topic_names[topic], partition, LOG_OFFSET(mark),
                                &h.writer, err);
    return rc == 0 ? founding_end_log(h.writer, closing_raise_rules(&h, err), err) : rc;
}

int partitions_split(struct restore *r, enum view_topic topic, struct error *err)
{
    int64_t mark = 0;
    for (uint32_t i = 0; i < views_partitions(r->views, topic); i++) {
        mark = MAX(mark, views_offset(r->views, topic, i));
    }
    r->snapshots.n_kept[topic] = 0; /* those of the old partitions are not restored */
    int rc = views_split(r->views, r->split, topic, mark + 1, err);
    for (uint32_t i = 0; rc == 0 && i < r->partitions; i++) {
        rc = write_log(r, topic, i, mark, err);
    }
    return rc == 0 ? events_split(r, topic, mark, err) : rc;
}

/* --- Their snapshots --- */

int partitions_write_snapshots(struct restore *r, const struct backup_partition *chunks,
                               struct log_writer *writer, struct error *err)
{
    const struct snapshot_log log = {r->config, writer, r->info->newest_ms};
    struct snapshot place = {.mark_ms = r->last_ms, .chunk_partition = chunks->partition};
    int rc = 0;
    for (place.topic = 0; place.topic < VIEW_TOPICS; place.topic++) {
        uint32_t n = partitions_splits(r, place.topic) ? r->partitions : 0;
        for (place.partition = chunks->partition - 1; rc == 0 && place.partition < n;
             place.partition += chunks->n_partitions - 1) {
            rc = snapshot_log_put_chunks(&log, r->split, &place, &r->snapshots, err);
        }
    }
    return rc;
}
