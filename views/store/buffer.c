#include "views/store/buffer.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/list.h"
#include "views/arena.h"
#include "views/overlay.h"

struct buffer_group {
    struct buffer_group *next;
    struct buffer_entries sorted;
    struct buffer_entry *unsorted; /* newer than `sorted`; the newest first */
    uint32_t n_unsorted;
    uint16_t len;
    uint8_t bytes[];
};

/* What an edit has overwritten. */
struct undo {
    struct undo *older;
    const struct buffer_entry *entry;
    uint32_t at, len;
    bool was_deletion;
    uint8_t bytes[];
};

struct buffer {
    atomic_uint references;
    pthread_mutex_t sorting; /* the writer and a cursor may need the same group */
    struct arena arena;
    struct key_table entries, groups;
    struct buffer_group *first_group;
    size_t n_staged;
    struct buffer_entry *staged, **staged_end;
    struct arena undo_arena;
    struct undo *newest_undo;
};

struct buffer *buffer_new(void)
{
    struct buffer *b = calloc(1, sizeof(*b));
    if (b == NULL || pthread_mutex_init(&b->sorting, NULL) != 0) {
        free(b);
        return NULL;
    }
    atomic_init(&b->references, 1);
    arena_init(&b->arena);
    arena_init(&b->undo_arena);
    b->staged_end = &b->staged;
    return b;
}

struct buffer *buffer_ref(struct buffer *b)
{
    if (b != NULL) {
        atomic_fetch_add(&b->references, 1);
    }
    return b;
}

void buffer_unref(struct buffer *b)
{
    if (b == NULL || atomic_fetch_sub(&b->references, 1) > 1) {
        return;
    }
    for (struct buffer_group *g = b->first_group; g != NULL; g = g->next) {
        free((void *)g->sorted.at);
    }
    key_table_close(&b->entries);
    key_table_close(&b->groups);
    arena_close(&b->arena);
    arena_close(&b->undo_arena);
    (void)pthread_mutex_destroy(&b->sorting);
    free(b);
}

size_t buffer_bytes(const struct buffer *b)
{
    return b->arena.used;
}

/* --- Changes --- */

static struct buffer_group *group_find(const struct buffer *b, const struct grouped_key *key)
{
    uint8_t *found = key_table_find(&b->groups, key->data, key->group_len, key->group_hash);
    return found != NULL ? container_of(found, struct buffer_group, bytes) : NULL;
}

static struct buffer_group *group_add(struct buffer *b, const struct grouped_key *key)
{
    struct buffer_group *g = arena_alloc(&b->arena, sizeof(*g) + key->group_len);
    if (g == NULL || key_table_reserve(&b->groups, 1) != 0) {
        return NULL;
    }
    *g = (struct buffer_group){.next = b->first_group, .len = (uint16_t)key->group_len};
    memcpy(g->bytes, key->data, key->group_len);
    (void)key_table_put(&b->groups, g->bytes, g->len, key->group_hash);
    b->first_group = g;
    return g;
}

struct buffer_entry *buffer_find(const struct buffer *b, const struct grouped_key *key)
{
    uint8_t *found = key_table_find(&b->entries, key->data, key->len, key->hash);
    return found != NULL ? container_of(found, struct buffer_entry, bytes) : NULL;
}

static struct buffer_entry *entry_stage(struct buffer *b, const struct grouped_key *key,
                                        const void *value, size_t len, size_t cap)
{
    struct buffer_group *g = group_find(b, key);
    if (g == NULL) {
        g = group_add(b, key);
    }
    struct buffer_entry *e = g != NULL ? arena_alloc(&b->arena, sizeof(*e) + key->len + cap) : NULL;
    if (e == NULL || key_table_reserve(&b->entries, b->n_staged + 1) != 0) {
        return NULL;
    }
    key_table_prefetch(&b->entries, key->hash);
    *e = (struct buffer_entry){.hash = key->hash,
                               .group = g,
                               .value_len = (uint32_t)len,
                               .value_cap = (uint32_t)cap,
                               .key_len = (uint16_t)key->len,
                               .is_deletion = value == NULL};
    memcpy(e->bytes, key->data, key->len);
    if (value != NULL) {
        memcpy(e->bytes + key->len, value, len);
    }
    b->n_staged++;
    *b->staged_end = e;
    b->staged_end = &e->next;
    return e;
}

int buffer_stage(struct buffer *b, const struct grouped_key *key, const void *value, size_t len)
{
    return entry_stage(b, key, value, len, len) != NULL ? 0 : WEIR_ENOMEM;
}

