#include "nodes/broker/topics/refusals.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "nodes/broker/cluster/cluster.h"
#include "proto/allocator.h"
#include "proto/messages.h"

#define VERSION    1
#define NO_SLOT    REFUSALS_MAX
#define REFRESH_MS 3600000 /* a client that repeats its request causes no record before */

int refusals_copy(const struct refusals *from, struct refusals *ret_copy)
{
    struct refusals copy = {.n_slots = from->n_slots};
    if (copy.n_slots > 0) {
        copy.slots = malloc(copy.n_slots * sizeof(*copy.slots));
        if (copy.slots == NULL) {
            return WEIR_ENOMEM;
        }
        memcpy(copy.slots, from->slots, copy.n_slots * sizeof(*copy.slots));
    }
    *ret_copy = copy;
    return 0;
}

void refusals_close(struct refusals *all)
{
    free(all->slots);
    *all = (struct refusals){0};
}

/* --- Queries --- */

static uint32_t hash_of(const char *name)
{
    return crc32c(0, name, strlen(name));
}

static uint32_t slot_of(const struct refusals *all, const char *name)
{
    uint32_t hash = hash_of(name);
    for (uint32_t i = 0; i < all->n_slots; i++) {
        if (all->slots[i].name_hash == hash && all->slots[i].time_ms != 0) {
            return i;
        }
    }
    return NO_SLOT;
}

static uint32_t slot_for_new(const struct refusals *all, int64_t now_ms)
{
    uint32_t oldest = 0;
    for (uint32_t i = 0; i < all->n_slots; i++) {
        if (all->slots[i].time_ms == 0) {
            return i;
        }
        if (all->slots[i].time_ms < all->slots[oldest].time_ms) {
            oldest = i;
        }
    }
    if (all->n_slots < REFUSALS_MAX) {
        return all->n_slots;
    }
    return all->slots[oldest].time_ms <= now_ms - REFUSAL_KEPT_MS ? oldest : NO_SLOT;
}

bool refusals_forbid_first_use(const struct refusals *all, const char *name, int64_t now_ms)
{
    return slot_of(all, name) != NO_SLOT || slot_for_new(all, now_ms) == NO_SLOT;
}

/* --- Changes --- */

/* False: no memory. */
static bool set_slot(struct refusals *all, uint32_t slot, struct refusal refusal)
{
    assert(slot < REFUSALS_MAX);
    if (slot >= all->n_slots) {
        struct refusal *more = realloc(all->slots, (slot + 1) * sizeof(*more));
        if (more == NULL) {
            return false;
        }
        memset(&more[all->n_slots], 0, (slot - all->n_slots) * sizeof(*more));
        all->slots = more;
        all->n_slots = slot + 1;
    }
    all->slots[slot] = refusal;
    return true;
}

bool refusals_add(struct refusals *all, const char *name, int64_t now_ms, struct cluster_record *r)
{
    uint32_t slot = slot_of(all, name);
    if (slot == NO_SLOT) {
        slot = slot_for_new(all, now_ms);
    } else if (all->slots[slot].time_ms > now_ms - REFRESH_MS) {
        return false;
    }
    if (slot == NO_SLOT) {
        return false;
    }
    if (set_slot(all, slot, (struct refusal){hash_of(name), now_ms})) {
        refusals_put(r, all, slot);
    } else {
        r->value.error = WEIR_ENOMEM;
    }
    return true;
}

bool refusals_remove(struct refusals *all, const char *name, struct cluster_record *r)
{
    uint32_t slot = slot_of(all, name);
    if (slot == NO_SLOT) {
        return false;
    }
    all->slots[slot] = (struct refusal){0};
    refusals_put(r, all, slot);
    return true;
}

/* --- Records --- */

static bool is_valid(const Weir__MetaTopicRefusal *m, const char *key)
{
    char expected[CLUSTER_KEY_MAX];
    (void)snprintf(expected, sizeof(expected), REFUSALS_KEY "%u", m->slot);
    return m->version == VERSION && m->slot < REFUSALS_MAX && strcmp(key, expected) == 0;
}

bool refusals_fold(struct cluster *c, const char *key, const uint8_t *value, size_t len)
{
    ProtobufCAllocator allocator = allocator_noting_failure(&c->lacked_memory);
    Weir__MetaTopicRefusal *m = weir__meta_topic_refusal__unpack(&allocator, len, value);
    bool good = m != NULL && is_valid(m, key);
    if (good) {
        good = set_slot(&c->created.refusals, m->slot, (struct refusal){m->name_hash, m->time_ms});
        c->lacked_memory = !good;
    }
    weir__meta_topic_refusal__free_unpacked(m, &allocator);
    return good;
}

void refusals_put(struct cluster_record *r, const struct refusals *all, uint32_t slot)
{
    Weir__MetaTopicRefusal m = WEIR__META_TOPIC_REFUSAL__INIT;
    assert(slot < all->n_slots);
    m.version = VERSION;
    m.slot = slot;
    m.name_hash = all->slots[slot].name_hash;
    m.time_ms = all->slots[slot].time_ms;
    bytes_reset(&r->key);
    bytes_reset(&r->value);
    bytes_printf(&r->key, REFUSALS_KEY "%u", slot);
    message_pack(&r->value, &m.base);
}
