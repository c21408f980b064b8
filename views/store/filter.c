#include "views/store/filter.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/list.h"
#include "views/store/priv.h"

#define FIRST_MISSES    8
#define KEYS_PER_MISS   8     /* a cursor reads so many keys in the time of one miss */
#define KEYS_MAX        12288 /* above a room's nonces; more would pause the loop too long */
#define WORDS_MIN       32
#define KEYS_PER_WORD   8 /* of a full filter, which lets 3 % of the missing keys pass */
#define BITS_PER_KEY    4
#define SLOTS_PER_GROUP 4 /* at most */
#define FIBONACCI       0x9e3779b97f4a7c15U

struct filter {
    uint64_t *words; /* NULL: not built */
    uint32_t n_words, n_keys, hash;
    uint64_t misses, misses_due; /* of a group without words */
    size_t len;
    uint8_t group[];
};

static struct filter *filter_find(const struct filters *all, const struct grouped_key *key)
{
    uint8_t *found = key_table_find(&all->groups, key->data, key->group_len, key->group_hash);
    return found != NULL ? container_of(found, struct filter, group) : NULL;
}

static uint64_t *word_of(const struct filter *f, uint32_t hash)
{
    return &f->words[(uint64_t)hash * f->n_words >> 32];
}

static uint64_t bits_of(uint32_t hash)
{
    uint64_t mixed = hash * FIBONACCI, bits = 0;
    for (unsigned i = 1; i <= BITS_PER_KEY; i++) {
        bits |= 1ULL << (mixed >> (64 - 6 * i) & 63);
    }
    return bits;
}

static bool filter_has(const struct filter *f, uint32_t hash)
{
    return (bits_of(hash) & ~*word_of(f, hash)) == 0;
}

static void filter_add(struct filter *f, uint32_t hash)
{
    f->n_keys += !filter_has(f, hash);
    *word_of(f, hash) |= bits_of(hash);
}

static void filter_drop_words(struct filters *all, struct filter *f)
{
    all->bytes -= f->n_words * sizeof(uint64_t);
    free(f->words);
    f->words = NULL;
    f->n_words = f->n_keys = 0;
}

void filters_clear(struct filters *all)
{
    for (size_t i = 0; i < all->groups.n_slots; i++) {
        if (all->groups.slots[i].key != NULL) {
            struct filter *f = container_of(all->groups.slots[i].key, struct filter, group);
            free(f->words);
            free(f);
        }
    }
    key_table_close(&all->groups);
    all->bytes = 0;
}

bool filters_exclude(const struct filters *all, const struct grouped_key *key)
{
    const struct filter *f = filter_find(all, key);
    return f != NULL && f->words != NULL && !filter_has(f, key->hash);
}

void filters_add(struct filters *all, const struct grouped_key *key)
{
    struct filter *f = filter_find(all, key);
    if (f == NULL || f->words == NULL) {
        return;
    }
    filter_add(f, key->hash);
    if (f->n_keys > f->n_words * KEYS_PER_WORD) {
        /* Its next miss builds it again, with a limit that covers its keys. */
        f->misses = f->misses_due = f->n_keys;
        filter_drop_words(all, f);
    }
}

/* The number of keys; -1: more than `max`, too many deleted ones, or the store failed. */
static int read_hashes(struct view_store *store, const struct filter *f, uint32_t *hashes, int max)
{
    uint64_t deleted_max = store->filters.deleted_max;
    struct view_cursor *c = store_cursor_new_bounded(store, f->group, f->len, deleted_max);
    int n = 0;
    if (c == NULL) {
        return -1;
    }
    rocksdb_set_perf_level(rocksdb_enable_count);
    rocksdb_perfcontext_t *counts = rocksdb_perfcontext_create();
    rocksdb_perfcontext_reset(counts);
    view_cursor_seek(c, f->group, f->len, false);
    while (n < max && view_cursor_valid(c) &&
           rocksdb_perfcontext_metric(counts, rocksdb_internal_delete_skipped_count) <=
               deleted_max) {
        size_t len = 0;
        const uint8_t *key = view_cursor_key(c, &len);
        hashes[n++] = grouped_key_of(key, len).hash;
        view_cursor_step(c, false);
    }
    rocksdb_perfcontext_destroy(counts);
    rocksdb_set_perf_level(rocksdb_disable);
    bool is_complete = !view_cursor_valid(c) && view_cursor_error(c, NULL) == 0;
    view_cursor_free(c);
    return is_complete ? n : -1;
}

/* For 2.5 to 4.5 times the keys, so that equally busy groups fill up at different times. */
static uint32_t words_for(const struct filter *f, uint32_t n_keys)
{
    return WORDS_MIN + n_keys * (40 + f->hash % 32) / 16 / KEYS_PER_WORD;
}

static void filter_build(struct filters *all, struct view_store *store, struct filter *f)
{
    int max = (int)MIN(f->misses * KEYS_PER_MISS, KEYS_MAX);
    uint32_t *hashes = malloc((size_t)max * sizeof(*hashes));
    int n = hashes != NULL ? read_hashes(store, f, hashes, max) : -1;
    f->misses_due = 4 * f->misses;
    f->words = n >= 0 ? calloc(words_for(f, (uint32_t)n), sizeof(uint64_t)) : NULL;
    if (f->words != NULL) {
        f->n_words = words_for(f, (uint32_t)n);
        all->bytes += f->n_words * sizeof(uint64_t);
        for (int i = 0; i < n; i++) {
            filter_add(f, hashes[i]);
        }
    }
    free(hashes);
}

static struct filter *filter_new(struct filters *all, const struct grouped_key *key)
{
    struct filter *f = malloc(sizeof(*f) + key->group_len);
    if (f == NULL || key_table_reserve(&all->groups, 1) != 0) {
        free(f);
        return NULL;
    }
    *f =
        (struct filter){.hash = key->group_hash, .misses_due = FIRST_MISSES, .len = key->group_len};
    memcpy(f->group, key->data, key->group_len);
    (void)key_table_put(&all->groups, f->group, f->len, f->hash);
    all->bytes += sizeof(*f) + key->group_len + SLOTS_PER_GROUP * sizeof(struct key_slot);
    return f;
}

void filters_note_miss(struct filters *all, struct view_store *store, const struct grouped_key *key)
{
    if (key->len == key->group_len) { /* mostly the only key of its group */
        return;
    }
    struct filter *f = filter_find(all, key);
    if (f == NULL) {
        f = filter_new(all, key);
    }
    if (f != NULL && f->words == NULL && ++f->misses >= f->misses_due) {
        filter_build(all, store, f);
    }
    if (all->bytes > all->bytes_max) {
        filters_clear(all);
    }
}
