#include "nodes/services/stage/roster.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

/* --- Members --- */

struct roster_member *roster_person(const struct roster *r, uint32_t id)
{
    LIST_FOREACH(it, &r->members)
    {
        struct roster_member *m = ROSTER_MEMBER(it);
        if (m->role != STAGE_AS_SOURCE && m->id == id) {
            return m;
        }
    }
    return NULL;
}

struct roster_member *roster_find(const struct roster *r, uint64_t serial)
{
    LIST_FOREACH(it, &r->members)
    {
        if (ROSTER_MEMBER(it)->serial == serial) {
            return ROSTER_MEMBER(it);
        }
    }
    return NULL;
}

struct roster_member *roster_rival(const struct roster *r, const struct roster_member *newcomer)
{
    if (newcomer->role != STAGE_AS_SOURCE) {
        return roster_person(r, newcomer->id);
    }
    struct roster_member *quietest = NULL;
    unsigned n = 0;
    LIST_FOREACH(it, &r->members)
    {
        struct roster_member *m = ROSTER_MEMBER(it);
        if (m->role != STAGE_AS_SOURCE || m->seat != newcomer->seat) {
            continue;
        }
        n++;
        if (quietest == NULL || m->heard_ns < quietest->heard_ns) {
            quietest = m;
        }
    }
    return n >= ROSTER_SOURCES_EACH ? quietest : NULL;
}

bool roster_is_active(const struct roster *r, const struct roster_member *m)
{
    if (m->role == STAGE_AS_HOST) {
        return r->stage.is_open;
    }
    if (m->role == STAGE_AS_SPEAKER) {
        const struct speaker *speaker = stage_speaker(&r->stage, m->id);
        return speaker != NULL && speaker->state != SPEAKER_WAITING;
    }
    const struct speaker *seated = stage_speaker_in_seat(&r->stage, m->seat);
    return seated != NULL && seated->state == SPEAKER_ON_AIR;
}

/* --- Pairs --- */

static bool can_talk(const struct roster *r, const struct roster_member *m)
{
    return m->routes.n > 0 && roster_is_active(r, m);
}

/* Of two people, the one with the lower id offers. A source only answers. */
static bool is_permitted(const struct roster *r, const struct roster_member *offerer,
                         const struct roster_member *answerer)
{
    if (offerer->role == STAGE_AS_SOURCE || !can_talk(r, offerer) || !can_talk(r, answerer)) {
        return false;
    }
    if (answerer->role == STAGE_AS_SOURCE) {
        return stage_speaker_in_seat(&r->stage, answerer->seat)->id == offerer->id;
    }
    return offerer->id < answerer->id;
}

unsigned roster_side_of(const struct roster_pair *pair, const struct roster_member *m)
{
    unsigned side = 0;
    while (side < ROSTER_SIDES && pair->sides[side].member != m) {
        side++;
    }
    return side;
}

static bool are_paired(const struct roster *r, const struct roster_member *offerer,
                       const struct roster_member *answerer)
{
    for (unsigned i = 0; i < r->n_pairs; i++) {
        const struct roster_side *sides = r->pairs[i].sides;
        if (sides[ROSTER_OFFERER].member == offerer && sides[ROSTER_ANSWERER].member == answerer) {
            return true;
        }
    }
    return false;
}

static void draw_text(const struct roster *r, char *ret_text, size_t size)
{
    uint8_t bytes[ROSTER_PASSWORD_LEN / 2];
    assert(size / 2 <= sizeof(bytes));
    r->random(r->random_data, bytes, size / 2);
    sodium_bin2hex(ret_text, size, bytes, size / 2);
}

static void add_pair(struct roster *r, struct roster_member *offerer,
                     struct roster_member *answerer)
{
    assert(r->n_pairs < ROSTER_PAIRS_MAX);
    struct roster_pair *pair = &r->pairs[r->n_pairs++];
    *pair = (struct roster_pair){.sides = {{.member = offerer}, {.member = answerer}}};
    draw_text(r, pair->id, sizeof(pair->id));
    for (unsigned i = 0; i < ROSTER_SIDES; i++) {
        draw_text(r, pair->sides[i].ufrag, sizeof(pair->sides[i].ufrag));
        draw_text(r, pair->sides[i].password, sizeof(pair->sides[i].password));
    }
    r->version++;
}

