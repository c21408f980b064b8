/* Whether and when a session with a valid key takes its channel. */
#include <stdlib.h>
#include <string.h>

#include "nodes/ingest/session_priv.h"
#include "nodes/site/hold.h"

#define PROBE_TICKS    (2 * TICKS_PER_S) /* more than DEAD_TICKS, and than a failed request takes */
#define HANDOVER_TICKS (10 * TICKS_PER_S) /* for a backup to get a keyframe, and to claim */
#define HELD                                                                                       \
    "An operator has ended this broadcast, or the channel's team has. To stream again, allow it "  \
    "on the page Go live."
#define SECOND_ENCODER                                                                             \
    "Another encoder connected with the same stream key, and had to wait. Stop one of the two, "   \
    "or replace the key."

int session_account(const struct session *s, struct account_channel *ret_channel)
{
    return s->trusted ? accounts_may_stream(s->node->views, s->channel, ret_channel)
                      : accounts_by_stream_key(s->node->views, s->key, ret_channel);
}

/* The log has the end before the hold. Suspensions and clusters below level 10 store no hold. */
static bool has_just_ended(const struct session *s, const struct channel_end *end)
{
    return strcmp(end->reason, LIFECYCLE_REASON_OPERATOR) == 0 &&
           llabs(env_wall_ms(s->node->env) - end->at_ms) < HOLD_MS_MIN;
}

/* Then the hold is over, even if the record of its expiry was lost. */
static bool has_streamed_since(const struct session *s, const struct hold *hold,
                               const struct channel_end *end)
{
    const struct lifecycle_channel *c = tracker_live(&s->tracker);
    if (c != NULL && !hold_covers(hold, c->broadcast.id, c->session_ms)) {
        return true;
    }
    return end->broadcast != 0 && strcmp(end->reason, LIFECYCLE_REASON_OPERATOR) != 0 &&
           !hold_covers(hold, end->broadcast, end->at_ms);
}

/* Its attempts are not recorded: they would keep the channel's encoders out. */
static bool dismiss_if_paused(struct session *s)
{
    struct channel_end end;
    struct hold hold = {0};
    bool has_hold = hold_get(s->node, s->channel, &hold);
    tracker_end(&s->tracker, &end);
    bool is_covered = has_hold && hold_covers(&hold, end.broadcast, end.at_ms);
    if ((has_hold && hold_pauses(&hold, s->publisher->configured_ms, env_wall_ms(s->node->env))) ||
        (!is_covered && has_just_ended(s, &end))) {
        session_dismiss(s, HOLD_PAUSE_TEXT);
        return true;
    }
    return false;
}

/* Records the attempt too. True: the encoder was dismissed. */
static bool dismiss_if_held(struct session *s)
{
    if (rank_is_unattended(s->rank)) {
        return dismiss_if_paused(s);
    }
    struct account_channel channel;
    struct channel_end end;
    struct hold hold = {0};
    bool has_hold = hold_get(s->node, s->channel, &hold);
    tracker_end(&s->tracker, &end);
    if (has_hold && !has_streamed_since(s, &hold, &end) && session_account(s, &channel) == 0 &&
        hold_attempt(s->node, &hold, &channel, s->owner.holds->available_since_ms)) {
        hold_watch_add(s->owner.holds, s->channel);
        session_dismiss(s, HELD);
        return true;
    }
    bool is_covered = has_hold && hold_covers(&hold, end.broadcast, end.at_ms);
    if (!is_covered && has_just_ended(s, &end)) {
        session_dismiss(
            s, "An operator has ended this broadcast. Wait a minute, then start streaming again.");
        return true;
    }
    return false;
}

/* True: no later session has sent video, or begun another broadcast. */
static bool is_broadcast_of(const struct lifecycle_channel *c, int64_t epoch)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    return (source != NULL ? source->session_epoch : c->session_epoch) <= epoch;
}

