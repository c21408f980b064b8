#include "nodes/chat/feed/server.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/logging.h"
#include "base/system/memory.h"
#include "nodes/chat/audience.h"
#include "nodes/chat/feed/mirror.h"
#include "nodes/chat/feed/stream.h"
#include "nodes/services/admission/watcher.h"
#include "nodes/services/relays/relays.h"
#include "nodes/upstream/link.h"
#include "nodes/upstream/to_homes.h"
#include "nodes/upstream/upstream.h"
#include "views/stop/stop.h"
#include "views/text.h"

METRIC_STATIC(gauge, feeds_open, "weir_relay_chat_feeds",
              "Connections on which relays follow rooms of this process.");
METRIC_STATIC(gauge, followers_open, "weir_relay_chat_followers",
              "Subscriptions of relays to rooms of this process.");
METRIC_STATIC(counter, events_sent, "weir_relay_chat_events_sent_total",
              "Chat events sent to relays.");
METRIC_STATIC(counter, answers_sent, "weir_relay_chat_answers_total",
              "Pages of chat history and states sent to relays.");

#define FEEDS_MAX       4096
#define FOLLOWERS_MAX   65536 /* of one feed */
#define QUESTIONS_MAX   8     /* of one follower */
#define REQUEST_MAX     4096  /* bytes of a frame from a child */
#define CONGESTED_BYTES (256u << 10)
#define ALL_UNSENT_MAX  (128u << 20) /* above it, congested feeds are closed */
#define BEAT_US         200000
#define NODE_BEAT_NS    400000000u /* a node has feeds from many homes, a relay from few hops */
#define BEHIND_BEATS    4          /* in a row, before children are told */
#define SILENCE_BEATS   50
/* A relay that can't find a room's events in this time lets its child try another hop. */
#define FOLLOW_PATIENCE_NS 2000000000u

#define PROTECTED "this room is protected, and only nodes and trusted relays serve it"

struct feeds {
    struct chat *chat;
    struct list all;
    unsigned n;
    struct env_timer beat;
    unsigned behind_beats;
    struct relay_handle arriving; /* of the connection that is handed over */
    bool is_node_arriving;
    char arriving_credential[WATCHER_CREDENTIAL_SIZE];
};

struct feed {
    struct feeds *feeds;
    struct list link;
    struct frame_stream *stream;
    struct map followers;
    struct list congested; /* waits for the stream to drain */
    unsigned silent_beats;
    struct relay_handle relay; /* on a node */
    char credential[WATCHER_CREDENTIAL_SIZE];
    bool is_to_node;
    uint64_t beat_ns; /* of the last one sent */
};

struct follower {
    struct map_link link; /* in the feed */
    struct feed *feed;
    char name[NAME_LEN_MAX + 1];
    uint64_t subscription;
    int64_t after;     /* the child has all events up to this offset */
    bool has_contents; /* it has got events or answers since it last dropped them */
    bool knows_protection;
    uint64_t settings; /* a hash of those that it has */
    struct source_wait wait;
    struct room *room; /* NULL: it is catching up */
    struct list in_room;
    struct list questions;
    unsigned n_questions;
};

struct question {
    struct list link;
    struct follower *follower;
    struct source_wait wait;
    uint8_t kind;
    int64_t offset;
};

/* --- Followers --- */

static struct chat *chat_of(const struct follower *f)
{
    return f->feed->feeds->chat;
}

static void question_free(struct question *q)
{
    source_wait_cancel(&q->wait);
    list_remove(&q->link);
    q->follower->n_questions--;
    free(q);
}

static void follower_free(struct follower *f)
{
    LIST_FOREACH_SAFE(it, next, &f->questions)
    {
        question_free(list_entry(it, struct question, link));
    }
    source_wait_cancel(&f->wait);
    map_remove(&f->feed->followers, &f->link);
    if (f->room != NULL) {
        list_remove(&f->in_room);
        room_release(f->room);
    }
    metric_add(followers_open, -1);
    free(f);
}

