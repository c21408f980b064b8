/* Limits the viewers that one address adds to a channel. Anybody can invent persons.
 *
 * The first CROWD_NAMED persons of an address keep their numbers. Each further one takes one of the
 * address's CROWD_SEATS seats, whose numbers are the same in all processes. So an address counts as
 * at most CROWD_MAX viewers, and CROWD_NAMED more for each further process that it reaches. Pure;
 * any thread. */
#ifndef NODES_UPSTREAM_CROWDS_H
#define NODES_UPSTREAM_CROWDS_H

#include <stdint.h>

#include "base/map.h"

#define CROWD_MAX        256
#define CROWD_NAMED      8
#define CROWD_SEATS      (CROWD_MAX - CROWD_NAMED)
#define CROWD_IDLE_TURNS 8      /* longer than a person is counted after the last request */
#define CROWDS_MAX       131072 /* further addresses get seats only, and may share them */

/* From nodes/services/viewers/person.h. */
struct person {
    uint64_t number, address;
};

/* Zeroed: empty. */
struct crowds {
    struct map all;
    uint32_t turn;
};

/* The number under which the person is counted. `channel` may be followed by "/" and any text. */
uint64_t crowds_admit(struct crowds *crowds, const char *channel, struct person person);
/* Call it every 5 s. Frees the places of those who have left. */
void crowds_end_turn(struct crowds *crowds);
void crowds_close(struct crowds *crowds);

#endif
