#include "nodes/api/channels/audience_reach.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/channels/audience_show.h"
#include "nodes/api/channels/audience_texts.h"
#include "nodes/api/channels/boundary.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/schedule/widening.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/video/division.h"
#include "proto/lifecycle.pb-c.h"
#include "proto/messages.h"
#include "views/accounts/audience_rule.h"
#include "views/recording/recording.h"

#define POLL_US     100000
#define COUNTED_MAX 1000 /* broadcasts */

struct reach {
    Weir__AudienceSet *record;
    enum audience_target target;
    struct audience_rule old, next;
    bool widens, narrows;
    uint64_t began_ns;
    struct boundary boundary;
    int64_t since_ms; /* the change is for broadcasts that start then or later */
    bool releases;    /* as in AudienceKeep */
    char after[AUDIENCE_SCOPE_SIZE];
    bool has_split;
    /* While the running show is narrowed, `record` is that of one part. */
    Weir__AudienceSet *requested;
    struct show_part *parts;         /* that are still to be written */
    const struct show_part *written; /* the latest one; NULL: none */
    struct announced_events events;  /* that follow the change */
};

/* NULL: the request was answered. */
static struct reach *reach_new(struct api_request *req, const struct account_audience *old,
                               Weir__AudienceSet *record)
{
    struct reach *r = api_old_state(req, sizeof(*r));
    if (r == NULL ||
        !api_check(req, accounts_audience_rule(req->views, old, &r->old), "audience")) {
        return NULL;
    }
    r->record = r->requested = record;
    r->next.audience = *old;
    if (!api_check(req, audience_rule_apply(&r->next, record), "audience")) {
        return NULL;
    }
    r->widens = !audience_rule_is_within(&r->next, &r->old);
    r->narrows = !audience_rule_is_within(&r->old, &r->next);
    r->began_ns = env_now_ns(req->node->env);
    r->boundary.asked_ms = api_now_ms(req);
    r->boundary.can_wait = !r->narrows && old->level == r->next.audience.level;
    return r;
}

static bool is_finalized(const struct api_request *req)
{
    return views_support(req->views, VIEW_ACCOUNTS, req->name, VIEW_RULES_15);
}

static void submit_record(struct api_request *req)
{
    const struct reach *r = req->state;
    api_old_submit(req, "audience", VIEW_ACCOUNTS, req->name, &r->record->base, 0);
}

static bool are_alike(const struct audience_rule *a, const struct audience_rule *b)
{
    return audience_rule_is_within(a, b) && audience_rule_is_within(b, a);
}

static void refuse_overtaken(struct api_request *req)
{
    api_error(req, 409, "audience_changed",
              "another request has changed the audience meanwhile; check it, and try again");
}

/* The record was made from the old audience, so it would undo a change since then. */
static void require_no_other_change(struct api_request *req)
{
    const struct reach *r = req->state;
    struct account_audience audience;
    struct audience_rule now;
    int rc = r->target == AUDIENCE_OF_LIVE
                 ? accounts_live_audience(req->views, req->name, &audience)
                 : accounts_audience(req->views, req->name, &audience);
    if (rc == 0) {
        rc = accounts_audience_rule(req->views, &audience, &now);
    }
    if (rc != 0) {
        (void)api_check(req, rc, "audience");
    } else if (!are_alike(&now, &r->old) && !are_alike(&now, &r->next)) {
        refuse_overtaken(req);
    }
}

/* --- Where new video begins. Times are those of the topic `lifecycle`. --- */

static int take_creation(void *ret_ms, const struct clip *clip)
{
    *(int64_t *)ret_ms = clip->created_ms;
    return 1;
}

/* Clips outlast their broadcasts. */
static int64_t time_after_all_video(struct api_request *req)
{
    struct lifecycle_broadcast last;
    int64_t clipped_ms = 0;
    int rc = channel_newest_broadcast(req, &last);
    if (rc >= 0) {
        rc = clips_before(req->views, req->name, INT64_MAX, take_creation, &clipped_ms);
    }
    (void)api_check(req, rc, "broadcasts");
    return MAX(last.ended_ms, clipped_ms) + 1;
}

/* Events keep their audience too. */
static int64_t start_of_new_period(struct api_request *req, const struct lifecycle_channel *live)
{
    const struct reach *r = req->state;
    if (live != NULL) {
        return live->broadcast.started_ms;
    }
    const int64_t after_video_ms = time_after_all_video(req);
    int64_t of_events_ms = 0;
    int rc = r->widens || r->narrows ? events_last_period(req->views, req->name, &of_events_ms) : 0;
    if (r->widens) {
        (void)api_check(req, rc, "schedule");
    } else { /* The events of 0.5 have a node's time, which must not delay a narrower audience. */
        of_events_ms =
            MIN(of_events_ms, MAX(audience_period_start(&r->old.audience), AUDIENCE_FIRST_MS));
    }
    return MAX(after_video_ms, of_events_ms + 1);
}

