/* Long work of a request, in the turns of its user (nodes/broker/turns.h).
 *
 * A handler that uses these has `is_sliced` in its row of table.c, and gets longer requests.
 * Topics, groups and rights may change between two steps. So it keeps no pointer to them, and its
 * response points only to the arena, the frame, `records` and constants.
 *
 * `then` is always called, once, within a turn. Until then no later request of the connection
 * starts, and `cancel` is not called. If the arena is full or the connection was closed,
 * `arena.failed` is set and work is left out. `then` must start nothing in that case. */
#ifndef NODES_BROKER_KAFKA_SLICES_H
#define NODES_BROKER_KAFKA_SLICES_H

#include "nodes/broker/kafka/request.h"

/* Calls `visit` for the entries 0 to n - 1. All of it may happen before this returns. */
void kafka_each(struct kafka_request *request, size_t n, kafka_visit visit, kafka_handler then);
/* The same for entries that may take too long for one piece. */
void kafka_each_in_parts(struct kafka_request *request, size_t n, kafka_step step,
                         kafka_handler then);
/* Calls `then` at once if it is the user's turn. For callbacks, which are outside of turns. */
void kafka_continue(struct kafka_request *request, kafka_handler then);
/* The same, but never before this returns. */
void kafka_yield(struct kafka_request *request, kafka_handler then);
/* Within a turn. False: yield. */
bool kafka_has_time(struct kafka_request *request);
/* The request has started a proposal or a read barrier. */
void kafka_count_raft(struct kafka_request *request);

/* Runs `compute` on another thread. It may use only the request's own memory. */
void kafka_offload(struct kafka_request *request, kafka_handler compute, kafka_handler then);
/* The same for work that grows with the request's lists. If they are short, it runs at once. */
void kafka_prepare(struct kafka_request *request, kafka_handler compute, kafka_handler then);

/* Copies in the arena; empty if that is full. */
struct kafka_bytes kafka_keep_bytes(struct kafka_request *request, const void *data, size_t len);
const char *kafka_keep_text(struct kafka_request *request, const char *text);
/* The names of all topics. */
const char **kafka_keep_topic_names(struct kafka_request *request, size_t *ret_n);

/* Makes room for `more` elements in a list of the response that grows over several steps. `*room`
 * starts at 0. False: the arena is full. */
#define KAFKA_RESERVE(request, owner, field, more, room)                                           \
    kafka_reserve(request, &(owner)->field, sizeof(*(owner)->field), more, room)
bool kafka_reserve(struct kafka_request *request, void *list, size_t size, size_t more,
                   size_t *room);

#endif
