#include "nodes/upstream/places.h"

#include <stdlib.h>

#include "base/system/map_key.h"

struct place {
    struct map_link link;
    uint64_t person;
    uint32_t turn; /* of the last use */
};

bool places_take(struct places *places, uint64_t person, uint32_t max)
{
    struct place *place = MAP_GET_KEY(&places->all, person, struct place, person);
    if (place != NULL) {
        place->turn = places->turn;
        return true;
    }
    place = places->all.n < max ? malloc(sizeof(*place)) : NULL;
    if (place == NULL) {
        return false;
    }
    *place = (struct place){.person = person, .turn = places->turn};
    map_add(&places->all, &place->link, map_hash(&person, sizeof(person)));
    return true;
}

static void free_idle(struct places *places, uint32_t idle_turns)
{
    MAP_FOREACH(it, &places->all)
    {
        struct place *place = container_of(it, struct place, link);
        if (places->turn - place->turn >= idle_turns) {
            map_remove(&places->all, it);
            free(place);
        }
    }
}

void places_end_turn(struct places *places)
{
    places->turn++;
    free_idle(places, PLACE_IDLE_TURNS);
}

void places_close(struct places *places)
{
    free_idle(places, 0);
}
