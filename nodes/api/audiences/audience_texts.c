#include "nodes/api/audiences/audience_texts.h"

#include <string.h>

#include "nodes/api/schedule/widening.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/channel_settings.h"
#include "views/recording/collections.h"
#include "views/recording/recording.h"
#include "views/schedule/title.h"

#define BROADCASTS_READ_MAX 100
#define COLLECTION_READ_MAX 10 /* videos, to see that a collection is open already */

struct survey {
    struct api_request *req;
    struct audience_change change;
    struct schedule_reader anybody;
    bool opens_live; /* more people can watch the live broadcasts */
    unsigned n_broadcasts;
    /* The last answer of admits_next. Neighbours mostly share their period. */
    struct period_decision compared;
    json_t *texts;
};

/* What a change must include, beside new video, to show a text. */
enum need { NEEDS_NOTHING, NEEDS_EARLIER_VIDEO, NEEDS_VIDEO_OR_EVENTS };

struct text {
    const char *kind, *text;
    const char *description; /* may be NULL */
    enum need need;
};

static void add(const struct survey *s, struct text t)
{
    const bool has_description = t.description != NULL && t.description[0] != '\0';
    if (t.text[0] == '\0' && !has_description) {
        return;
    }
    json_t *json =
        JSON_OBJECT(JSON_TEXT("kind", t.kind), JSON_TEXT("text", t.text),
                    JSON_TEXT_IF_ANY("description", has_description ? t.description : NULL),
                    JSON_WHEN(t.need != NEEDS_NOTHING, JSON_FLAG("earlier", true)),
                    JSON_WHEN(t.need == NEEDS_VIDEO_OR_EVENTS, JSON_FLAG("upcoming", true)));
    (void)api_check(s->req, json_array_append_new(s->texts, json) == 0 ? 0 : WEIR_ENOMEM, "texts");
}

/* True if it admits the whole new audience already. */
static bool admits_next(struct survey *s, const struct account_audience *audience)
{
    struct audience_rule rule;
    if (strcmp(s->compared.scope, audience->scope) != 0) {
        memcpy(s->compared.scope, audience->scope, sizeof(s->compared.scope));
        s->compared.is_yes = accounts_audience_rule(s->req->views, audience, &rule) == 0 &&
                             audience_rule_is_within(s->change.next, &rule);
    }
    return s->compared.is_yes;
}

/* --- Live broadcasts --- */

/* Until the upgrade is finalized, the title behind that of an event survives the change. */
static void add_hidden_title(const struct survey *s)
{
    struct api_request *req = s->req;
    struct event_title title;
    if (!views_support(req->views, VIEW_ACCOUNTS, req->name, VIEW_RULES_16) &&
        api_check(req, event_title_get(req->views, req->name, &title), "title") &&
        title.event != 0 && !title.is_edited) {
        add(s, (struct text){.kind = "title", .text = title.own_title});
    }
}

static void add_live_texts(const struct survey *s, const struct account_channel *ch)
{
    add(s, (struct text){.kind = "title", .text = ch->title});
    add_hidden_title(s);
    add(s, (struct text){.kind = "category", .text = ch->category});
    for (uint32_t i = 0; i < ch->n_tags; i++) {
        add(s, (struct text){.kind = "tag", .text = ch->tags[i]});
    }
}

/* The live period counts as it is now. */
static bool periods_admit_next(struct survey *s, const struct schedule_event *event)
{
    const struct event_periods periods = schedule_periods_of(s->req, event);
    for (unsigned i = 0; i < periods.n; i++) {
        struct account_audience period;
        int rc = accounts_broadcast_audience(s->req->views, s->req->name, WATCH_LIVE,
                                             periods.at_ms[i], &period);
        if (rc != 0 || !admits_next(s, &period)) {
            return false;
        }
    }
    return true;
}

/* A channel that opens leaves its former audience to all its events. */
static int add_event(void *survey, const struct schedule_event *event)
{
    struct survey *s = survey;
    const bool is_of_live = s->change.target == AUDIENCE_OF_LIVE;
    const bool is_reached = event->is_for_channel ? !is_of_live && s->change.widens : s->opens_live;
    struct text t = {"event", event->title, event->description, NEEDS_EARLIER_VIDEO};
    if (is_of_live && periods_admit_next(s, event)) {
        t.need = NEEDS_NOTHING;
    } else if (is_reached && schedule_is_announced(&s->anybody, event)) {
        t.need = NEEDS_VIDEO_OR_EVENTS;
    }
    const bool is_held = schedule_visibility_of(&s->anybody, event) == EVENT_FOR_EARLIER;
    if (is_reached || (is_held && t.need == NEEDS_EARLIER_VIDEO)) {
        add(s, t);
    }
    return 0;
}

/* --- Recordings --- */

static int add_chapter(void *survey, int64_t position_ms, const char *title, const char *category)
{
    (void)category;
    if (position_ms > 0) { /* the first one repeats the title */
        add(survey, (struct text){.kind = "chapter", .text = title});
    }
    return 0;
}

