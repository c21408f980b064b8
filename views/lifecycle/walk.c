/* Lists all objects that the view names in the segment store, in pages. */
#include "views/lifecycle/walk.h"

#include <assert.h>
#include <string.h>

#include "views/recording/priv.h"

static const char kinds[] = {'b', 'd', 'h', 'p', 's', 'P'};
enum { KIND_OF_SEGMENTS = 4 };

struct page {
    struct fold_txn *txn;
    struct lifecycle_selection selection;
    const char *only_channel; /* with only_broadcast: for the bucket; NULL: for the disks */
    uint64_t only_broadcast;
    bool anywhere; /* with only_channel: its objects on the disks and in the bucket */
    char channel[NAME_LEN_MAX + 1]; /* of `recording`, the last one read; "": none */
    struct recording recording;
    struct lifecycle_place *place;
    unsigned left;
    lifecycle_stored_cb cb;
    void *data;
};

static int visit_segment(const struct page *p, const uint8_t *key, size_t key_len,
                         const uint8_t *value, size_t len)
{
    struct lifecycle_segment *s = NULL;
    int rc = lifecycle_decode_segment(load_be64(key + key_len - 8), value, len, &s);
    rc = rc == 0 ? recording_apply(&p->recording, key[key_len - 9], s) : rc;
    if (rc == 0 && !s->removed) {
        rc = p->cb(p->data, &(struct lifecycle_stored){.segment = s});
    }
    lifecycle_segment_free(s);
    return rc;
}

static int visit_object(const struct page *p, char kind, const uint8_t *value, size_t len)
{
    const struct lifecycle_thumbnail *newest = &p->recording.broadcast.thumbnail;
    struct lifecycle_thumbnail t = *newest;
    struct lifecycle_stored stored = {.object = &t.object};
    int rc = kind == 'b'   ? 0
             : kind == 'p' ? recording_decode_picture(value, len, &t, &stored.optional)
                           : lifecycle_decode_object(value, len, &t.object);
    if (p->recording.moved && kind != 'h') {
        t.object.n_nodes = 0;
    }
    bool skipped = t.object.size == 0 || (kind == 'p' && t.msn == newest->msn) ||
                   (stored.optional && p->only_channel == NULL && !p->selection.with_optional);
    return rc != 0 || skipped ? rc : p->cb(p->data, &stored);
}

/* 1: this key's objects count. While a long broadcast is deleted, some of its keys remain. */
static int counts(struct page *p, const uint8_t *key, size_t key_len)
{
    struct recording *r = &p->recording;
    size_t n = strnlen((const char *)key + 1, key_len - 1);
    if (n > NAME_LEN_MAX || n + 10 > key_len) {
        return WEIR_ECORRUPT;
    }
    uint64_t id = load_be64(key + n + 2);
    if (memcmp(p->channel, key + 1, n + 1) != 0 || r->id != id) {
        memcpy(p->channel, key + 1, n + 1);
        int rc = recording_load(p->txn, p->channel, id, r);
        if (rc != 0 && rc != WEIR_ENOTFOUND) {
            return rc;
        }
    }
    if (p->selection.wants != NULL && !p->selection.wants(p->data, p->channel)) {
        return 0;
    }
    if (key[0] == 'P') { /* no backup has the pieces of an upload */
        return p->only_channel == NULL;
    }
    if (key[0] == 'h') {
        return p->only_channel == NULL || p->anywhere;
    }
    return (!r->moved || p->anywhere) && (!r->deleted || r->n_clips > 0);
}

/* 1: the page is full; 2: go on behind this broadcast. */
static int visit(void *data, const struct stored_key *kv)
{
    struct page *p = data;
    struct lifecycle_place *place = p->place;
    if (kv->key_len == place->key_len && memcmp(kv->key, place->key, kv->key_len) == 0) {
        return 0; /* the last page ended here */
    }
    if (p->left == 0) {
        return 1;
    }
    assert(kv->key_len <= sizeof(place->key));
    int counted = counts(p, kv->key, kv->key_len);
    int rc = counted != 1        ? counted
             : kv->key[0] == 's' ? visit_segment(p, kv->key, kv->key_len, kv->value, kv->value_len)
                                 : visit_object(p, (char)kv->key[0], kv->value, kv->value_len);
    if (rc != 0) {
        return rc;
    }
    p->left--;
    memset(place->key, 0xff, sizeof(place->key));
    memcpy(place->key, kv->key, counted ? kv->key_len : strlen(p->channel) + 10);
    place->key_len = (unsigned)(counted ? kv->key_len : sizeof(place->key));
    return counted ? 0 : 2;
}

/* The rest of the place's partition. */
static int walk_partition(struct views *views, struct page *p)
{
    struct lifecycle_place *place = p->place;
    int rc = views_read_begin(views, VIEW_LIFECYCLE, place->partition, &p->txn);
    if (rc != 0) {
        return rc;
    }
    p->channel[0] = '\0';
    while ((rc == 0 || rc == 2) && place->kind < sizeof(kinds)) {
        const struct lifecycle_place from = *place;
        struct view_key k;
        view_key_init(&k, kinds[from.kind]);
        if (p->only_channel != NULL) {
            k = lifecycle_key_broadcast(kinds[from.kind], p->only_channel, p->only_broadcast);
        }
        rc = from.key_len == 0
                 ? fold_scan(p->txn, k.data, k.len, false, visit, p)
                 : fold_scan_from(p->txn, k.data, k.len, from.key, from.key_len, false, visit, p);
        if (rc == 0) {
            place->key_len = 0;
            place->kind++;
        }
    }
    views_read_end(p->txn);
    return rc;
}

struct lifecycle_place lifecycle_place_from(uint32_t partition, char letter)
{
    return (struct lifecycle_place){.partition = partition,
                                    .kind = KIND_OF_SEGMENTS,
                                    .key_len = 2,
                                    .key = {(uint8_t)kinds[KIND_OF_SEGMENTS], (uint8_t)letter}};
}

int lifecycle_walk(struct views *views, struct lifecycle_place *place, unsigned max,
                   lifecycle_stored_cb cb, void *data)
{
    struct page p = {.place = place, .left = max, .cb = cb, .data = data};
    static_assert(sizeof(place->key) >= LIFECYCLE_KEY_MAX, "a whole key");
    while (place->partition < views_partitions(views, VIEW_LIFECYCLE)) {
        int rc = walk_partition(views, &p);
        if (rc != 0) {
            return rc;
        }
        place->kind = 0;
        place->partition++;
    }
    return 0;
}

int lifecycle_walk_selected(struct views *views, const struct lifecycle_selection *selection,
                            struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                            void *data)
{
    struct page p = {.selection = *selection, .place = place, .left = max, .cb = cb, .data = data};
    return walk_partition(views, &p);
}

int lifecycle_walk_one(struct views *views, const char *channel, uint64_t broadcast,
                       struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                       void *data)
{
    struct page p = {.only_channel = channel,
                     .only_broadcast = broadcast,
                     .place = place,
                     .left = max,
                     .cb = cb,
                     .data = data};
    place->partition = views_partition(views, VIEW_LIFECYCLE, channel);
    return walk_partition(views, &p);
}

int lifecycle_walk_whole(struct views *views, const char *channel, uint64_t broadcast,
                         struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                         void *data)
{
    struct page p = {.only_channel = channel,
                     .only_broadcast = broadcast,
                     .anywhere = true,
                     .place = place,
                     .left = max,
                     .cb = cb,
                     .data = data};
    place->partition = views_partition(views, VIEW_LIFECYCLE, channel);
    return walk_partition(views, &p);
}
