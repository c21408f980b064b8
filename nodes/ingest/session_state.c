/* The states of a session:
 *   GREETING   `publish` comes                        -> CHECKING
 *              it is the placeholder                  -> STANDBY
 *   CHECKING   the key is good                        -> CLAIMING, it is not: LINGERING
 *              it is good, and the channel is live    -> PROBING
 *              it is good, and of a lower rank        -> STANDBY
 *              a parked session takes its encoder     -> LINGERING
 *   PROBING    the channel's encoder is gone          -> CLAIMING, it sends: STANDBY
 *   STANDBY    it may take the channel (standby.h)    -> CLAIMING
 *              only another node can publish          -> LINGERING, unless a backup does
 *   CLAIMING   the claim is folded                    -> LIVE, it can't be: LINGERING
 *              another claim was faster               -> PROBING or STANDBY, as before
 *   LIVE       the encoder ends, or its line does     -> FINISHING
 *              another primary claims                 -> LINGERING
 *              only another node can publish          -> LINGERING
 *              it stalls, and a placeholder waits     -> STANDBY, once its frames are committed
 *              a track stops, and a backup waits      -> the same
 *              any other claim                        -> STANDBY
 *              its line ends, and a claim would wait  -> PARKED
 *              it ends, and the log is slow           -> PARKED, for a few seconds
 *   PARKED     the encoder connects again             -> LIVE
 *              claims work again, or that time ends   -> FINISHING
 *   FINISHING  all parts are committed                -> ENDING when it ended properly, else gone
 *   ENDING     the end is folded                      -> gone
 *   LINGERING  a moment has passed                    -> gone
 *
 * A dismissal leads to LINGERING from each state up to PARKED, and may be repeated. A session may
 * be freed in any state. */
#include "base/state/transitions.h"
#include "nodes/ingest/session_priv.h"

static const struct state_row session_states[] = {
    [SESSION_GREETING] = {"greeting", STATE(SESSION_CHECKING) | STATE(SESSION_STANDBY) |
                                          STATE(SESSION_LINGERING)},
    [SESSION_CHECKING] = {"checking", STATE(SESSION_PROBING) | STATE(SESSION_STANDBY) |
                                          STATE(SESSION_CLAIMING) | STATE(SESSION_LINGERING)},
    [SESSION_PROBING] = {"probing", STATE(SESSION_STANDBY) | STATE(SESSION_CLAIMING) |
                                        STATE(SESSION_LINGERING)},
    [SESSION_STANDBY] = {"standby", STATE(SESSION_CLAIMING) | STATE(SESSION_LINGERING)},
    [SESSION_CLAIMING] = {"claiming", STATE(SESSION_PROBING) | STATE(SESSION_STANDBY) |
                                          STATE(SESSION_LIVE) | STATE(SESSION_LINGERING)},
    [SESSION_LIVE] = {"live", STATE(SESSION_STANDBY) | STATE(SESSION_PARKED) |
                                  STATE(SESSION_FINISHING) | STATE(SESSION_LINGERING)},
    [SESSION_PARKED] = {"parked",
                        STATE(SESSION_LIVE) | STATE(SESSION_FINISHING) | STATE(SESSION_LINGERING)},
    [SESSION_FINISHING] = {"finishing", STATE(SESSION_ENDING)},
    [SESSION_ENDING] = {"ending", 0},
    [SESSION_LINGERING] = {"lingering", STATE(SESSION_LINGERING)},
};

void session_enter(struct session *s, enum session_state state)
{
    STATE_CHANGE(session_states, s->state, state);
    s->ticks = 0;
}
