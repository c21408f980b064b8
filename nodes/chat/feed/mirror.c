/* The states of a mirror:
 *   CONNECTING  a hop has sent what it has missed      -> LIVE
 *   LIVE        it loses its hop, or moves to another  -> CONNECTING
 *   both        the hop knows no such room             -> NOT_FOUND, and it is freed
 *               it ends for any other reason           -> ENDED, and it is freed */
#include "nodes/chat/feed/mirror.h"

#include <stdlib.h>
#include <string.h>

#include "base/state/transitions.h"
#include "base/system/memory.h"
#include "nodes/chat/audience.h"
#include "nodes/chat/feed/server.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/forward.h"
#include "nodes/chat/stalls.h"
#include "nodes/runtime/json/members.h"
#include "nodes/upstream/revocation.h"
#include "views/text.h"

METRIC_STATIC(gauge, mirrors_open, "weir_relay_chat_rooms", "Rooms that this relay follows.");
METRIC_STATIC(gauge, kept_bytes, "weir_relay_chat_kept_bytes",
              "Memory for the history and the state of rooms.");
METRIC_STATIC(counter, events_received, "weir_relay_chat_events_received_total",
              "Chat events received from upstream.");
METRIC_STATIC(counter, questions_sent, "weir_relay_chat_questions_total",
              "Requests to upstream for chat history and state.");

#define MIRRORS_MAX        65536
#define KEPT_BYTES_MAX     (64u << 20)
#define SECOND_NS          1000000000ULL
#define WAIT_NS            (10 * SECOND_NS)
#define UNUSED_NS          (10 * SECOND_NS)
#define BROKEN_NS          SECOND_NS /* after this time, followers are sent to other hops */
#define IMMEDIATE_RETRIES  3
#define RETRY_TICKS        3
#define READER_TICKS       (500 / PARENT_TICK_MS)
#define ROUND_TICKS        10  /* a round checks the use and the route of every mirror, ... */
#define ROUND_STEP_MAX     200 /* ... but at most so many in a tick */
#define RESERVED_QUESTIONS 2   /* for the newest page and the state, which every crowd needs */
#define TIME_MS_MAX        (INT64_MAX / 2000) /* sampling counts in microseconds */
#define CLOSE_TRY_AGAIN    1013

static const struct state_row mirror_states[] = {
    [MIRROR_CONNECTING] = {"connecting",
                           STATE(MIRROR_LIVE) | STATE(MIRROR_NOT_FOUND) | STATE(MIRROR_ENDED)},
    [MIRROR_LIVE] = {"live",
                     STATE(MIRROR_CONNECTING) | STATE(MIRROR_NOT_FOUND) | STATE(MIRROR_ENDED)},
    [MIRROR_NOT_FOUND] = {"not found", 0},
    [MIRROR_ENDED] = {"ended", 0},
};

struct mirrors {
    struct chat *chat;
    struct map all;
    struct list unlinked;
    struct list rounds;   /* all, the next one to check first */
    struct list troubled; /* not live, or with waits */
    struct parents parents;
    struct lru pool;
    struct upstream_listener listener;
    struct env_timer tick;
    bool is_ticking;
    unsigned ticks;
    uint64_t subscriptions;
    uint64_t routes; /* grows when upstream_choose may give other hops */
};

static uint64_t now_ns(const struct mirror *m)
{
    return env_now_ns(m->mirrors->chat->env);
}

static void mark_troubled(struct mirror *m)
{
    if (list_empty(&m->in_troubled)) {
        list_push_back(&m->mirrors->troubled, &m->in_troubled);
    }
}

/* --- Hops --- */

static void send_follow(struct mirror *m)
{
    struct feed_frame frame = feed_frame(FEED_FOLLOW, m->name, m->subscription);
    frame.offset = m->has_position ? kept_position(&m->kept) : FEED_NOW;
    feed_send(m->parent->feed.stream, &frame);
}

static void unlink_mirror(struct mirror *m)
{
    if (m->parent != NULL && m->parent->feed.stream != NULL) {
        const struct feed_frame frame = feed_frame(FEED_UNFOLLOW, m->name, m->subscription);
        feed_send(m->parent->feed.stream, &frame);
    }
    if (m->state == MIRROR_LIVE) {
        STATE_CHANGE(mirror_states, m->state, MIRROR_CONNECTING);
        m->broken_ns = now_ns(m);
    }
    m->parent = NULL;
    m->n_questions = 0;
    list_remove(&m->in_parent);
    list_push_back(&m->mirrors->unlinked, &m->in_parent);
    mark_troubled(m);
}