static void add_recording(struct survey *s, uint64_t broadcast, enum need need)
{
    struct api_request *req = s->req;
    struct lifecycle_info info = {0};
    Weir__RecordingDetails *details = NULL;
    struct recording r;
    (void)lifecycle_info(req->views, req->name, broadcast, &info);
    if (recording_open(req->views, req->name, broadcast, &r) == 0) {
        const bool has_details = recording_details_get(&r, &details) == 0;
        add(s, (struct text){"video", info.title, has_details ? details->description : NULL, need});
        if (need == NEEDS_NOTHING) {
            (void)api_check(req, recording_chapters(&r, add_chapter, s), "chapters");
        }
    }
    recording_close(&r);
}

static bool is_opened(struct survey *s, const struct account_audience *of_video)
{
    if (s->change.target == AUDIENCE_OF_LIVE) {
        return !audience_is_own(of_video) && !admits_next(s, of_video);
    }
    return of_video->kept != AUDIENCE_CHOSEN ||
           (s->change.widens && !audience_is_protected(of_video->level));
}

static int add_if_opened(void *survey, const struct lifecycle_broadcast *b)
{
    struct survey *s = survey;
    struct account_audience audience;
    if (++s->n_broadcasts > BROADCASTS_READ_MAX) {
        return 1;
    }
    int rc =
        accounts_broadcast_audience(s->req->views, s->req->name, b->id, b->started_ms, &audience);
    if (rc == 0 && lifecycle_is_recording(b) && is_opened(s, &audience)) {
        add_recording(s, b->id, NEEDS_EARLIER_VIDEO);
    }
    return rc;
}

/* --- Collections: each is shown with any of its videos --- */

static bool is_open(const struct survey *s, const Weir__Collection *c)
{
    for (size_t i = 0; i < c->n_broadcasts && i < COLLECTION_READ_MAX; i++) {
        if (watch_broadcast_is_open(s->req->views, s->req->name, c->broadcasts[i])) {
            return true;
        }
    }
    return false;
}

static int add_collection(void *survey, uint64_t id, const Weir__Collection *c)
{
    const struct survey *s = survey;
    const bool is_of_recording = s->change.target == AUDIENCE_OF_RECORDING;
    (void)id;
    if (is_of_recording ? !collection_has(c, s->change.broadcast) : c->n_broadcasts == 0) {
        return 0;
    }
    if ((s->change.target == AUDIENCE_OF_CHANNEL && s->change.widens) || !is_open(s, c)) {
        add(s, (struct text){"collection", c->title, c->description,
                             is_of_recording ? NEEDS_NOTHING : NEEDS_EARLIER_VIDEO});
    }
    return 0;
}

/* --- The channel's page --- */

static void add_page_texts(const struct survey *s, const struct account_channel *ch)
{
    struct api_request *req = s->req;
    struct holidays holidays = {0};
    add(s, (struct text){.kind = "description", .text = ch->description});
    for (const struct channel_setting *row = channel_settings; row->name != NULL; row++) {
        struct setting_value value;
        if (row->is_public && row->type != SETTING_FLAG) {
            channel_setting_get(req->node, row, ch->name, &value);
            add(s, (struct text){.kind = "setting", .text = value.text});
        }
    }
    (void)api_check(req, holidays_get(req->views, ch->name, &holidays), "holidays");
    for (unsigned i = 0; i < holidays.n; i++) {
        add(s, (struct text){.kind = "holiday", .text = holidays.at[i].name});
    }
}

/* A viewer needs both audiences. So one can widen without effect, if the other one is narrower. */
static bool opens_live(struct api_request *req, enum audience_target target)
{
    struct account_audience channel;
    struct account_audience live;
    if (!api_check(req, accounts_audience(req->views, req->name, &channel), "audience") ||
        !api_check(req, accounts_live_audience(req->views, req->name, &live), "audience")) {
        return false;
    }
    if (target == AUDIENCE_OF_CHANNEL) {
        return !accounts_audience_is_within(req->views, &live, &channel);
    }
    return !accounts_audience_is_within(req->views, &channel, &live);
}

static void add_channel_texts(struct survey *s)
{
    struct api_request *req = s->req;
    struct account_channel ch;
    if (!api_find_channel(req, &ch)) {
        return;
    }
    s->opens_live = s->change.widens && opens_live(req, s->change.target);
    if (s->opens_live) {
        add_live_texts(s, &ch);
    }
    if (s->change.widens && s->change.target == AUDIENCE_OF_CHANNEL) {
        add_page_texts(s, &ch);
    }
    (void)api_check(req, events_each(req->views, req->name, add_event, s), "schedule");
    (void)api_check(req, lifecycle_broadcasts(req->views, req->name, add_if_opened, s),
                    "broadcasts");
}

json_t *audience_texts(struct api_request *req, struct audience_change change)
{
    struct survey s = {.req = req, .change = change, .texts = json_array()};
    schedule_reader_open_for_anybody(req, &s.anybody);
    if (change.target != AUDIENCE_OF_RECORDING) {
        add_channel_texts(&s);
    } else if (change.widens) {
        add_recording(&s, change.broadcast, NEEDS_NOTHING);
    } else {
        return s.texts;
    }
    (void)api_check(req, collections_each(req->views, req->name, add_collection, &s),
                    "collections");
    return s.texts;
}
