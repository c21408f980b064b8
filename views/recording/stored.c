/* Every broadcast with media has init segments, so the walk follows their keys. */
#include "views/recording/stored.h"

#include <string.h>

#include "views/recording/priv.h"

enum { PAGE_FULL = 1, NEXT_BROADCAST };

struct stored_page {
    struct fold_txn *txn;
    struct lifecycle_place *place;
    unsigned left;
    recording_stored_cb cb;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    struct stored_page *p = data;
    struct recording r;
    char channel[NAME_LEN_MAX + 1];
    size_t n = strnlen((const char *)kv->key + 1, kv->key_len - 1);
    if (p->left == 0) {
        return PAGE_FULL;
    }
    if (n > NAME_LEN_MAX || n + 10 > kv->key_len) {
        return WEIR_ECORRUPT;
    }
    memcpy(channel, kv->key + 1, n + 1);
    p->left--;
    memset(p->place->key, 0xff, sizeof(p->place->key));
    memcpy(p->place->key, kv->key, n + 10);
    p->place->key_len = sizeof(p->place->key);
    int rc = recording_load(p->txn, channel, load_be64(kv->key + n + 2), &r);
    if (rc == 0) {
        rc = p->cb(p->data, &r);
    }
    return rc == 0 || rc == WEIR_ENOTFOUND ? NEXT_BROADCAST : rc;
}

static int walk_partition(struct views *views, const struct view_key *prefix, struct stored_page *p)
{
    int rc = views_read_begin(views, VIEW_LIFECYCLE, p->place->partition, &p->txn);
    if (rc != 0) {
        return rc;
    }
    do {
        const struct lifecycle_place from = *p->place;
        if (from.key_len == 0) {
            rc = fold_scan(p->txn, prefix->data, prefix->len, false, visit, p);
        } else {
            rc = fold_scan_from(p->txn, prefix->data, prefix->len, from.key, from.key_len, false,
                                visit, p);
        }
    } while (rc == NEXT_BROADCAST);
    views_read_end(p->txn);
    return rc;
}

int recordings_stored(struct views *views, const char *channel, struct lifecycle_place *place,
                      unsigned max, recording_stored_cb cb, void *data)
{
    struct stored_page p = {.place = place, .left = max, .cb = cb, .data = data};
    struct view_key prefix;
    if (channel != NULL) {
        view_key_begin(&prefix, 'd', channel);
        place->partition = views_partition(views, VIEW_LIFECYCLE, channel);
        return walk_partition(views, &prefix, &p);
    }
    view_key_init(&prefix, 'd');
    while (place->partition < views_partitions(views, VIEW_LIFECYCLE)) {
        int rc = walk_partition(views, &prefix, &p);
        if (rc != 0) {
            return rc;
        }
        *place = (struct lifecycle_place){.partition = place->partition + 1};
    }
    return 0;
}

int recordings_stored_in(struct views *views, struct lifecycle_place *place, unsigned max,
                         recording_stored_cb cb, void *data)
{
    struct stored_page p = {.place = place, .left = max, .cb = cb, .data = data};
    struct view_key prefix;
    view_key_init(&prefix, 'd');
    return walk_partition(views, &prefix, &p);
}

/* --- Clips --- */

struct clip_page {
    struct lifecycle_place *place;
    unsigned left;
    clip_stored_cb cb;
    void *data;
};

/* A full page leaves the place at the first clip of the next one. */
static int visit_clip(void *data, const struct stored_key *kv)
{
    struct clip_page *p = data;
    size_t n = strnlen((const char *)kv->key + 1, kv->key_len - 1);
    if (n > NAME_LEN_MAX || n + 10 != kv->key_len) {
        return WEIR_ECORRUPT;
    }
    if (p->left == 0) {
        memcpy(p->place->key, kv->key, kv->key_len);
        p->place->key_len = (unsigned)kv->key_len;
        return PAGE_FULL;
    }
    p->left--;
    return p->cb(p->data, (const char *)kv->key + 1, load_be64(kv->key + n + 2));
}

int clips_stored_in(struct views *views, struct lifecycle_place *place, unsigned max,
                    clip_stored_cb cb, void *data)
{
    struct clip_page p = {.place = place, .left = max, .cb = cb, .data = data};
    struct view_key from = view_key_of('k', "", 0);
    if (place->key_len > 0) {
        from = view_key_of((char)place->key[0], place->key + 1, place->key_len - 1);
    }
    return views_scan(views, VIEW_LIFECYCLE, place->partition, &from, 1, false, visit_clip, &p);
}
