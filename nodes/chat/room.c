/* Rooms: their members, and the pass that sends them the ring's frames. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/forward.h"
#include "nodes/chat/link/remote.h"
#include "nodes/runtime/json/out.h"
#include "nodes/site/audience/standing.h"
#include "views/text.h"

#define PUSH_CAP     (256u << 10) /* bytes for one connection in one pass */
#define PASS_STEP    256          /* connections served before the loop continues */
#define TICK_US_EACH 50           /* a pass waits this long per connection after the last one ... */
#define TICK_US_MAX  50000        /* ... at most this: then one write carries many messages */
#define QUICK_PASSES 8 /* a room that is so many passes ahead of one per TICK_US_MAX is busy */
#define RING_SHARE   8 /* a busy room lets at most this part of its ring wait */

struct room *room_next(struct chat *chat, const char *name, struct room *previous)
{
    uint32_t hash = previous != NULL ? previous->link.hash : map_hash_text(name);
    struct map_link *it = previous != NULL ? &previous->link : NULL;
    while ((it = map_find(&chat->rooms, it, hash)) != NULL) {
        struct room *room = container_of(it, struct room, link);
        if (strcmp(room->name, name) == 0) {
            return room;
        }
    }
    return NULL;
}

struct room *room_find(struct chat *chat, const char *name, uint8_t format)
{
    struct room *room = room_next(chat, name, NULL);
    while (room != NULL && room->format != format) {
        room = room_next(chat, name, room);
    }
    return room;
}

struct room *room_with_events(struct chat *chat, const char *name)
{
    struct room *room = room_next(chat, name, NULL);
    while (room != NULL && room->format == FORMAT_REMOTE) {
        room = room_next(chat, name, room);
    }
    return room;
}

int room_get(struct chat *chat, const char *name, uint8_t format, struct room **ret_room)
{
    struct room *room = room_find(chat, name, format);
    if (room != NULL) {
        *ret_room = room;
        return 0;
    }
    if (!name_valid(name)) {
        return WEIR_ENOTFOUND;
    }
    room = calloc(1, sizeof(*room));
    if (room == NULL) {
        return WEIR_ENOMEM;
    }
    room->chat = chat;
    room->format = format;
    text_copy(room->name, sizeof(room->name), name);
    int rc = chat->source->attach(room);
    rc = rc == 0 ? env_timer_init(chat->env, &room->timer) : rc;
    if (rc < 0) {
        free(room);
        return rc;
    }
    room->redacted = -1;
    room->timer.data = room;
    room->defer.data = room;
    list_init(&room->followers);
    list_init(&room->in_rings);
    const struct config *config = chat->node->config;
    ring_init(&room->ring, config->chat_ring_messages, (size_t)config->chat_ring_kib << 10,
              chat->source->position(room) + 1);
    map_add(&chat->rooms, &room->link, map_hash_text(name));
    *ret_room = room;
    return 0;
}

bool room_holds(const struct room *room, int64_t after)
{
    return room != NULL && after + 1 >= room->ring.whole_from && after >= room->redacted;
}

void room_release_ring(struct room *room)
{
    room->chat->ring_bytes -= ring_memory(&room->ring);
    ring_release(&room->ring);
    list_remove(&room->in_rings);
}

static void room_free(struct room *room)
{
    env_timer_close(&room->timer);
    env_defer_cancel(&room->defer);
    map_remove(&room->chat->rooms, &room->link);
    room_release_ring(room);
    free(room->subs);
    free(room);
}

void room_release(struct room *room)
{
    if (room->n_subs == 0 && !room->passing && list_empty(&room->followers)) {
        room_free(room);
    }
}

/* --- The pass --- */

/* The reader had everything at the last pass, so it is not slow. Catching up is not sampled. */
static bool is_overtaken_by_burst(const struct sub *sub)
{
    const struct room *room = sub->room;
    return room->has_bursts && room->format != FORMAT_SAMPLED && sub->cursor >= room->done;
}

