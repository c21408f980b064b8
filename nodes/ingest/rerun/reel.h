/* Reads segments of recordings, and has `weir splice` turn them into tags. Its owner polls it.
 * Loop thread. */
#ifndef NODES_INGEST_RERUN_REEL_H
#define NODES_INGEST_RERUN_REEL_H

#include "media/input/wire.h"
#include "nodes/site/schedule/programme.h"

struct reel;

/* Borrows `channel`. The stream's time is the wall time minus `zero_us`. */
int reel_new(const struct node *node, const char *channel, int64_t zero_us, struct reel **ret_reel);
void reel_free(struct reel *reel); /* may be NULL */

/* True when reel_add may be called. */
bool reel_is_ready(const struct reel *reel);
/* Adds a segment's frames between two wall times. */
void reel_add(struct reel *reel, const struct programme_cue *cue, int64_t from_us,
              int64_t until_us);
/* The result of the last reel_add, once the reel is ready again. */
int reel_status(const struct reel *reel);

/* 1: the next message, if it is due at that wall time; it is valid until the next call. 0: none.
 * Negative: the process has failed. */
int reel_next(struct reel *reel, int64_t now_us, struct input_message *ret_message);
/* The next call returns the same message. */
void reel_put_back(struct reel *reel);

#endif
