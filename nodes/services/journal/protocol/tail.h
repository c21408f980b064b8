/* The newest entries of a journal (docs/internals/live.md). The log has all earlier ones. Pure. */
#ifndef NODES_SERVICES_JOURNAL_PROTOCOL_TAIL_H
#define NODES_SERVICES_JOURNAL_PROTOCOL_TAIL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define JOURNAL_RENDITIONS_MAX 16

/* A start or a part of a rendition. */
struct journal_entry {
    uint32_t rendition;
    uint64_t step; /* counts the entries of its rendition, from 1 */
    uint64_t msn;  /* of a part, or the first one of a start; 0 for a pause */
    bool is_start, is_pause;
    uint32_t holders; /* the sender's: a bit for each peer that was sent the bytes */
    void *payload;    /* the caller's record and bytes */
};

/* The newest step of each rendition. Zeroed: none. */
struct journal_steps {
    unsigned n;
    struct journal_step {
        uint32_t rendition;
        uint64_t step;
    } at[JOURNAL_RENDITIONS_MAX];
};
uint64_t journal_steps_get(const struct journal_steps *steps, uint32_t rendition);
/* False: there are too many renditions. */
bool journal_steps_set(struct journal_steps *steps, uint32_t rendition, uint64_t step);
bool journal_steps_include(const struct journal_steps *steps, const struct journal_steps *other);

/* Has the entries base + 1 to last. Zeroed: an empty journal. */
struct journal_tail {
    uint64_t base, last;
    struct journal_steps base_steps, last_steps;
    void (*release)(void *payload); /* of an entry that leaves; may be NULL */
    struct journal_entry *ring;
    size_t cap;
};
void journal_tail_close(struct journal_tail *t);
/* Valid until the tail changes. */
struct journal_entry *journal_tail_at(const struct journal_tail *t, uint64_t index);
/* WEIR_ENOMEM; WEIR_EINVAL: not its rendition's next step, or one rendition too many. */
int journal_tail_push(struct journal_tail *t, const struct journal_entry *entry);
/* Drops the entries up to `index`, which is at most `last`. */
void journal_tail_trim(struct journal_tail *t, uint64_t index);
/* The end of the run of entries after `index` that `steps` include. */
uint64_t journal_tail_included(const struct journal_tail *t, uint64_t index,
                               const struct journal_steps *steps);

#endif
