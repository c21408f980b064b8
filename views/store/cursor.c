/* Cursors: RocksDB's keys, with the changes of both buffers on top. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "views/overlay.h"
#include "views/store/priv.h"

#define BULK_READAHEAD (256U << 10)
#define LAYERS         2

struct layer {
    struct buffer *buffer; /* keeps the entries alive */
    struct buffer_entries entries;
    size_t at; /* not below entries.n: at an end */
};

struct view_cursor {
    rocksdb_iterator_t *it;
    rocksdb_readoptions_t *read;
    struct layer layers[LAYERS]; /* the older one first */
    bool reverse;
    const uint8_t *key; /* the current one; NULL: none */
    size_t key_len;
    const struct buffer_entry *entry; /* NULL: the current value is RocksDB's */
    bool is_stored;                   /* `it` is at the current key */
    size_t prefix_len;
    uint8_t prefix[VIEW_KEY_MAX];
    uint8_t end[VIEW_KEY_MAX]; /* first key after the prefix */
};

struct cursor_options {
    bool is_bulk;
    uint64_t skipped_max; /* 0: no limit */
};

static int layer_open(struct layer *l, struct buffer *b, const struct view_cursor *c)
{
    if (b == NULL || !view_store_is_buffered(c->prefix, c->prefix_len)) {
        return 0;
    }
    int rc = buffer_collect(b, c->prefix, c->prefix_len, &l->entries);
    l->buffer = l->entries.n > 0 ? buffer_ref(b) : NULL;
    return rc;
}

static struct view_cursor *cursor_new(struct view_store *s, const void *prefix, size_t prefix_len,
                                      struct cursor_options options)
{
    assert(prefix_len <= VIEW_KEY_MAX);
    struct view_cursor *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return NULL;
    }
    c->prefix_len = prefix_len;
    if (prefix_len > 0) {
        memcpy(c->prefix, prefix, prefix_len);
    }
    c->read = rocksdb_readoptions_create();
    size_t n = 0;
    if (store_prefix_end(c->prefix, prefix_len, c->end, &n)) {
        rocksdb_readoptions_set_iterate_upper_bound(c->read, (const char *)c->end, n);
    }
    rocksdb_readoptions_set_max_skippable_internal_keys(c->read, options.skipped_max);
    if (options.is_bulk) {
        rocksdb_readoptions_set_fill_cache(c->read, 0);
        rocksdb_readoptions_set_readahead_size(c->read, BULK_READAHEAD);
    }
    /* RocksDB may have any part of the writer's buffer, whose layer hides all of them. */
    c->it = rocksdb_create_iterator(s->db, c->read);
    if (layer_open(&c->layers[0], s->writer.buffer, c) != 0 ||
        layer_open(&c->layers[1], s->buffer, c) != 0) {
        view_cursor_free(c);
        return NULL;
    }
    return c;
}

struct view_cursor *view_cursor_new(struct view_store *s, const void *prefix, size_t prefix_len)
{
    return cursor_new(s, prefix, prefix_len, (struct cursor_options){0});
}

struct view_cursor *view_cursor_new_bulk(struct view_store *s, const void *prefix,
                                         size_t prefix_len)
{
    return cursor_new(s, prefix, prefix_len, (struct cursor_options){.is_bulk = true});
}

struct view_cursor *store_cursor_new_bounded(struct view_store *s, const void *prefix,
                                             size_t prefix_len, uint64_t skipped_max)
{
    return cursor_new(s, prefix, prefix_len, (struct cursor_options){.skipped_max = skipped_max});
}

void view_cursor_free(struct view_cursor *c)
{
    if (c == NULL) {
        return;
    }
    for (struct layer *l = c->layers; l < c->layers + LAYERS; l++) {
        free((void *)l->entries.at);
        buffer_unref(l->buffer);
    }
    rocksdb_iter_destroy(c->it);
    rocksdb_readoptions_destroy(c->read);
    free(c);
}

static const struct buffer_entry *layer_entry(const struct layer *l)
{
    return l->at < l->entries.n ? l->entries.at[l->at] : NULL;
}

