/* Copies encrypted packets between the two browsers of each pair of a stage.
 *
 * Each browser sees an ICE-lite agent. The forwarder answers its STUN requests, and passes on only
 * DTLS, RTP and RTCP. side.h says which addresses get and send those. A packet costs the same for
 * any number of stages. Pure, apart from its callbacks. */
#ifndef MEDIA_INPUT_STAGE_FORWARDER_H
#define MEDIA_INPUT_STAGE_FORWARDER_H

#include "media/input/stage/side.h"

#define FORWARDER_TICK_US 50000

/* The owner may read all members. */
struct forwarder {
    struct map stages;
    struct sides sides;
    int64_t next_tick_us;
    struct port_counts counts; /* it changes those up to COUNT_FORWARDED_BYTES */
};

void forwarder_init(struct forwarder *f, const struct side_events *events);
void forwarder_close(struct forwarder *f);
/* Replaces the pairs of a stage for STAGE_LEASE_US. Those with the same logins of the node keep
 * their paths. One is left out without memory, or if another one has its ufrag. */
void forwarder_set(struct forwarder *f, uint32_t stage, const struct stage_pairs *pairs,
                   int64_t now_us);
/* False: the datagram belongs to no stage. */
bool forwarder_take(struct forwarder *f, const struct datagram *d);
/* Call it at least every FORWARDER_TICK_US while there are stages. */
void forwarder_tick(struct forwarder *f, int64_t now_us);

#endif
