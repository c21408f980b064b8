#include "nodes/maintenance/event_titles.h"

#include <stdlib.h>
#include <string.h>

#include "base/fiber/routine.h"
#include "nodes/services/video/division.h"
#include "nodes/site/schedule/event.h"
#include "nodes/site/schedule/on_air.h"
#include "proto/lifecycle.pb-c.h"
#include "proto/messages.h"
#include "views/schedule/title.h"
#include "views/text.h"

#define ROUND_US        3000000
#define ROUND_BYTES_MAX (16U << 20)
#define NAME_SIZE       (NAME_LEN_MAX + 1)

struct titler {
    struct node *node;
    struct zones *zones;
    struct view_listener lifecycle, schedules;
    struct routine round;
    struct bytes names; /* that this round has yet to check; NAME_SIZE each */
};

/* --- One channel --- */

static void submit_link(const struct node *node, const struct lifecycle_channel *live,
                        const struct event_link *link)
{
    Weir__BroadcastEvent m = WEIR__BROADCAST_EVENT__INIT;
    m.broadcast_id = live->broadcast.id;
    m.event = link->event;
    m.day = link->day;
    m.start_ms = link->start_ms;
    m.end_ms = link->end_ms;
    node_submit_detached(node, VIEW_LIFECYCLE, live->name, &m.base);
}

static bool has_title_of(const struct event_title *present, const struct event_link *link)
{
    return present->event == link->event && present->day == link->day;
}

static void give_title(const struct node *node, const struct lifecycle_channel *live,
                       const struct event_link *link, const struct event_title *present,
                       const struct schedule_event *event)
{
    Weir__EventTitle m = WEIR__EVENT_TITLE__INIT;
    if (has_title_of(present, link) && present->started_ms >= live->broadcast.since_ms &&
        strcmp(present->title, event->title) == 0) {
        return;
    }
    if (on_air_own_title_since(node, live, event, &m.yields_since_ms) != 0) {
        return;
    }
    m.channel = message_text(event->channel);
    m.title = message_text(event->title);
    m.event = link->event;
    m.day = link->day;
    m.end_ms = link->end_ms;
    m.broadcast = live->broadcast.id;
    m.started_ms = live->broadcast.started_ms;
    node_submit_detached(node, VIEW_ACCOUNTS, live->name, &m.base);
}

static bool may_take_title(const struct node *node, const char *channel,
                           const struct event_title *present)
{
    const int64_t now_ms = env_wall_ms(node->env);
    struct lifecycle_broadcast b;
    if (present->event == 0) {
        return false;
    }
    if (present->is_edited && now_ms < present->end_ms + MATCH_EARLY_MS) {
        return false; /* the edit must survive a reconnect */
    }
    int rc = lifecycle_broadcast(node->views, channel, present->broadcast, &b);
    if (rc == WEIR_ENOTFOUND) { /* it is deleted, or this node has not seen its start yet */
        return now_ms - present->started_ms > VIEWS_BEHIND_MS;
    }
    return rc == 0 && b.ended_ms != 0;
}

static void take_title(const struct node *node, const char *channel,
                       const struct event_title *present)
{
    Weir__EventTitle m = WEIR__EVENT_TITLE__INIT;
    m.channel = message_text(channel);
    m.event = present->event;
    m.started_ms = present->started_ms;
    node_submit_detached(node, VIEW_ACCOUNTS, channel, &m.base);
}

/* The title of an event that is deleted, or no longer names streams, stays to the stream's end. */
static void follow_event(const struct titler *t, const struct lifecycle_channel *live,
                         const struct event_link *link, const struct event_title *present)
{
    const struct node *node = t->node;
    struct schedule_event event;
    int rc = event_get(node->views, live->name, link->event, &event);
    if (rc == 0 && on_air_names_stream(node, t->zones, &event)) {
        give_title(node, live, link, present, &event);
        return;
    }
    const bool is_of_this_stream =
        has_title_of(present, link) && present->started_ms >= live->broadcast.since_ms;
    if (rc == 0 && !is_of_this_stream && may_take_title(node, live->name, present)) {
        take_title(node, live->name, present);
    }
}