/* Negative: the entry comes before the current key, in the cursor's direction. */
static int entry_order(const struct view_cursor *c, const struct buffer_entry *e)
{
    if (c->key == NULL) {
        return -1;
    }
    int order = key_compare(e->bytes, e->key_len, c->key, c->key_len);
    return c->reverse ? -order : order;
}

/* Finds the next key of all sources, and its newest change. */
static void choose_key(struct view_cursor *c)
{
    c->entry = NULL;
    c->is_stored = rocksdb_iter_valid(c->it);
    c->key = c->is_stored ? (const uint8_t *)rocksdb_iter_key(c->it, &c->key_len) : NULL;
    for (const struct layer *l = c->layers; l < c->layers + LAYERS; l++) {
        const struct buffer_entry *e = layer_entry(l);
        int order = e != NULL ? entry_order(c, e) : 1;
        if (order <= 0) {
            c->is_stored = c->is_stored && order == 0;
            c->entry = e;
            c->key = e->bytes;
            c->key_len = e->key_len;
        }
    }
}

/* Moves all sources that are at the current key. */
static void pass_key(struct view_cursor *c)
{
    for (struct layer *l = c->layers; c->entry != NULL && l < c->layers + LAYERS; l++) {
        const struct buffer_entry *e = layer_entry(l);
        if (e != NULL && (e == c->entry || entry_order(c, e) == 0)) {
            l->at = c->reverse ? l->at - 1 : l->at + 1;
        }
    }
    if (c->is_stored && c->reverse) {
        rocksdb_iter_prev(c->it);
    } else if (c->is_stored) {
        rocksdb_iter_next(c->it);
    }
}

static void find_value(struct view_cursor *c)
{
    choose_key(c);
    while (c->entry != NULL && c->entry->is_deletion) {
        pass_key(c);
        choose_key(c);
    }
    if (c->entry != NULL && !rocksdb_iter_valid(c->it) && view_cursor_error(c, NULL) != 0) {
        c->key = NULL; /* stored keys before it may be missing */
    }
}

void view_cursor_seek(struct view_cursor *c, const void *key, size_t key_len, bool reverse)
{
    for (struct layer *l = c->layers; l < c->layers + LAYERS; l++) {
        l->at = buffer_entries_below(&l->entries, key, key_len, reverse) - reverse;
    }
    if (reverse) {
        rocksdb_iter_seek_for_prev(c->it, key, key_len);
    } else {
        rocksdb_iter_seek(c->it, key, key_len);
    }
    c->reverse = reverse;
    find_value(c);
}

void view_cursor_last(struct view_cursor *c)
{
    for (struct layer *l = c->layers; l < c->layers + LAYERS; l++) {
        l->at = l->entries.n - 1;
    }
    rocksdb_iter_seek_to_last(c->it); /* of the keys below the upper bound */
    c->reverse = true;
    find_value(c);
}

void view_cursor_step(struct view_cursor *c, bool reverse)
{
    assert(reverse == c->reverse);
    pass_key(c);
    find_value(c);
}

bool view_cursor_valid(const struct view_cursor *c)
{
    return c->key != NULL && c->key_len >= c->prefix_len &&
           memcmp(c->key, c->prefix, c->prefix_len) == 0;
}

const uint8_t *view_cursor_key(const struct view_cursor *c, size_t *ret_len)
{
    *ret_len = c->key_len;
    return c->key;
}

const uint8_t *view_cursor_value(const struct view_cursor *c, size_t *ret_len)
{
    if (c->entry == NULL) {
        return (const uint8_t *)rocksdb_iter_value(c->it, ret_len);
    }
    *ret_len = c->entry->value_len;
    return c->entry->bytes + c->entry->key_len;
}

int view_cursor_error(const struct view_cursor *c, struct error *err)
{
    char *text = NULL;
    rocksdb_iter_get_error(c->it, &text);
    return text == NULL ? 0 : store_error(err, "walk", text);
}
