/* Compares what a session's encoder sends with what is published, and acts on a difference. */
#include <sys/param.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/ingest/grace/grace.h"
#include "nodes/ingest/grace/presence.h"
#include "nodes/ingest/session_priv.h"
#include "nodes/runtime/disk_space.h"
#include "nodes/services/encoders/refusal.h"
#include "views/lifecycle/pending.h"

METRIC_STATIC(time_counter, sent_total, "weir_ingest_sent_seconds_total",
              "Time for which encoders sent video to this node.");
METRIC_STATIC(time_counter, late_total, "weir_ingest_late_seconds_total",
              "Time for which encoders sent video that was not published in time.");

_Static_assert(DELAY_TICK_MS == STANDBY_TICK_MS, "sessions have one tick");
_Static_assert(WATCHDOG_TICK_MS == STANDBY_TICK_MS, "sessions have one tick");

/* The web app sends up to 30 s and a GOP again after a reconnect. */
#define RESENT_MS      35000
#define REPORT_TICKS   (2 * TICKS_PER_S)  /* without a part; less than any grace time */
#define NO_MEDIA_TICKS (60 * TICKS_PER_S) /* with other messages only */
#define ANSWER_TICKS   3           /* of silence; the encoder may wait for an acknowledgement */
#define DISK_MARGIN    (16U << 20) /* a part that did not fit may have been this large */
#define MS_NS          UINT64_C(1000000)
#define NO_MEDIA                                                                                   \
    "The encoder has sent no video or audio for 60 seconds: nothing was stored. Connect again."

struct session_progress session_progress(const struct session *s)
{
    const struct lifecycle_channel *c = tracker_live(&s->tracker);
    const struct recorded_end recorded = tracker_recorded(&s->tracker);
    return (struct session_progress){.is_live = s->state == SESSION_LIVE && s->yield_ticks == 0,
                                     .is_claiming = s->state == SESSION_CLAIMING,
                                     .epoch = s->epoch,
                                     .start_ms = s->start_ms,
                                     .published_ms = c != NULL ? c->end_us / 1000 : 0,
                                     .stored_epoch = recorded.session_epoch,
                                     .stored_ms = (recorded.end_us + 500) / 1000};
}

/* --- Availability --- */

static void count_time(int64_t ms, bool is_late)
{
    metric_add(sent_total, ms);
    metric_add(late_total, is_late ? ms : 0);
}

/* No session has counted the time for which this node refused all encoders. */
static void count_refused_time(const struct session *s, const struct lifecycle_channel *c)
{
    const struct reach *reach = s->owner.reach;
    if (c->part_ms == 0 || s->rank == RANK_PLACEHOLDER) {
        return;
    }
    int64_t from_ms = MAX(c->part_ms, reach->cut_off_from_ms);
    count_time(MAX(reach->cut_off_until_ms - from_ms, 0), true);
}

void session_start_progress(struct session *s, const struct lifecycle_channel *c)
{
    const struct config *config = s->node->config;
    s->unstored_ticks = 0;
    s->prefers_backup = s->has_resumed = false;
    s->delay =
        (struct delay){.part_ms = config->media_part_ms, .segment_ms = config->media_segment_ms};
    s->throttle = (struct throttle){.resent_ms = s->publisher->ops->resends ? RESENT_MS : 0};
    failover_reset(&s->failover);
    count_refused_time(s, c);
}

/* --- The grace time --- */

/* The server starts an unattended session itself, so only its media shows that a source exists. */
static bool has_encoder(const struct session *s)
{
    if (s->rank == RANK_PLACEHOLDER || s->channel[0] == '\0') {
        return false;
    }
    if (!s->accepted) {
        return !rank_is_unattended(s->rank);
    }
    return s->recent.usable && s->no_media_ticks <= 1;
}

void session_report_presence(struct session *s)
{
    uint64_t now_ns = env_now_ns(s->node->env);
    if (has_encoder(s) && now_ns >= s->next_report_ns) {
        s->next_report_ns = now_ns + presence_interval_ms(s->node->config) * MS_NS;
        presence_report(s->node, s->channel);
    }
}

/* --- Stalls --- */

bool session_needs_audio_track(const struct session *s, uint8_t track)
{
    struct stream_settings settings;
    stream_settings_get(s->node, s->channel, &settings);
    return settings.tracks.recorded == track || settings.tracks.restreamed == track;
}

