/* Finds out whether another node would do better for a session that makes no progress.
 *
 * The suspect is the node of the worker, or this node while no worker runs. It must fail a path
 * check (nodes/services/encoders/path_check.h) before and after another node has passed one. So
 * elections, a lost quorum and slow disks move nothing. Loop thread.
 *
 *   IDLE        the session is stalled                    -> SUSPECTING
 *   SUSPECTING  the suspect fails                         -> COMPARING
 *               it is this node, and can ask no other     -> CONFIRMING
 *   COMPARING   another node passes                       -> CONFIRMING
 *   CONFIRMING  the suspect keeps failing                 -> DECIDED
 *   DECIDED     the next tick returns the decision        -> IDLE
 * Any other result leads to IDLE, for a pause that doubles. */
#ifndef NODES_INGEST_PROGRESS_FAILOVER_H
#define NODES_INGEST_PROGRESS_FAILOVER_H

#include "nodes/ingest/tracking/tracker.h"

/* The checks take two more seconds. By then, a detour has replaced a single bad link. */
#define FAILOVER_STALLED_MS 1500

enum failover_decision { FAILOVER_STAY, FAILOVER_MOVE_WORKER, FAILOVER_RELEASE_ENCODER };

enum failover_state {
    FAILOVER_IDLE,
    FAILOVER_SUSPECTING,
    FAILOVER_COMPARING,
    FAILOVER_CONFIRMING,
    FAILOVER_DECIDED,
};

/* The owner sets the first member, and zeroes the others. */
struct failover {
    struct tracker *tracker; /* borrowed; it learns when its state is behind the log */
    enum failover_state state;
    enum failover_decision decision;
    uint32_t suspect_id;
    uint32_t better_id; /* the node that has passed; 0: this one is isolated */
    bool lacks_only_homes;
    bool has_suspect_passed; /* its last check */
    unsigned n_rounds, n_confirmations_left;
    uint64_t next_round_ns;
    struct call *call;
};

/* Call it several times a second while the session is stalled. */
enum failover_decision failover_tick(struct failover *f, uint32_t suspect_id);
/* The session makes progress, or ends. */
void failover_reset(struct failover *f);

#endif