static void send_text(struct follower *f, struct feed_frame *frame, const char *text)
{
    frame->body = (const uint8_t *)text;
    frame->body_len = strlen(text);
    feed_send(f->feed->stream, frame);
}

enum feed_refusal feed_refusal_of(struct chat *chat, const char *name)
{
    const struct view_stop *stop = source_views_stop(chat, name);
    return stop != NULL && !stop->is_local ? FEED_NO_HOME : mirror_refusal(mirror_find(chat, name));
}

static void follower_refuse(struct follower *f, enum feed_refusal refusal, const char *text)
{
    struct feed_frame frame = feed_frame(FEED_REFUSED, f->name, f->subscription);
    frame.detail = (uint8_t)refusal;
    send_text(f, &frame, text);
    follower_free(f);
}

static void send_info(struct follower *f, enum feed_type type, const struct room_info *info)
{
    struct feed_frame frame = feed_frame(type, f->name, f->subscription);
    frame.offset = f->after;
    frame.number = info->slow;
    frame.detail = type == FEED_READY && f->knows_protection ? FEED_IS_PROTECTED : 0;
    f->settings = chat_hash(chat_of(f), info->settings);
    send_text(f, &frame, info->settings);
}

static bool send_event(void *data, const struct room_event *event)
{
    struct follower *f = data;
    struct feed_frame frame = feed_frame(FEED_EVENT, f->name, f->subscription);
    frame.detail = event->flags;
    frame.offset = event->offset;
    frame.number = event->time_ms;
    frame.body = event->json.data;
    frame.body_len = event->json.len;
    feed_send(f->feed->stream, &frame);
    f->after = event->offset;
    f->has_contents = true;
    metric_add(events_sent, 1);
    return true;
}

/* Precedes all that a follower gets. False: it may not carry the room. */
static bool tell_audience(struct follower *f, bool is_protected)
{
    if (is_protected && !watcher_trusts_child(chat_of(f)->node, f->feed->credential)) {
        return false;
    }
    if (f->knows_protection != is_protected) {
        struct feed_frame frame = feed_frame(FEED_AUDIENCE, f->name, f->subscription);
        frame.detail = is_protected ? FEED_IS_PROTECTED : 0;
        feed_send(f->feed->stream, &frame);
        f->knows_protection = is_protected;
    }
    return true;
}

/* Opens the room for a step of a follower. SOURCE_WAITS: `wait` repeats the step. After an error
 * the follower is freed. */
static int begin_step(struct follower *f, struct source_wait *wait, struct room_info *ret_info)
{
    struct chat *chat = chat_of(f);
    if (frame_stream_unsent(f->feed->stream) > CONGESTED_BYTES) {
        wait->deadline_ns = 0;
        list_push_back(&f->feed->congested, &wait->link);
        return SOURCE_WAITS;
    }
    if (wait == &f->wait && wait->deadline_ns == 0) {
        wait->deadline_ns = env_now_ns(chat->env) + FOLLOW_PATIENCE_NS;
    }
    int rc = chat->source->open(chat, f->name, wait, ret_info);
    if (rc == 0 && !tell_audience(f, chat_is_protected(chat, f->name))) {
        (void)snprintf(ret_info->refusal, sizeof(ret_info->refusal), "%s", PROTECTED);
        rc = WEIR_ENOTFOUND;
    }
    if (rc == WEIR_ENOTFOUND) {
        follower_refuse(f, FEED_NOT_FOUND, ret_info->refusal);
    } else if (rc < 0) {
        follower_refuse(f, feed_refusal_of(chat, f->name), ret_info->refusal);
    }
    return rc;
}

