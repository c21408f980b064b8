#include "nodes/services/transcripts/catalog.h"

#include <stdlib.h>
#include <string.h>

#include "views/text.h"

static uint32_t hash_of(uint64_t broadcast)
{
    return map_hash(&broadcast, sizeof(broadcast));
}

struct catalog_channel *catalog_channel(const struct catalog *catalog, const char *name)
{
    return MAP_GET(&catalog->channels, name, struct catalog_channel, name);
}

struct catalog_video *catalog_video(const struct catalog *catalog, const char *channel,
                                    uint64_t broadcast)
{
    MAP_FIND(it, &catalog->videos, hash_of(broadcast))
    {
        struct catalog_video *v = container_of(it, struct catalog_video, link);
        if (v->broadcast == broadcast && strcmp(v->channel->name, channel) == 0) {
            return v;
        }
    }
    return NULL;
}

static struct catalog_channel *add_channel(struct catalog *catalog, const char *name,
                                           uint32_t partition)
{
    struct catalog_channel *c = catalog_channel(catalog, name);
    if (c != NULL) {
        return c;
    }
    c = calloc(1, sizeof(*c));
    if (c != NULL) {
        text_copy(c->name, sizeof(c->name), name);
        c->partition = partition;
        map_add(&catalog->channels, &c->link, map_hash_text(c->name));
    }
    return c;
}

struct catalog_video *catalog_add(struct catalog *catalog, const char *channel, uint32_t partition,
                                  uint64_t broadcast)
{
    struct catalog_video *v = catalog_video(catalog, channel, broadcast);
    if (v != NULL) {
        return v;
    }
    v = calloc(1, sizeof(*v));
    struct catalog_channel *c = v != NULL ? add_channel(catalog, channel, partition) : NULL;
    if (c == NULL) {
        free(v);
        return NULL;
    }
    c->n_videos++;
    v->channel = c;
    v->broadcast = broadcast;
    list_init(&v->in_partition);
    list_init(&v->in_queue);
    map_add(&catalog->videos, &v->link, hash_of(broadcast));
    return v;
}

void catalog_set_lagging(struct catalog_video *video, bool is_lagging)
{
    video->channel->n_lagging -= video->is_lagging;
    video->channel->n_lagging += is_lagging;
    video->is_lagging = is_lagging;
}

void catalog_remove(struct catalog *catalog, struct catalog_video *video)
{
    struct catalog_channel *c = video->channel;
    catalog_set_lagging(video, false);
    list_remove(&video->in_partition);
    list_remove(&video->in_queue);
    map_remove(&catalog->videos, &video->link);
    free(video);
    if (--c->n_videos == 0) {
        map_remove(&catalog->channels, &c->link);
        free(c);
    }
}

void catalog_clear(struct catalog *catalog)
{
    MAP_FOREACH(it, &catalog->videos)
    {
        catalog_remove(catalog, container_of(it, struct catalog_video, link));
    }
}
