#include "nodes/transcode/budget/allocation.h"

#include <string.h>
#include <sys/param.h>

/* Weights of a stream's viewers. Only their ratios matter. */
#define BETTER_WEIGHT   1.0
#define SMALLEST_WEIGHT 8.0
#define COPY_WEIGHT     32.0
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

/* A request shows one viewer before the count does. */
static double weight_of(const struct allocation_stream *s, unsigned id)
{
    switch (s->qualities[id].use) {
    case USE_COPY:
        return COPY_WEIGHT * ((double)s->viewers + RECORDING_VIEWERS);
    case USE_SMALLEST:
        return SMALLEST_WEIGHT * ((double)s->viewers + 1);
    case USE_BETTER:
        return BETTER_WEIGHT * ((double)s->viewers + 1);
    case USE_RECORDED:
    case USE_NONE:
        break;
    }
    return UNWATCHED_WEIGHT;
}

/* 0: it is no candidate, or does not fit. */
static double worth_of(const struct round *r, const struct allocation_stream *s, unsigned id)
{
    if (s->qualities[id].use == USE_NONE || (s->granted >> id & 1) != 0) {
        return 0;
    }
    const bool is_running = (s->running >> id & 1) != 0;
    const uint64_t cost = allocation_cost(s, id);
    const uint64_t room = is_running ? r->limit.millicores : r->new_millicores;
    if (r->used.qualities > 0 && r->used.millicores + cost > room) {
        return 0;
    }
    const double percent = is_running ? ALLOCATION_RUNNING_PERCENT : 100;
    return weight_of(s, id) * percent / (double)MAX(cost, 1);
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
            if (s->qualities[id].use != USE_NONE && (s->running >> id & 1) != 0) {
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
