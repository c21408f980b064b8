/* The source of a node's rooms: its views. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "clients/log/linger.h"
#include "nodes/chat/audience.h"
#include "nodes/chat/checks.h"
#include "nodes/chat/earlier.h"
#include "nodes/chat/evasion.h"
#include "nodes/chat/feed/server.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/remote.h"
#include "nodes/chat/policy.h"
#include "nodes/chat/shown_names.h"
#include "nodes/chat/stalls.h"
#include "nodes/services/forwarding/stopped.h"
#include "nodes/services/relays/relays.h"
#include "views/accounts/audience.h"
#include "views/chat/combiner.h"
#include "views/stop/withheld.h"

/* --- Events --- */

static bool changes_text(const Weir__ChatRecord *r)
{
    return r->body_case == CHAT_BODY(DELETE) || r->body_case == CHAT_BODY(PURGE) ||
           r->body_case == CHAT_BODY(UNDO) || r->body_case == CHAT_BODY(ERASE) ||
           r->body_case == CHAT_BODY(ERASE_USER) || r->body_case == CHAT_BODY(RESTORE);
}

static uint8_t flags_of(const Weir__ChatRecord *r)
{
    switch (r->body_case) {
    case CHAT_BODY(MESSAGE):
        return EVENT_KEEPS_STATE | (r->message->exempt ? 0 : EVENT_SKIPPABLE) |
               (irc_has_local_echo(r->message) ? EVENT_FROM_IRC : 0);
    case CHAT_BODY(NOTICE):
    case CHAT_BODY(COPY):
    case CHAT_BODY(BAN):
    case CHAT_BODY(UNBAN):
        return EVENT_KEEPS_STATE;
    default:
        return changes_text(r) ? EVENT_OUTDATES : 0;
    }
}

void source_views_publish(struct chat *chat, const struct view_event *folded)
{
    const struct chat_outcome *outcome = folded->outcome;
    const struct room *room = room_with_events(chat, outcome->room);
    const struct chat_item item = {.offset = folded->offset,
                                   .append_ms = folded->append_ms,
                                   .record = outcome->shown,
                                   .badge = outcome->badge,
                                   .flags = outcome->flags};
    if (room == NULL || room->is_mirrored) {
        return;
    }
    if (item.record == NULL) {
        if (changes_text(folded->record)) {
            rooms_outdate(chat, outcome->room, folded->offset);
        }
        return;
    }
    if (earlier_contest_event(chat->views, item.record)) {
        return;
    }
    bytes_reset(&chat->scratch);
    chat_event_put(&chat->scratch, chat->views, &item, room->owner);
    struct room_event event = {item.offset, item.append_ms, flags_of(item.record), chat->scratch};
    /* A message can be folded after its author's suspension. Relays must not keep its text. */
    if (changes_text(folded->record) || (room_find(chat, outcome->room, FORMAT_FEED) != NULL &&
                                         chat_author_is_hidden(chat->views, &item))) {
        event.flags |= EVENT_OUTDATES;
    }
    rooms_publish(chat, outcome->room, &event);
}

/* --- Rooms --- */

static int64_t position_of(struct views *views, const char *name)
{
    return views_offset(views, VIEW_CHAT, chat_partition(views, name)) - 1;
}

static int64_t position(const struct room *room)
{
    return views_offset(room->chat->views, VIEW_CHAT, room->partition) - 1;
}

static int read_settings(struct views *views, const char *name, struct room_info *info)
{
    uint32_t settings[CHAT_SETTINGS];
    struct bytes json;
    int rc = chat_settings(views, name, settings);
    if (rc < 0) {
        return rc;
    }
    bytes_init(&json, sizeof(info->settings));
    for (unsigned i = 0; i < CHAT_SETTINGS; i++) {
        bytes_printf(&json, "%c\"%s\":%u", i > 0 ? ',' : '{', chat_setting_infos[i].name,
                     settings[i]);
    }
    bytes_put(&json, "}", sizeof("}"));
    rc = bytes_error(&json);
    if (rc == 0) {
        memcpy(info->settings, json.data, json.len);
        info->slow = settings[CHAT_SLOW];
    }
    bytes_close(&json);
    return rc;
}

static int refuse_while_starting(struct room_info *info)
{
    (void)snprintf(info->refusal, SOURCE_REFUSAL_MAX, "this node is still starting");
    return WEIR_EUNAVAILABLE;
}

int source_views_check_channel(struct chat *chat, const char *name, struct room_info *ret_info)
{
    struct views *views = chat->views;
    struct account_channel channel;
    char *refusal = ret_info->refusal;
    int rc = name_valid(name) ? accounts_channel(views, name, &channel) : WEIR_ENOTFOUND;
    if (rc == WEIR_ENOTFOUND && views_ready(views)) {
        (void)snprintf(refusal, SOURCE_REFUSAL_MAX, "there is no such room");
        return rc;
    }
    if (rc == 0 && accounts_channel_state(views, &channel) != ACCOUNT_ACTIVE) {
        (void)snprintf(refusal, SOURCE_REFUSAL_MAX, "%s is %s", name,
                       accounts_channel_word(views, name));
        return WEIR_ENOTFOUND;
    }
    return rc < 0 ? refuse_while_starting(ret_info) : 0;
}

