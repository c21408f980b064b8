/* Keeps a session running while the log can't replace it (docs/reference/failures/quorum.md).
 *
 * A new connection would need a claim. So a session that loses its encoder then keeps its worker,
 * and takes over the encoder's next connection. It does the same for a few seconds while the log is
 * slow, because a new session needs five commits in sequence. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/ingest/session_priv.h"
#include "nodes/services/relays/relays.h"

#define LIMIT_MIN_MS 10000U
#define ASKING_MS    5000 /* before the limit, the node asks the leaders */
/* An encoder may have returned by chance, so it is sent to look for a quorum once more. */
#define RETURNED_TICKS (60 * TICKS_PER_S)
/* OBS reconnects after two seconds, and a person needs a little longer. */
#define RETURN_MS    5000U
#define NO_QUORUM    "Most of the site's servers are down, try again later."
#define DISCONNECTED "An operator has disconnected this encoder."

/* --- Without the encoder --- */

static bool is_irreplaceable(const struct session *s)
{
    return !s->proper_end && feed_successor_must_wait(s->owner.reach, &s->delay);
}

/* Another encoder that waits would get the channel later. */
static bool is_slow_to_replace(const struct session *s)
{
    return views_commits_are_slow(s->node->views, VIEW_LIFECYCLE, s->channel) &&
           !session_has_successor_above(s, RANK_PLACEHOLDER) && !s->node->is_stopping;
}

bool session_park(struct session *s)
{
    assert(s->state == SESSION_LIVE);
    if (s->key[0] == '\0' || s->yield_ticks > 0 || s->node->is_stopping) {
        return false;
    }
    if (!is_irreplaceable(s) && !is_slow_to_replace(s)) {
        return false;
    }
    log_info("publish_parked", "channel=%s epoch=%" PRId64, s->channel, s->epoch);
    outputs_free(s->outputs, s->proper_end); /* another node may need the targets */
    s->outputs = NULL;
    session_enter(s, SESSION_PARKED);
    return true;
}

bool session_unpark(struct session *s)
{
    if (s->state != SESSION_PARKED || is_irreplaceable(s)) {
        return false;
    }
    s->publisher->ops->hang_up(s->publisher);
    session_finish(s, s->proper_end ? "unpublished" : "connection lost");
    return true;
}

void session_check_parked(struct session *s)
{
    /* The grace period must not end the broadcast first. */
    const uint32_t wait_ms = MIN(RETURN_MS, s->node->config->media_grace_ms / 2);
    const bool awaits_return = s->ticks * STANDBY_TICK_MS < wait_ms && is_slow_to_replace(s);
    if (!awaits_return && session_unpark(s)) {
        return;
    }
    if (s->ticks > LINGER_TICKS) {
        s->publisher->ops->hang_up(s->publisher);
    }
    if (!session_stop_without_quorum(s)) {
        (void)session_measure_delay(s);
    }
}

static bool is_publishing(const struct session *s)
{
    const struct lifecycle_channel *c = tracker_live(&s->tracker);
    return c != NULL && c->journal.is_open &&
           s->unstored_ticks * DELAY_TICK_MS < s->delay.part_ms + DELAY_LATE_MS;
}

/* A quorum starts an unattended source again by itself. */
static bool keeps_encoder(const struct session *s)
{
    return is_publishing(s) || rank_is_unattended(s->rank) || s->n_returns > 1 ||
           (s->n_returns == 1 && s->ticks < RETURNED_TICKS);
}

void session_on_silence(struct session *s)
{
    if (s->state == SESSION_LIVE && keeps_encoder(s)) {
        return;
    }
    if (s->state != SESSION_LIVE || !session_park(s)) {
        session_on_cut_off(s);
        return;
    }
    session_report_presence(s);
    session_tell_owner(s, SESSION_CUT_OFF);
    session_abort(s, SESSION_CUT_OFF);
}

/* --- Its return --- */

static void attach(struct session *s, struct publisher *p, struct pool *pool)
{
    s->publisher = p;
    p->session = s;
    p->pool = pool;
}

bool session_resume(struct session *s, struct session *newer)
{
    if (strcmp(s->channel, newer->channel) != 0 || strcmp(s->key, newer->key) != 0 ||
        s->rank != newer->rank || s->publisher->ops != newer->publisher->ops) {
        return false;
    }
    if (s->state == SESSION_LIVE && s->idle_ticks > DEAD_TICKS) {
        (void)session_park(s);
    }
    if (s->state != SESSION_PARKED || session_open_outputs(s) != 0) {
        return false;
    }
    struct publisher *lost = s->publisher;
    struct error err = {0};
    assert(newer->state == SESSION_CHECKING && newer->publisher->pool == NULL);
    lost->ops->hang_up(lost);
    attach(s, newer->publisher, lost->pool);
    attach(newer, lost, NULL);
    session_enter(newer, SESSION_LINGERING);

    log_info("publish_resumed", "channel=%s epoch=%" PRId64, s->channel, s->epoch);
    s->has_resumed = true;
    s->n_returns++;
    s->accepted = s->proven = s->proper_end = false;
    session_enter(s, SESSION_LIVE);
    if (session_accept_once(s, &err) < 0 && s->state == SESSION_LIVE) {
        session_finish(s, err.text);
    }
    return true;
}

/* --- The end --- */

bool session_stop_without_quorum(struct session *s)
{
    const struct config *config = s->node->config;
    const uint32_t limit_ms = MAX(config->media_no_quorum_ms, LIMIT_MIN_MS);
    s->unconfirmed_ms += STANDBY_TICK_MS;
    if (config->n_nodes <= 1 || s->tracker.needed != s->confirmed_offset ||
        (s->unconfirmed_ms + ASKING_MS > limit_ms &&
         relays_video_is_confirmed(s->node->relays, s->channel))) {
        s->confirmed_offset = s->tracker.needed;
        s->unconfirmed_ms = 0;
    }
    if (s->unconfirmed_ms <= limit_ms) {
        return false;
    }
    session_dismiss(s, NO_QUORUM);
    return true;
}

bool session_stop_if_log_full(struct session *s)
{
    static const char text[] = "The server's disk is full. Its operator has to delete recordings. "
                               "Or use another server.";
    if (s->state > SESSION_LIVE || s->channel[0] == '\0' || !tracker_is_log_full(&s->tracker)) {
        return false;
    }
    /* Encoders retry, and each stored refusal takes space. */
    if (s->accepted && s->rank != RANK_PLACEHOLDER) {
        session_tell_owner(s, text);
    }
    session_send_off(s, text);
    return true;
}

bool session_disconnect(struct session *s, const char *channel)
{
    if (s->state < SESSION_PROBING || s->state > SESSION_PARKED ||
        strcmp(s->channel, channel) != 0) {
        return false;
    }
    if (!session_unpark(s)) {
        session_send_off(s, DISCONNECTED);
    }
    return true;
}