void sub_interrupt(struct sub *sub)
{
    struct conn *c = sub->conn;
    char name[NAME_LEN_MAX + 1];
    const int64_t after = sub->after;
    memcpy(name, sub->room->name, sizeof(name));
    sub_free(sub);
    if (c->irc != NULL) {
        irc_room_failed(c, name);
        return;
    }
    struct bytes json = answer_begin("lagged", name, NULL);
    json_put_number(&json, "offset", after);
    conn_answer(c, &json);
}

/* The reader lags: it is sent its last offset and leaves the room. */
static void sub_lag(struct sub *sub)
{
    struct conn *c = sub->conn;
    if (c->irc != NULL || is_overtaken_by_burst(sub)) { /* IRC can't resume by itself */
        sub->catching = true;
        ws_want_write(c->ws);
        return;
    }
    metric_add(c->chat->lagged, 1);
    sub_interrupt(sub);
}

void sub_push(struct sub *sub)
{
    const struct ring *ring = &sub->room->ring;
    struct conn *c = sub->conn;
    if (sub->catching || sub->cursor == ring->head) {
        return;
    }
    if (sub->cursor < ring->tail || sub->promoted) {
        sub_lag(sub);
        return;
    }
    if (!conn_flush(c)) {
        return;
    }
    while (ring_offset(ring, sub->cursor) <= sub->after) {
        if (++sub->cursor == ring->head) {
            return;
        }
    }
    size_t n;
    uint64_t next;
    const uint8_t *frames = ring_span(ring, sub->cursor, PUSH_CAP, &n, &next);
    if (!ws_send_raw(c->ws, frames, n)) {
        return;
    }
    metric_add(c->chat->delivered, (int64_t)(next - sub->cursor));
    sub->cursor = next;
    sub->after = ring_offset(ring, next - 1);
    if (next != ring->head) {
        ws_want_write(c->ws);
    }
}

static void on_pass(struct env_defer *defer);

static void pass_begin(struct room *room)
{
    if (room->passing || room->n_subs == 0) {
        return;
    }
    room->passing = true;
    room->pass_at = 0;
    room->pass_goal = room->ring.head;
    room->waiting_bytes = 0;
    env_timer_stop(&room->timer);
    uint64_t now_ns = env_now_ns(room->chat->env), tick_ns = TICK_US_MAX * 1000ull;
    uint64_t left_ns = (QUICK_PASSES + 1) * tick_ns - token_bucket_used(&room->passes, now_ns);
    token_bucket_charge(&room->passes, MIN(tick_ns, left_ns), now_ns);
    room->next_pass_ns = now_ns + MIN((uint64_t)room->n_subs * TICK_US_EACH * 1000, tick_ns);
    env_defer(room->chat->env, &room->defer, on_pass);
}

static void on_pass_timer(struct env_timer *timer)
{
    pass_begin(timer->data);
}

/* Large rooms wait for a tick, and busy ones too, unless their readers would then lag. */
static uint64_t pass_due_ns(const struct room *room)
{
    const struct config *config = room->chat->node->config;
    const uint64_t lead_ns = 1000ull * QUICK_PASSES * TICK_US_MAX;
    bool is_filling = room->ring.head - room->done > config->chat_ring_messages / RING_SHARE ||
                      room->waiting_bytes > ((size_t)config->chat_ring_kib << 10) / RING_SHARE;
    if (is_filling) {
        return room->next_pass_ns;
    }
    return room->next_pass_ns + token_bucket_debt(&room->passes, lead_ns, room->next_pass_ns);
}

/* After a quiet time a message is sent at once. In a busy room messages gather for a tick. */
static void room_kick(struct room *room)
{
    if (room->passing) {
        return;
    }
    uint64_t now = env_now_ns(room->chat->env), due_ns = pass_due_ns(room);
    if (now >= due_ns) {
        pass_begin(room);
    } else {
        env_timer_start(&room->timer, (due_ns - now) / 1000 + 1, on_pass_timer);
    }
}

static void on_pass(struct env_defer *defer)
{
    struct room *room = defer->data;
    uint32_t end = room->pass_at + PASS_STEP;
    while (room->pass_at < room->n_subs && room->pass_at < end) {
        sub_push(room->subs[room->pass_at++]); /* may leave the room: see sub_free */
    }
    if (room->pass_at < room->n_subs) {
        env_defer(room->chat->env, &room->defer, on_pass);
        return;
    }
    room->passing = false;
    room->done = room->pass_goal;
    if (room->n_subs == 0) {
        room_free(room);
    } else if (room->done != room->ring.head) {
        room_kick(room);
    }
}

