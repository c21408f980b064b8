#include "nodes/broker/transactions/pending.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/broker/groups/view.h"
#include "proto/groups.pb-c.h"

#define NUMBER_MAX 24 /* a producer id as text */

/* --- Queries --- */

struct pending_offset *pending_find(const struct group_view *v, const char *key,
                                    int64_t producer_id)
{
    MAP_FIND(it, &v->pending.by_key, map_hash_text(key))
    {
        struct pending_offset *p = container_of(it, struct pending_offset, link);
        if ((producer_id == -1 || p->body->producer_id == producer_id) &&
            strcmp(p->key, key) == 0) {
            return p;
        }
    }
    return NULL;
}

struct pending_set *pending_of_group(const struct group_view *v, const char *group)
{
    return MAP_GET(&v->pending.groups, group, struct pending_set, name);
}

struct pending_set *pending_of_producer(const struct group_view *v, int64_t producer_id)
{
    char name[NUMBER_MAX];
    (void)snprintf(name, sizeof(name), "%lld", (long long)producer_id);
    return MAP_GET(&v->pending.producers, name, struct pending_set, name);
}

bool pending_is_superseded(struct group_view *v, const struct pending_offset *p)
{
    const Weir__GroupOffset *m = p->body->offset;
    const struct view_offset *o =
        view_group_offset(group_view_find(v, m->group), m->topic, m->partition);
    return o != NULL && o->position > p->position;
}

/* --- Folding --- */

/* NULL: no memory. */
static struct pending_set *set_join(struct map *sets, const char *name, struct list *link)
{
    struct pending_set *set = MAP_GET(sets, name, struct pending_set, name);
    if (set == NULL) {
        set = malloc(sizeof(*set) + strlen(name) + 1);
        if (set == NULL) {
            return NULL;
        }
        memcpy(set->name, name, strlen(name) + 1);
        list_init(&set->offsets);
        map_add(sets, &set->link, map_hash_text(name));
    }
    list_push_back(&set->offsets, link);
    return set;
}

static void set_leave(struct map *sets, struct pending_set *set, struct list *link)
{
    if (set == NULL) {
        return;
    }
    list_remove(link);
    if (list_empty(&set->offsets)) {
        map_remove(sets, &set->link);
        free(set);
    }
}

static void pending_free(struct group_view *v, struct pending_offset *p)
{
    if (p == NULL) {
        return;
    }
    set_leave(&v->pending.groups, p->group, &p->of_group);
    set_leave(&v->pending.producers, p->producer, &p->of_producer);
    if (p->record != NULL) {
        v->users[group_user_stored(p->body->offset->user)].bytes -= p->bytes;
        v->bytes -= p->bytes;
        map_remove(&v->pending.by_key, &p->link);
        weir__groups_record__free_unpacked(p->record, NULL);
    }
    free(p);
}

void view_pending_close(struct group_view *v)
{
    MAP_FOREACH(it, &v->pending.by_key)
    {
        pending_free(v, container_of(it, struct pending_offset, link));
    }
    assert(v->pending.groups.n == 0 && v->pending.producers.n == 0);
}

int view_pending_put(struct group_view *v, Weir__GroupsRecord *m, const struct batch_record *r)
{
    const Weir__GroupOffset *o = m->pending->offset;
    char key[GROUP_KEY_MAX], producer[NUMBER_MAX];
    size_t n = group_offset_key(key, o->group, o->topic, o->partition);
    struct pending_offset *p = calloc(1, sizeof(*p) + n + 1);
    if (p == NULL) {
        return WEIR_ENOMEM;
    }
    (void)snprintf(producer, sizeof(producer), "%lld", (long long)m->pending->producer_id);
    p->group = set_join(&v->pending.groups, o->group, &p->of_group);
    p->producer = set_join(&v->pending.producers, producer, &p->of_producer);
    if (p->group == NULL || p->producer == NULL) {
        pending_free(v, p);
        return WEIR_ENOMEM;
    }
    pending_free(v, pending_find(v, key, m->pending->producer_id));
    memcpy(p->key, key, n + 1);
    p->record = m;
    p->body = m->pending;
    p->position = r->offset.v + 1;
    p->bytes = sizeof(*p) + n + sizeof(*m) + sizeof(*p->body) + sizeof(*o) + (size_t)r->value_len;
    map_add(&v->pending.by_key, &p->link, map_hash_text(key));
    v->users[group_user_stored(o->user)].bytes += p->bytes;
    v->bytes += p->bytes;
    return 0;
}

