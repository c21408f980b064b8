/* A publisher: publishes to a channel at some node, leaves in one of several ways, and returns.
 *
 *   :publish {:channel 0, :publisher 7, :node "n2", :session 12, :expect :same}
 *     -> and :broadcast "63f5.." as reported by that node; :expect :same: the last broadcast was
 *     not ended and was seen a short time ago, so it must be resumed; :any: both are right;
 *     :steady true: the channel's only publisher, which leaves only at the end of the run
 *   :unpublish {:channel 0, :publisher 7, :session 12, :how :ended}
 *     -> :ended: it stopped properly; :dropped: its connection broke; :cut-off: the node closed it,
 *     because another publisher took the channel while it was silent, or died
 *   :zombie {:channel 0, :publisher 7, :session 12}
 *     its process was stopped for a while, and continues as if nothing had happened
 *   :end {:channel 2, :publisher 7, :node "n2"}
 *     the broadcast is ended through the API, as by its owner
 *
 * A brief publisher stops after some seconds, or the owner ends its broadcast, or another encoder
 * takes over. One that is cut off never returns to its broadcast: the owner ends that first. */
#ifndef JEPSEN_WORKLOADS_PUBLISHER_H
#define JEPSEN_WORKLOADS_PUBLISHER_H

#include "jepsen/workloads/stage.h"

enum publisher_state {
    PUBLISHER_AWAY,
    PUBLISHER_DIALLING, /* :publish is open */
    PUBLISHER_ASKING,   /* requests the broadcast's id */
    PUBLISHER_LIVE,
    PUBLISHER_STOPPED, /* :zombie is open */
    PUBLISHER_LEAVING, /* :unpublish is open */
    PUBLISHER_ENDING   /* :end is open */
};

struct publisher {
    struct stage *stage;
    struct process *p;
    struct stage_channel *channel;
    struct encoder encoder;
    enum publisher_state state;
    bool hold;
    bool brief;
    bool owes_end; /* the owner has yet to end its broadcast */
    uint32_t reconnect_ms;
    unsigned node, session, ends; /* ends: the channel's count when it connected */
    uint64_t deadline_ns;         /* of the present state; LIVE: when it leaves */
    uint64_t live_ns;             /* since when it is live */
    bool same, proper;
    char broadcast[20];
};

void publisher_next(struct publisher *pub);
void publisher_sweep(struct publisher *pub);
/* Starts to publish at a node. The state must be AWAY. */
void publisher_dial(struct publisher *pub, unsigned node);
/* Starts to leave; `proper`: ends the stream first. The state must be LIVE. */
void publisher_leave(struct publisher *pub, bool proper);

#endif
