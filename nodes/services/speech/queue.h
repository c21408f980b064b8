/* Decides when a request may go to the speech server, which has speech.requests_max places.
 *
 * A live request waits only for a place on its own node. A recording's request first asks all nodes
 * with that server. It starts if their running requests, the live ones and those with an earlier
 * ticket leave a place free. So recordings never queue at the server, and a live request waits for
 * at most one of them, however many nodes have a backlog.
 *
 * Tickets come from a Lamport clock: of two nodes that ask at the same time, one sees the other
 * ahead. Nothing is held for another node, so a node that fails blocks nobody. Front loop. */
#ifndef NODES_SERVICES_SPEECH_QUEUE_H
#define NODES_SERVICES_SPEECH_QUEUE_H

#include "base/list.h"
#include "config/speech.h"
#include "nodes/runtime/role.h"

struct speech_queue {
    const struct node *node;
    uint64_t server; /* a digest */
    uint64_t clock;
    struct list live, recordings; /* that wait, in order */
    unsigned n_running;
    uint64_t kept_until_ns; /* a place, for a further live request */
};

/* It serves the call speech_queue, so it must stay until the calls are drained. */
void speech_queue_init(struct speech_queue *queue, const struct node *node,
                       const struct speech_url *url);

/* These two wait on the current fiber. After 0, the caller has a place until speech_queue_leave.
 * WEIR_EBUSY: `wait_ms_max` has passed. WEIR_ECLOSED, WEIR_ENOMEM. */
int speech_queue_enter_live(struct speech_queue *queue, uint32_t wait_ms_max);
int speech_queue_enter_recording(struct speech_queue *queue);
/* A stream sends its utterances one by one, so the next one may be waiting outside the queue.
 * Recordings therefore leave the place of a live request free for a moment. */
void speech_queue_leave(struct speech_queue *queue, bool was_live);

#endif