static void link_mirror(struct mirror *m, struct parent *parent)
{
    m->parent = parent;
    m->routes = m->mirrors->routes;
    m->subscription = ++m->mirrors->subscriptions;
    list_remove(&m->in_parent);
    list_push_back(&parent->users, &m->in_parent);
    if (parent->feed.stream != NULL) {
        send_follow(m);
    }
}

static void connect_mirror(struct mirror *m)
{
    struct parents *parents = &m->mirrors->parents;
    struct upstream_hop hop;
    if (upstream_choose(parents->upstream, m->name, &hop) != 0) {
        return;
    }
    struct parent *parent = parent_get(parents, &hop);
    if (parent != NULL) {
        link_mirror(m, parent);
    }
}

static void reconnect(struct mirror *m)
{
    unlink_mirror(m);
    m->was_told_no_home = false;
    if (m->mirrors->chat->views == NULL) {
        m->has_no_home = false; /* only a hop can tell a relay */
    }
    if (++m->failures <= IMMEDIATE_RETRIES) {
        connect_mirror(m);
    }
}

/* The old hop serves until the new one has answered, so a dead one causes no stall. */
static void check_route(struct mirror *m)
{
    struct parents *parents = &m->mirrors->parents;
    struct upstream_hop hop;
    if (upstream_choose(parents->upstream, m->name, &hop) != 0) {
        return;
    }
    if (hop.id == m->parent->feed.hop.id) {
        m->routes = m->mirrors->routes;
        return;
    }
    if (health_is_held_down(parents->upstream, hop.id)) {
        return;
    }
    struct parent *parent = parent_get(parents, &hop);
    if (parent != NULL && parent->has_beat && !parent->is_behind) {
        unlink_mirror(m);
        link_mirror(m, parent);
    }
}

static void on_rerouted(void *data)
{
    struct mirrors *mirrors = data;
    mirrors->routes++;
}

/* Those that can't move yet go to the end, so all get their turn. */
static void on_parent_behind(void *data, struct parent *parent)
{
    (void)data;
    struct list staying;
    list_init(&staying);
    for (unsigned i = 0; i < ROUND_STEP_MAX && !list_empty(&parent->users); i++) {
        struct list *it = list_pop(&parent->users);
        list_push_back(&staying, it);
        check_route(list_entry(it, struct mirror, in_parent));
    }
    list_move_all(&parent->users, &staying);
}

static void on_parent_opened(void *data, struct parent *parent)
{
    (void)data;
    LIST_FOREACH(it, &parent->users)
    {
        send_follow(list_entry(it, struct mirror, in_parent));
    }
}

static void on_parent_ended(void *data, struct parent *parent)
{
    (void)data;
    LIST_FOREACH_SAFE(it, next, &parent->users)
    {
        reconnect(list_entry(it, struct mirror, in_parent));
    }
}

/* --- Start and end of a mirror --- */

static void on_tick(struct env_timer *timer);

struct mirror *mirror_find(struct chat *chat, const char *name)
{
    if (chat->mirrors == NULL) {
        return NULL;
    }
    return MAP_GET(&chat->mirrors->all, name, struct mirror, name);
}

static struct mirror *mirror_new(struct mirrors *mirrors, const char *name)
{
    struct mirror *m = mirrors->all.n < MIRRORS_MAX ? calloc(1, sizeof(*m)) : NULL;
    if (m == NULL) {
        return NULL;
    }
    m->mirrors = mirrors;
    m->opened_ns = now_ns(m);
    text_copy(m->name, sizeof(m->name), name);
    kept_init(&m->kept, &mirrors->pool);
    list_init(&m->waits);
    list_push_back(&mirrors->unlinked, &m->in_parent);
    list_push_back(&mirrors->rounds, &m->in_rounds);
    list_push_back(&mirrors->troubled, &m->in_troubled);
    map_add(&mirrors->all, &m->link, map_hash_text(name));
    metric_add(mirrors_open, 1);
    if (!mirrors->is_ticking) {
        mirrors->is_ticking = true;
        env_timer_start_aligned(&mirrors->tick, PARENT_TICK_MS * 1000ULL, on_tick);
    }
    return m;
}