/* Counted from 1; 0: none. An encoder announces its tracks before its first keyframe. */
static unsigned missing_audio_track(const struct session *s)
{
    const bool is_encoder = s->rank != RANK_RERUN && s->rank != RANK_PLACEHOLDER;
    if (s->state != SESSION_LIVE || !is_encoder || !s->recent.usable) {
        return 0;
    }
    if (intake_lacks_chosen_audio(s->intake)) {
        return s->tracks.recorded + 1U;
    }
    return outputs_lack_audio_track(s->outputs) ? s->tracks.restreamed + 1U : 0;
}

static void watch_chosen_audio(struct session *s)
{
    const unsigned missing = missing_audio_track(s);
    if (missing != 0 && missing != s->health.missing_audio_track) {
        log_info("audio_track_missing", "channel=%s track=%u", s->channel, missing);
    }
    s->health.missing_audio_track = missing;
}

void session_watch_tracks(struct session *s)
{
    watch_chosen_audio(s);
    struct watchdog *w = &s->publisher->watchdog;
    bool was_overdue = watchdog_is_overdue(w, 0);
    watchdog_tick(w);
    s->health.video_stopped_ms = watchdog_stopped_ms(w, WATCHDOG_VIDEO);
    s->health.audio_stopped_ms = watchdog_stopped_ms(w, WATCHDOG_AUDIO);
    bool lacks_video = s->health.video_stopped_ms > 0;
    if (!was_overdue && watchdog_is_overdue(w, 0)) {
        log_info("track_stopped", "channel=%s rank=%s track=%s", s->channel, rank_name(s->rank),
                 lacks_video ? "video" : "audio");
    }
    if (lacks_video && s->state == SESSION_STANDBY) {
        s->recent.has_video = false; /* so that it can take the channel without a keyframe */
    }
}

/* The encoder stays connected if its backup can take over. */
static void release(struct session *s)
{
    if (s->state == SESSION_LIVE && s->successor_ticks[RANK_BACKUP] > 0 && !s->prefers_backup) {
        log_warn("publish_yields", "channel=%s", s->channel);
        s->prefers_backup = true;
        return;
    }
    session_on_cut_off(s);
}

static void check_failover(struct session *s, bool is_stalled)
{
    if (!is_stalled) {
        s->prefers_backup = false;
        failover_reset(&s->failover);
        return;
    }
    uint32_t suspect_id = s->feed != NULL ? feed_working_node(s->feed) : s->node->self->id;
    enum failover_decision decision = failover_tick(&s->failover, suspect_id);
    if (decision == FAILOVER_RELEASE_ENCODER) {
        release(s);
    } else if (decision == FAILOVER_MOVE_WORKER && s->feed != NULL) {
        feed_move_worker(s->feed, s->failover.better_id);
    }
}

/* Workers on nodes of 0.3 do not report full disks. */
static bool is_disk_full(const struct session *s)
{
    const struct config *config = s->node->config;
    struct disk_space disk;
    return disk_space_get(&disk) && disk.free_bytes < config_media_free_bytes(config) + DISK_MARGIN;
}

static void update_refusal(struct session *s, const struct lifecycle_channel *c)
{
    if (c != NULL && !s->proven && s->rank == RANK_PRIMARY && c->part_ms > c->session_ms &&
        (!s->has_resumed || s->unstored_ticks == 0)) {
        s->proven = true;
        refusal_clear(s->node, s->channel, s->has_resumed ? c->part_ms : c->session_ms);
    }
}

static void update_gap(struct session *s)
{
    enum lifecycle_gap_reason gap = feed_gap(s->feed);
    if (gap == GAP_NONE && s->delay.stalled_ms >= DELAY_FAR_MS && is_disk_full(s)) {
        gap = GAP_NO_SPACE;
    }
    if (gap != s->gap) {
        s->gap = gap;
        s->gap_since_ms = env_wall_ms(s->node->env);
    }
}

static void follow_timeline(struct session *s, const struct lifecycle_channel *c)
{
    s->unstored_ticks++;
    if (c != NULL && c->end_us != s->stored_us) {
        s->stored_us = c->end_us;
        s->unstored_ticks = 0;
    }
    if (s->unstored_ticks >= REPORT_TICKS) {
        session_report_presence(s);
    }
}