const struct view_stop *source_views_stop(struct chat *chat, const char *name)
{
    const struct view_stop *stop = views_stop_of_key(chat->views, VIEW_CHAT, name);
    return stop != NULL ? stop : views_withhold(chat->views, name);
}

static int open_room(struct chat *chat, const char *name, struct source_wait *wait,
                     struct room_info *ret_info)
{
    (void)wait;
    int rc = source_views_check_channel(chat, name, ret_info);
    if (rc < 0) {
        return rc;
    }
    const struct view_stop *stop = source_views_stop(chat, name);
    if (stop != NULL) {
        (void)str_shorten(ret_info->refusal, SOURCE_REFUSAL_MAX, "%s", stop->text);
        return WEIR_EUNAVAILABLE;
    }
    if (read_settings(chat->views, name, ret_info) < 0) {
        return refuse_while_starting(ret_info);
    }
    ret_info->position = position_of(chat->views, name);
    return 0;
}

static int attach(struct room *room)
{
    struct account_channel channel;
    int rc = accounts_channel(room->chat->views, room->name, &channel);
    if (rc < 0) {
        return rc;
    }
    policy_contested(room->chat, room->name); /* it may have begun before this node started */
    memcpy(room->owner, channel.owner, sizeof(room->owner));
    room_note_audience(room);
    room->partition = chat_partition(room->chat->views, room->name);
    return 0;
}

/* It outlives a cancelled wait. */
struct catching_up {
    struct view_catch_up request;
    struct list waits;
    enum view_topic topic;
};

static void on_caught_up(struct view_catch_up *request, int status)
{
    struct catching_up *catching = request->data;
    LIST_FOREACH(it, &catching->waits)
    {
        if (catching->topic == VIEW_CHAT) {
            list_entry(it, struct source_wait, link)->reach =
                status == 0 ? REACH_CONFIRMED : REACH_UNCONFIRMED;
        }
    }
    source_wake(&catching->waits);
    free(catching);
}

bool source_views_catch_up(struct chat *chat, enum view_topic topic, const char *key,
                           struct source_wait *wait)
{
    struct catching_up *catching = calloc(1, sizeof(*catching));
    if (catching == NULL) {
        return false;
    }
    catching->request.data = catching;
    catching->topic = topic;
    if (views_catch_up(chat->views, topic, key, &catching->request, on_caught_up) != 0) {
        free(catching);
        return false;
    }
    list_init(&catching->waits);
    list_push_back(&catching->waits, &wait->link);
    return true;
}

static int reach(struct chat *chat, const char *name, int64_t offset, struct source_wait *wait)
{
    if (offset <= position_of(chat->views, name)) {
        return 0;
    }
    if (wait->reach != REACH_UNASKED) {
        return wait->reach == REACH_CONFIRMED ? WEIR_ERANGE : WEIR_EUNAVAILABLE;
    }
    return source_views_catch_up(chat, VIEW_CHAT, name, wait) ? SOURCE_WAITS : WEIR_EUNAVAILABLE;
}

/* --- Pages --- */

struct walk {
    struct views *views;
    const struct source_page *page;
    struct account_channel channel;
    struct bytes json;
    unsigned n;
    int64_t last;
    int64_t from_ms; /* earlier events were for another audience */
};

static int on_item(void *data, const struct chat_item *item)
{
    struct walk *walk = data;
    if (item->append_ms < walk->from_ms || earlier_contest_event(walk->views, item->record)) {
        walk->n++;
        walk->last = item->offset;
        return 0;
    }
    bytes_reset(&walk->json);
    chat_stored_put(&walk->json, walk->views, item, walk->channel.owner);
    if (bytes_error(&walk->json) != 0) {
        return bytes_error(&walk->json);
    }
    const struct room_event event = {item->offset, item->append_ms, flags_of(item->record),
                                     walk->json};
    walk->n++;
    walk->last = item->offset;
    return walk->page->cb(walk->page->data, &event) ? 0 : 1;
}

static int walk_begin(struct walk *walk, struct views *views, const char *name,
                      struct source_page *page)
{
    *walk = (struct walk){.views = views, .page = page};
    bytes_init(&walk->json, CHAT_EVENT_MAX);
    struct account_audience audience;
    int rc = accounts_audience(views, name, &audience);
    walk->from_ms = audience.chat_from_ms;
    rc = rc == 0 ? accounts_channel(views, name, &walk->channel) : rc;
    return rc < 0 ? rc : chat_kept_from(views, name, &page->kept_from);
}

static int read_after(struct chat *chat, const char *name, int64_t after, struct source_wait *wait,
                      struct source_page *page)
{
    (void)wait;
    struct walk walk;
    int rc = walk_begin(&walk, chat->views, name, page);
    walk.last = after;
    if (rc == 0 && page->limit > 0) {
        rc = chat_from(chat->views, name, after + 1, page->limit, on_item, &walk);
    }
    bytes_close(&walk.json);
    int64_t newest = position_of(chat->views, name);
    page->is_last = rc == 0 && walk.n < page->limit;
    page->high = page->is_last && newest > walk.last ? newest : walk.last;
    return rc < 0 ? rc : 0;
}