void buffer_discard(struct buffer *b)
{
    b->n_staged = 0;
    b->staged = NULL;
    b->staged_end = &b->staged;
}

void buffer_commit(struct buffer *b)
{
    for (struct buffer_entry *e = b->staged, *next = NULL; e != NULL; e = next) {
        uint8_t *old = key_table_put(&b->entries, e->bytes, e->key_len, e->hash);
        if (old != NULL) {
            container_of(old, struct buffer_entry, bytes)->is_replaced = true;
        }
        next = e->next;
        e->next = e->group->unsorted;
        e->group->unsorted = e;
        e->group->n_unsorted++;
    }
    buffer_discard(b);
}

/* --- Edits --- */

bool buffer_may_edit(const struct buffer *b, const struct buffer_entry *e, size_t len)
{
    return len <= e->value_cap && (!e->is_sorted || atomic_load(&b->references) == 1);
}

struct buffer_entry *buffer_make_space(struct buffer *b, const struct grouped_key *key,
                                       const void *value, size_t len, size_t cap)
{
    const struct buffer_entry *old = buffer_find(b, key);
    assert(b->staged == NULL && len <= cap);
    if (old != NULL && old->value_cap > cap) { /* an undo may need it */
        cap = old->value_cap;
    }
    struct buffer_entry *e = entry_stage(b, key, value, len, cap);
    buffer_commit(b);
    return e;
}

static void entry_write(struct buffer_entry *e, size_t at, const void *data, size_t len)
{
    assert(at + len <= e->value_cap);
    e->is_deletion = data == NULL;
    e->value_len = (uint32_t)(at + len);
    if (data != NULL) {
        memcpy(e->bytes + e->key_len + at, data, len);
    }
}

int buffer_edit(struct buffer *b, struct buffer_entry *e, size_t at, const void *data, size_t len)
{
    assert(at <= e->value_len);
    struct undo *u = arena_alloc(&b->undo_arena, sizeof(*u) + e->value_len - at);
    if (u == NULL) {
        return WEIR_ENOMEM;
    }
    *u = (struct undo){.older = b->newest_undo,
                       .entry = e,
                       .at = (uint32_t)at,
                       .len = e->value_len - (uint32_t)at,
                       .was_deletion = e->is_deletion};
    memcpy(u->bytes, e->bytes + e->key_len + at, u->len);
    b->newest_undo = u;
    e->is_edited = true;
    entry_write(e, at, data, len);
    return 0;
}

void buffer_keep_edits(struct buffer *b)
{
    b->newest_undo = NULL;
    arena_reset(&b->undo_arena);
}

bool buffer_undo_edits(struct buffer *b)
{
    bool has_edits = b->newest_undo != NULL;
    for (const struct undo *u = b->newest_undo; u != NULL; u = u->older) {
        /* The value may have moved to a larger entry. */
        const struct grouped_key key = grouped_key_of(u->entry->bytes, u->entry->key_len);
        entry_write(buffer_find(b, &key), u->at, u->was_deletion ? NULL : u->bytes, u->len);
    }
    buffer_keep_edits(b);
    return has_edits;
}

/* --- Order --- */

static int entries_reserve(struct buffer_entries *entries, size_t more)
{
    if (entries->n + more <= entries->cap) {
        return 0;
    }
    size_t cap = MAX(entries->n + more, 2 * entries->cap);
    void *at = realloc((void *)entries->at, cap * sizeof(struct buffer_entry *));
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    entries->at = (const struct buffer_entry **)at;
    entries->cap = cap;
    return 0;
}

static int entries_append(struct buffer_entries *entries, const struct buffer_entry **at, size_t n)
{
    int rc = entries_reserve(entries, n);
    if (rc == 0 && n > 0) {
        memcpy((void *)(entries->at + entries->n), (void *)at, n * sizeof(struct buffer_entry *));
        entries->n += n;
    }
    return rc;
}

static int entry_order(const void *first, const void *second)
{
    const struct buffer_entry *a = *(const struct buffer_entry *const *)first;
    const struct buffer_entry *b = *(const struct buffer_entry *const *)second;
    return key_compare(a->bytes, a->key_len, b->bytes, b->key_len);
}

/* Keys that end with an offset or a time arrive in order. */
static void entries_sort(const struct buffer_entry **at, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        if (entry_order((void *)&at[i - 1], (void *)&at[i]) > 0) {
            qsort((void *)at, n, sizeof(struct buffer_entry *), entry_order);
            return;
        }
    }
}

