/* Writes to a partition of `groups`, and reads of its offsets. */
#include "nodes/broker/groups/coordinator_priv.h"

/* --- Reads --- */

static void on_confirmed(struct group_read *index, int status)
{
    struct groups_read *read = index->data;
    read->cb(read, status);
}

static int confirm(struct groups_read *read)
{
    struct replica *r = part_replica(read->part);
    if (r == NULL || r->group == NULL) {
        return WEIR_ENOTLEADER;
    }
    read->index.data = read;
    return group_read_index(r->group, &read->index, on_confirmed);
}

/* A client may send a read right behind its commit. A new holder of a partition, too, must see the
 * last commit of the old one. */
int part_read(struct groups_part *part, struct groups_read *read, groups_read_cb cb)
{
    read->part = part;
    read->cb = cb;
    read->after = part->commits.proposed;
    if (part->commits.ended >= read->after) {
        return confirm(read);
    }
    list_push_back(&part->reads, &read->link);
    return 0;
}

static void wake_reads(struct groups_part *part)
{
    while (!list_empty(&part->reads)) {
        struct groups_read *read = list_entry(part->reads.next, struct groups_read, link);
        if (part->commits.ended < read->after) {
            return;
        }
        list_remove(&read->link);
        int rv = confirm(read);
        if (rv != 0) {
            read->cb(read, rv);
        }
    }
}

/* --- Writes --- */

void groups_batch_begin(struct groups_batch *batch, const struct groups_part *part)
{
    batch->now_ms = env_wall_ms(part->coordinator->broker->env);
    batch->uses_reserve = false;
    bytes_init(&batch->bytes, GROUP_BATCH_BYTES_MAX);
    batch_begin(&batch->builder, &batch->bytes, batch->now_ms);
}

void groups_batch_forget(struct groups_batch *batch, struct groups_part *part, const char *group)
{
    const struct view_group *known = group_view_find(&part->view, group);
    /* Members may be in flight. Earlier versions ignore this tombstone. */
    group_put_members(&batch->builder, batch->now_ms, group, NULL);
    group_drop_managed(&batch->builder, batch->now_ms, known);
    pending_drop_group(&batch->builder, batch->now_ms, &part->view, group);
    if (known == NULL) {
        return;
    }
    LIST_FOREACH(it, &known->topics)
    {
        const struct view_topic *t = list_entry(it, struct view_topic, link);
        for (uint32_t i = 0; i < t->n_partitions; i++) {
            if (t->offsets[i].offset >= 0) {
                group_put_offset(&batch->builder, batch->now_ms, group, t->name, i, -1, 0);
            }
        }
    }
}

static void on_written(struct group_propose *propose, int status)
{
    struct groups_write *write = propose->data;
    struct groups_part *part = write->part;
    part->commits.ended++;
    list_remove(&write->link);
    bytes_close(&write->batch);
    write->cb(write, status);
    wake_reads(part);
}

int part_write(struct groups_part *part, struct groups_write *write, struct groups_batch *batch,
               groups_write_cb cb)
{
    *write = (struct groups_write){.propose = {.data = write}, .part = part, .cb = cb};
    int rv = batch_finish(&batch->builder);
    if (rv > 0) {
        const struct propose_options options = {.uses_reserve = batch->uses_reserve};
        rv = group_propose_with(part_replica(part)->group, &write->propose, batch->bytes.data,
                                batch->bytes.len, &options, on_written);
    }
    if (rv != 0) {
        bytes_close(&batch->bytes);
        return rv;
    }
    part->commits.proposed++;
    write->batch = batch->bytes;
    bytes_init(&batch->bytes, 0);
    list_push_back(&part->writes, &write->link);
    return 0;
}

/* --- Offsets and their topics --- */

enum offset_standing offset_standing(const struct groups_part *part, const char *topic,
                                     const struct view_offset *o)
{
    return topic_standing(part, topic, o->topic_number);
}

enum offset_standing topic_standing(const struct groups_part *part, const char *topic,
                                    uint32_t topic_number)
{
    const struct broker *b = part->coordinator->broker;
    const struct topic *t = broker_topic(b, topic);
    uint32_t number = t != NULL ? t->number : 0;
    if (topic_number == number) {
        return OFFSET_VALID; /* also if a topic of the configuration is missing */
    }
    if (topic_number < number || cluster_topic_is_deleted(&b->cluster_view.cluster, topic_number)) {
        return OFFSET_STALE;
    }
    return OFFSET_AHEAD;
}

const struct view_offset *part_offset(const struct groups_part *part,
                                      const struct view_group *known, const char *topic,
                                      uint32_t partition)
{
    const struct view_offset *o = view_group_offset(known, topic, partition);
    return o != NULL && offset_standing(part, topic, o) != OFFSET_STALE ? o : NULL;
}

bool part_lags(const struct groups_part *part, const struct view_group *known, const char *topic)
{
    const struct view_topic *t = known != NULL ? view_group_topic(known, topic) : NULL;
    for (uint32_t i = 0; t != NULL && i < t->n_partitions; i++) {
        const struct view_offset *o = &t->offsets[i];
        if (o->topic_number != 0 && offset_standing(part, topic, o) == OFFSET_AHEAD) {
            return true;
        }
    }
    return false;
}
