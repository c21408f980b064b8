/* Passes what the source reports about a room to all its formats. */
#include <string.h>

#include "nodes/chat/feed/server.h"
#include "nodes/chat/link/remote.h"
#include "nodes/runtime/json/out.h"

#define CLOSE_RESTART 1012

/* By its text, because feeds have no flag for it. */
static bool is_follow(const struct room_event *event)
{
    static const char start[] = "{\"type\":\"follow\",";
    return event->json.len >= strlen(start) && memcmp(event->json.data, start, strlen(start)) == 0;
}

/* False: the room's viewers don't get this event. They may get the number of such messages
 * instead. */
static bool in_sample(struct room *room, const struct room_event *event)
{
    const uint32_t per_s = room->chat->node->config->chat_sample_per_s;
    if (is_follow(event)) {
        return sample_admit(&room->follows, per_s, event->time_ms);
    }
    if ((event->flags & EVENT_SKIPPABLE) == 0 ||
        sample_admit(&room->sample, per_s, event->time_ms)) {
        return true;
    }
    uint32_t skipped = sample_report(&room->sample, event->time_ms);
    if (skipped > 0) {
        struct bytes json = answer_begin("sampled", room->name, NULL);
        json_put_number(&json, "offset", event->offset);
        json_put_number(&json, "time", event->time_ms);
        json_put_number(&json, "skipped", skipped);
        bytes_put_u8(&json, '}');
        room_append(room, event->offset, &json);
        bytes_close(&json);
    }
    return false;
}

static bool gets_event(struct room *room, const struct room_event *event)
{
    if (room->format == FORMAT_SAMPLED) {
        return in_sample(room, event);
    }
    return room->format != FORMAT_FEED && room->format != FORMAT_REMOTE;
}

/* Followers come first, so their write is deferred before the pass that serves viewers. */
void rooms_publish(struct chat *chat, const char *name, const struct room_event *event)
{
    struct room *followed = room_find(chat, name, FORMAT_FEED);
    if (followed != NULL) {
        followers_publish(followed, event);
    }
    for (struct room *room = NULL; (room = room_next(chat, name, room)) != NULL;) {
        if ((event->flags & EVENT_OUTDATES) != 0) {
            room->redacted = event->offset;
        }
        room->has_bursts |= is_follow(event); /* the bridge writes them in batches */
        if (gets_event(room, event)) {
            room_append(room, event->offset, &event->json);
        }
    }
}

static void room_outdate(struct room *room, int64_t offset)
{
    room->redacted = offset;
    if (room->format == FORMAT_FEED) {
        followers_outdate(room);
    }
}

void rooms_outdate(struct chat *chat, const char *name, int64_t offset)
{
    for (struct room *room = NULL; (room = room_next(chat, name, room)) != NULL;) {
        room_outdate(room, offset);
        if (room->format == FORMAT_FEED) {
            followers_update_settings(room);
        }
    }
}

void rooms_outdate_all(struct chat *chat)
{
    MAP_FOREACH(it, &chat->rooms)
    {
        struct room *room = container_of(it, struct room, link);
        room_outdate(room, chat->source->position(room));
    }
}

void rooms_restart(struct chat *chat, const char *name, int64_t position)
{
    for (struct room *room = NULL; (room = room_next(chat, name, room)) != NULL;) {
        room_release_ring(room);
        room->ring.whole_from = position + 1;
    }
}

/* Clients learn at their next join that they have missed events. */
void rooms_lose_events(struct chat *chat, const char *name)
{
    struct room *followed = room_find(chat, name, FORMAT_FEED);
    if (followed != NULL) {
        followers_refuse(followed, FEED_LOST, "");
    }
    for (struct room *room = NULL; (room = room_next(chat, name, room)) != NULL;) {
        for (uint32_t i = 0; room->format != FORMAT_REMOTE && i < room->n_subs; i++) {
            ws_close(room->subs[i]->conn->ws, CLOSE_RESTART, "this server was behind");
        }
    }
}

/* The room may end with its last member. */
static void remove_members(struct room *room, const char *name)
{
    for (uint32_t n = room->n_subs; n > 0; n--) {
        struct conn *c = room->subs[n - 1]->conn;
        sub_free(room->subs[n - 1]);
        if (!conn_is_remote(c)) { /* its relay tells it */
            conn_error(c, "room_not_found", NULL, "%s is not available any more", name);
        }
    }
}

void rooms_end(struct chat *chat, const char *name, const char *reason)
{
    for (struct room *room = room_next(chat, name, NULL), *next = NULL; room != NULL; room = next) {
        next = room_next(chat, name, room);
        if (room->format == FORMAT_FEED) {
            followers_refuse(room, FEED_NOT_FOUND, reason);
        } else {
            remove_members(room, name);
        }
    }
}