/* Both are sorted. Of two entries with the same key, the newer one stays. */
static int entries_merge(struct buffer_entries *older, const struct buffer_entry **newer, size_t n)
{
    if (older->n == 0 || entry_order((void *)&older->at[older->n - 1], (void *)newer) < 0) {
        return entries_append(older, newer, n);
    }
    struct buffer_entries all = {0};
    size_t from = 0;
    if (entries_reserve(&all, older->n + n) != 0) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        size_t below = buffer_entries_below(older, newer[i]->bytes, newer[i]->key_len, false);
        (void)entries_append(&all, older->at + from, below - from);
        (void)entries_append(&all, newer + i, 1);
        from = below + (below < older->n && older->at[below]->is_replaced &&
                        entry_order((void *)&older->at[below], (void *)&newer[i]) == 0);
    }
    (void)entries_append(&all, older->at + from, older->n - from);
    free((void *)older->at);
    *older = all;
    return 0;
}

static int group_sort(struct buffer_group *g)
{
    struct buffer_entries newer = {0};
    size_t first = g->n_unsorted;
    if (first == 0) {
        return 0;
    }
    if (entries_reserve(&newer, first) != 0) {
        return WEIR_ENOMEM;
    }
    for (struct buffer_entry *e = g->unsorted; e != NULL; e = e->next) {
        e->is_sorted = true;
        if (!e->is_replaced) {
            newer.at[--first] = e;
        }
    }
    assert(first < g->n_unsorted); /* nothing has replaced the newest one */
    entries_sort(newer.at + first, g->n_unsorted - first);
    int rc = entries_merge(&g->sorted, newer.at + first, g->n_unsorted - first);
    if (rc == 0) {
        g->unsorted = NULL;
        g->n_unsorted = 0;
    }
    free((void *)newer.at);
    return rc;
}

/* Compares only the first `cut` bytes of the entries' keys. */
static size_t count_below(const struct buffer_entries *entries, const uint8_t *key, size_t len,
                          size_t cut, bool or_equal)
{
    size_t low = 0, high = entries->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct buffer_entry *e = entries->at[middle];
        int order = key_compare(e->bytes, MIN(e->key_len, cut), key, len);
        if (order < 0 || (order == 0 && or_equal)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

size_t buffer_entries_below(const struct buffer_entries *entries, const uint8_t *key, size_t len,
                            bool or_equal)
{
    return count_below(entries, key, len, SIZE_MAX, or_equal);
}

static int group_collect(struct buffer *b, struct buffer_group *g, const struct grouped_key *prefix,
                         struct buffer_entries *out)
{
    (void)pthread_mutex_lock(&b->sorting);
    int rc = group_sort(g);
    size_t from = 0, to = g->sorted.n;
    if (prefix->len > g->len) {
        from = count_below(&g->sorted, prefix->data, prefix->len, prefix->len, false);
        to = count_below(&g->sorted, prefix->data, prefix->len, prefix->len, true);
    }
    if (rc == 0 && from < to) {
        rc = entries_append(out, g->sorted.at + from, to - from);
    }
    (void)pthread_mutex_unlock(&b->sorting);
    return rc;
}

static int group_order(const void *first, const void *second)
{
    const struct buffer_group *a = *(const struct buffer_group *const *)first;
    const struct buffer_group *b = *(const struct buffer_group *const *)second;
    return key_compare(a->bytes, a->len, b->bytes, b->len);
}

static int groups_collect(struct buffer *b, const struct grouped_key *prefix,
                          struct buffer_entries *out)
{
    size_t n = 0;
    struct buffer_group **groups =
        (struct buffer_group **)malloc((b->groups.n + 1) * sizeof(struct buffer_group *));
    if (groups == NULL) {
        return WEIR_ENOMEM;
    }
    for (struct buffer_group *g = b->first_group; g != NULL; g = g->next) {
        if (g->len >= prefix->len && memcmp(g->bytes, prefix->data, prefix->len) == 0) {
            groups[n++] = g;
        }
    }
    qsort((void *)groups, n, sizeof(struct buffer_group *), group_order);
    int rc = 0;
    for (size_t i = 0; i < n && rc == 0; i++) {
        rc = group_collect(b, groups[i], prefix, out);
    }
    free((void *)groups);
    return rc;
}

int buffer_collect(struct buffer *b, const void *prefix, size_t prefix_len,
                   struct buffer_entries *out)
{
    const struct grouped_key k = grouped_key_of(prefix, prefix_len);
    if (!k.has_nul) {
        return groups_collect(b, &k, out);
    }
    struct buffer_group *g = group_find(b, &k);
    return g != NULL ? group_collect(b, g, &k, out) : 0;
}
