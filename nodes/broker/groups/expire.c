/* Offsets of abandoned groups. A group without members whose last commit is older than
 * log.group_retain_ms is deleted: each of its keys gets a null value, so that compaction removes it
 * on all replicas. Ages are append times by the cluster's clock (clocks.h). So neither a new
 * coordinator nor a single wrong clock deletes a group. When a group has members but nothing to
 * commit, its offsets are written again well before they expire. A group of Kafka's members ages
 * from the record that its last member left. Offsets of deleted topics are deleted, too. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/broker/groups/coordinator_priv.h"

#define EXPIRE_EVERY_NS    30000000000u
#define EXPIRE_MORE_NS     1000000000u /* after a full batch */
#define EXPIRE_RECORDS     1024u       /* in one batch */
#define EXPIRE_BYTES       (1u << 20)
#define WITHOUT_OFFSETS_MS 600000
#define LEADING_FOR_NS     600000000000u /* after an election members may come back this late */
#define RENEW_AT_FRACTION  4

static void on_written(struct group_propose *req, int status)
{
    struct groups_part *part = req->data;
    (void)status; /* the next sweep retries */
    part->expiring = false;
    free(req);
}

enum fate { FATE_KEEP, FATE_RENEW, FATE_FORGET };

static bool is_full(const struct batch_builder *b)
{
    return b->count >= EXPIRE_RECORDS || b->out->len >= EXPIRE_BYTES;
}

static void put_topic(const struct groups_part *part, struct batch_builder *b, int64_t now_ms,
                      const char *group, const struct view_topic *t, enum fate fate)
{
    const struct topic *topic = broker_topic(part->coordinator->broker, t->name);
    for (uint32_t i = 0; i < t->n_partitions && !is_full(b); i++) {
        const struct view_offset *o = &t->offsets[i];
        bool is_current = topic != NULL && o->topic_number == topic->number;
        if (o->offset < 0 || (is_current && fate == FATE_KEEP)) {
            continue;
        }
        if (fate == FATE_FORGET || offset_standing(part, t->name, o) == OFFSET_STALE) {
            group_put_offset(b, now_ms, group, t->name, i, -1, 0);
        } else if (fate == FATE_RENEW) {
            group_put_commit(b, now_ms, group, t->name, i, o);
        }
    }
}

static enum fate fate_of(struct groups_part *part, const struct view_group *g, int64_t now_ms,
                         bool may_forget)
{
    int64_t retain_ms = part->coordinator->broker->config->log_group_retain_ms;
    int64_t age_ms = now_ms - g->committed_ms;
    if (txn_has_pending_offsets(part, g->name)) {
        return FATE_KEEP; /* a renewed offset would count as later than the pending one */
    }
    if (part_state(part, g->name) != NULL || part_has_kafka_members(part, g->name)) {
        return age_ms > retain_ms / RENEW_AT_FRACTION ? FATE_RENEW : FATE_KEEP;
    }
    if (g->members != NULL) {
        age_ms = MIN(age_ms, now_ms - g->members->time_ms);
    }
    if (g->n_offsets == 0) {
        retain_ms = MIN(retain_ms, WITHOUT_OFFSETS_MS);
    }
    if (!may_forget || age_ms <= retain_ms || part_classic(part, g->name) != NULL) {
        return FATE_KEEP;
    }
    log_info("group_forgotten", "group=" LOG_Q " age_ms=%lld offsets=%u", g->name,
             (long long)age_ms, g->n_offsets);
    return FATE_FORGET;
}

static void collect(struct groups_part *part, struct batch_builder *b, int64_t now_ms,
                    bool may_forget)
{
    LIST_FOREACH(link, &part->view.in_order)
    {
        const struct view_group *g = list_entry(link, struct view_group, order);
        if (is_full(b)) {
            return;
        }
        enum fate fate = fate_of(part, g, now_ms, may_forget);
        if (fate == FATE_FORGET && g->members != NULL) {
            group_put_members(b, now_ms, g->name, NULL);
        }
        LIST_FOREACH(it, &g->topics)
        {
            put_topic(part, b, now_ms, g->name, list_entry(it, struct view_topic, link), fate);
        }
    }
}

void part_expire(struct groups_part *part, uint64_t now_ns)
{
    struct broker *b = part->coordinator->broker;
    uint64_t retain_ns = (uint64_t)b->config->log_group_retain_ms * 1000000u;
    uint64_t lead_ns = retain_ns < LEADING_FOR_NS ? retain_ns : LEADING_FOR_NS;
    uint64_t every_ns = retain_ns / 8 < EXPIRE_EVERY_NS ? retain_ns / 8 : EXPIRE_EVERY_NS;
    struct batch_builder builder;
    struct bytes batch;
    /* An older offset must not overwrite a commit that is in flight. */
    if (part->expiring || part->commits.ended != part->commits.proposed ||
        now_ns < part->expire_at_ns) {
        return;
    }
    part->expire_at_ns = now_ns + every_ns;
    bytes_init(&batch, GROUP_BATCH_BYTES_MAX);
    int64_t now_ms = env_wall_ms(b->env);
    bool known = clocks_passed(b, b->config->log_group_retain_ms, &now_ms);
    batch_begin(&builder, &batch, now_ms);
    collect(part, &builder, now_ms, known && now_ns - part->leading_since_ns > lead_ns);
    if (is_full(&builder)) {
        part->expire_at_ns = now_ns + MIN(every_ns, EXPIRE_MORE_NS);
    }
    struct group_propose *req =
        builder.count > 0 && batch_finish(&builder) > 0 ? calloc(1, sizeof(*req)) : NULL;
    if (req != NULL) {
        req->data = part;
        part->expiring = true;
        if (group_propose(part_replica(part)->group, req, batch.data, batch.len, on_written) != 0) {
            part->expiring = false;
            free(req);
        }
    }
    bytes_close(&batch);
}