/* Appends an event in the room's format. IRC has no lines for some events. */
static void frame_put(struct bytes *out, const struct room *room, const struct bytes *json)
{
    struct bytes lines;
    bytes_init(&lines, CHAT_OUT_MAX);
    if ((room->format & FORMAT_IRC) != 0 && bytes_error(json) == 0) {
        irc_event_put(&lines, json, room->format);
        json = &lines;
    }
    chat_frame_put(out, room->format, json);
    bytes_close(&lines);
}

/* Above the limit for all rings, those of the quietest rooms go. Their readers usually have all
 * frames already, and those who resume read the source. */
static int store_frame(struct room *room, int64_t offset, const struct bytes *frame)
{
    struct chat *chat = room->chat;
    chat->ring_bytes -= ring_memory(&room->ring);
    int rc = ring_append(&room->ring, offset, "", 0, frame->data, frame->len);
    chat->ring_bytes += ring_memory(&room->ring);
    room->waiting_bytes += frame->len;
    list_remove(&room->in_rings);
    while (chat->ring_bytes > chat->ring_bytes_max && !list_empty(&chat->rings)) {
        room_release_ring(list_entry(list_next(&chat->rings), struct room, in_rings));
    }
    list_push_back(&chat->rings, &room->in_rings);
    return rc;
}

void room_append(struct room *room, int64_t offset, const struct bytes *json)
{
    struct bytes *frame = &room->chat->frame;
    bytes_reset(frame);
    frame_put(frame, room, json);
    int rv = bytes_error(frame);
    if (rv == 0 && frame->len > 0) {
        rv = store_frame(room, offset, frame);
    }
    if (rv < 0) {
        log_error("chat_ring_append_failed", "room=%s offset=%lld error=\"%s\"", room->name,
                  (long long)offset, error_name(rv));
    }
    room_kick(room);
}

/* --- Membership --- */

struct sub *conn_sub(struct conn *c, const char *room)
{
    for (struct sub *sub = c->subs; sub != NULL; sub = sub->next) {
        if (strcmp(sub->room->name, room) == 0) {
            return sub;
        }
    }
    return NULL;
}

struct gate_request conn_gate(const struct conn *c, const char *room)
{
    return (struct gate_request){c->chat->env, c->chat->views, room, c->user, NULL};
}

/* A relay learns it from a node, which then takes `sample` out of the request. */
bool conn_moderates(const struct conn *c, const char *room)
{
    struct user_standing user;
    if (c->chat->views == NULL ||
        standing_of_user(c->chat->views, room, c->user, env_wall_ms(c->chat->env), &user) != 0) {
        return false;
    }
    /* Away from the homes, this only turns sampling off, which any reader may do. */
    if (user.ban == ACCESS_BAN_UNKNOWN && chat_is_away(c->chat, room)) {
        return user.given_role >= ACCOUNT_MODERATOR;
    }
    return access_role(&user) >= ACCOUNT_MODERATOR;
}

void conn_check_sampling(struct conn *c)
{
    if (conn_is_remote(c)) {
        remote_check_sampling(c);
        return;
    }
    for (struct sub *sub = c->subs; sub != NULL; sub = sub->next) {
        sub->promoted = sub->room->format == FORMAT_SAMPLED && conn_moderates(c, sub->room->name);
    }
}

static void on_page_readable(struct source_wait *wait)
{
    sub_catch_up(container_of(wait, struct sub, wait));
}

int sub_new(struct conn *c, struct room *room, struct sub **ret_sub)
{
    struct sub *sub = calloc(1, sizeof(*sub));
    if (sub != NULL && room->n_subs == room->cap_subs) {
        uint32_t cap = room->cap_subs == 0 ? 4 : 2 * room->cap_subs;
        struct sub **subs = realloc(room->subs, cap * sizeof(struct sub *));
        if (subs != NULL) {
            room->subs = subs;
            room->cap_subs = cap;
        }
    }
    if (sub == NULL || room->n_subs == room->cap_subs) {
        free(sub);
        room_release(room);
        return WEIR_ENOMEM;
    }
    *sub = (struct sub){.conn = c, .room = room, .index = room->n_subs, .next = c->subs};
    source_wait_init(&sub->wait, on_page_readable);
    room->subs[room->n_subs++] = sub;
    c->subs = sub;
    c->n_subs++;
    forward_presence(c, room->name);
    *ret_sub = sub;
    return 0;
}

