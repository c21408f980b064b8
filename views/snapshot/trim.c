/* Tells the leaders how far their logs may be trimmed. Each leader then applies the topic's
 * retention (nodes/broker/trim.c). Each home does this; a node that lags only allows less. */
#include <sys/param.h>

#include "clients/log/trim.h"
#include "views/snapshot/priv.h"

#define TRIM_MS_MAX 60000

static void allow(struct snapshots *s, const char *topic, uint32_t partition, int64_t limit)
{
    int64_t held = s->options.held_from(s->options.data, topic, partition);
    limit = MIN(limit, held);
    if (limit > 0) {
        client_trim(s->views->client, topic, partition, limit);
    }
}

static bool has_rank(const struct snapshots *s, enum view_topic topic, uint32_t partition)
{
    return s->options.rank(s->options.data, topic, partition, 0) != SNAPSHOTS_NO_RANK;
}

void trim_tick(struct snapshots *s)
{
    uint64_t now_ns = env_now_ns(s->env);
    uint64_t every_ms = MIN(s->options.every_ms / 4, TRIM_MS_MAX);
    uint32_t partitions[VIEW_TOPICS];
    /* Views that lag may not know what holds the records. */
    if (now_ns - s->trimmed_ns < every_ms * SNAPSHOT_NS_PER_MS || !views_current(s->views)) {
        return;
    }
    s->trimmed_ns = now_ns;
    for (enum view_topic t = 0; t < VIEW_TOPICS; t++) {
        partitions[t] = views_partitions(s->views, t);
        for (uint32_t i = 0; snapshot_is_for(t) && t != VIEW_LEDGER && i < partitions[t]; i++) {
            if (has_rank(s, t, i) && views_stop_of(s->views, t, i) == NULL) {
                allow(s, view_topic_names[t], i, snapshot_catalog_source_limit(&s->catalog, t, i));
            }
        }
    }
    for (uint32_t i = 0; i < s->n_partitions && has_rank(s, VIEW_ACCOUNTS, 0); i++) {
        allow(s, SNAPSHOT_TOPIC, i, snapshot_catalog_own_limit(&s->catalog, partitions, i));
    }
}
