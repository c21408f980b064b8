/* Puts the packets of one track in order, and decides when to request missing ones again. Starts
 * zeroed. Pure. */
#ifndef MEDIA_INPUT_WHIP_REORDER_H
#define MEDIA_INPUT_WHIP_REORDER_H

#include "media/input/whip/rtp.h"

#define REORDER_SLOTS 2048

struct reorder_slot {
    struct rtp_packet *packet; /* with its payload; NULL: missing */
    int64_t due_us;            /* its arrival, or that of the packet which overtook it */
    int64_t requested_us;      /* the last time; 0: never */
};

struct reorder {
    bool is_started;
    uint32_t first, end; /* sequence numbers of the slots in use, with their wraps */
    uint32_t n_late;     /* packets that were missing at first, ever */
    unsigned n_strays;   /* packets in a row that were far from the slots */
    int64_t repair_us;   /* the usual time that a requested packet takes; 0: not known */
    struct reorder_slot slots[REORDER_SLOTS];
};

void reorder_close(struct reorder *r);
/* Copies it. Without memory, it counts as missing. */
void reorder_put(struct reorder *r, const struct rtp_packet *packet, int64_t now_us);
/* The oldest slot. NULL: there is none. */
const struct reorder_slot *reorder_peek(const struct reorder *r);
void reorder_pop(struct reorder *r);
/* True: waiting for the oldest slot would cost newer packets. */
bool reorder_is_crowded(const struct reorder *r);
/* Appends the entries of a NACK (RFC 4585, 6.2.1). False: no request is due. */
bool reorder_put_requests(struct reorder *r, int64_t now_us, struct bytes *out);

#endif
