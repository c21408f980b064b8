#include "nodes/chat/reading.h"

#include <stdlib.h>

#include "base/system/map_key.h"
#include "nodes/chat/audience.h"
#include "nodes/chat/link/remote.h"

#define WAITING_MAX 32 /* with so many readings and held requests, a connection is not read */

/* What a connection waits for. It exists while there are readings. */
struct backlog {
    struct map_link link; /* in chat->readings */
    struct conn *conn;
    struct list readings;
    unsigned n_readings;
    json_t *held;           /* requests behind the readings, oldest first */
    bool holds_roomless;    /* the last of them names no room */
    struct reading *recent; /* it has waited for less than CHAT_HOLD_MS; may be NULL */
    struct env_timer timer;
    bool is_pausing;
};

struct reading {
    struct list link;
    struct source_wait wait;
    struct conn *conn;
    const struct command *command;
    reading_cb read;
    json_t *json; /* once it waits */
    uint32_t number;
};

/* --- The backlog --- */

static struct backlog *backlog_of(const struct conn *c)
{
    return MAP_GET_KEY(&c->chat->readings, c, struct backlog, conn);
}

/* NULL: out of memory. */
static struct backlog *backlog_get(struct conn *c)
{
    struct backlog *b = backlog_of(c);
    if (b != NULL) {
        return b;
    }
    b = calloc(1, sizeof(*b));
    if (b == NULL || env_timer_init(c->chat->env, &b->timer) != 0) {
        free(b);
        return NULL;
    }
    b->conn = c;
    b->timer.data = b;
    list_init(&b->readings);
    map_add(&c->chat->readings, &b->link, conn_hash(c));
    return b;
}

static void backlog_free(struct backlog *b)
{
    map_remove(&b->conn->chat->readings, &b->link);
    env_timer_close(&b->timer);
    json_decref(b->held);
    free(b);
}

static bool is_full(const struct backlog *b)
{
    return b->n_readings + json_array_size(b->held) >= WAITING_MAX;
}

/* IRC and relays keep the order of their requests themselves. */
static bool is_ordered_here(const struct conn *c)
{
    return c->irc == NULL && !conn_is_remote(c);
}

/* A log-in pauses the connection too, so this ends only its own pause. */
static void update_pause(struct backlog *b)
{
    bool must_pause = b->recent != NULL || b->holds_roomless || is_full(b);
    if (must_pause != b->is_pausing && is_ordered_here(b->conn)) {
        b->is_pausing = must_pause;
        conn_pause(b->conn, must_pause);
    }
}

static void on_hold_over(struct env_timer *timer)
{
    struct backlog *b = timer->data;
    b->recent = NULL;
    update_pause(b);
}

bool reading_waits(const struct conn *c, const char *room)
{
    struct backlog *b = backlog_of(c);
    if (b == NULL) {
        return false;
    }
    LIST_FOREACH(it, &b->readings)
    {
        if (strcmp(member_text(list_entry(it, struct reading, link)->json, "room"), room) == 0) {
            return true;
        }
    }
    return false;
}

bool reading_holds(struct conn *c, const struct request *r)
{
    struct backlog *b = is_ordered_here(c) ? backlog_of(c) : NULL;
    bool is_roomless = r->room == NULL || r->room[0] == '\0';
    if (b == NULL || (!is_roomless && !reading_waits(c, r->room))) {
        return false;
    }
    if (b->held == NULL) {
        b->held = json_array();
    }
    if (json_array_append_new(b->held, json_deep_copy(r->json)) != 0) {
        conn_error(c, "unavailable", r->nonce, "out of memory");
        return true;
    }
    b->holds_roomless |= is_roomless;
    update_pause(b);
    return true;
}

/* --- Readings --- */

static int try_reading(struct reading *reading, const struct request *r)
{
    struct conn *c = reading->conn;
    struct room_info info;
    int rc = c->chat->source->open(c->chat, r->room != NULL ? r->room : "", &reading->wait, &info);
    if (rc < 0) {
        conn_error(c, rc == WEIR_ENOTFOUND ? "room_not_found" : "unavailable", r->nonce, "%s",
                   info.refusal);
    }
    rc = rc == 0 ? request_check_right(c, r, &reading->wait) : rc;
    return rc == 0 ? reading->read(c, r, &info, &reading->wait) : rc;
}

static void reading_free(struct reading *reading)
{
    source_wait_cancel(&reading->wait);
    json_decref(reading->json);
    free(reading);
}

/* Runs the held requests. Those of other waiting rooms are held again, in the same order. */
static void finish(struct reading *reading)
{
    struct conn *c = reading->conn;
    struct backlog *b = backlog_of(c);
    json_t *held = b->held;
    b->held = NULL;
    b->holds_roomless = false;
    if (b->recent == reading) {
        b->recent = NULL;
    }
    list_remove(&reading->link);
    b->n_readings--;
    reading_free(reading);
    update_pause(b);
    if (b->n_readings == 0) {
        backlog_free(b);
    }
    for (size_t i = 0; i < json_array_size(held) && !c->chat->stopping; i++) {
        conn_request(c, json_array_get(held, i));
    }
    json_decref(held);
}

static void on_readable(struct source_wait *wait)
{
    struct reading *reading = container_of(wait, struct reading, wait);
    struct conn *c = reading->conn;
    const struct request r = {.command = reading->command,
                              .json = reading->json,
                              .room = member_text(reading->json, "room"),
                              .nonce = member_text(reading->json, "nonce")};
    conn_set_request_number(c, reading->number);
    int rc = try_reading(reading, &r);
    conn_set_request_number(c, 0);
    if (rc != SOURCE_WAITS) {
        finish(reading);
    }
}

static void begin_waiting(struct reading *reading, const struct request *r)
{
    struct conn *c = reading->conn;
    reading->json = json_deep_copy(r->json);
    struct backlog *b = reading->json != NULL ? backlog_get(c) : NULL;
    if (b == NULL) {
        reading_free(reading);
        conn_error(c, "unavailable", r->nonce, "out of memory");
        return;
    }
    reading->number = conn_request_number(c);
    list_push_back(&b->readings, &reading->link);
    b->n_readings++;
    b->recent = reading;
    env_timer_start(&b->timer, (uint64_t)CHAT_HOLD_MS * 1000, on_hold_over);
    update_pause(b);
}

void reading_start(struct conn *c, const struct request *r, reading_cb read)
{
    const struct backlog *b = conn_is_remote(c) ? backlog_of(c) : NULL; /* it can't be paused */
    struct reading *reading = b == NULL || !is_full(b) ? malloc(sizeof(*reading)) : NULL;
    if (reading == NULL) {
        conn_error(c, "busy", r->nonce, "earlier requests are still waiting");
        return;
    }
    *reading = (struct reading){.conn = c, .command = r->command, .read = read};
    source_wait_init(&reading->wait, on_readable);
    if (try_reading(reading, r) == SOURCE_WAITS) {
        begin_waiting(reading, r);
    } else {
        reading_free(reading);
    }
}

void conn_forget_reading(struct conn *c)
{
    struct backlog *b = backlog_of(c);
    if (b == NULL) {
        return;
    }
    LIST_FOREACH_SAFE(it, next, &b->readings)
    {
        reading_free(list_entry(it, struct reading, link));
    }
    backlog_free(b);
}
