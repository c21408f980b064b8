#include "store/cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits/lru.h"
#include "net/http/in_place.h"
#include "store/store.h"

/* Cost of a chunk besides its bytes, so that many small ones are bounded too. */
#define CHUNK_OVERHEAD 256

struct object {
    struct map_link link;
    struct store_cache *cache;
    struct list chunks; /* by position, without overlap */
    char name[STORE_OBJECT_NAME_MAX + 1];
};

struct chunk {
    struct lru_entry cached;
    struct list link;   /* in the object */
    struct list unread; /* in the cache, from its offer until it is read */
    uint64_t offered_ns;
    uint64_t live_until_ns; /* 0: not live */
    struct object *object;
    uint64_t position;
    struct http_body *body;
};

struct store_cache {
    struct map objects;
    struct lru live;    /* never touched, so the oldest is first */
    struct lru used;    /* gets the bytes that `live` leaves */
    struct list unread; /* oldest first */
};

static uint64_t chunk_end(const struct chunk *k)
{
    return k->position + k->body->len;
}

static void chunk_release(struct lru *lru, void *element)
{
    struct chunk *k = element;
    struct object *o = k->object;
    (void)lru;
    list_remove(&k->link);
    list_remove(&k->unread);
    http_body_unref(k->body);
    free(k);
    if (list_empty(&o->chunks)) {
        map_remove(&o->cache->objects, &o->link);
        free(o);
    }
}

LRU_KIND(live_media, "live_media", .release = chunk_release);
LRU_KIND(other_media, "media", .release = chunk_release);

static struct lru *lru_of(struct store_cache *c, const struct chunk *k)
{
    return k->live_until_ns != 0 ? &c->live : &c->used;
}

static void chunk_free(struct store_cache *c, struct chunk *k)
{
    lru_drop(lru_of(c, k), &k->cached);
}

int store_cache_new(uint64_t bytes_max, struct store_cache **ret_cache)
{
    struct store_cache *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    lru_init(&c->live, &live_media, LRU_UNLIMITED, bytes_max);
    lru_init(&c->used, &other_media, LRU_UNLIMITED, bytes_max);
    list_init(&c->unread);
    *ret_cache = c;
    return 0;
}

void store_cache_free(struct store_cache *c)
{
    if (c == NULL) {
        return;
    }
    lru_clear(&c->used);
    lru_clear(&c->live);
    free(c);
}

static struct object *object_find(struct store_cache *c, const char *name)
{
    return MAP_GET(&c->objects, name, struct object, name);
}

static struct object *object_make(struct store_cache *c, const char *name)
{
    size_t n = strlen(name);
    struct object *o = n <= STORE_OBJECT_NAME_MAX ? malloc(sizeof(*o)) : NULL;
    if (o == NULL) {
        return NULL;
    }
    memcpy(o->name, name, n + 1);
    o->cache = c;
    list_init(&o->chunks);
    map_add(&c->objects, &o->link, map_hash_text(name));
    return o;
}

/* Call it after inserting `k`, so that the object isn't freed with its last chunk. */
static void drop_overlapped(struct store_cache *c, struct object *o, const struct chunk *k)
{
    LIST_FOREACH_SAFE(it, next, &o->chunks)
    {
        struct chunk *old = list_entry(it, struct chunk, link);
        if (old != k && old->position < chunk_end(k) && k->position < chunk_end(old)) {
            chunk_free(c, old);
        }
    }
}

static void insert(struct store_cache *c, struct object *o, struct chunk *k)
{
    struct list *at = &o->chunks;
    LIST_FOREACH(it, &o->chunks)
    {
        if (list_entry(it, struct chunk, link)->position > k->position) {
            at = it;
            break;
        }
    }
    list_push_back(at, &k->link); /* before `at` */
    lru_insert(lru_of(c, k), &k->cached, NULL, k->body->len + CHUNK_OVERHEAD);
    drop_overlapped(c, o, k);
}

/* NULL: not kept. */
static struct chunk *chunk_add(struct store_cache *c, const char *name, uint64_t position,
                               struct http_body *body, uint64_t live_until_ns)
{
    if (body->len == 0 || body->len + CHUNK_OVERHEAD > c->live.bytes_max) {
        return NULL;
    }
    struct chunk *k = malloc(sizeof(*k));
    struct object *o = object_find(c, name);
    o = o != NULL || k == NULL ? o : object_make(c, name);
    if (k == NULL || o == NULL) {
        free(k);
        return NULL;
    }
    *k = (struct chunk){.object = o, .position = position, .body = http_body_ref(body)};
    k->live_until_ns = live_until_ns;
    list_init(&k->unread);
    insert(c, o, k);
    lru_trim(&c->live, &k->cached);
    c->used.bytes_max = c->live.bytes_max - c->live.bytes;
    if (k->cached.bytes > lru_of(c, k)->bytes_max) {
        chunk_free(c, k);
        return NULL;
    }
    lru_trim(&c->used, &k->cached);
    return k;
}

