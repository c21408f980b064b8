#include "nodes/services/journal/protocol/tail.h"

#include <assert.h>
#include <stdlib.h>

#include "base/error.h"

#define FIRST_CAP 16

static unsigned place_of(const struct journal_steps *steps, uint32_t rendition)
{
    unsigned i = 0;
    while (i < steps->n && steps->at[i].rendition != rendition) {
        i++;
    }
    return i;
}

uint64_t journal_steps_get(const struct journal_steps *steps, uint32_t rendition)
{
    unsigned i = place_of(steps, rendition);
    return i < steps->n ? steps->at[i].step : 0;
}

bool journal_steps_set(struct journal_steps *steps, uint32_t rendition, uint64_t step)
{
    unsigned i = place_of(steps, rendition);
    if (i == JOURNAL_RENDITIONS_MAX) {
        return false;
    }
    steps->n += i == steps->n;
    steps->at[i] = (struct journal_step){rendition, step};
    return true;
}

bool journal_steps_include(const struct journal_steps *steps, const struct journal_steps *other)
{
    for (unsigned i = 0; i < other->n; i++) {
        if (journal_steps_get(steps, other->at[i].rendition) < other->at[i].step) {
            return false;
        }
    }
    return true;
}

void journal_tail_close(struct journal_tail *t)
{
    journal_tail_trim(t, t->last);
    free(t->ring);
    t->ring = NULL;
    t->cap = 0;
}

struct journal_entry *journal_tail_at(const struct journal_tail *t, uint64_t index)
{
    assert(index > t->base && index <= t->last);
    return &t->ring[index & (t->cap - 1)];
}

static int make_room(struct journal_tail *t)
{
    if (t->last - t->base < t->cap) {
        return 0;
    }
    size_t cap = t->cap == 0 ? FIRST_CAP : 2 * t->cap;
    struct journal_entry *ring = calloc(cap, sizeof(*ring));
    if (ring == NULL) {
        return WEIR_ENOMEM;
    }
    for (uint64_t i = t->base + 1; i <= t->last; i++) {
        ring[i & (cap - 1)] = *journal_tail_at(t, i);
    }
    free(t->ring);
    t->ring = ring;
    t->cap = cap;
    return 0;
}

int journal_tail_push(struct journal_tail *t, const struct journal_entry *entry)
{
    int rc = make_room(t);
    if (rc != 0) {
        return rc;
    }
    if (entry->step != journal_steps_get(&t->last_steps, entry->rendition) + 1 ||
        !journal_steps_set(&t->last_steps, entry->rendition, entry->step)) {
        return WEIR_EINVAL;
    }
    t->last++;
    *journal_tail_at(t, t->last) = *entry;
    return 0;
}

void journal_tail_trim(struct journal_tail *t, uint64_t index)
{
    while (t->base < index) {
        const struct journal_entry *e = journal_tail_at(t, t->base + 1);
        (void)journal_steps_set(&t->base_steps, e->rendition, e->step); /* last_steps has it */
        t->base++;
        if (t->release != NULL) {
            t->release(e->payload);
        }
    }
}

uint64_t journal_tail_included(const struct journal_tail *t, uint64_t index,
                               const struct journal_steps *steps)
{
    for (; index < t->last; index++) {
        const struct journal_entry *e = journal_tail_at(t, index + 1);
        if (e->step > journal_steps_get(steps, e->rendition)) {
            break;
        }
    }
    return index;
}
