#include "nodes/upstream/crowds.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/map_key.h"
#include "base/text/strbuf.h"
#include "nodes/upstream/order.h"
#include "nodes/upstream/sketch.h"

struct member {
    uint64_t person;
    uint32_t turn;  /* of its last request */
    uint16_t place; /* a seat, or from CROWD_SEATS on one of the named */
};

/* The persons of one address that watch one channel. */
struct crowd {
    struct map_link link;
    uint64_t key;
    struct member *members;
    uint32_t n, cap;
};

/* --- Crowds --- */

static uint64_t key_of(const char *channel, uint64_t address)
{
    char name[CONFIG_NAME_MAX];
    bool fits = str_copy_n(name, sizeof(name), channel, strcspn(channel, "/"));
    return sketch_hash(address, order_hash(0, fits ? name : ""));
}

/* NULL: there is no room. */
static struct crowd *crowd_get(struct crowds *crowds, uint64_t key)
{
    struct crowd *crowd = MAP_GET_KEY(&crowds->all, key, struct crowd, key);
    if (crowd != NULL) {
        return crowd;
    }
    crowd = crowds->all.n < CROWDS_MAX ? calloc(1, sizeof(*crowd)) : NULL;
    if (crowd != NULL) {
        crowd->key = key;
        map_add(&crowds->all, &crowd->link, map_hash(&key, sizeof(key)));
    }
    return crowd;
}

static void crowd_free(struct crowds *crowds, struct crowd *crowd)
{
    map_remove(&crowds->all, &crowd->link);
    free(crowd->members);
    free(crowd);
}

/* --- Places --- */

/* Other processes prefer the same one, so a person who changes between them usually counts once. */
static uint16_t preferred_seat(uint64_t person)
{
    return (uint16_t)(person % CROWD_SEATS);
}

static uint16_t free_place(const struct crowd *crowd, uint64_t person)
{
    bool is_taken[CROWD_MAX] = {false};
    for (uint32_t i = 0; i < crowd->n; i++) {
        is_taken[crowd->members[i].place] = true;
    }
    for (uint16_t place = CROWD_SEATS; place < CROWD_MAX; place++) {
        if (!is_taken[place]) {
            return place;
        }
    }
    uint16_t seat = preferred_seat(person);
    while (is_taken[seat]) {
        seat = (uint16_t)((seat + 1) % CROWD_SEATS);
    }
    return seat;
}

/* NULL: there is no room. */
static struct member *member_get(struct crowd *crowd, uint64_t person)
{
    for (uint32_t i = 0; i < crowd->n; i++) {
        if (crowd->members[i].person == person) {
            return &crowd->members[i];
        }
    }
    if (crowd->n == CROWD_MAX) {
        return NULL;
    }
    if (crowd->n == crowd->cap) { /* most addresses have one person */
        uint32_t cap = crowd->cap == 0 ? 1 : 2 * crowd->cap;
        struct member *members = realloc(crowd->members, cap * sizeof(*members));
        if (members == NULL) {
            return NULL;
        }
        crowd->members = members;
        crowd->cap = cap;
    }
    const struct member member = {.person = person, .place = free_place(crowd, person)};
    crowd->members[crowd->n] = member;
    return &crowd->members[crowd->n++];
}

uint64_t crowds_admit(struct crowds *crowds, const char *channel, struct person person)
{
    const uint64_t key = key_of(channel, person.address);
    struct crowd *crowd = crowd_get(crowds, key);
    struct member *member = crowd != NULL ? member_get(crowd, person.number) : NULL;
    if (member == NULL) {
        return sketch_hash(key, preferred_seat(person.number));
    }
    member->turn = crowds->turn;
    return member->place >= CROWD_SEATS ? person.number : sketch_hash(key, member->place);
}

void crowds_end_turn(struct crowds *crowds)
{
    crowds->turn++;
    MAP_FOREACH(it, &crowds->all)
    {
        struct crowd *crowd = container_of(it, struct crowd, link);
        for (uint32_t i = crowd->n; i-- > 0;) {
            if (crowds->turn - crowd->members[i].turn > CROWD_IDLE_TURNS) {
                crowd->members[i] = crowd->members[--crowd->n];
            }
        }
        if (crowd->n == 0) {
            crowd_free(crowds, crowd);
        }
    }
}

void crowds_close(struct crowds *crowds)
{
    MAP_FOREACH(it, &crowds->all)
    {
        crowd_free(crowds, container_of(it, struct crowd, link));
    }
}