/* Sends a page of missed events. WEIR_ERANGE: some of them are gone. */
static int send_missed(struct follower *f, bool *ret_is_last)
{
    struct chat *chat = chat_of(f);
    struct source_page start = {.limit = 0};
    struct source_page page = {.limit = SOURCE_PAGE_MAX, .cb = send_event, .data = f};
    int rc = chat->source->reach(chat, f->name, f->after, &f->wait);
    rc = rc == 0 ? chat->source->read_after(chat, f->name, f->after, &f->wait, &start) : rc;
    if (rc == 0 && start.kept_from > f->after + 1) {
        rc = WEIR_ERANGE;
    }
    rc = rc == 0 ? chat->source->read_after(chat, f->name, f->after, &f->wait, &page) : rc;
    if (rc == 0) {
        f->after = page.high;
        f->wait.deadline_ns = 0;
        *ret_is_last = page.is_last;
    }
    return rc;
}

/* Sends what the child has missed. In the same turn as the last page, live events take over. */
static void catch_up(struct source_wait *wait)
{
    struct follower *f = container_of(wait, struct follower, wait);
    struct room_info info;
    bool is_last = false;
    int rc = 0;
    while (rc == 0 && !is_last) {
        if (begin_step(f, wait, &info) != 0) {
            return;
        }
        if (f->after == FEED_NOW) {
            f->after = info.position;
        }
        is_last = f->after == info.position;
        rc = is_last ? 0 : send_missed(f, &is_last);
    }
    rc = rc == 0 ? room_get(chat_of(f), f->name, FORMAT_FEED, &f->room) : rc;
    if (rc == 0) {
        list_push_back(&f->room->followers, &f->in_room);
        send_info(f, FEED_READY, &info);
    } else if (rc < 0) {
        follower_refuse(f, rc == WEIR_ERANGE ? FEED_LOST : FEED_UNAVAILABLE, "");
    }
}

static int follow(struct feed *feed, const struct feed_frame *frame)
{
    if (frame->room[0] == '\0' || frame->offset == INT64_MAX ||
        feed->followers.n >= FOLLOWERS_MAX) {
        return WEIR_EPROTO;
    }
    struct follower *f = malloc(sizeof(*f));
    if (f == NULL) {
        return WEIR_ENOMEM;
    }
    *f = (struct follower){
        .feed = feed, .subscription = frame->subscription, .after = frame->offset};
    text_copy(f->name, sizeof(f->name), frame->room);
    source_wait_init(&f->wait, catch_up);
    list_init(&f->questions);
    map_add(&feed->followers, &f->link, map_hash_text(f->name));
    metric_add(followers_open, 1);
    catch_up(&f->wait);
    return 0;
}

/* --- Questions. An answer holds for its place among the room's events. --- */

static bool put_item(void *body, const struct room_event *event)
{
    feed_item_put(body, event);
    return true;
}

static int read_page(struct question *q, struct feed_frame *answer, struct bytes *body)
{
    struct chat *chat = chat_of(q->follower);
    const char *name = q->follower->name;
    struct source_page page = {.limit = SOURCE_PAGE_MAX, .cb = put_item, .data = body};
    bytes_put_le64(body, 0);
    int rc = q->kind == FEED_AFTER
                 ? chat->source->read_after(chat, name, q->offset, &q->wait, &page)
                 : chat->source->read_before(chat, name, q->offset, &q->wait, &page);
    if (rc == 0 && bytes_error(body) == 0) {
        store_le64(body->data, (uint64_t)page.kept_from);
        answer->number = page.high;
    }
    return rc;
}

static int read_answer(struct question *q, struct feed_frame *answer, struct bytes *body)
{
    struct follower *f = q->follower;
    struct chat *chat = chat_of(f);
    if (q->kind == FEED_STATE) {
        return chat->source->read_state(chat, f->name, NULL, &q->wait, &answer->number, body);
    }
    if (q->kind != FEED_REACH) {
        return read_page(q, answer, body);
    }
    int rc = chat->source->reach(chat, f->name, q->offset, &q->wait);
    answer->number = rc == WEIR_EUNAVAILABLE ? FEED_NOW : chat->source->position(f->room);
    return rc == SOURCE_WAITS ? rc : 0;
}