void view_pending_remove(struct group_view *v, const char *key)
{
    char *end = NULL;
    int64_t producer_id = strtoll(key, &end, 10);
    if (*end == '/' && producer_id >= 0) {
        pending_free(v, pending_find(v, end + 1, producer_id));
    }
}

/* --- Writing --- */

static int put_pending(struct batch_builder *b, int64_t now_ms, const struct batch_record *commit,
                       Weir__PendingOffset body)
{
    char key[GROUP_KEY_MAX];
    Weir__GroupsRecord m = WEIR__GROUPS_RECORD__INIT, *plain = NULL;
    int rv = group_record_unpack(commit->value, (size_t)commit->value_len, &plain);
    if (rv != 0) {
        return rv;
    }
    body.offset = plain->offset;
    m.body_case = WEIR__GROUPS_RECORD__BODY_PENDING;
    m.pending = &body;
    (void)snprintf(key, sizeof(key), PENDING_KEY "%lld/%.*s", (long long)body.producer_id,
                   (int)commit->key_len, (const char *)commit->key);
    rv = group_put_record(b, now_ms, key, &m);
    weir__groups_record__free_unpacked(plain, NULL);
    return rv;
}

int pending_put_all(struct batch_builder *b, int64_t now_ms, const struct bytes *commits,
                    int64_t producer_id, uint64_t serial)
{
    Weir__PendingOffset body = WEIR__PENDING_OFFSET__INIT;
    struct batch_iter it;
    struct batch_record r;
    body.producer_id = producer_id;
    body.serial = serial;
    int rv = batch_iter_init(&it, commits->data, commits->len, NULL);
    while (rv == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        rv = r.value != NULL ? put_pending(b, now_ms, &r, body) : 0;
    }
    return rv;
}

int pending_put_commit(struct batch_builder *b, int64_t now_ms, const struct pending_offset *p)
{
    Weir__GroupsRecord m = WEIR__GROUPS_RECORD__INIT;
    Weir__GroupOffset body = *p->body->offset;
    body.position = p->position;
    m.body_case = WEIR__GROUPS_RECORD__BODY_OFFSET;
    m.offset = &body;
    return group_put_record(b, now_ms, p->key, &m);
}

void pending_put_tombstone(struct batch_builder *b, int64_t now_ms, const struct pending_offset *p)
{
    char key[GROUP_KEY_MAX];
    size_t n = str_print(key, sizeof(key), PENDING_KEY "%s/%s", p->producer->name, p->key);
    batch_add(b, now_ms, key, n, NULL, 0);
}

/* A marker in flight may be committing it. */
static void drop(struct batch_builder *b, int64_t now_ms, const struct pending_offset *p)
{
    pending_put_tombstone(b, now_ms, p);
    batch_add(b, now_ms, p->key, strlen(p->key), NULL, 0);
}

void pending_drop_group(struct batch_builder *b, int64_t now_ms, const struct group_view *v,
                        const char *group)
{
    struct pending_set *set = pending_of_group(v, group);
    if (set == NULL) {
        return;
    }
    LIST_FOREACH(it, &set->offsets)
    {
        drop(b, now_ms, list_entry(it, struct pending_offset, of_group));
    }
}

void pending_drop_offset(struct batch_builder *b, int64_t now_ms, const struct group_view *v,
                         const char *group, const char *topic, uint32_t partition)
{
    char key[GROUP_KEY_MAX];
    if (strlen(topic) >= TOPIC_NAME_MAX) {
        return;
    }
    (void)group_offset_key(key, group, topic, partition);
    MAP_FIND(it, &v->pending.by_key, map_hash_text(key))
    {
        const struct pending_offset *p = container_of(it, struct pending_offset, link);
        if (strcmp(p->key, key) == 0) {
            drop(b, now_ms, p);
        }
    }
}