struct mirror *mirror_get(struct chat *chat, const char *name)
{
    struct mirror *m = mirror_find(chat, name);
    if (m == NULL && chat->mirrors != NULL) {
        m = mirror_new(chat->mirrors, name);
        if (m != NULL) {
            connect_mirror(m);
        }
    }
    if (m != NULL) {
        m->used_ns = now_ns(m);
    }
    return m;
}

static void mirror_end(struct mirror *m, enum mirror_state state)
{
    STATE_CHANGE(mirror_states, m->state, state);
    unlink_mirror(m);
    source_wake(&m->waits);
    kept_clear(&m->kept);
    list_remove(&m->in_parent);
    list_remove(&m->in_rounds);
    list_remove(&m->in_troubled);
    map_remove(&m->mirrors->all, &m->link);
    metric_add(mirrors_open, -1);
    free(m->text);
    free(m);
}

bool mirror_continue(struct chat *chat, const char *name, int64_t position)
{
    struct mirror *m = chat->mirrors != NULL ? mirror_new(chat->mirrors, name) : NULL;
    if (m == NULL) {
        return false;
    }
    m->has_position = true;
    m->used_ns = m->broken_ns = now_ns(m);
    kept_advance(&m->kept, position);
    connect_mirror(m);
    return true;
}

void mirror_give_up(struct mirror *m, struct list *ret_waits)
{
    list_move_all(ret_waits, &m->waits);
    mirror_end(m, MIRROR_ENDED);
}

void mirrors_each(struct chat *chat, void (*cb)(struct chat *chat, struct mirror *mirror))
{
    if (chat->mirrors == NULL) {
        return;
    }
    LIST_FOREACH_SAFE(it, next, &chat->mirrors->rounds)
    {
        cb(chat, list_entry(it, struct mirror, in_rounds));
    }
}

/* --- Waits and questions --- */

int mirror_wait(struct mirror *m, struct source_wait *wait)
{
    if (wait == NULL) {
        return SOURCE_WAITS;
    }
    if (wait->deadline_ns == 0) {
        wait->deadline_ns = now_ns(m) + WAIT_NS;
    }
    if (m->has_no_home || now_ns(m) >= wait->deadline_ns) {
        return WEIR_EUNAVAILABLE;
    }
    list_remove(&wait->link);
    list_push_back(&m->waits, &wait->link);
    mark_troubled(m);
    return SOURCE_WAITS;
}

enum feed_refusal mirror_refusal(const struct mirror *m)
{
    return m != NULL && m->has_no_home ? FEED_NO_HOME : FEED_UNAVAILABLE;
}

static void wake_overdue(struct mirror *m)
{
    struct list overdue;
    uint64_t now = now_ns(m);
    list_init(&overdue);
    LIST_FOREACH_SAFE(it, next, &m->waits)
    {
        if (now >= list_entry(it, struct source_wait, link)->deadline_ns) {
            list_remove(it);
            list_push_back(&overdue, it);
        }
    }
    source_wake(&overdue);
}

/* n_questions: it is not open. */
static unsigned find_question(const struct mirror *m, unsigned kind, int64_t offset)
{
    unsigned i = 0;
    while (i < m->n_questions &&
           (m->questions[i].kind != kind || m->questions[i].offset != offset)) {
        i++;
    }
    return i;
}

void mirror_ask(struct mirror *m, enum feed_question kind, int64_t offset)
{
    bool is_common = kind == FEED_STATE || offset == SOURCE_NEWEST;
    unsigned most = MIRROR_QUESTIONS_MAX - (is_common ? 0 : RESERVED_QUESTIONS);
    if (m->n_questions >= most || find_question(m, kind, offset) < m->n_questions) {
        return;
    }
    m->questions[m->n_questions++] = (struct mirror_question){kind, offset};
    struct feed_frame frame = feed_frame(FEED_QUESTION, m->name, m->subscription);
    frame.detail = (uint8_t)kind;
    frame.offset = offset;
    feed_send(m->parent->feed.stream, &frame);
    metric_add(questions_sent, 1);
}

