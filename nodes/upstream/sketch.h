/* Counts different persons, also over several nodes: the smallest hashes of a set. Up to SKETCH_MAX
 * persons the count is exact; above that its error is about 3 %. Pure; any thread. */
#ifndef NODES_UPSTREAM_SKETCH_H
#define NODES_UPSTREAM_SKETCH_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define SKETCH_MAX 1024

struct sketch {
    uint32_t n, cap;
    uint64_t *least; /* ascending */
};

void sketch_close(struct sketch *s);
/* Out of memory: the hash is left out. */
void sketch_add(struct sketch *s, uint64_t hash);
/* Takes linear time. Out of memory: `s` is unchanged. */
void sketch_merge(struct sketch *s, const struct sketch *other);
uint64_t sketch_count(const struct sketch *s);

/* A person's hash. Viewers don't know the seed, so they can't choose small hashes. */
uint64_t sketch_hash(uint64_t seed, uint64_t person);

/* Among that many persons, about SKETCH_SAMPLE have hashes up to the limit. Relays leave out all
 * others, so the reports for a channel don't grow with its audience. */
#define SKETCH_SAMPLE 4096
uint64_t sketch_limit(uint64_t persons);
/* For a sketch that may lack hashes above `limit`. */
uint64_t sketch_count_sample(const struct sketch *s, uint64_t limit);

/* An array of the hashes up to `limit`, each without its lowest bit. */
json_t *sketch_to_json(const struct sketch *s, uint64_t limit);
void sketch_add_json(struct sketch *s, const json_t *list);

#endif