static void end_idle_stream(struct api_request *req, const struct lifecycle_channel *live)
{
    Weir__BroadcastEnd m = WEIR__BROADCAST_END__INIT;
    m.session_epoch = live->session_epoch;
    m.reason = message_text("timeout");
    m.idle_since_ms = lifecycle_active_ms(live);
    m.waits_for_journal = live->journal.is_open;
    api_old_submit_settling(req, &m.base, ACCEPT(FENCED) | ACCEPT(NOT_FOUND));
}

/* Sets since_ms. */
static void await_boundary(struct api_request *req)
{
    struct reach *r = req->state;
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    const int64_t waited_ms = (int64_t)((env_now_ns(req->node->env) - r->began_ns) / 1000000);
    /* A stream is not idle only because its recording lags. */
    const struct lifecycle_channel *published = published_live(req->node, req->name);
    if (live != NULL && published != NULL && published->end_us > live->end_us) {
        r->boundary.idle_since_ms = waited_ms; /* a division publishes nothing meanwhile */
    }
    const enum boundary_step step = boundary_advance(&r->boundary, published, waited_ms);
    if (live == NULL || step == BOUNDARY_REACHED) {
        r->has_split = live != NULL && r->boundary.dividing != 0;
        r->since_ms = start_of_new_period(req, live);
        API_STEPS(req, require_no_other_change);
        api_old_catch_up(req, VIEW_ACCOUNTS, req->name);
        return;
    }
    if (step == BOUNDARY_GIVE_UP || !api_is_awaited(req) ||
        !node_serves_channel(req->node, req->name)) {
        api_error(req, 503, "unavailable",
                  "the stream could not be split at a keyframe, so %s; try again, or end the "
                  "broadcast first",
                  r->written != NULL ? "nobody new is admitted" : "its audience is unchanged");
        return;
    }
    if (!api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_10)) {
        return;
    }
    API_STEPS(req, require_no_other_change, await_boundary);
    if (step == BOUNDARY_END_STREAM) {
        end_idle_stream(req, live);
        return;
    }
    if (step == BOUNDARY_DIVIDE) {
        request_division(req->node, live);
    }
    api_old_sleep(req, POLL_US);
}

/* --- The live audience --- */

typedef bool (*period_test)(const struct reach *r, const struct audience_rule *period);

static bool is_narrowed(const struct reach *r, const struct audience_rule *period)
{
    return audience_rule_is_within(&r->next, period);
}

static bool is_like_newest(const struct reach *r, const struct audience_rule *period)
{
    return are_alike(&r->old, period);
}

/* The start of the newest period, or of the earlier ones that pass the test without a gap. */
static int64_t go_back(struct api_request *req, period_test passes, int64_t limit_ms)
{
    const struct reach *r = req->state;
    int64_t since_ms = audience_period_start(&r->old.audience);
    const unsigned n_compared = is_finalized(req) ? AUDIENCE_PERIODS_COMPARED : 0;
    for (unsigned i = 0; i < n_compared && since_ms > limit_ms; i++) {
        struct account_audience earlier;
        struct audience_rule rule;
        int rc = accounts_broadcast_audience(req->views, req->name, 0, since_ms - 1, &earlier);
        if (rc == 0) {
            rc = accounts_audience_rule(req->views, &earlier, &rule);
        }
        if (!api_check(req, rc, "audience") || rc != 0 || !passes(r, &rule)) {
            break;
        }
        since_ms = audience_period_start(&earlier);
    }
    return MAX(since_ms, limit_ms);
}

static void replace_remaining_periods(struct api_request *req)
{
    const struct reach *r = req->state;
    struct account_audience channel;
    if (api_check(req, accounts_audience(req->views, req->name, &channel), "audience") &&
        channel.live_since_ms > r->record->since_ms) {
        API_STEPS(req, submit_record, replace_remaining_periods);
    }
}

static void apply_since(struct api_request *req, int64_t since_ms)
{
    const struct reach *r = req->state;
    r->record->since_ms = since_ms;
    r->record->replaces_periods = since_ms < audience_period_start(&r->old.audience);
    if (r->record->replaces_periods &&
        api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_15)) {
        API_STEPS(req, replace_remaining_periods);
    }
    submit_record(req);
}

