#include "media/input/whip/reorder.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define RETRY_US_MIN 30000
#define RETRY_US_MAX 100000 /* on a long line, several requests are under way */
#define ENTRIES_MAX  200
#define STRAYS_MAX   8

static struct reorder_slot *slot_of(struct reorder *r, uint32_t sequence)
{
    return &r->slots[sequence % REORDER_SLOTS];
}

const struct reorder_slot *reorder_peek(const struct reorder *r)
{
    return r->first != r->end ? &r->slots[r->first % REORDER_SLOTS] : NULL;
}

void reorder_pop(struct reorder *r)
{
    assert(r->first != r->end);
    struct reorder_slot *slot = slot_of(r, r->first++);
    free(slot->packet);
    slot->packet = NULL;
}

void reorder_close(struct reorder *r)
{
    while (r->first != r->end) {
        reorder_pop(r);
    }
}

bool reorder_is_crowded(const struct reorder *r)
{
    return r->end - r->first > REORDER_SLOTS * 7 / 8;
}

static struct rtp_packet *copy_of(const struct rtp_packet *packet)
{
    struct rtp_packet *copy = malloc(sizeof(*copy) + packet->len);
    if (copy != NULL) {
        *copy = *packet;
        copy->payload = memcpy(copy + 1, packet->payload, packet->len);
    }
    return copy;
}

/* A longer time mostly means that a request was lost. So it counts little. */
static void note_repair(struct reorder *r, int64_t took_us)
{
    if (r->repair_us == 0 || took_us < r->repair_us) {
        r->repair_us = took_us;
    } else {
        r->repair_us += (took_us - r->repair_us) / 16;
    }
}

void reorder_put(struct reorder *r, const struct rtp_packet *packet, int64_t now_us)
{
    if (!r->is_started) {
        r->is_started = true;
        r->first = r->end = packet->sequence;
    }
    int ahead = (int16_t)(uint16_t)(packet->sequence - r->first);
    if (abs(ahead) >= REORDER_SLOTS) {
        if (++r->n_strays < STRAYS_MAX) {
            return;
        }
        /* After an outage. One missing slot stands for all that was lost. */
        uint32_t before = r->first + (uint32_t)ahead - 1;
        reorder_close(r);
        r->first = r->end = before;
        ahead = 1;
    }
    r->n_strays = 0;
    if (ahead < 0) {
        return;
    }
    for (; r->end - r->first <= (uint32_t)ahead; r->end++) {
        *slot_of(r, r->end) = (struct reorder_slot){.due_us = now_us};
        r->n_late += r->end - r->first < (uint32_t)ahead;
    }
    struct reorder_slot *slot = slot_of(r, packet->sequence);
    if (slot->packet != NULL) {
        return;
    }
    slot->packet = copy_of(packet);
    if (slot->requested_us != 0) {
        note_repair(r, now_us - slot->due_us);
    }
}

/* False: the packet is there, or its last request may still be answered. */
static bool request(struct reorder *r, uint32_t sequence, int64_t now_us)
{
    struct reorder_slot *slot = slot_of(r, sequence);
    int64_t retry_us = MIN(RETRY_US_MIN + r->repair_us, RETRY_US_MAX);
    if (slot->packet != NULL ||
        (slot->requested_us != 0 && now_us - slot->requested_us < retry_us)) {
        return false;
    }
    slot->requested_us = now_us;
    return true;
}

bool reorder_put_requests(struct reorder *r, int64_t now_us, struct bytes *out)
{
    unsigned n = 0;
    for (uint32_t at = r->first; at != r->end && n < ENTRIES_MAX; at++) {
        if (!request(r, at, now_us)) {
            continue;
        }
        unsigned following = 0;
        bytes_put_be16(out, (uint16_t)at);
        for (unsigned bit = 0; bit < 16 && at + 1 != r->end; bit++) {
            following |= (unsigned)request(r, ++at, now_us) << bit;
        }
        bytes_put_be16(out, (uint16_t)following);
        n++;
    }
    return n > 0;
}