static void room_move(struct room *room, uint32_t to, uint32_t from)
{
    room->subs[to] = room->subs[from];
    room->subs[to]->index = to;
}

void sub_free(struct sub *sub)
{
    struct conn *c = sub->conn;
    struct room *room = sub->room;
    struct sub **link = &c->subs;
    while (*link != sub) {
        link = &(*link)->next;
    }
    *link = sub->next;
    c->n_subs--;
    forward_presence(c, room->name);
    uint32_t gap = sub->index, last = --room->n_subs;
    if (room->passing && gap < room->pass_at) {
        /* A served one fills the gap, or the pass would miss the last one. */
        room_move(room, gap, --room->pass_at);
        gap = room->pass_at;
    }
    room_move(room, gap, last);
    source_wait_cancel(&sub->wait);
    free(sub->ticket);
    free(sub);
    room_release(room);
}

void sub_begin(struct sub *sub)
{
    sub->cursor = sub->room->ring.head;
    sub->after = sub->conn->chat->source->position(sub->room);
}

void sub_resume(struct sub *sub, int64_t after, bool reads_source)
{
    sub->after = after;
    sub->catching = reads_source;
    sub->cursor = ring_find(&sub->room->ring, after);
}

int conn_set_format(struct conn *c, uint8_t format)
{
    int rv = 0;
    c->format = format;
    for (struct sub *old = c->subs, *next; old != NULL && rv == 0; old = next) {
        struct room *room = NULL;
        struct sub *sub = NULL;
        next = old->next;
        rv = room_get(c->chat, old->room->name, format, &room);
        if (rv == 0 && room != old->room && (rv = sub_new(c, room, &sub)) == 0) {
            sub->after = old->after;
            sub->catching = true;
            sub->ticket = old->ticket;
            old->ticket = NULL;
            sub_free(old);
            ws_want_write(c->ws);
        }
    }
    return rv;
}

/* --- Catching up --- */

struct missed {
    const struct room *room;
    struct bytes frames;
    int64_t last;
    unsigned n;
};

static bool on_missed(void *data, const struct room_event *event)
{
    struct missed *missed = data;
    frame_put(&missed->frames, missed->room, &event->json);
    missed->last = event->offset;
    missed->n++;
    return bytes_error(&missed->frames) == 0;
}

void sub_catch_up(struct sub *sub)
{
    struct conn *c = sub->conn;
    struct room *room = sub->room;
    if (!conn_flush(c)) {
        sub->wait.deadline_ns = 0;
        return;
    }
    struct missed missed = {.room = room, .last = sub->after};
    struct source_page page = {.limit = SOURCE_PAGE_MAX, .cb = on_missed, .data = &missed};
    bytes_init(&missed.frames, CHAT_OUT_MAX);
    source_wait_cancel(&sub->wait);
    int rc = c->chat->source->read_after(c->chat, room->name, sub->after, &sub->wait, &page);
    bool has_failed = rc < 0 || bytes_error(&missed.frames) != 0;
    if (has_failed && c->irc != NULL) {
        sub_interrupt(sub);
    } else if (has_failed) {
        conn_error(c, "unavailable", NULL, "the history of %s cannot be read now; join again",
                   room->name);
        sub_free(sub);
    } else if (rc == 0) {
        sub->wait.deadline_ns = 0;
        /* After the last page, newer events are in the ring. */
        sub_resume(sub, page.is_last ? missed.last : page.high, !page.is_last);
        metric_add(c->chat->delivered, missed.n);
        conn_send_frames(c, missed.frames.data, missed.frames.len);
        ws_want_write(c->ws); /* for the next page, or for the ring */
    }
    bytes_close(&missed.frames);
}
