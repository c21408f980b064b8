/* The places of the viewers whom a node serves itself. Whoever has one keeps it while watching, so
 * a crowd displaces nobody. Pure; any thread. */
#ifndef NODES_UPSTREAM_PLACES_H
#define NODES_UPSTREAM_PLACES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/map.h"

#define PLACE_IDLE_TURNS 4

/* Zeroed: empty. */
struct places {
    struct map all;
    uint32_t turn;
};

/* Renews the person's place, or gives one. False: `max` others have them, or there is no memory. */
bool places_take(struct places *places, uint64_t person, uint32_t max);
/* Call it every 5 s. Frees the places of those who have left. */
void places_end_turn(struct places *places);
void places_close(struct places *places);

#endif
