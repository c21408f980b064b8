#include "nodes/api/audiences/audience_reach.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/audiences/audience_show.h"
#include "nodes/api/audiences/audience_texts.h"
#include "nodes/api/audiences/boundary.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/schedule/widening.h"
#include "nodes/runtime/json/build.h"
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
    bool has_split;
    /* While the running show is narrowed, `record` is that of one part. */
    Weir__AudienceSet *requested;
    const struct show_part *written; /* the latest one; NULL: none */
    struct announced_events events;  /* that follow the change */
};

/* NULL: the request was answered. */
static struct reach *reach_new(struct api_request *req, const struct account_audience *old,
                               Weir__AudienceSet *record)
{
    struct reach *r = api_alloc(req, sizeof(*r));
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

static bool submit_record(struct api_request *req, const struct reach *r)
{
    return api_submit(req, "audience", VIEW_ACCOUNTS, req->name, &r->record->base, 0);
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
static bool require_no_other_change(struct api_request *req, const struct reach *r)
{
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
    return !req->answered;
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
static int64_t start_of_new_period(struct api_request *req, const struct reach *r,
                                   const struct lifecycle_channel *live)
{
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

static bool end_idle_stream(struct api_request *req, const struct lifecycle_channel *live)
{
    Weir__BroadcastEnd m = WEIR__BROADCAST_END__INIT;
    m.session_epoch = live->session_epoch;
    m.reason = message_text("timeout");
    m.idle_since_ms = lifecycle_active_ms(live);
    m.waits_for_journal = live->journal.is_open;
    return api_submit_settling(req, &m.base, ACCEPT(FENCED) | ACCEPT(NOT_FOUND));
}

/* The next step towards the boundary. `live` may be NULL. */
static enum boundary_step advance_boundary(const struct api_request *req, struct reach *r,
                                           const struct lifecycle_channel *live)
{
    const int64_t waited_ms = (int64_t)((env_now_ns(req->node->env) - r->began_ns) / 1000000);
    /* A stream is not idle only because its recording lags. */
    const struct lifecycle_channel *published = published_live(req->node, req->name);
    if (live != NULL && published != NULL && published->end_us > live->end_us) {
        r->boundary.idle_since_ms = waited_ms; /* a division publishes nothing meanwhile */
    }
    return boundary_advance(&r->boundary, published, waited_ms);
}

static bool take_boundary_step(struct api_request *req, const struct reach *r,
                               enum boundary_step step, const struct lifecycle_channel *live)
{
    if (step == BOUNDARY_GIVE_UP || !api_is_awaited(req) ||
        !node_serves_channel(req->node, req->name)) {
        api_error(req, 503, "unavailable",
                  "the stream could not be split at a keyframe, so %s; try again, or end the "
                  "broadcast first",
                  r->written != NULL ? "nobody new is admitted" : "its audience is unchanged");
        return false;
    }
    if (!api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_10)) {
        return false;
    }
    if (step == BOUNDARY_END_STREAM) {
        return end_idle_stream(req, live);
    }
    if (step == BOUNDARY_DIVIDE) {
        request_division(req->node, live);
    }
    return api_sleep(req, POLL_US);
}

/* Sets since_ms. */
static bool await_boundary(struct api_request *req, struct reach *r)
{
    for (;;) {
        const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
        const enum boundary_step step = advance_boundary(req, r, live);
        if (live == NULL || step == BOUNDARY_REACHED) {
            r->has_split = live != NULL && r->boundary.dividing != 0;
            r->since_ms = start_of_new_period(req, r, live);
            return api_catch_up(req, VIEW_ACCOUNTS, req->name) && require_no_other_change(req, r);
        }
        if (!take_boundary_step(req, r, step, live) || !require_no_other_change(req, r)) {
            return false;
        }
    }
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
static int64_t go_back(struct api_request *req, const struct reach *r, period_test passes,
                       int64_t limit_ms)
{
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

static bool replace_remaining_periods(struct api_request *req, const struct reach *r)
{
    struct account_audience channel;
    while (api_check(req, accounts_audience(req->views, req->name, &channel), "audience") &&
           channel.live_since_ms > r->record->since_ms) {
        if (!submit_record(req, r)) {
            return false;
        }
    }
    return !req->answered;
}

static bool apply_since(struct api_request *req, const struct reach *r, int64_t since_ms)
{
    r->record->since_ms = since_ms;
    r->record->replaces_periods = since_ms < audience_period_start(&r->old.audience);
    if (!r->record->replaces_periods) {
        return submit_record(req, r);
    }
    return api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_15) &&
           submit_record(req, r) && replace_remaining_periods(req, r);
}

/* A period without video may still have a chat, which new guests must not read. */
static bool begin_period(struct api_request *req, struct reach *r)
{
    if (!await_boundary(req, r)) {
        return false;
    }
    const struct account_audience *old = &r->old.audience;
    bool needs_own = r->widens && old->level == r->next.audience.level;
    return apply_since(req, r, MAX(r->since_ms, audience_period_start(old) + (needs_own ? 1 : 0)));
}

/* Sets `old` to the live audience, which must be that of the latest written part. */
static bool reread_live_audience(struct api_request *req, struct reach *r)
{
    struct account_audience live;
    if (!api_check(req, accounts_live_audience(req->views, req->name, &live), "audience") ||
        !api_check(req, accounts_audience_rule(req->views, &live, &r->old), "audience")) {
        return false;
    }
    if (r->written != NULL && !are_alike(&r->old, &r->written->rule)) {
        refuse_overtaken(req);
    }
    return !req->answered;
}

/* Writes the parts of the show. After the last one, new viewers get a period of their own. */
static bool narrow_show(struct api_request *req, struct reach *r, int64_t since_ms)
{
    struct show_part *part = show_narrow(req, &r->old, &r->next, since_ms);
    while (reread_live_audience(req, r)) {
        if (part == NULL) {
            r->record = r->requested;
            return begin_period(req, r);
        }
        const bool is_requested = are_alike(&part->rule, &r->next);
        r->record = is_requested ? r->requested : show_part_record(req, part, r->requested);
        if (r->record == NULL || !apply_since(req, r, part->since_ms)) {
            return false;
        }
        if (is_requested) {
            return true;
        }
        /* Later periods inherit the password, so one ticket opens all. */
        r->requested->password.len = 0;
        r->written = part;
        part = part->later;
    }
    return false;
}

/* Without `applies_to`, a request means what it did in 0.4, unless that exposes video. */
static bool submit_as_released(struct api_request *req, struct reach *r, int64_t show_ms)
{
    const struct account_audience *old = &r->old.audience;
    const int64_t earliest_ms =
        is_finalized(req) ? show_ms : MAX(show_ms, audience_period_start(old));
    if (api_flag(req, "running", false)) {
        return apply_since(req, r, earliest_ms);
    }
    if (audience_is_protected(old->level) && old->level != r->next.audience.level) {
        api_error(req, 409, "broadcast_running",
                  "a protected broadcast is running; send `applies_to`: \"new\" for its video "
                  "from now on, or `running`: true for all of it");
        return false;
    }
    if (r->narrows && audience_is_protected(r->next.audience.level)) {
        return narrow_show(req, r, earliest_ms);
    }
    if (r->widens) {
        return begin_period(req, r);
    }
    return apply_since(req, r, go_back(req, r, is_narrowed, show_ms));
}

static bool submit_for_live(struct api_request *req, struct reach *r, enum applies_to applies_to)
{
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    if (applies_to == APPLIES_TO_ALL) {
        return apply_since(req, r, AUDIENCE_FIRST_MS);
    }
    if (applies_to == APPLIES_TO_SAME) {
        return apply_since(req, r, go_back(req, r, is_like_newest, AUDIENCE_FIRST_MS));
    }
    if (live != NULL && applies_to == APPLIES_TO_STREAM) {
        return apply_since(req, r, live->broadcast.since_ms);
    }
    if (live != NULL && !api_has(req, "applies_to")) {
        return submit_as_released(req, r, live->broadcast.since_ms);
    }
    if (live != NULL && !r->widens && !r->narrows) {
        return apply_since(req, r, MAX(audience_period_start(&r->old.audience), AUDIENCE_FIRST_MS));
    }
    return begin_period(req, r);
}

/* --- The whole channel --- */

static bool change_earlier_video(struct api_request *req, const struct reach *r)
{
    char after[AUDIENCE_SCOPE_SIZE] = "";
    do {
        Weir__AudienceKeep m = WEIR__AUDIENCE_KEEP__INIT;
        char last[AUDIENCE_SCOPE_SIZE] = "";
        m.channel = req->name;
        m.until_ms = r->since_ms;
        m.after = after;
        m.last = last;
        m.releases = r->releases;
        int rc = accounts_audience_batch(req->views, req->name, after, last);
        if (!api_check(req, rc, "audience") ||
            !api_submit(req, "audience", VIEW_ACCOUNTS, req->name, &m.base, 0)) {
            return false;
        }
        memcpy(after, last, sizeof(last));
    } while (after[0] != '\0');
    return true;
}

static bool submit_for_channel(struct api_request *req, struct reach *r, enum applies_to applies_to)
{
    if (applies_to == APPLIES_TO_ALL && is_finalized(req)) {
        r->releases = true;
        return submit_record(req, r) && change_earlier_video(req, r);
    }
    if (applies_to == APPLIES_TO_ALL || !api_has(req, "applies_to") || !r->widens) {
        return submit_record(req, r);
    }
    if (!api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_15)) {
        return false;
    }
    r->record->hides_chat = audience_is_protected(r->old.audience.level);
    return schedule_hold_back(req, &r->events) && await_boundary(req, r) &&
           change_earlier_video(req, r) && submit_record(req, r);
}

/* A program for 0.5 that replaces the live password expects its viewers to keep the schedule. */
static bool takes_events_along(struct api_request *req, const struct reach *r)
{
    const bool replaces_password =
        r->target == AUDIENCE_OF_LIVE && r->old.audience.level == AUDIENCE_PASSWORD &&
        r->next.audience.level == AUDIENCE_PASSWORD && audience_rule_invites(&r->old, &r->next, 0);
    return api_flag(req, "with_events",
                    r->widens && replaces_password && !api_has(req, "applies_to"));
}

static bool submit_with_reach(struct api_request *req, struct reach *r)
{
    const enum applies_to applies_to = (enum applies_to)api_choice(req, "applies_to");
    const bool with_events = takes_events_along(req, r);
    if (with_events && !schedule_find_announced(req, &r->events)) {
        return false;
    }
    const bool is_changed = r->target == AUDIENCE_OF_CHANNEL
                                ? submit_for_channel(req, r, applies_to)
                                : submit_for_live(req, r, applies_to);
    if (!is_changed || !with_events) {
        return is_changed;
    }
    return api_catch_up(req, VIEW_PRIVATE, NULL) && schedule_announce(req, &r->events);
}

bool audience_submit(struct api_request *req, enum audience_target target,
                     const struct account_audience *old, Weir__AudienceSet *record,
                     bool *ret_has_split)
{
    *ret_has_split = false;
    (void)api_choice(req, "applies_to");
    (void)api_flag(req, "with_events", false);
    struct reach *r = reach_new(req, old, record);
    if (r == NULL) {
        return false;
    }
    r->target = target;
    if (target == AUDIENCE_OF_RECORDING) {
        return submit_record(req, r);
    }
    record->drops_hidden_title = r->widens;
    /* An event may have been written at another node. Locking somebody out of a running show must
     * not wait for that topic. */
    const bool is_urgent =
        target == AUDIENCE_OF_LIVE && r->narrows && lifecycle_live(req->views, req->name) != NULL;
    if (r->widens && !is_urgent && !api_catch_up(req, VIEW_PRIVATE, NULL)) {
        return false;
    }
    if (!submit_with_reach(req, r)) {
        return false;
    }
    *ret_has_split = r->has_split;
    return true;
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
        c.same_since_ms = go_back(req, r, is_like_newest, AUDIENCE_FIRST_MS);
    }
    if (target != AUDIENCE_OF_RECORDING) {
        int rc = lifecycle_broadcasts(req->views, req->name, count_recording, &c);
        (void)api_check(req, rc, "broadcasts");
    }
    bool is_live = target != AUDIENCE_OF_RECORDING && lifecycle_live(req->views, req->name) != NULL;
    json_t *texts = audience_texts(
        req, (struct audience_change){target, record->broadcast, &r->next, r->widens});
    api_reply(req, 200,
              JSON_OBJECT(JSON_FLAG("widens", r->widens), JSON_FLAG("narrows", r->narrows),
                          JSON_FLAG("live", is_live), JSON_INT("same", c.n_same),
                          JSON_INT("all", c.n_all), JSON_FLAG("more", c.n_read > COUNTED_MAX),
                          JSON_TAKE("texts", texts)));
}
