#include "nodes/edge/listings/publish.h"

#include <string.h>

#include "base/crc32c.h"
#include "nodes/common/directory/directory.h"
#include "nodes/common/viewers/viewers.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/profiles.h"
#include "proto/messages.h"

#define JSON_MAX 16384

struct listing {
    struct edge *edge;
    struct bytes json;
    size_t n;
};

/* All but the bandwidths, which change with almost every segment. */
static uint64_t gist_of(const struct lifecycle_channel *c, const struct edge_profile *profile,
                        const Weir__DirectoryEntry *entry)
{
    uint64_t current = 0;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        current = 2 * current + (lifecycle_rendition_current(c, c->renditions[i]) ? 1 : 0);
    }
    const uint64_t facts[] = {entry->broadcast,
                              entry->viewers,
                              (uint64_t)entry->has_thumbnail,
                              (uint64_t)entry->has_video,
                              (uint64_t)c->worker_epoch,
                              edge_live_ready(c),
                              current};
    uint64_t of_profile = crc32c(0, profile->json, strlen(profile->json));
    return of_profile << 32 | crc32c(0, facts, sizeof(facts));
}

static int publish(void *data, const struct lifecycle_channel *c)
{
    struct listing *l = data;
    Weir__DirectoryEntry entry = WEIR__DIRECTORY_ENTRY__INIT;
    bytes_reset(&l->json);
    edge_stream_put(l->edge, c, &l->json);
    const struct edge_profile *profile = edge_profile(l->edge->profiles, c->name);
    if (profile == NULL || bytes_error(&l->json) != 0) {
        return WEIR_ENOMEM;
    }
    if (!profile->is_listed) {
        return 0;
    }
    entry.channel = message_text(c->name);
    entry.broadcast = c->broadcast.id;
    entry.started_ms = c->since_ms;
    entry.has_thumbnail = c->broadcast.thumbnail.object.size > 0;
    entry.category = message_text(profile->category);
    entry.category_key = profile->category_key;
    entry.language = message_text(profile->language);
    entry.viewers = viewers_count(l->edge->viewers, c->name);
    entry.has_video = c->part_ms != 0;
    entry.json = (ProtobufCBinaryData){.len = l->json.len, .data = l->json.data};
    l->n++;
    return directory_put_live(l->edge->node->live_channels, &entry, gist_of(c, profile, &entry));
}

int edge_publish_live(void *edge)
{
    struct listing l = {.edge = edge};
    bytes_init(&l.json, JSON_MAX);
    int rc = lifecycle_live_each(l.edge->node->views, publish, &l);
    bytes_close(&l.json);
    edge_profiles_trim(l.edge->profiles, l.n);
    return rc;
}