static void on_reached(struct mirror *m, const struct feed_frame *answer)
{
    kept_advance(&m->kept, answer->number);
    LIST_FOREACH(it, &m->waits)
    {
        struct source_wait *wait = list_entry(it, struct source_wait, link);
        if (wait->offset == answer->offset) {
            wait->reach = answer->number == FEED_NOW ? REACH_UNCONFIRMED : REACH_CONFIRMED;
        }
    }
}

static int on_answer(struct mirror *m, const struct feed_frame *answer)
{
    unsigned i = find_question(m, answer->detail, answer->offset);
    int rc = 0;
    if (i == m->n_questions || answer->number == INT64_MAX || answer->number < FEED_NOW) {
        return WEIR_EPROTO;
    }
    m->questions[i] = m->questions[--m->n_questions];
    if (answer->detail == FEED_REACH) {
        on_reached(m, answer);
    } else if (answer->detail == FEED_STATE) {
        m->clock_ms = answer->number - (int64_t)(now_ns(m) / 1000000);
        rc = kept_set_state(&m->kept, answer->body, answer->body_len);
    } else {
        rc = kept_add_page(&m->kept, answer);
    }
    if (rc == 0) {
        source_wake(&m->waits);
    }
    return rc;
}

/* --- Frames --- */

static int take_text(struct mirror *m, const struct feed_frame *frame)
{
    if (frame->body_len >= SOURCE_SETTINGS_MAX) {
        return WEIR_EPROTO;
    }
    char *text = strndup((const char *)frame->body, frame->body_len);
    if (text == NULL) {
        return WEIR_ENOMEM;
    }
    free(m->text);
    m->text = text;
    m->slow = (uint32_t)frame->number;
    return 0;
}

static void outdate(struct mirror *m)
{
    kept_clear(&m->kept);
    rooms_outdate(m->mirrors->chat, m->name, kept_position(&m->kept));
}

static void take_audience(struct mirror *m, const struct feed_frame *frame)
{
    bool is_protected = (frame->detail & FEED_IS_PROTECTED) != 0;
    if (m->is_protected != is_protected) {
        m->is_protected = is_protected;
        rooms_check_audience(m->mirrors->chat, m->name);
    }
}

/* Between two subscriptions, text may have been removed without an event. */
static int on_ready(struct mirror *m, const struct feed_frame *frame)
{
    if (m->state == MIRROR_LIVE || frame->offset < kept_position(&m->kept) ||
        frame->offset == INT64_MAX) {
        return WEIR_EPROTO;
    }
    int rc = take_text(m, frame);
    if (rc < 0) {
        return rc;
    }
    take_audience(m, frame);
    if (!m->has_position) { /* closing connections may keep the rooms of an earlier mirror */
        rooms_restart(m->mirrors->chat, m->name, frame->offset);
    }
    STATE_CHANGE(mirror_states, m->state, MIRROR_LIVE);
    m->has_position = true;
    m->has_no_home = m->was_told_no_home = false;
    m->failures = 0;
    kept_advance(&m->kept, frame->offset);
    outdate(m);
    source_wake(&m->waits);
    return 0;
}

static void skip_echo(struct chat *chat, const char *room, const struct room_event *event)
{
    json_t *json = json_loadb((const char *)event->json.data, event->json.len, 0, NULL);
    const char *user = member_text(json, "user");
    const char *nonce = member_text(json, "nonce");
    if (user != NULL && nonce != NULL) {
        forward_skip_echo(chat, room, user, nonce, event->offset);
    }
    json_decref(json);
}

void mirror_publish(struct chat *chat, const char *name, const struct room_event *event)
{
    if ((event->flags & EVENT_FROM_IRC) != 0 && !list_empty(&chat->ircs)) {
        skip_echo(chat, name, event);
    }
    rooms_publish(chat, name, event);
}

static int on_event(struct mirror *m, const struct feed_frame *frame)
{
    const struct room_event event = {frame->offset, frame->number, frame->detail,
                                     feed_text(frame->body, frame->body_len)};
    if (!m->has_position || event.offset <= kept_position(&m->kept) || event.offset == INT64_MAX ||
        event.json.len == 0 || event.json.len > CHAT_EVENT_MAX || event.time_ms < 0 ||
        event.time_ms > TIME_MS_MAX) {
        return WEIR_EPROTO;
    }
    metric_add(events_received, 1);
    kept_append(&m->kept, &event);
    mirror_publish(m->mirrors->chat, m->name, &event);
    return 0;
}

