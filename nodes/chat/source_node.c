/* The source of a node's rooms: its views for the channels that it serves, and mirrors of their
 * homes for the others (docs/internals/homes.md). A room reads its mirror for as long as it has
 * one, so it changes its source only between two events. */
#include <string.h>

#include "nodes/chat/feed/mirror.h"
#include "nodes/chat/link/forward.h"
#include "nodes/chat/policy.h"

/* --- Changes of the source --- */

static void set_mirrored(struct chat *chat, const char *name, bool is_mirrored)
{
    for (struct room *room = NULL; (room = room_next(chat, name, room)) != NULL;) {
        room->is_mirrored = is_mirrored && room->format != FORMAT_REMOTE;
        room->has_bursts = true;
    }
}

static const struct source *source_of(struct chat *chat, const char *name)
{
    if (mirror_find(chat, name) != NULL) {
        return &source_upstream;
    }
    const struct room *room = room_with_events(chat, name);
    if (!chat_is_away(chat, name)) {
        if (room != NULL && room->is_mirrored) { /* its mirror has ended; its connections close */
            set_mirrored(chat, name, false);
            rooms_restart(chat, name, source_views.position(room));
        }
        return &source_views;
    }
    if (room != NULL && !room->is_mirrored) {
        if (!mirror_continue(chat, name, source_views.position(room))) {
            return &source_views; /* they are folded for some more seconds */
        }
        set_mirrored(chat, name, true);
    }
    return &source_upstream;
}

struct replay {
    struct chat *chat;
    const char *name;
};

static bool publish_stored(void *data, const struct room_event *event)
{
    const struct replay *replay = data;
    mirror_publish(replay->chat, replay->name, event);
    return true;
}

/* Passes on what the views have above `after`. */
static int publish_missed(struct chat *chat, const char *name, int64_t after)
{
    struct replay replay = {chat, name};
    struct source_page page = {.limit = 0, .cb = publish_stored, .data = &replay};
    int rc = source_views.read_after(chat, name, after, NULL, &page);
    if (rc == 0 && page.kept_from > after + 1) {
        return WEIR_ERANGE;
    }
    page.limit = SOURCE_PAGE_MAX;
    for (; rc == 0 && !page.is_last; after = page.high) {
        rc = source_views.read_after(chat, name, after, NULL, &page);
    }
    return rc;
}

/* The mirror stays until the views have all that it has passed on. */
static void return_to_views(struct chat *chat, struct mirror *m)
{
    char name[NAME_LEN_MAX + 1];
    struct room_info info;
    struct list waits;
    int64_t after = kept_position(&m->kept);
    if (!node_serves_channel(chat->node, m->name) ||
        !views_caught_up(chat->views, VIEW_CHAT, m->name) ||
        source_views.open(chat, m->name, NULL, &info) != 0 || info.position < after) {
        return;
    }
    bool has_position = m->has_position;
    memcpy(name, m->name, sizeof(name));
    list_init(&waits);
    mirror_give_up(m, &waits);
    set_mirrored(chat, name, false);
    if (!has_position) {
        rooms_restart(chat, name, info.position);
    } else if (publish_missed(chat, name, after) != 0) {
        rooms_lose_events(chat, name);
    }
    rooms_outdate(chat, name, info.position);
    source_wake(&waits);
}

void source_node_settle(struct chat *chat)
{
    mirrors_each(chat, return_to_views);
}

static void on_homes_changed(void *data)
{
    struct chat *chat = data;
    const bool has_new_links = chat->n_home_links != homes_partitions(chat->node->homes);
    chat->n_home_links = homes_partitions(chat->node->homes);
    MAP_FOREACH(it, &chat->rooms)
    {
        struct room *room = container_of(it, struct room, link);
        bool was_served = !room->is_away;
        room->is_away = chat_is_away(chat, room->name);
        (void)source_of(chat, room->name);
        if (!was_served && !room->is_away) {
            policy_contested(chat, room->name);
        }
        bool needs_link = room->is_away && (was_served || has_new_links);
        for (uint32_t i = 0; needs_link && i < room->n_subs; i++) {
            forward_wants(room->subs[i]->conn, room->name);
            forward_presence(room->subs[i]->conn, room->name);
        }
    }
    source_node_settle(chat);
}

/* --- Rooms --- */

/* The channel may have been created on another node a moment ago. */
static int open_account(struct chat *chat, const char *name, struct source_wait *wait,
                        struct room_info *ret_info)
{
    int rc = source_views_check_channel(chat, name, ret_info);
    if (rc != WEIR_ENOTFOUND || wait == NULL || wait->has_asked_accounts || !name_valid(name)) {
        return rc;
    }
    wait->has_asked_accounts = true;
    return source_views_catch_up(chat, VIEW_ACCOUNTS, name, wait) ? SOURCE_WAITS : rc;
}

static int open_room(struct chat *chat, const char *name, struct source_wait *wait,
                     struct room_info *ret_info)
{
    int rc = open_account(chat, name, wait, ret_info);
    return rc == 0 ? source_of(chat, name)->open(chat, name, wait, ret_info) : rc;
}

static int attach(struct room *room)
{
    int rc = source_views.attach(room);
    room->is_away = chat_is_away(room->chat, room->name);
    room->is_mirrored =
        room->format != FORMAT_REMOTE && source_of(room->chat, room->name) == &source_upstream;
    if (rc == 0 && room->is_mirrored) {
        rc = source_upstream.attach(room);
    }
    return rc;
}

static int64_t position(const struct room *room)
{
    return room->is_mirrored ? source_upstream.position(room) : source_views.position(room);
}

static int reach(struct chat *chat, const char *name, int64_t offset, struct source_wait *wait)
{
    return source_of(chat, name)->reach(chat, name, offset, wait);
}

static int read_after(struct chat *chat, const char *name, int64_t after, struct source_wait *wait,
                      struct source_page *page)
{
    return source_of(chat, name)->read_after(chat, name, after, wait, page);
}

static int read_before(struct chat *chat, const char *name, int64_t before,
                       struct source_wait *wait, struct source_page *page)
{
    return source_of(chat, name)->read_before(chat, name, before, wait, page);
}

/* A mirror has only the anonymous state. */
static int read_state(struct chat *chat, const char *name, struct conn *conn,
                      struct source_wait *wait, int64_t *ret_now_ms, struct bytes *out)
{
    bool is_personal = conn != NULL && conn->user[0] != '\0';
    const struct source *source = is_personal ? &source_views : source_of(chat, name);
    return source->read_state(chat, name, conn, wait, ret_now_ms, out);
}

/* --- Start and end --- */

static int start(struct chat *chat, struct error *err)
{
    int rc = source_upstream.start(chat, err);
    if (rc != 0) {
        return rc;
    }
    rc = source_views.start(chat, err);
    if (rc != 0) {
        source_upstream.stop(chat);
        return rc;
    }
    chat->homes = (struct homes_listener){.data = chat, .changed = on_homes_changed};
    homes_listen(chat->node->homes, &chat->homes);
    return 0;
}

static void stop(struct chat *chat)
{
    homes_unlisten(&chat->homes);
    source_views.stop(chat);
    source_upstream.stop(chat);
}

static bool serves_clients(struct chat *chat)
{
    return source_views.serves_clients(chat);
}

static enum source_health health(struct chat *chat)
{
    return source_views.health(chat);
}

const struct source source_node = {
    .start = start,
    .stop = stop,
    .serves_clients = serves_clients,
    .health = health,
    .open = open_room,
    .attach = attach,
    .position = position,
    .reach = reach,
    .read_after = read_after,
    .read_before = read_before,
    .read_state = read_state,
};