/* A period without video may still have a chat, which new guests must not read. */
static void begin_period(struct api_request *req)
{
    const struct reach *r = req->state;
    const struct account_audience *old = &r->old.audience;
    bool needs_own = r->widens && old->level == r->next.audience.level;
    apply_since(req, MAX(r->since_ms, audience_period_start(old) + (needs_own ? 1 : 0)));
}

/* Writes the next part of the show. After the last one, new viewers get a period of their own. */
static void narrow_show(struct api_request *req)
{
    struct reach *r = req->state;
    struct show_part *part = r->parts;
    struct account_audience live;
    if (!api_check(req, accounts_live_audience(req->views, req->name, &live), "audience") ||
        !api_check(req, accounts_audience_rule(req->views, &live, &r->old), "audience")) {
        return;
    }
    if (r->written != NULL && !are_alike(&r->old, &r->written->rule)) {
        refuse_overtaken(req);
        return;
    }
    if (r->written != NULL) { /* later periods inherit the password, so one ticket opens all */
        r->requested->password.len = 0;
    }
    if (part == NULL) {
        r->record = r->requested;
        API_STEPS(req, await_boundary, begin_period);
        return;
    }
    const bool is_requested = are_alike(&part->rule, &r->next);
    r->record = is_requested ? r->requested : show_part_record(req, part, r->requested);
    if (r->record == NULL) {
        return;
    }
    r->parts = part->later;
    r->written = part;
    if (!is_requested) {
        API_STEPS(req, narrow_show);
    }
    apply_since(req, part->since_ms);
}

/* Without `applies_to`, a request means what it did in 0.4, unless that exposes video. */
static void submit_as_released(struct api_request *req, const struct lifecycle_channel *live)
{
    struct reach *r = req->state;
    const struct account_audience *old = &r->old.audience;
    const int64_t show_ms = live->broadcast.since_ms;
    const int64_t earliest_ms =
        is_finalized(req) ? show_ms : MAX(show_ms, audience_period_start(old));
    if (api_flag(req, "running", false)) {
        apply_since(req, earliest_ms);
    } else if (audience_is_protected(old->level) && old->level != r->next.audience.level) {
        api_error(req, 409, "broadcast_running",
                  "a protected broadcast is running; send `applies_to`: \"new\" for its video "
                  "from now on, or `running`: true for all of it");
    } else if (r->narrows && audience_is_protected(r->next.audience.level)) {
        r->parts = show_narrow(req, &r->old, &r->next, earliest_ms);
        API_STEPS(req, narrow_show);
    } else if (r->widens) {
        API_STEPS(req, await_boundary, begin_period);
    } else {
        apply_since(req, go_back(req, is_narrowed, show_ms));
    }
}

static void submit_for_live(struct api_request *req, enum applies_to applies_to)
{
    const struct reach *r = req->state;
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    if (applies_to == APPLIES_TO_ALL) {
        apply_since(req, AUDIENCE_FIRST_MS);
    } else if (applies_to == APPLIES_TO_SAME) {
        apply_since(req, go_back(req, is_like_newest, AUDIENCE_FIRST_MS));
    } else if (live != NULL && applies_to == APPLIES_TO_STREAM) {
        apply_since(req, live->broadcast.since_ms);
    } else if (live != NULL && !api_has(req, "applies_to")) {
        submit_as_released(req, live);
    } else if (live != NULL && !r->widens && !r->narrows) {
        apply_since(req, MAX(audience_period_start(&r->old.audience), AUDIENCE_FIRST_MS));
    } else {
        API_STEPS(req, await_boundary, begin_period);
    }
}

/* --- The whole channel --- */

static void change_earlier_video(struct api_request *req)
{
    struct reach *r = req->state;
    Weir__AudienceKeep m = WEIR__AUDIENCE_KEEP__INIT;
    char last[AUDIENCE_SCOPE_SIZE] = "";
    (void)api_check(req, accounts_audience_batch(req->views, req->name, r->after, last),
                    "audience");
    m.channel = req->name;
    m.until_ms = r->since_ms;
    m.after = r->after;
    m.last = last;
    m.releases = r->releases;
    if (last[0] != '\0') {
        API_STEPS(req, change_earlier_video);
    }
    api_old_submit(req, "audience", VIEW_ACCOUNTS, req->name, &m.base, 0);
    memcpy(r->after, last, sizeof(last));
}

static void submit_for_channel(struct api_request *req, enum applies_to applies_to)
{
    struct reach *r = req->state;
    if (applies_to == APPLIES_TO_ALL && is_finalized(req)) {
        r->releases = true;
        API_STEPS(req, submit_record, change_earlier_video);
    } else if (applies_to == APPLIES_TO_ALL || !api_has(req, "applies_to") || !r->widens) {
        submit_record(req);
    } else if (api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_15)) {
        r->record->hides_chat = audience_is_protected(r->old.audience.level);
        API_STEPS(req, await_boundary, change_earlier_video, submit_record);
        schedule_hold_back(req, &r->events);
    }
}

