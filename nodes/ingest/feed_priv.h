/* Shared by feed.c, which runs a worker's link, and feed_choice.c, which chooses its node. */
#ifndef NODES_INGEST_FEED_PRIV_H
#define NODES_INGEST_FEED_PRIV_H

#include "media/intake/dates.h"
#include "nodes/ingest/feed.h"
#include "nodes/ingest/position.h"
#include "nodes/ingest/sender.h"
#include "nodes/ingest/tracking/candidates.h"

/* feed.c has the changes between them. */
enum feed_state {
    FEED_EMPTY,
    FEED_WAITING,
    FEED_CHOOSING,
    FEED_ASSIGNING,
    FEED_ASSIGNED,
    FEED_DIALLING,
    FEED_RUNNING,
    FEED_OVER
};

struct load_query {
    struct feed *feed;
    struct call *call; /* NULL: none open */
    uint32_t load;
};

struct feed {
    struct node *node;
    struct feed_options options;
    struct feed_events events;
    enum feed_state state;
    struct backlog backlog;
    bool finishing, freed, watched;
    bool all_know_dates;
    bool has_sound_failed; /* so it no longer pauses */
    enum lifecycle_gap_reason gap;
    uint64_t gap_until_ns;
    struct dates dates;
    struct dates_meter meter;
    struct plan_input input;
    struct plan wanted, tried; /* now; by any worker of this feed */
    bool replaces_source;      /* the wanted ones do */
    struct plan numbered;      /* of the present worker */
    struct wire_start start;   /* of the present worker */
    unsigned n_frames;
    struct env_timer timer;
    struct candidates candidates;
    struct load_query queries[CANDIDATES_MAX]; /* one for each */
    struct avoided avoided[CANDIDATES_MAX];
    unsigned n_failures;     /* of chosen nodes, and of rounds without one */
    uint32_t preferred_id;   /* for the next choice; 0: none */
    unsigned n_replacements; /* recent ones */
    uint64_t replaced_ns;
    bool skips_ahead; /* at the next start of a worker */
    struct config_node chosen;
    struct view_submit submit;
    bool submitting; /* its callback will come */
    int64_t worker_epoch;
    struct position position;
    struct http_call *dial;
    struct env_stream *link;
    struct sender sender;
    unsigned beats_missed; /* since the last byte from the link */
    struct bytes in;
};

void feed_enter(struct feed *f, enum feed_state state);
/* These enter CHOOSING, ASSIGNING and WAITING. */
void feed_choose(struct feed *f);
void feed_assign(struct feed *f);
void feed_retry(struct feed *f);
/* Keeps the chosen node out of the next choices. */
void feed_avoid_chosen(struct feed *f);
/* True when the next worker is likely to encode from its start. */
bool feed_encodes(const struct feed *f);

#endif