static void refuse_followers(struct mirror *m, enum feed_refusal refusal)
{
    struct room *room = room_find(m->mirrors->chat, m->name, FORMAT_FEED);
    if (room != NULL) {
        followers_refuse(room, refusal, "");
    }
}

static int on_refused(struct mirror *m, const struct feed_frame *frame)
{
    if (frame->detail == FEED_LOST) {
        rooms_lose_events(m->mirrors->chat, m->name);
        mirror_end(m, MIRROR_ENDED);
        return 0;
    }
    if (frame->detail == FEED_NO_HOME) { /* the hop itself works, and keeps the other rooms */
        unlink_mirror(m);
        m->has_no_home = m->was_told_no_home = true;
        return 0;
    }
    if (frame->detail != FEED_NOT_FOUND) {
        parent_report(m->parent);
        reconnect(m);
        return 0;
    }
    int rc = take_text(m, frame);
    if (rc == 0) {
        rooms_end(m->mirrors->chat, m->name, m->text);
        mirror_end(m, MIRROR_NOT_FOUND);
    }
    return rc;
}

static int on_frame(void *data, struct parent *parent, const struct feed_frame *frame)
{
    struct mirrors *mirrors = data;
    struct mirror *m = mirror_find(mirrors->chat, frame->room);
    if (m == NULL || m->parent != parent || m->subscription != frame->subscription) {
        return 0; /* of a subscription that has ended */
    }
    if (!upstream_is_confirmed(chat_upstream(mirrors->chat))) {
        return 0; /* after a pause of the process; on_lease follows */
    }
    switch (frame->type) {
    case FEED_EVENT:
        return on_event(m, frame);
    case FEED_READY:
        return on_ready(m, frame);
    case FEED_SETTINGS:
        return take_text(m, frame);
    case FEED_AUDIENCE:
        take_audience(m, frame);
        return 0;
    case FEED_OUTDATED:
        outdate(m);
        return 0;
    case FEED_ANSWER:
        return on_answer(m, frame);
    case FEED_REFUSED:
        return on_refused(m, frame);
    default:
        return 0;
    }
}

/* --- Periodic work --- */

/* On a node. The controller's list may be older than a home's return, so one is tried first. */
static void check_homes(struct mirror *m)
{
    bool has_tried = m->failures > 0 || now_ns(m) - m->opened_ns > BROKEN_NS;
    m->has_no_home =
        m->was_told_no_home || (has_tried && chat_homes_are_down(m->mirrors->chat, m->name));
}

static void check_troubled(struct mirrors *mirrors)
{
    LIST_FOREACH_SAFE(it, next, &mirrors->troubled)
    {
        struct mirror *m = list_entry(it, struct mirror, in_troubled);
        if (m->state != MIRROR_LIVE && mirrors->chat->views != NULL) {
            check_homes(m);
        }
        if (m->state != MIRROR_LIVE && now_ns(m) - m->broken_ns > BROKEN_NS) {
            refuse_followers(m, mirror_refusal(m));
        }
        /* A home may have answered about the right of a protected room's reader. */
        if (m->has_no_home || (m->is_protected && m->state == MIRROR_LIVE)) {
            source_wake(&m->waits);
        } else {
            wake_overdue(m);
        }
        if (m->state == MIRROR_LIVE && list_empty(&m->waits)) {
            list_remove(it);
        }
    }
}

static bool is_used(struct mirror *m)
{
    if (!list_empty(&m->waits) || room_next(m->mirrors->chat, m->name, NULL) != NULL) {
        m->used_ns = now_ns(m);
    }
    return now_ns(m) - m->used_ns < UNUSED_NS;
}

static void continue_round(struct mirrors *mirrors)
{
    size_t n = (mirrors->all.n + mirrors->ticks % ROUND_TICKS) / ROUND_TICKS;
    for (size_t i = 0; i < n && i < ROUND_STEP_MAX; i++) {
        struct mirror *m = list_entry(list_pop(&mirrors->rounds), struct mirror, in_rounds);
        list_push_back(&mirrors->rounds, &m->in_rounds);
        if (!is_used(m)) {
            mirror_end(m, MIRROR_ENDED);
        } else if (m->parent != NULL && m->routes != mirrors->routes) {
            check_route(m);
        }
    }
}