static void announce_events(struct api_request *req)
{
    const struct reach *r = req->state;
    schedule_announce(req, &r->events);
}

static void catch_up_with_events(struct api_request *req)
{
    api_old_catch_up(req, VIEW_PRIVATE, NULL);
}

/* A program for 0.5 that replaces the live password expects its viewers to keep the schedule. */
static bool takes_events_along(struct api_request *req)
{
    const struct reach *r = req->state;
    const bool replaces_password =
        r->target == AUDIENCE_OF_LIVE && r->old.audience.level == AUDIENCE_PASSWORD &&
        r->next.audience.level == AUDIENCE_PASSWORD && audience_rule_invites(&r->old, &r->next, 0);
    return api_flag(req, "with_events",
                    r->widens && replaces_password && !api_has(req, "applies_to"));
}

static void submit_with_reach(struct api_request *req)
{
    struct reach *r = req->state;
    const enum applies_to applies_to = (enum applies_to)api_choice(req, "applies_to");
    if (takes_events_along(req)) {
        if (!schedule_find_announced(req, &r->events)) {
            return;
        }
        API_STEPS(req, catch_up_with_events, announce_events);
    }
    if (r->target == AUDIENCE_OF_CHANNEL) {
        submit_for_channel(req, applies_to);
    } else {
        submit_for_live(req, applies_to);
    }
}

void audience_submit(struct api_request *req, enum audience_target target,
                     const struct account_audience *old, Weir__AudienceSet *record)
{
    (void)api_choice(req, "applies_to");
    (void)api_flag(req, "with_events", false);
    struct reach *r = reach_new(req, old, record);
    if (r == NULL) {
        return;
    }
    r->target = target;
    if (target == AUDIENCE_OF_RECORDING) {
        submit_record(req);
        return;
    }
    record->drops_hidden_title = r->widens;
    API_STEPS(req, submit_with_reach);
    /* An event may have been written at another node. Locking somebody out of a running show must
     * not wait for that topic. */
    const bool is_urgent =
        target == AUDIENCE_OF_LIVE && r->narrows && lifecycle_live(req->views, req->name) != NULL;
    if (r->widens && !is_urgent) {
        catch_up_with_events(req);
    }
}

bool audience_has_split(const struct api_request *req)
{
    const struct reach *r = req->state;
    return r->has_split;
}

/* --- The preview --- */

struct census {
    struct api_request *req;
    enum audience_target target;
    int64_t same_since_ms;
    int n_read, n_same, n_all;
};

static int count_recording(void *data, const struct lifecycle_broadcast *b)
{
    struct census *c = data;
    struct account_audience a;
    if (++c->n_read > COUNTED_MAX) {
        return 1;
    }
    int rc = accounts_broadcast_audience(c->req->views, c->req->name, b->id, b->started_ms, &a);
    if (rc != 0 || !lifecycle_is_recording(b) ||
        (c->target == AUDIENCE_OF_LIVE && audience_is_own(&a))) {
        return rc;
    }
    c->n_all++;
    c->n_same += b->started_ms >= c->same_since_ms;
    return 0;
}

void audience_preview(struct api_request *req, enum audience_target target,
                      const struct account_audience *old, Weir__AudienceSet *record)
{
    struct census c = {.req = req, .target = target, .same_since_ms = INT64_MAX};
    const struct reach *r = reach_new(req, old, record);
    if (r == NULL) {
        return;
    }
    if (target == AUDIENCE_OF_LIVE) {
        c.same_since_ms = go_back(req, is_like_newest, AUDIENCE_FIRST_MS);
    }
    if (target != AUDIENCE_OF_RECORDING) {
        int rc = lifecycle_broadcasts(req->views, req->name, count_recording, &c);
        (void)api_check(req, rc, "broadcasts");
    }
    bool is_live = target != AUDIENCE_OF_RECORDING && lifecycle_live(req->views, req->name) != NULL;
    json_t *texts = audience_texts(
        req, (struct audience_change){target, record->broadcast, &r->next, r->widens});
    api_reply(req, 200,
              json_pack("{s:b, s:b, s:b, s:i, s:i, s:b, s:o}", "widens", r->widens, "narrows",
                        r->narrows, "live", is_live, "same", c.n_same, "all", c.n_all, "more",
                        c.n_read > COUNTED_MAX, "texts", texts));
}