void store_cache_put(struct store_cache *c, const char *name, uint64_t position,
                     struct http_body *body)
{
    (void)chunk_add(c, name, position, body, 0);
}

void store_cache_age(struct store_cache *c, uint64_t now_ns)
{
    LIST_FOREACH_SAFE(it, next, &c->live.by_use)
    {
        struct chunk *k = list_entry(it, struct chunk, cached.use);
        if (now_ns < k->live_until_ns) {
            break;
        }
        k->live_until_ns = 0;
        lru_remove(&c->live, &k->cached);
        lru_insert(&c->used, &k->cached, NULL, k->cached.bytes);
    }
}

void store_cache_put_live(struct store_cache *c, const char *name, uint64_t position,
                          struct http_body *body, uint64_t now_ns)
{
    store_cache_age(c, now_ns);
    (void)chunk_add(c, name, position, body, now_ns + STORE_CACHE_LIVE_NS);
}

static void offer(struct store_cache *c, const char *name, uint64_t position,
                  struct http_body *body, uint64_t now_ns, uint64_t live_until_ns)
{
    store_cache_age(c, now_ns);
    LIST_FOREACH_SAFE(it, next, &c->unread)
    {
        struct chunk *old = list_entry(it, struct chunk, unread);
        if (now_ns - old->offered_ns < STORE_CACHE_UNREAD_NS) {
            break;
        }
        chunk_free(c, old);
    }
    struct chunk *k = chunk_add(c, name, position, body, live_until_ns);
    if (k != NULL) {
        k->offered_ns = now_ns;
        list_push_back(&c->unread, &k->unread);
    }
}

void store_cache_offer(struct store_cache *c, const char *name, uint64_t position,
                       struct http_body *body, uint64_t now_ns)
{
    offer(c, name, position, body, now_ns, 0);
}

void store_cache_offer_live(struct store_cache *c, const char *name, uint64_t position,
                            struct http_body *body, uint64_t now_ns)
{
    offer(c, name, position, body, now_ns, now_ns + STORE_CACHE_LIVE_NS);
}

/* Copies the adjacent chunks first..last into one body. */
static struct http_body *join(struct chunk *first, struct chunk *last)
{
    size_t len = chunk_end(last) - first->position;
    uint8_t *data = malloc(len);
    if (data == NULL) {
        return NULL;
    }
    for (struct chunk *k = first;; k = list_entry(k->link.next, struct chunk, link)) {
        memcpy(data + (k->position - first->position), k->body->data, k->body->len);
        if (k == last) {
            return http_body_new(data, len);
        }
    }
}

static struct chunk *chunk_at(struct object *o, uint64_t position)
{
    LIST_FOREACH(it, &o->chunks)
    {
        struct chunk *k = list_entry(it, struct chunk, link);
        if (k->position <= position && position < chunk_end(k)) {
            return k;
        }
    }
    return NULL;
}

struct http_body *store_cache_get(struct store_cache *c, const char *name, uint64_t position,
                                  uint64_t size)
{
    struct object *o = object_find(c, name);
    struct chunk *first = o == NULL ? NULL : chunk_at(o, position);
    if (first == NULL || size == 0) {
        return NULL;
    }
    struct chunk *last = first;
    while (chunk_end(last) < position + size) {
        struct list *next = last->link.next;
        if (next == &o->chunks ||
            list_entry(next, struct chunk, link)->position != chunk_end(last)) {
            return NULL;
        }
        last = list_entry(next, struct chunk, link);
    }
    if (first == last) {
        list_remove(&first->unread);
        if (first->live_until_ns == 0) {
            lru_touch(&c->used, &first->cached);
        }
        return http_body_slice(first->body, position - first->position, size);
    }
    struct http_body *joined = join(first, last);
    if (joined == NULL) {
        return NULL;
    }
    uint64_t offset = position - first->position;
    (void)chunk_add(c, name, first->position, joined, last->live_until_ns); /* frees first..last */
    struct http_body *slice = http_body_slice(joined, offset, size);
    http_body_unref(joined);
    return slice;
}

void store_cache_forget(struct store_cache *c, const char *name)
{
    for (struct object *o; (o = object_find(c, name)) != NULL;) {
        chunk_free(c, list_entry(o->chunks.next, struct chunk, link));
    }
}

static void drop_from(struct store_cache *c, struct lru *chunks, const char *prefix)
{
    size_t n = strlen(prefix);
    LIST_FOREACH_SAFE(it, next, &chunks->by_use)
    {
        struct chunk *k = list_entry(it, struct chunk, cached.use);
        if (strncmp(k->object->name, prefix, n) == 0) {
            chunk_free(c, k);
        }
    }
}

void store_cache_drop(struct store_cache *c, const char *prefix)
{
    drop_from(c, &c->used, prefix);
    drop_from(c, &c->live, prefix);
}

uint64_t store_cache_bytes(const struct store_cache *c)
{
    return c->live.bytes + c->used.bytes;
}