static void check_channel(const struct titler *t, const char *channel)
{
    const struct node *node = t->node;
    const struct lifecycle_channel *live = lifecycle_live(node->views, channel);
    struct match match = {.action = MATCH_KEEP};
    struct event_title present;
    if (!node_serves_channel(node, channel) || !views_current(node->views) ||
        event_title_get(node->views, channel, &present) != 0) {
        return;
    }
    if (live != NULL && on_air_match(node, t->zones, live, &match) != 0) {
        return;
    }
    if (match.action == MATCH_LINK) {
        submit_link(node, live, &match.link);
    } else if (match.action == MATCH_DIVIDE && lifecycle_can_divide(live)) {
        request_routine_division(node, live);
    }
    if (match.link.event != 0) {
        follow_event(t, live, &match.link, &present);
    } else if (may_take_title(node, channel, &present)) {
        take_title(node, channel, &present);
    }
}

/* --- When --- */

static int add_name(struct titler *t, const char *channel)
{
    char name[NAME_SIZE] = "";
    text_copy(name, sizeof(name), channel);
    bytes_put(&t->names, name, sizeof(name));
    return bytes_error(&t->names);
}

static int add_live(void *titler, const struct lifecycle_channel *live)
{
    return add_name(titler, live->name);
}

static int add_if_offline(void *data, const char *channel)
{
    struct titler *t = data;
    if (!node_serves_channel(t->node, channel) || lifecycle_live(t->node->views, channel) != NULL) {
        return 0;
    }
    return add_name(t, channel);
}

static void run_round(void *titler)
{
    struct titler *t = titler;
    bytes_reset(&t->names);
    (void)lifecycle_live_each(t->node->views, add_live, t);
    (void)event_titles_each(t->node->views, add_if_offline, t);
    while (t->names.len > 0 && fiber_pace() == 0) {
        t->names.len -= NAME_SIZE;
        check_channel(t, (const char *)t->names.data + t->names.len);
    }
    routine_start(&t->round, ROUND_US);
}

static void on_lifecycle(void *titler, const struct view_event *event)
{
    const struct lifecycle_outcome *o = event->outcome;
    if (event->verdict == VERDICT_OK && o != NULL && (o->began || o->ended || o->divided != 0)) {
        check_channel(titler, o->channel);
    }
}

static void on_private(void *titler, const struct view_event *event)
{
    const Weir__PrivateRecord *record = event->record;
    char channel[NAME_SIZE];
    if (event->verdict == VERDICT_OK && record != NULL &&
        record->body_case == PRIVATE_BODY(EVENT) &&
        event_record_split(record->name, channel) != 0) {
        check_channel(titler, channel);
    }
}

int event_titles_start(struct node *node, void **ret_state, struct error *err)
{
    struct titler *t = calloc(1, sizeof(*t));
    if (t == NULL || routine_init(node->env, &t->round, "event titles", run_round, t) != 0) {
        free(t);
        return error_set(err, WEIR_ENOMEM, "titles of events: out of memory");
    }
    int rc = zones_new(node->env, &t->zones, err);
    if (rc != 0) {
        routine_close(&t->round, NULL, NULL);
        free(t);
        return rc;
    }
    t->node = node;
    bytes_init(&t->names, ROUND_BYTES_MAX);
    t->lifecycle = (struct view_listener){.data = t, .event = on_lifecycle};
    t->schedules = (struct view_listener){.data = t, .event = on_private};
    views_listen(node->views, VIEW_LIFECYCLE, &t->lifecycle);
    views_listen(node->views, VIEW_PRIVATE, &t->schedules);
    routine_start(&t->round, ROUND_US);
    *ret_state = t;
    return 0;
}

void event_titles_stop(void *state)
{
    struct titler *t = state;
    views_unlisten(&t->lifecycle);
    views_unlisten(&t->schedules);
    routine_close(&t->round, NULL, NULL);
    bytes_close(&t->names);
    zones_free(t->zones);
    free(t);
}
