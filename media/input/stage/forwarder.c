#include "media/input/stage/forwarder.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/system/map_key.h"

/* Twice what a page sends, for repairs and probes of the bandwidth. */
#define SIDE_BYTES_PER_S (3200000 / 8)
/* Four mixers and six sources need 28 Mbit/s. The rest keeps one speaker from crowding them out. */
#define STAGE_BYTES_PER_S (40000000 / 8)
#define BURST_US          1000000
#define COST_BYTES_MIN    300 /* a small packet costs the node as much as a large one */

struct pair {
    struct list link;
    struct side sides[2];
};

struct forwarded_stage {
    struct map_link link;
    uint32_t id;
    int64_t until_us;
    struct list pairs;
    struct token_bucket rate;
};

/* --- Pairs --- */

static void close_pairs(struct forwarder *f, struct list *pairs)
{
    LIST_FOREACH_SAFE(it, next, pairs)
    {
        struct pair *pair = list_entry(it, struct pair, link);
        side_close(&f->sides, &pair->sides[0]);
        side_close(&f->sides, &pair->sides[1]);
        list_remove(it);
        free(pair);
    }
}

static void close_stage(struct forwarder *f, struct forwarded_stage *stage)
{
    close_pairs(f, &stage->pairs);
    map_remove(&f->stages, &stage->link);
    free(stage);
}

static bool is_same_login(const struct ice_login *a, const struct ice_login *b)
{
    return strcmp(a->ufrag, b->ufrag) == 0 && strcmp(a->password, b->password) == 0;
}

static struct pair *find_pair(struct list *pairs, const struct stage_pair *wanted)
{
    LIST_FOREACH(it, pairs)
    {
        struct pair *pair = list_entry(it, struct pair, link);
        if (is_same_login(&pair->sides[0].logins.own, &wanted->sides[0].own) &&
            is_same_login(&pair->sides[1].logins.own, &wanted->sides[1].own)) {
            return pair;
        }
    }
    return NULL;
}

static void add_pair(struct forwarder *f, struct forwarded_stage *stage,
                     const struct stage_pair *wanted)
{
    const char *first = wanted->sides[0].own.ufrag;
    const char *second = wanted->sides[1].own.ufrag;
    if (strcmp(first, second) == 0 || side_named(&f->sides, first) != NULL ||
        side_named(&f->sides, second) != NULL) {
        return;
    }
    struct pair *pair = malloc(sizeof(*pair));
    if (pair == NULL) {
        return;
    }
    side_init(&f->sides, &pair->sides[0], &wanted->sides[0], &pair->sides[1]);
    side_init(&f->sides, &pair->sides[1], &wanted->sides[1], &pair->sides[0]);
    pair->sides[0].stage_rate = pair->sides[1].stage_rate = &stage->rate;
    list_push_back(&stage->pairs, &pair->link);
}

static void replace_pairs(struct forwarder *f, struct forwarded_stage *stage,
                          const struct stage_pairs *pairs, int64_t now_us)
{
    struct list former;
    list_init(&former);
    list_move_all(&former, &stage->pairs);
    for (const struct stage_pair *wanted = pairs->at; wanted < pairs->at + pairs->n; wanted++) {
        struct pair *pair = find_pair(&former, wanted);
        if (pair == NULL) {
            add_pair(f, stage, wanted);
            continue;
        }
        list_remove(&pair->link);
        list_push_back(&stage->pairs, &pair->link);
        for (unsigned i = 0; i < 2; i++) {
            pair->sides[i].logins.peer = wanted->sides[i].peer;
            side_tick(&f->sides, &pair->sides[i], now_us); /* a check may have waited for it */
        }
    }
    close_pairs(f, &former);
}

void forwarder_set(struct forwarder *f, uint32_t id, const struct stage_pairs *pairs,
                   int64_t now_us)
{
    struct forwarded_stage *stage = MAP_GET_KEY(&f->stages, id, struct forwarded_stage, id);
    if (stage == NULL) {
        stage = malloc(sizeof(*stage));
        if (stage == NULL) {
            return;
        }
        *stage = (struct forwarded_stage){.id = id};
        list_init(&stage->pairs);
        map_add(&f->stages, &stage->link, map_hash(&id, sizeof(id)));
    }
    stage->until_us = now_us + STAGE_LEASE_US;
    replace_pairs(f, stage, pairs, now_us);
    if (list_empty(&stage->pairs)) {
        close_stage(f, stage);
    }
}

/* --- Packets --- */

static bool is_within(struct token_bucket *rate, uint64_t bytes_per_s, const struct datagram *d)
{
    const uint64_t cost_us = MAX(d->len, COST_BYTES_MIN) * 1000000 / bytes_per_s;
    return token_bucket_take(rate, cost_us, BURST_US, (uint64_t)d->arrival_us);
}

bool forwarder_take(struct forwarder *f, const struct datagram *d)
{
    if (f->stages.n == 0) {
        return false;
    }
    if (!datagram_is_dtls(d) && !datagram_is_srtp(d)) {
        return sides_take_stun(&f->sides, d);
    }
    struct side *from = sides_take_media(&f->sides, d);
    if (from == NULL) {
        return false;
    }
    const struct datagram_path *to = side_destination(from->other, d->arrival_us);
    if (to == NULL) {
        f->counts.at[COUNT_NO_PATH]++;
    } else if (!is_within(&from->media_rate, SIDE_BYTES_PER_S, d) ||
               !is_within(from->stage_rate, STAGE_BYTES_PER_S, d)) {
        f->counts.at[COUNT_OVER_RATE]++;
    } else {
        f->counts.at[COUNT_FORWARDED]++;
        f->counts.at[COUNT_FORWARDED_BYTES] += d->len;
        f->sides.events.send(f->sides.events.data, to, d->data, d->len);
    }
    return true;
}

/* --- The forwarder --- */

static void tick_stage(struct forwarder *f, struct forwarded_stage *stage, int64_t now_us)
{
    if (now_us >= stage->until_us) {
        close_stage(f, stage);
        return;
    }
    LIST_FOREACH(it, &stage->pairs)
    {
        struct pair *pair = list_entry(it, struct pair, link);
        side_tick(&f->sides, &pair->sides[0], now_us);
        side_tick(&f->sides, &pair->sides[1], now_us);
    }
}

void forwarder_tick(struct forwarder *f, int64_t now_us)
{
    if (now_us < f->next_tick_us) {
        return;
    }
    f->next_tick_us = now_us + FORWARDER_TICK_US;
    MAP_FOREACH(it, &f->stages)
    {
        tick_stage(f, container_of(it, struct forwarded_stage, link), now_us);
    }
}

void forwarder_init(struct forwarder *f, const struct side_events *events)
{
    *f = (struct forwarder){.sides.events = *events};
}

void forwarder_close(struct forwarder *f)
{
    MAP_FOREACH(it, &f->stages)
    {
        close_stage(f, container_of(it, struct forwarded_stage, link));
    }
}