static void answer_question(struct source_wait *wait)
{
    struct question *q = container_of(wait, struct question, wait);
    struct follower *f = q->follower;
    struct room_info info;
    struct bytes body;
    if (begin_step(f, wait, &info) != 0) {
        return;
    }
    struct feed_frame answer = feed_frame(FEED_ANSWER, f->name, f->subscription);
    bytes_init(&body, FEED_BODY_MAX);
    int rc = read_answer(q, &answer, &body);
    rc = rc == 0 ? bytes_error(&body) : rc;
    if (rc == 0) {
        answer.detail = q->kind;
        answer.offset = q->offset;
        answer.body = body.data;
        answer.body_len = body.len;
        feed_send(f->feed->stream, &answer);
        f->has_contents = true;
        metric_add(answers_sent, 1);
        question_free(q);
    } else if (rc < 0) {
        follower_refuse(f, feed_refusal_of(chat_of(f), f->name), "");
    }
    bytes_close(&body);
}

static bool question_is_valid(const struct feed_frame *frame)
{
    if (frame->detail == FEED_AFTER || frame->detail == FEED_REACH) {
        return frame->offset >= -1 && frame->offset < INT64_MAX;
    }
    return (frame->detail == FEED_BEFORE || frame->detail == FEED_STATE) && frame->offset >= 0;
}

static int ask(struct follower *f, const struct feed_frame *frame)
{
    if (f->room == NULL || f->n_questions == QUESTIONS_MAX || !question_is_valid(frame)) {
        return WEIR_EPROTO;
    }
    struct question *q = malloc(sizeof(*q));
    if (q == NULL) {
        return WEIR_ENOMEM;
    }
    *q = (struct question){.follower = f, .kind = frame->detail, .offset = frame->offset};
    source_wait_init(&q->wait, answer_question);
    list_push_back(&f->questions, &q->link);
    f->n_questions++;
    answer_question(&q->wait);
    return 0;
}

/* --- The followers of a room --- */

void followers_update_settings(struct room *room)
{
    struct room_info info;
    if (room->chat->source->open(room->chat, room->name, NULL, &info) != 0) {
        return; /* a relay sends them when it has caught up */
    }
    uint64_t settings = chat_hash(room->chat, info.settings);
    LIST_FOREACH(it, &room->followers)
    {
        struct follower *f = list_entry(it, struct follower, in_room);
        if (f->settings != settings) {
            send_info(f, FEED_SETTINGS, &info);
        }
    }
}

/* Settings precede the event that changes them, so no `joined` has older ones than its offset. */
void followers_publish(struct room *room, const struct room_event *event)
{
    if ((event->flags & EVENT_KEEPS_STATE) == 0) {
        followers_update_settings(room);
    }
    if (bytes_error(&event->json) != 0) {
        return;
    }
    LIST_FOREACH(it, &room->followers)
    {
        (void)send_event(list_entry(it, struct follower, in_room), event);
    }
}

/* A notice for all rooms would circle: relays can be each other's parents in different rooms. */
void followers_outdate(struct room *room)
{
    LIST_FOREACH(it, &room->followers)
    {
        struct follower *f = list_entry(it, struct follower, in_room);
        if (f->has_contents) {
            const struct feed_frame frame = feed_frame(FEED_OUTDATED, f->name, f->subscription);
            feed_send(f->feed->stream, &frame);
            f->has_contents = false;
        }
    }
}

void followers_refuse(struct room *room, enum feed_refusal refusal, const char *text)
{
    for (struct list *it; (it = list_pop(&room->followers)) != NULL;) {
        struct follower *f = list_entry(it, struct follower, in_room);
        f->room = NULL;
        follower_refuse(f, refusal, text);
    }
    room_release(room);
}

void followers_check_trust(struct room *room)
{
    struct list all;
    list_init(&all);
    list_move_all(&all, &room->followers);
    for (struct list *it; (it = list_pop(&all)) != NULL;) {
        struct follower *f = list_entry(it, struct follower, in_room);
        if (tell_audience(f, room->is_protected)) {
            list_push_back(&room->followers, it);
        } else {
            f->room = NULL;
            follower_refuse(f, FEED_NOT_FOUND, PROTECTED);
        }
    }
    room_release(room);
}

