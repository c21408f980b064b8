/* The tags of a channel's programme, each at its time. It reads a few seconds ahead, and drops that
 * when the programme changes. Its owner polls it. Loop thread. */
#ifndef NODES_INGEST_RERUN_PLAYOUT_H
#define NODES_INGEST_RERUN_PLAYOUT_H

#include "nodes/ingest/rerun/reel.h"

/* A playout may begin so long before its event. */
#define PLAYOUT_LEAD_US  INT64_C(3000000)
#define PLAYOUT_SAME_US  1000 /* tags have whole milliseconds */
#define PLAYOUT_RUNS_MAX 16

/* Segments that follow each other in one recording. */
struct playout_run {
    int64_t from_us; /* the wall time of its first tag */
    struct programme_cue first;
};

/* The owner sets the first three members, which are borrowed, and zeroes the others. Times are wall
 * times. */
struct playout {
    const struct node *node;
    struct zones *zones;
    const char *channel;

    bool is_recorded;
    bool is_outdated;               /* the owner sets it when the programme may have changed */
    struct programme ahead, before; /* at `read_us`; the one before it */
    struct reel *reel;
    int64_t began_us; /* on the monotonic clock */
    int64_t zero_us;  /* when the stream's time was 0 */
    int64_t read_us;  /* the reel has all before this */
    int64_t added_us; /* not 0: it is reading up to this */
    int64_t retry_us;
    bool has_read;                             /* this reel has a segment */
    bool has_played;                           /* the stream has a tag */
    unsigned n_losses;                         /* of video that could not be read in time */
    struct playout_run runs[PLAYOUT_RUNS_MAX]; /* of the reel; the last tag is of the first one */
    unsigned n_runs;
    uint64_t n_past_runs;
};

/* What plays now, or else within PLAYOUT_LEAD_US. Results as programme_at. */
int playout_upcoming(const struct node *node, struct zones *zones, const char *channel,
                     struct programme *ret_programme);

/* WEIR_ENOTFOUND: there is nothing to play. */
int playout_open(struct playout *p);
void playout_close(struct playout *p); /* also after a failure; it may be repeated */

enum playout_state {
    PLAYOUT_RUNS,
    PLAYOUT_ENDED,
    PLAYOUT_REPLACED, /* by a programme that differs in `is_recorded` */
};
/* Call it several times a second. Returns a playout_state, or an error. */
int playout_advance(struct playout *p);
/* 1: a tag that is due, valid until the next call. 0: none. Or an error. */
int playout_next(struct playout *p, struct input_message *ret_tag);
/* The next call returns the same tag, unless the programme changes. */
void playout_put_back(struct playout *p);

struct playout_origin {
    uint64_t run; /* it changes with each jump */
    uint64_t broadcast, audience;
    int64_t us;      /* on that recording's timeline */
    int64_t left_us; /* up to its next cut, or its end */
};
/* For the last result of playout_next. */
struct playout_origin playout_origin_of(const struct playout *p, const struct input_message *tag);

#endif
