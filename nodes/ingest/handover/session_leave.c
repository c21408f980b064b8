/* Ends a session whose node stops, so that its encoder continues the broadcast elsewhere. */
#include <inttypes.h>

#include "base/logging.h"
#include "nodes/homes/homes.h"
#include "nodes/ingest/session_priv.h"

#define RESTARTING "This server is restarting, try again."
/* OBS gives up when a WHIP connection ends during its handshake. */
#define HANDSHAKE_MS 1000
/* An encoder that follows a reconnect request moves at its next key frame. */
#define MOVE_MS 3000
/* For the worker to get the last frames. Its journal is recorded without the session. */
#define FINISH_TICKS (2 * TICKS_PER_S)
#define END_TICKS    (5 * TICKS_PER_S) /* for a broadcast that has ended just now */

/* NULL: no other home takes encoders. */
static const struct config_node *other_ingest(const struct session *s)
{
    const struct homes *homes = s->node->homes;
    struct home_list others;
    homes_route(homes, homes_partition(homes, s->channel), s->channel, &others);
    for (unsigned i = 0; i < others.n; i++) {
        const struct front_node *front = homes_front(homes, others.at[i]->id);
        if (front != NULL && front->is_live && (front->roles & CONFIG_ROLE_INGEST) != 0 &&
            front->node.standing == CONFIG_NODE_IN) {
            return &front->node;
        }
    }
    return NULL;
}

static void ask_to_reconnect(struct session *s)
{
    struct publisher *p = s->publisher;
    const struct config_node *other = other_ingest(s);
    const bool follows =
        p->ops->redirect != NULL && p->ops->redirect(p, s->node->self, other, RESTARTING);
    s->departure = follows && other != NULL ? DEPARTURE_MOVING : DEPARTURE_TOLD;
    log_info("encoder_handed_over", "channel=%s epoch=%" PRId64 " protocol=%s", s->channel,
             s->epoch, p->ops->protocol);
}

static bool may_disconnect(const struct session *s, uint64_t elapsed_ms)
{
    if (s->departure == DEPARTURE_MOVING) {
        return elapsed_ms >= MOVE_MS;
    }
    return s->recent.usable || elapsed_ms >= HANDSHAKE_MS;
}

void session_hand_over(struct session *s, uint64_t elapsed_ms)
{
    (void)session_unpark(s);
    if (s->state > SESSION_LIVE) {
        if (s->ticks > (s->proper_end ? END_TICKS : FINISH_TICKS)) {
            session_end(s);
        }
    } else if (!s->accepted) {
        session_end(s);
    } else if (s->departure == DEPARTURE_NONE) {
        ask_to_reconnect(s); /* the request is written before the next call */
    } else if (s->publisher->ops->resends) {
        session_send_off(s, RESTARTING);
    } else if (may_disconnect(s, elapsed_ms)) {
        session_line_down(s, "the node stops");
    }
}
