#include "nodes/chat/stalls.h"

#include "nodes/chat/feed/mirror.h"
#include "nodes/services/health/condition.h"
#include "views/stop/stop.h"

/* Longer than a mirror's change of its hop, and than the pause between two answers of a node. */
#define STALLED_NS 2000000000u

static bool is_cut_off(const struct node *node)
{
    return node->client != NULL &&
           (weir_client_no_majority_ns(node->client) > STALLED_NS ||
            !views_running_are_current(node->views) ||
            condition_of_log(node->config, "weir_broker_no_controller") > 0);
}

static bool is_stalled(const struct room *room)
{
    struct chat *chat = room->chat;
    if (chat->views != NULL && !room->is_mirrored) {
        return chat->is_cut_off ||
               !views_partition_caught_up(chat->views, VIEW_CHAT, room->partition);
    }
    const struct mirror *m = mirror_find(chat, room->name);
    return m == NULL ||
           (m->state != MIRROR_LIVE && env_now_ns(chat->env) - m->broken_ns > STALLED_NS);
}

static void put_state(struct bytes *json, const struct room *room)
{
    bytes_printf(json, ",\"stalled\":%s", room->is_stalled ? "true" : "false");
}

void sub_watch_stalls(struct sub *sub, struct bytes *joined)
{
    struct room *room = sub->room;
    if (!room->reports_stalls) {
        room->reports_stalls = true;
        room->is_stalled = is_stalled(room);
    }
    sub->wants_stalls = true;
    put_state(joined, room);
}

static void tell_readers(const struct room *room)
{
    struct bytes json = answer_begin("delivery", room->name, NULL);
    put_state(&json, room);
    bytes_put_u8(&json, '}');
    for (uint32_t i = 0; i < room->n_subs; i++) {
        if (room->subs[i]->wants_stalls) {
            conn_send_json(room->subs[i]->conn, &json);
        }
    }
    bytes_close(&json);
}

void rooms_check_stalls(struct chat *chat)
{
    chat->is_cut_off = is_cut_off(chat->node);
    MAP_FOREACH(it, &chat->rooms)
    {
        struct room *room = container_of(it, struct room, link);
        if (room->reports_stalls && room->is_stalled != is_stalled(room)) {
            room->is_stalled = !room->is_stalled;
            tell_readers(room);
        }
    }
}
