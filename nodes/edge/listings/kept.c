#include "nodes/edge/listings/kept.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/memory.h"

#define RESPONSES_MAX      512
#define RESPONSE_BYTES_MAX 262144
#define VIDEOS_BYTES_MAX   (128U << 20)
#define SEGMENTS_BYTES_MAX (64U << 20)
#define POSTERS_MAX        4096
#define POSTERS_BYTES_MAX  (32U << 20)

struct entry {
    struct lru_entry cached;
    struct http_body *body;
    char state[EDGE_STATE_MAX];
    char name[];
};

static void release(struct lru *lru, void *element)
{
    struct entry *e = element;
    (void)lru;
    http_body_unref(e->body);
    free(e);
}

LRU_KIND(responses, "rendered_responses", .release = release);
LRU_KIND(videos, "converted_clips", .release = release);
LRU_KIND(posters, "posters", .release = release);
LRU_KIND(segments, "repacked_segments", .release = release);

void edge_kept_init(struct lru *kept)
{
    lru_init(kept, &responses, RESPONSES_MAX, LRU_UNLIMITED);
}

void edge_kept_init_videos(struct lru *kept)
{
    lru_init(kept, &videos, LRU_UNLIMITED, memory_fit(VIDEOS_BYTES_MAX));
}

void edge_kept_init_posters(struct lru *kept)
{
    lru_init(kept, &posters, POSTERS_MAX, memory_fit(POSTERS_BYTES_MAX));
}

void edge_kept_init_segments(struct lru *kept)
{
    lru_init(kept, &segments, LRU_UNLIMITED, memory_fit(SEGMENTS_BYTES_MAX));
}

struct http_body *edge_kept_find(struct lru *kept, const char *name, const char *state)
{
    const struct entry *e = lru_get(kept, name);
    return e != NULL && strcmp(e->state, state) == 0 ? http_body_ref(e->body) : NULL;
}

void edge_kept_add(struct lru *kept, const char *name, const char *state, struct http_body *body)
{
    if (kept->kind == &responses && body->len > RESPONSE_BYTES_MAX) {
        return;
    }
    struct entry *old = lru_peek(kept, name);
    if (old != NULL) {
        lru_drop(kept, &old->cached);
    }
    size_t name_size = strlen(name) + 1;
    struct entry *e = calloc(1, sizeof(*e) + name_size);
    if (e == NULL) {
        return;
    }
    e->body = http_body_ref(body);
    (void)snprintf(e->state, sizeof(e->state), "%s", state);
    memcpy(e->name, name, name_size);
    lru_add(kept, &e->cached, e->name, body->len);
}