static void on_tick(struct env_timer *timer)
{
    struct mirrors *mirrors = timer->data;
    parents_tick(&mirrors->parents);
    if (++mirrors->ticks % RETRY_TICKS == 0) {
        LIST_FOREACH_SAFE(it, next, &mirrors->unlinked)
        {
            connect_mirror(list_entry(it, struct mirror, in_parent));
        }
    }
    if (mirrors->chat->views == NULL && mirrors->ticks % READER_TICKS == 0) {
        rooms_check_readers(mirrors->chat);
        rooms_check_stalls(mirrors->chat);
    }
    check_troubled(mirrors);
    continue_round(mirrors);
    metric_set(kept_bytes, (int64_t)mirrors->pool.bytes);
    mirrors->is_ticking = mirrors->all.n > 0 || !list_empty(&mirrors->parents.all);
    if (mirrors->is_ticking) {
        env_timer_start_aligned(timer, PARENT_TICK_MS * 1000ULL, on_tick);
    }
}

/* --- All mirrors --- */

static void end_all(struct mirrors *mirrors)
{
    while (!list_empty(&mirrors->rounds)) {
        mirror_end(list_entry(list_next(&mirrors->rounds), struct mirror, in_rounds), MIRROR_ENDED);
    }
    parents_close(&mirrors->parents);
}

static void on_lease(void *data, bool confirmed)
{
    struct mirrors *mirrors = data;
    if (!confirmed) {
        feeds_close(mirrors->chat);
        irc_reconnect_all(mirrors->chat);
        ws_server_close_all(mirrors->chat->ws, CLOSE_TRY_AGAIN,
                            "this relay does not reach the cluster");
        end_all(mirrors);
    }
}

static void on_drain(void *data)
{
    struct mirrors *mirrors = data;
    ws_server_each(mirrors->chat->ws, conn_leave_if_due, mirrors->chat);
}

/* Relays further below follow: they get FEED_OUTDATED, and FEED_LOST after a false position. */
static void on_revoked(void *data, const struct revocation *revocation)
{
    struct mirrors *mirrors = data;
    struct parent *parent = parent_find(&mirrors->parents, revocation->hop_id);
    if (parent == NULL) {
        return;
    }
    LIST_FOREACH(it, &parent->users)
    {
        outdate(list_entry(it, struct mirror, in_parent));
    }
    parent_end(parent);
}

int mirrors_start(struct chat *chat, struct error *err)
{
    struct mirrors *mirrors = calloc(1, sizeof(*mirrors));
    if (mirrors == NULL || env_timer_init(chat->env, &mirrors->tick) != 0) {
        free(mirrors);
        return error_set(err, WEIR_ENOMEM, "chat: out of memory");
    }
    mirrors->chat = chat;
    mirrors->tick.data = mirrors;
    list_init(&mirrors->unlinked);
    list_init(&mirrors->rounds);
    list_init(&mirrors->troubled);
    kept_pool_init(&mirrors->pool, memory_fit(KEPT_BYTES_MAX));
    mirrors->parents = (struct parents){.env = chat->env,
                                        .upstream = chat_upstream(chat),
                                        .data = mirrors,
                                        .opened = on_parent_opened,
                                        .frame = on_frame,
                                        .behind = on_parent_behind,
                                        .ended = on_parent_ended};
    list_init(&mirrors->parents.all);
    mirrors->listener = (struct upstream_listener){.data = mirrors,
                                                   .revoked = on_revoked,
                                                   .lease = on_lease,
                                                   .rerouted = on_rerouted,
                                                   .drain = on_drain};
    upstream_listen(chat_upstream(chat), &mirrors->listener);
    chat->mirrors = mirrors;
    return 0;
}

void mirrors_stop(struct chat *chat)
{
    struct mirrors *mirrors = chat->mirrors;
    chat->mirrors = NULL;
    upstream_unlisten(&mirrors->listener);
    end_all(mirrors);
    env_timer_close(&mirrors->tick);
    free(mirrors);
}
