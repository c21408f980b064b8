/* Finds the position where a new worker starts, from the channel's state in the log and the
 * backlog. Pure but for reading the view. */
#ifndef NODES_INGEST_POSITION_H
#define NODES_INGEST_POSITION_H

#include "config/config.h"
#include "media/intake/plan.h"
#include "nodes/ingest/backlog.h"
#include "views/lifecycle/lifecycle.h"

struct position {
    int64_t from_us; /* key frame to start with; BACKLOG_NONE: there is none yet */
    uint64_t first_msn[WIRE_RENDITIONS]; /* number of the segment that starts there */
    struct wire_position next[WIRE_RENDITIONS];
    uint32_t target_duration_ms; /* 0: not yet decided */
    uint32_t renditions;         /* a bit for each number beside the source that can be made */
    bool discontinuity;          /* input before from_us is lost */
    bool may_join;               /* from_us is where the previous session's source ends */
};

/* Gives the wanted renditions the numbers of the broadcast, and returns their bits. Those that
 * viewers have already continue, too, unless they are of a track that is gone. */
uint32_t position_number(const struct lifecycle_channel *channel, const struct plan *wanted,
                         struct plan *ret_numbered);
/* Time from which a new worker needs input, in microseconds of the timeline; BACKLOG_NONE: from the
 * session's start. */
int64_t position_needed_us(const struct lifecycle_channel *channel, uint32_t renditions);
void position_find(const struct lifecycle_channel *channel, const struct backlog *backlog,
                   uint32_t renditions, struct position *ret_position);
/* The same with the worker's START, less its clock and its first target. `wanted` is NULL while a
 * node knows no plans. */
void position_start(const struct config *config, const struct lifecycle_channel *channel,
                    const struct backlog *backlog, const struct plan *wanted,
                    struct position *ret_position, struct wire_start *ret_start);
/* Changes that START to even parts. A stream keeps the part target that it has declared. */
void position_even_parts(const struct config *config, const struct lifecycle_channel *channel,
                         const struct backlog *backlog, const struct position *position,
                         struct wire_start *start);
/* Adds to a START with even parts what the worker needs to join the previous session, and lets it
 * report the same for the next one. */
void position_join(const struct lifecycle_channel *channel, const struct position *position,
                   struct wire_start *start);
/* Completes that START: these bits of `numbered` are made on demand. They begin paused, unless they
 * continue the work of the previous worker. */
void position_on_demand(const struct lifecycle_channel *channel, const struct plan *numbered,
                        uint32_t bits, struct position *position, struct wire_start *start);

#endif