/* --- Connections --- */

static void feed_close(void *data, int status)
{
    struct feed *feed = data;
    if (status != WEIR_ECLOSED) {
        log_info("chat_feed_closed", "reason=\"%s\"", error_name(status));
    }
    MAP_FOREACH(it, &feed->followers)
    {
        follower_free(container_of(it, struct follower, link));
    }
    frame_stream_close(feed->stream);
    list_remove(&feed->link);
    feed->feeds->n--;
    metric_add(feeds_open, -1);
    free(feed);
}

static int on_frame(void *data, const struct frame *outer)
{
    struct feed *feed = data;
    struct feed_frame frame;
    if (!feed_frame_parse(outer, &frame)) {
        return WEIR_EPROTO;
    }
    struct follower *f = MAP_GET(&feed->followers, frame.room, struct follower, name);
    if (frame.type == FEED_FOLLOW) {
        return f == NULL ? follow(feed, &frame) : WEIR_EPROTO;
    }
    if (f == NULL || f->subscription != frame.subscription) {
        return 0; /* it was refused meanwhile */
    }
    if (frame.type == FEED_UNFOLLOW) {
        follower_free(f);
        return 0;
    }
    return frame.type == FEED_QUESTION ? ask(f, &frame) : 0;
}

static void on_drained(void *data)
{
    struct feed *feed = data;
    source_wake(&feed->congested);
}

static void send_beat(struct feed *feed)
{
    const struct feeds *feeds = feed->feeds;
    feed->beat_ns = env_now_ns(feeds->chat->env);
    feed_send_beat(feed->stream, feeds->chat->env,
                   feeds->behind_beats >= BEHIND_BEATS ? FEED_IS_BEHIND : 0);
}

/* By the clock, so that the beats of all feeds share one wake-up. */
static bool is_beat_due(const struct feed *feed)
{
    const struct feeds *feeds = feed->feeds;
    return !feed->is_to_node || feeds->behind_beats >= BEHIND_BEATS ||
           env_now_ns(feeds->chat->env) / NODE_BEAT_NS != feed->beat_ns / NODE_BEAT_NS;
}

static bool is_revoked(const struct feed *feed)
{
    const struct node *node = feed->feeds->chat->node;
    if (node->upstream != NULL) {
        return !watcher_knows_child(node, feed->credential);
    }
    return !relays_still_valid(node->relays, &feed->relay);
}

static void on_beat(struct env_timer *timer)
{
    struct feeds *feeds = timer->data;
    enum source_health health = feeds->chat->source->health(feeds->chat);
    size_t all_unsent = 0;
    feeds->behind_beats = health == SOURCE_BEHIND ? feeds->behind_beats + 1 : 0;
    LIST_FOREACH_SAFE(it, next, &feeds->all)
    {
        struct feed *feed = list_entry(it, struct feed, link);
        size_t unsent = frame_stream_unsent(feed->stream);
        all_unsent += unsent;
        feed->silent_beats = frame_stream_has_read(feed->stream) ? 0 : feed->silent_beats + 1;
        if (health == SOURCE_CUT_OFF || is_revoked(feed)) {
            feed_close(feed, WEIR_EUNAVAILABLE);
        } else if (feed->silent_beats > SILENCE_BEATS) {
            feed_close(feed, WEIR_ETIMEOUT);
        } else if (all_unsent > memory_fit(ALL_UNSENT_MAX) && unsent > CONGESTED_BYTES) {
            feed_close(feed, WEIR_ETOOBIG);
        } else {
            if (is_beat_due(feed)) {
                send_beat(feed);
            }
            on_drained(feed); /* a busy stream may never be empty */
        }
    }
    if (feeds->n > 0) {
        env_timer_start_aligned(timer, BEAT_US, on_beat);
    }
}

