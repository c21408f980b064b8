#include "nodes/transcode/budget/allocation.h"

#include <string.h>
#include <sys/param.h>

/* Weights of a stream's viewers. Only their ratios matter. */
#define OTHER_WEIGHT 1.0
#define MAIN_WEIGHT  8.0
#define COPY_WEIGHT  32.0
/* A recording can't get its copy later, so it counts as this many viewers. */
#define RECORDING_VIEWERS 10
/* Less than any viewer, whatever the costs are. */
#define UNWATCHED_WEIGHT 1e-6

struct round {
    struct allocation_stream *streams;
    unsigned n;
    struct allocation_amount limit, used;
    uint64_t new_millicores; /* the limit for a quality that does not run yet */
};

struct choice {
    struct allocation_stream *stream; /* NULL: nothing fits */
    unsigned id;
    double worth;
};

uint32_t allocation_cost(const struct allocation_stream *s, unsigned id)
{
    return s->qualities[id].millicores + (s->granted == 0 ? s->decoding_millicores : 0);
}

static bool has_granted_main(const struct allocation_stream *s)
{
    for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
        if (s->qualities[id].use == USE_MAIN && (s->granted >> id & 1) != 0) {
            return true;
        }
    }
    return false;
}

/* A request shows one viewer before the count does. The one who requests a smaller quality has no
 * other, and so counts in full. All do if the main one does not fit. */
static double weight_of(const struct allocation_stream *s, unsigned id)
{
    switch (s->qualities[id].use) {
    case USE_COPY:
        return COPY_WEIGHT * ((double)s->viewers + RECORDING_VIEWERS);
    case USE_MAIN:
        return MAIN_WEIGHT * ((double)s->viewers + 1);
    case USE_SMALLER:
        return ((has_granted_main(s) ? OTHER_WEIGHT : MAIN_WEIGHT) * s->viewers) + MAIN_WEIGHT;
    case USE_BETTER:
        return OTHER_WEIGHT * ((double)s->viewers + 1);
    case USE_RECORDED:
    case USE_NONE:
        break;
    }
    return UNWATCHED_WEIGHT;
}

static bool is_running(const struct allocation_stream *s, unsigned id)
{
    return (s->running >> id & 1) != 0;
}

/* True if it is claimed, is not granted yet, and fits. */
static bool is_candidate(const struct round *r, const struct allocation_stream *s, unsigned id)
{
    if (s->qualities[id].use == USE_NONE || (s->granted >> id & 1) != 0) {
        return false;
    }
    const uint64_t room = is_running(s, id) ? r->limit.millicores : r->new_millicores;
    return r->used.qualities == 0 || (uint64_t)r->used.millicores + allocation_cost(s, id) <= room;
}

/* A smaller quality is cheap, so by its worth alone, one request would move its stream's other
 * viewers down to it. */
static bool must_wait(const struct round *r, const struct allocation_stream *s, unsigned id)
{
    if (s->qualities[id].use != USE_SMALLER) {
        return false;
    }
    for (unsigned other = 0; other < WIRE_RENDITIONS; other++) {
        const enum allocation_use use = s->qualities[other].use;
        const bool is_older = use == USE_BETTER && is_running(s, other) && !is_running(s, id);
        if ((use == USE_MAIN || is_older) && is_candidate(r, s, other)) {
            return true;
        }
    }
    return false;
}

/* 0: it can't be the next one. */
static double worth_of(const struct round *r, const struct allocation_stream *s, unsigned id)
{
    if (!is_candidate(r, s, id) || must_wait(r, s, id)) {
        return 0;
    }
    const double percent = is_running(s, id) ? ALLOCATION_RUNNING_PERCENT : 100;
    return weight_of(s, id) * percent / (double)MAX(allocation_cost(s, id), 1);
}

static struct choice best_of_stream(const struct round *r, struct allocation_stream *s)
{
    struct choice best = {0};
    for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
        const double worth = worth_of(r, s, id);
        if (worth > best.worth) {
            best = (struct choice){s, id, worth};
        }
    }
    return best;
}

static bool has_turn_before(const struct choice *a, const struct choice *b)
{
    if (a->stream->n_of_account != b->stream->n_of_account) {
        return a->stream->n_of_account < b->stream->n_of_account;
    }
    return a->worth > b->worth;
}

static struct choice choose(const struct round *r)
{
    struct choice best = {0};
    for (unsigned i = 0; i < r->n; i++) {
        const struct choice c = best_of_stream(r, &r->streams[i]);
        if (c.worth > best.worth) {
            best = c;
        }
    }
    if (best.stream == NULL) {
        return best;
    }
    const double similar = best.worth * 100 / ALLOCATION_SIMILAR_PERCENT;
    for (unsigned i = 0; i < r->n; i++) {
        const struct choice c = best_of_stream(r, &r->streams[i]);
        if (c.stream != NULL && c.worth >= similar && has_turn_before(&c, &best)) {
            best = c;
        }
    }
    return best;
}

static void grant(struct round *r, const struct choice *c)
{
    r->used.millicores += allocation_cost(c->stream, c->id);
    r->used.qualities++;
    c->stream->granted |= 1U << c->id;
    for (unsigned i = 0; i < r->n; i++) {
        r->streams[i].n_of_account += strcmp(r->streams[i].account, c->stream->account) == 0;
    }
}

/* The margin only limits growth, so it never keeps a better quality from replacing a worse one. */
static uint64_t limit_for_new(const struct round *r)
{
    uint64_t running = 0;
    for (const struct allocation_stream *s = r->streams; s < r->streams + r->n; s++) {
        bool is_decoded = false;
        for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
            if (s->qualities[id].use != USE_NONE && is_running(s, id)) {
                running += s->qualities[id].millicores;
                is_decoded = true;
            }
        }
        running += is_decoded ? s->decoding_millicores : 0;
    }
    const uint64_t with_margin = (uint64_t)r->limit.millicores * ALLOCATION_NEW_PERCENT / 100;
    return running <= r->limit.millicores ? MAX(with_margin, running) : with_margin;
}

struct allocation_amount allocation_decide(struct allocation_stream *streams, unsigned n,
                                           struct allocation_amount limit)
{
    struct round r = {.streams = streams, .n = n, .limit = limit};
    r.new_millicores = limit_for_new(&r);
    for (unsigned i = 0; i < n; i++) {
        streams[i].granted = 0;
        streams[i].n_of_account = 0;
    }
    while (r.used.qualities < limit.qualities) {
        const struct choice c = choose(&r);
        if (c.stream == NULL) {
            break;
        }
        grant(&r, &c);
    }
    return r.used;
}
