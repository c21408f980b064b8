/* The source of a relay's rooms, and of those that a node does not serve: mirrors. */
#include <stdio.h>

#include "base/text/strbuf.h"
#include "nodes/chat/audience.h"
#include "nodes/chat/feed/mirror.h"

static bool has_lease(struct chat *chat)
{
    return upstream_is_confirmed(chat_upstream(chat));
}

/* A mirror that is behind sends its own followers away. */
static enum source_health health(struct chat *chat)
{
    return has_lease(chat) ? SOURCE_CURRENT : SOURCE_CUT_OFF;
}

/* 0: the mirror can be read. */
static int await_live(struct mirror *m, struct source_wait *wait)
{
    if (m == NULL) {
        return WEIR_EUNAVAILABLE;
    }
    switch (m->state) {
    case MIRROR_LIVE:
        return 0;
    case MIRROR_CONNECTING:
        return mirror_wait(m, wait);
    case MIRROR_NOT_FOUND:
        return WEIR_ENOTFOUND;
    default:
        return WEIR_EUNAVAILABLE;
    }
}

static int ask(struct mirror *m, enum feed_question kind, int64_t offset, struct source_wait *wait)
{
    int rc = mirror_wait(m, wait);
    if (rc == SOURCE_WAITS) {
        mirror_ask(m, kind, offset);
    }
    return rc;
}

static int open_room(struct chat *chat, const char *name, struct source_wait *wait,
                     struct room_info *ret_info)
{
    if (!name_valid(name)) {
        (void)snprintf(ret_info->refusal, SOURCE_REFUSAL_MAX, "there is no such room");
        return WEIR_ENOTFOUND;
    }
    struct mirror *m = has_lease(chat) ? mirror_get(chat, name) : NULL;
    int rc = await_live(m, wait);
    if (rc == 0) {
        ret_info->position = kept_position(&m->kept);
        ret_info->slow = m->slow;
        (void)snprintf(ret_info->settings, SOURCE_SETTINGS_MAX, "%s", m->text);
    } else if (rc < 0) {
        (void)str_shorten(ret_info->refusal, SOURCE_REFUSAL_MAX, "%s",
                          rc == WEIR_ENOTFOUND ? m->text : "the room cannot be followed now");
    }
    return rc;
}

static int attach(struct room *room)
{
    const struct mirror *m = mirror_find(room->chat, room->name);
    room->has_bursts = true;
    room_note_audience(room);
    return m != NULL && m->has_position ? 0 : WEIR_EUNAVAILABLE;
}

/* A room outlives its mirror only until its connections have closed. */
static int64_t position(const struct room *room)
{
    const struct mirror *m = mirror_find(room->chat, room->name);
    return m != NULL ? kept_position(&m->kept) : -1;
}

static int reach(struct chat *chat, const char *name, int64_t offset, struct source_wait *wait)
{
    struct mirror *m = mirror_find(chat, name);
    int rc = await_live(m, wait);
    if (rc != 0 || offset <= kept_position(&m->kept)) {
        return rc;
    }
    if (wait->reach != REACH_UNASKED) {
        return wait->reach == REACH_CONFIRMED ? WEIR_ERANGE : WEIR_EUNAVAILABLE;
    }
    wait->offset = offset;
    return ask(m, FEED_REACH, offset, wait);
}

static int read_after(struct chat *chat, const char *name, int64_t after, struct source_wait *wait,
                      struct source_page *page)
{
    struct mirror *m = mirror_find(chat, name);
    int rc = await_live(m, wait);
    if (rc != 0 || kept_read_after(&m->kept, after, page)) {
        return rc;
    }
    if (kept_lacks_newest(&m->kept)) {
        return ask(m, FEED_BEFORE, SOURCE_NEWEST, wait);
    }
    return ask(m, FEED_AFTER, after, wait);
}

static int read_before(struct chat *chat, const char *name, int64_t before,
                       struct source_wait *wait, struct source_page *page)
{
    struct mirror *m = mirror_find(chat, name);
    int rc = await_live(m, wait);
    if (rc != 0 || kept_read_before(&m->kept, before, page)) {
        return rc;
    }
    return ask(m, FEED_BEFORE, before > kept_position(&m->kept) ? SOURCE_NEWEST : before, wait);
}

/* A node answers the requests of logged-in users. */
static int read_state(struct chat *chat, const char *name, struct conn *conn,
                      struct source_wait *wait, int64_t *ret_now_ms, struct bytes *out)
{
    (void)conn;
    struct mirror *m = mirror_find(chat, name);
    int rc = await_live(m, wait);
    if (rc != 0) {
        return rc;
    }
    if (m->kept.state.len == 0) {
        return ask(m, FEED_STATE, 0, wait);
    }
    *ret_now_ms = m->clock_ms + (int64_t)(env_now_ns(chat->env) / 1000000);
    bytes_put(out, m->kept.state.data, m->kept.state.len);
    return bytes_error(out);
}

const struct source source_upstream = {
    .start = mirrors_start,
    .stop = mirrors_stop,
    .serves_clients = has_lease,
    .health = health,
    .open = open_room,
    .attach = attach,
    .position = position,
    .reach = reach,
    .read_after = read_after,
    .read_before = read_before,
    .read_state = read_state,
};