/* Its claim would begin another broadcast. Only a proper end has stored all of its video. */
static bool dismiss_if_over(struct session *s)
{
    const struct lifecycle_channel *c = tracker_live(&s->tracker);
    if (!s->publisher->is_ending || (c != NULL && is_broadcast_of(c, s->publisher->ending_epoch))) {
        return false;
    }
    struct channel_end end;
    tracker_end(&s->tracker, &end);
    s->publisher->is_complete = c == NULL && strcmp(end.reason, "unpublished") == 0;
    session_send_off(s, "The broadcast is already over.");
    return true;
}

/* The broadcast may have been ended while the session waited. */
static void take_channel(struct session *s)
{
    bool may_be_held = tracker_live(&s->tracker) == NULL || rank_is_unattended(s->rank);
    if (dismiss_if_over(s) || (may_be_held && dismiss_if_held(s))) {
        return;
    }
    session_claim(s);
}

/* --- Before the encoder is accepted --- */

static void on_probe_answered(void *data)
{
    struct session *s = data;
    if (s->state == SESSION_PROBING && tracker_is_current(&s->tracker) &&
        standby_is_due(&s->standby, s->node, tracker_live(&s->tracker), s->rank)) {
        take_channel(s);
    }
}

void session_start_probe(struct session *s)
{
    standby_reset(&s->standby);
    s->standby.probe = (struct standby_probe){.data = s, .answered = on_probe_answered};
    session_enter(s, SESSION_PROBING);
}

void session_check_probe(struct session *s)
{
    if (tracker_is_current(&s->tracker) &&
        standby_tick(&s->standby, s->node, tracker_live(&s->tracker), s->rank)) {
        take_channel(s);
    } else if (s->ticks >= PROBE_TICKS) {
        session_mark_state(s);
        session_stand_by(s);
    }
}

void session_admit(struct session *s)
{
    if (dismiss_if_over(s) || dismiss_if_held(s)) {
        return;
    }
    const char *refusal = s->owner.authenticated(s->owner.data, s->channel, s->account);
    if (refusal != NULL) {
        session_dismiss(s, refusal);
        return;
    }
    session_mark_state(s);
    if (s->rank != RANK_PRIMARY) {
        session_stand_by(s);
    } else if (tracker_live(&s->tracker) == NULL) {
        session_claim(s);
    } else {
        session_start_probe(s);
        session_check_probe(s);
    }
}

/* --- While it waits --- */

/* An encoder that has lost a track displaces only the placeholder, and is no ready backup. */
static enum rank waiting_rank(const struct session *s)
{
    bool is_demoted = s->rank >= RANK_BACKUP && watchdog_is_overdue(&s->publisher->watchdog, 0);
    return is_demoted ? RANK_PULL : s->rank;
}

/* A dead connection is confirmed for a while too, but it adds no parts. */
static void report_second_encoder(struct session *s)
{
    if (waiting_rank(s) == RANK_PRIMARY && s->standby.has_seen_parts && !s->reported) {
        s->reported = true;
        session_tell_owner(s, SECOND_ENCODER);
    }
}

static bool is_handing_over(const struct session *s, const struct lifecycle_channel *c)
{
    return waiting_rank(s) != s->rank && c != NULL && s->ticks < HANDOVER_TICKS &&
           (c->session_epoch == s->epoch || rank_of_label(c->encoder) == RANK_PLACEHOLDER);
}

/* Only an encoder that sends, and that can start with a key frame, takes a channel. */
void session_check_turn(struct session *s)
{
    if (!tracker_is_current(&s->tracker)) {
        return;
    }
    const struct lifecycle_channel *c = tracker_live(&s->tracker);
    /* An encoder that yields adds its open part. With more, it has returned. */
    int64_t tail_us = INT64_C(2000) * s->node->config->media_part_ms;
    if (s->rank == RANK_PLACEHOLDER && (c == NULL || llabs(c->end_us - s->stored_us) > tail_us)) {
        session_end(s);
    } else if (s->idle_ticks > STALL_TICKS || !s->recent.usable || is_handing_over(s, c) ||
               session_await_path(s, c)) {
        standby_reset(&s->standby);
    } else if (!standby_tick(&s->standby, s->node, c, waiting_rank(s))) {
        report_second_encoder(s);
    } else if (recent_span_ms(&s->recent) >= 0) {
        take_channel(s);
    }
}
