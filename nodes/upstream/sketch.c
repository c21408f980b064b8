#include "nodes/upstream/sketch.h"

#include <stdlib.h>
#include <string.h>

#include "net/json/grow.h"

void sketch_close(struct sketch *s)
{
    free(s->least);
    *s = (struct sketch){0};
}

/* The place of the hash, or of the next higher one. */
static uint32_t place_of(const struct sketch *s, uint64_t hash)
{
    if (s->n == 0 || s->least[s->n - 1] < hash) {
        return s->n; /* reports list their hashes in ascending order */
    }
    uint32_t low = 0, high = s->n;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (s->least[middle] < hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Makes room for n hashes. */
static bool reserve(struct sketch *s, uint32_t n)
{
    if (n <= s->cap) {
        return true;
    }
    uint32_t cap = 8;
    while (cap < n) {
        cap *= 2;
    }
    uint64_t *least = realloc(s->least, cap * sizeof(*least));
    if (least == NULL) {
        return false;
    }
    s->least = least;
    s->cap = cap;
    return true;
}

void sketch_add(struct sketch *s, uint64_t hash)
{
    uint32_t at = place_of(s, hash);
    if (at == SKETCH_MAX || (at < s->n && s->least[at] == hash) ||
        (s->n < SKETCH_MAX && !reserve(s, s->n + 1))) {
        return;
    }
    s->n += s->n < SKETCH_MAX;
    memmove(s->least + at + 1, s->least + at, (s->n - at - 1) * sizeof(*s->least));
    s->least[at] = hash;
}

void sketch_merge(struct sketch *s, const struct sketch *other)
{
    if (other->n == 0) {
        return;
    }
    uint64_t merged[SKETCH_MAX];
    uint32_t n = 0, i = 0, j = 0;
    while (n < SKETCH_MAX && i < s->n && j < other->n) {
        const uint64_t a = s->least[i], b = other->least[j];
        merged[n++] = a < b ? a : b;
        i += a <= b;
        j += b <= a;
    }
    while (n < SKETCH_MAX && i < s->n) {
        merged[n++] = s->least[i++];
    }
    while (n < SKETCH_MAX && j < other->n) {
        merged[n++] = other->least[j++];
    }
    if (reserve(s, n)) {
        memcpy(s->least, merged, n * sizeof(*merged));
        s->n = n;
    }
}

/* If k of n hashes are below x, then n is about k / x. */
uint64_t sketch_count(const struct sketch *s)
{
    if (s->n < SKETCH_MAX) {
        return s->n;
    }
    double estimate = (SKETCH_MAX - 1) / ((double)s->least[s->n - 1] / (double)UINT64_MAX);
    return estimate < UINT32_MAX ? (uint64_t)estimate : UINT32_MAX;
}

/* The finaliser of MurmurHash3, twice. JSON has integers of 63 bits. */
uint64_t sketch_hash(uint64_t seed, uint64_t person)
{
    uint64_t h = person;
    for (unsigned round = 0; round < 2; round++) {
        h += seed;
        h = (h ^ h >> 33) * 0xff51afd7ed558ccdU;
        h = (h ^ h >> 33) * 0xc4ceb9fe1a85ec53U;
        h ^= h >> 33;
    }
    return h & ~1ULL;
}

uint64_t sketch_limit(uint64_t persons)
{
    return persons > SKETCH_SAMPLE ? UINT64_MAX / persons * SKETCH_SAMPLE : UINT64_MAX;
}

/* After an audience has shrunk, the limit is too low to fill a sketch. The hashes below it are then
 * a sample of known size. */
uint64_t sketch_count_sample(const struct sketch *s, uint64_t limit)
{
    uint32_t below = place_of(s, limit);
    if (limit == UINT64_MAX || below == SKETCH_MAX) {
        return sketch_count(s);
    }
    uint64_t estimate = (uint64_t)(below / ((double)limit / (double)UINT64_MAX));
    return estimate > s->n ? estimate : s->n;
}

json_t *sketch_to_json(const struct sketch *s, uint64_t limit)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < s->n && s->least[i] <= limit; i++) {
        list = json_with_element(list, json_integer((json_int_t)(s->least[i] >> 1)));
    }
    return list;
}

void sketch_add_json(struct sketch *s, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_int_t hash = json_integer_value(json_array_get(list, i));
        if (hash > 0) {
            sketch_add(s, (uint64_t)hash << 1);
        }
    }
}