static void remove_pair(struct roster *r, struct roster_pair *pair)
{
    const struct roster_pair *end = &r->pairs[r->n_pairs--];
    memmove(pair, pair + 1, (size_t)(end - pair - 1) * sizeof(*pair));
    r->version++;
}

static void match(struct roster *r)
{
    for (unsigned i = r->n_pairs; i-- > 0;) {
        const struct roster_side *sides = r->pairs[i].sides;
        if (!is_permitted(r, sides[ROSTER_OFFERER].member, sides[ROSTER_ANSWERER].member)) {
            remove_pair(r, &r->pairs[i]);
        }
    }
    LIST_FOREACH(first, &r->members)
    {
        LIST_FOREACH(second, &r->members)
        {
            struct roster_member *offerer = ROSTER_MEMBER(first);
            struct roster_member *answerer = ROSTER_MEMBER(second);
            if (is_permitted(r, offerer, answerer) && !are_paired(r, offerer, answerer)) {
                add_pair(r, offerer, answerer);
            }
        }
    }
}

static struct roster_pair *pair_of(struct roster *r, const struct roster_member *m, const char *id)
{
    for (unsigned i = 0; i < r->n_pairs; i++) {
        if (strcmp(r->pairs[i].id, id) == 0 && roster_side_of(&r->pairs[i], m) < ROSTER_SIDES) {
            return &r->pairs[i];
        }
    }
    return NULL;
}

static bool is_described(const struct roster_side *side)
{
    return side->peer_ufrag[0] != '\0';
}

struct roster_member *roster_describe(struct roster *r, const struct roster_member *m,
                                      const struct stage_message *description)
{
    struct roster_pair *pair = pair_of(r, m, description->pair);
    if (pair == NULL) {
        return NULL;
    }
    const unsigned index = roster_side_of(pair, m);
    assert(index < ROSTER_SIDES);
    struct roster_side *own = &pair->sides[index];
    const struct roster_side *other = &pair->sides[ROSTER_SIDES - 1 - index];
    if (is_described(own) || (index == ROSTER_ANSWERER && !is_described(other))) {
        return NULL;
    }
    (void)snprintf(own->peer_ufrag, sizeof(own->peer_ufrag), "%s", description->ufrag);
    (void)snprintf(own->peer_password, sizeof(own->peer_password), "%s", description->password);
    r->version++;
    return other->member;
}

bool roster_restart(struct roster *r, const struct roster_member *m, const char *pair_id)
{
    struct roster_pair *pair = pair_of(r, m, pair_id);
    if (pair == NULL) {
        return false;
    }
    remove_pair(r, pair);
    match(r);
    return true;
}

/* --- Changes --- */

void roster_init(struct roster *r, roster_random random, void *random_data)
{
    memset(r, 0, sizeof(*r));
    list_init(&r->members);
    r->random = random;
    r->random_data = random_data;
}

void roster_set_stage(struct roster *r, const struct stage *stage)
{
    memcpy(&r->stage, stage, sizeof(*stage));
    r->version++;
    match(r);
    LIST_FOREACH(it, &r->members)
    {
        /* The room may have another forwarder when this member becomes active again. */
        if (!roster_is_active(r, ROSTER_MEMBER(it))) {
            ROSTER_MEMBER(it)->routes = (struct roster_routes){0};
        }
    }
}

void roster_join(struct roster *r, struct roster_member *m)
{
    assert(roster_rival(r, m) == NULL);
    assert((m->role == STAGE_AS_SPEAKER) == (m->id != STAGE_HOST));
    m->serial = ++r->n_joined;
    m->routes = (struct roster_routes){0};
    list_push_back(&r->members, &m->link);
    if (roster_is_active(r, m)) {
        r->version++;
    }
}

void roster_leave(struct roster *r, struct roster_member *m)
{
    roster_set_routes(r, m, &(struct roster_routes){0});
    list_remove(&m->link);
    if (roster_is_active(r, m)) {
        r->version++;
    }
}

void roster_set_routes(struct roster *r, struct roster_member *m,
                       const struct roster_routes *routes)
{
    if (roster_is_active(r, m)) {
        m->routes = *routes;
        match(r);
    }
}