static int read_before(struct chat *chat, const char *name, int64_t before,
                       struct source_wait *wait, struct source_page *page)
{
    (void)wait;
    struct walk walk;
    int rc = walk_begin(&walk, chat->views, name, page);
    if (rc == 0) {
        rc = chat_before(chat->views, name, before, page->limit, on_item, &walk);
    }
    bytes_close(&walk.json);
    int64_t newest = position_of(chat->views, name);
    page->high = before <= newest ? before - 1 : newest;
    return rc < 0 ? rc : 0;
}

static int read_state(struct chat *chat, const char *name, struct conn *conn,
                      struct source_wait *wait, int64_t *ret_now_ms, struct bytes *out)
{
    (void)wait;
    struct conn anonymous = {.chat = chat};
    *ret_now_ms = env_wall_ms(chat->env);
    return chat_state_put(out, conn != NULL ? conn : &anonymous, name);
}

/* --- Start and end --- */

#define TICK_US     500000
#define SWEEP_TICKS 120
#define LINGER_MS   50

#define CLOSE_TRY_AGAIN 1013

/* Relays would go on serving history that a record behind the stop deletes. Readers stay, unless
 * another node has their room's events. */
static void close_stopped_rooms(struct chat *chat)
{
    if (views_next_stop(chat->views, NULL) == NULL) {
        return;
    }
    MAP_FOREACH(it, &chat->rooms)
    {
        struct room *room = container_of(it, struct room, link);
        const struct view_stop *stop = source_views_stop(chat, room->name);
        if (stop == NULL || room->is_mirrored || room->format == FORMAT_REMOTE) {
            continue;
        }
        for (uint32_t i = 0; (stop->is_local || stop->topic == VIEW_ACCOUNTS) && i < room->n_subs;
             i++) {
            conn_disconnect(room->subs[i]->conn, CLOSE_TRY_AGAIN, stop->text);
        }
        if (room->format == FORMAT_FEED) {
            followers_refuse(room, feed_refusal_of(chat, room->name), stop->text);
        }
    }
}

static void on_tick(struct env_timer *timer)
{
    struct chat *chat = timer->data;
    const struct config_node *self = chat->node->self;
    bool draining = self != NULL && self->standing != CONFIG_NODE_IN;
    if (draining && !chat->draining) {
        irc_reconnect_all(chat);
    }
    chat->draining = draining;
    remote_check_links(chat);
    source_node_settle(chat);
    rooms_check_stalls(chat);
    close_stopped_rooms(chat);
    rooms_check_readers(chat);
    if (views_running_are_ready(chat->views)) {
        policies_tally(chat);
        if (++chat->ticks % SWEEP_TICKS == 0) {
            policies_sweep(chat, false);
            evasion_sweep(chat);
        }
    }
    env_timer_start_aligned(timer, TICK_US, on_tick);
}

static int start(struct chat *chat, struct error *err)
{
    if (env_timer_init(chat->env, &chat->tick) != 0 ||
        combiner_open(chat->env, chat->views, &chat->combiner) != 0) {
        env_timer_close(&chat->tick);
        return error_set(err, WEIR_ENOMEM, "chat: out of memory");
    }
    chat->tick.data = chat;
    env_timer_start_aligned(&chat->tick, TICK_US, on_tick);
    if (chat->node->client != NULL) {
        linger_enable(chat->node->client, view_topic_names[VIEW_CHAT], LINGER_MS);
    }
    checks_start(chat); /* first, because the other listeners use the checks */
    chat->listener =
        (struct view_listener){.data = chat, .event = chat_on_event, .skipped = chat_on_skipped};
    views_listen(chat->views, VIEW_CHAT, &chat->listener);
    chat->accounts =
        (struct view_listener){.data = chat, .event = chat_on_account, .skipped = chat_on_skipped};
    views_listen(chat->views, VIEW_ACCOUNTS, &chat->accounts);
    shown_names_listen(chat);
    return 0;
}

static void stop(struct chat *chat)
{
    checks_stop(chat);
    views_unlisten(&chat->listener);
    views_unlisten(&chat->accounts);
    views_unlisten(&chat->shown_names);
    combiner_close(chat->combiner);
    chat->combiner = NULL;
    env_timer_close(&chat->tick);
}

static bool serves_clients(struct chat *chat)
{
    (void)chat;
    return true;
}

static enum source_health health(struct chat *chat)
{
    struct node_relays *relays = chat->node->relays;
    if (!relays_node_is_current(relays) || !views_running_are_current(chat->views)) {
        return SOURCE_CUT_OFF;
    }
    bool is_fit = relays_node_is_fresh(relays) && !stopped_chat_runs_elsewhere(chat->views);
    return is_fit ? SOURCE_CURRENT : SOURCE_BEHIND;
}

const struct source source_views = {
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