static void on_upgraded(void *data, struct env_stream *socket, const uint8_t *early, size_t n)
{
    struct feeds *feeds = data;
    struct feed *feed = calloc(1, sizeof(*feed));
    if (feed == NULL) {
        env_stream_close(socket, NULL, NULL);
        return;
    }
    const struct frame_stream_options options = {.frame_max = REQUEST_MAX,
                                                 .unsent_max = FEED_UNSENT_MAX,
                                                 .data = feed,
                                                 .frame = on_frame,
                                                 .drained = on_drained,
                                                 .broken = feed_close};
    feed->stream = frame_stream_open(feeds->chat->env, socket, early, n, &options);
    if (feed->stream == NULL) {
        free(feed);
        return;
    }
    feed->feeds = feeds;
    feed->relay = feeds->arriving;
    memcpy(feed->credential, feeds->arriving_credential, sizeof(feed->credential));
    feed->is_to_node = feeds->is_node_arriving;
    list_init(&feed->congested);
    list_push_back(&feeds->all, &feed->link);
    if (feeds->n++ == 0) {
        feeds->behind_beats = 0;
        env_timer_start_aligned(&feeds->beat, BEAT_US, on_beat);
    }
    metric_add(feeds_open, 1);
    send_beat(feed);
}

static bool is_from_relay(const struct node *node, struct http_exchange *ex,
                          struct relay_handle *ret_relay)
{
    if (node->upstream != NULL) {
        return upstream_is_downstream(node->upstream, ex);
    }
    return relays_identify_link(node->relays, ex, ret_relay);
}

static void on_request(void *data, struct http_exchange *ex)
{
    struct chat *chat = data;
    const char *upgrade = http_header(ex, "upgrade");
    struct relay_handle relay = {0};
    if (!is_from_relay(chat->node, ex, &relay)) {
        http_respond_text(ex, 401, "only relays may follow rooms here; clients use " CHAT_PATH);
    } else if (upgrade == NULL || strcasecmp(upgrade, FEED_PROTOCOL) != 0) {
        http_respond(ex, 426, "text/plain", "Upgrade: " FEED_PROTOCOL "\r\n", NULL);
    } else if (chat->feeds == NULL || chat->feeds->n >= FEEDS_MAX ||
               chat->source->health(chat) == SOURCE_CUT_OFF) {
        http_respond_text(ex, 503, "rooms cannot be followed here now");
    } else {
        watcher_child_credential(chat->node, ex, chat->feeds->arriving_credential);
        chat->feeds->arriving = relay;
        chat->feeds->is_node_arriving =
            upstream_token_names_node(http_header(ex, LINK_TOKEN_HEADER));
        http_upgrade(ex, "Upgrade: " FEED_PROTOCOL "\r\nConnection: Upgrade\r\n", on_upgraded,
                     chat->feeds);
    }
}

void feeds_close(struct chat *chat)
{
    LIST_FOREACH_SAFE(it, next, &chat->feeds->all)
    {
        feed_close(list_entry(it, struct feed, link), WEIR_ECLOSED);
    }
}

int feeds_start(struct chat *chat, struct error *err)
{
    struct feeds *feeds = calloc(1, sizeof(*feeds));
    if (feeds == NULL || env_timer_init(chat->env, &feeds->beat) != 0) {
        free(feeds);
        return error_set(err, WEIR_ENOMEM, "chat: out of memory");
    }
    feeds->chat = chat;
    feeds->beat.data = feeds;
    list_init(&feeds->all);
    chat->feeds = feeds;
    const struct http_route route = {
        .method = "GET", .path = FEED_PATH, .handler = on_request, .data = chat};
    return node_routes(chat->node, &route, 1, err);
}

void feeds_stop(struct chat *chat)
{
    if (chat->feeds != NULL) {
        feeds_close(chat);
        env_timer_close(&chat->feeds->beat);
        free(chat->feeds);
        chat->feeds = NULL;
    }
}