void session_check_claim(struct session *s)
{
    if (s->rank == RANK_PLACEHOLDER) {
        return;
    }
    follow_timeline(s, tracker_live(&s->tracker));
    bool is_stalled = MIN(s->ticks, s->unstored_ticks) * DELAY_TICK_MS > DELAY_LATE_MS;
    if (is_stalled) {
        count_time(DELAY_TICK_MS, true);
    }
    check_failover(s, is_stalled);
}

bool session_measure_delay(struct session *s)
{
    const struct lifecycle_channel *c = tracker_live(&s->tracker);
    bool is_far_behind = delay_tick(&s->delay, c != NULL ? c->end_us : 0);
    const struct lifecycle_rendition *source = c != NULL ? lifecycle_rendition_by_id(c, 0) : NULL;
    if (source != NULL) {
        delay_see_recording(&s->delay, source->next_msn, tracker_recorded(&s->tracker).next_msn);
    }
    s->delay.is_log_working = s->delay.is_recording_late && s->owner.grace != NULL &&
                              tracker_rules(&s->tracker) >= PENDING_RULES &&
                              grace_probe_log(s->owner.grace, s->channel);
    return is_far_behind;
}

bool session_is_ahead(const struct session *s)
{
    return s->state == SESSION_LIVE &&
           throttle_is_ahead(&s->throttle, env_now_ns(s->node->env) / MS_NS);
}

void session_throttle(struct session *s)
{
    struct publisher *p = s->publisher;
    if (p->ops->hold == NULL) {
        return;
    }
    const bool holds = s->state == SESSION_LIVE && s->feed != NULL &&
                       throttle_holds(&s->throttle, tracker_recorded(&s->tracker).end_us / 1000,
                                      feed_is_congested(s->feed), env_now_ns(s->node->env) / MS_NS);
    if (holds != p->is_held) {
        p->is_held = holds;
        p->ops->hold(p, holds);
    }
    if (holds) { /* the encoder is not silent */
        s->idle_ticks = s->no_media_ticks = 0;
    } else if (s->idle_ticks == ANSWER_TICKS && p->ops->answer != NULL) {
        p->ops->answer(p);
    }
}

void session_check_progress(struct session *s)
{
    const struct lifecycle_channel *c = tracker_live(&s->tracker);
    if (s->no_media_ticks > NO_MEDIA_TICKS) {
        session_dismiss(s, NO_MEDIA);
        return;
    }
    if (!s->owner.reach->lacks_quorum) {
        s->n_returns = 0;
    }
    follow_timeline(s, c);
    if (session_measure_delay(s)) {
        feed_skip_ahead(s->feed);
    }
    if (s->rank != RANK_PLACEHOLDER && s->delay.has_pictures && s->no_media_ticks <= STALL_TICKS) {
        count_time(DELAY_TICK_MS, s->delay.age_ms > DELAY_LATE_MS);
    }
    update_refusal(s, c);
    update_gap(s);
    check_failover(s, s->delay.stalled_ms >= FAILOVER_STALLED_MS);
}

/* --- After the loss of the channel --- */

/* A successor may claim before the stall is measured here, so sending is the only condition. */
void session_stop_progress(struct session *s)
{
    s->was_displaced = s->yield_ticks == 0 && s->idle_ticks <= STALL_TICKS;
    s->prefers_backup = false;
    s->unstored_ticks = 0;
}

bool session_await_path(struct session *s, const struct lifecycle_channel *c)
{
    if (!s->was_displaced || c == NULL || s->rank <= rank_of_label(c->encoder)) {
        failover_reset(&s->failover);
        return false;
    }
    follow_timeline(s, c);
    enum failover_decision decision = failover_tick(&s->failover, s->node->self->id);
    bool has_backup = rank_of_label(c->encoder) == RANK_BACKUP;
    bool is_successor_stalled = s->unstored_ticks * DELAY_TICK_MS >= DELAY_FAR_MS;
    if (s->failover.has_suspect_passed || is_successor_stalled ||
        (!has_backup && decision == FAILOVER_MOVE_WORKER)) {
        s->was_displaced = false;
        failover_reset(&s->failover);
        return false;
    }
    if (has_backup) {
        return true;
    }
    session_report_presence(s); /* or a placeholder would end the broadcast */
    if (decision == FAILOVER_RELEASE_ENCODER) {
        session_on_cut_off(s);
    }
    return true;
}
