/* After a view has loaded a snapshot, rooms lack events, and their members may have lost rights. So
 * the connections are closed. Clients connect again, and resume from the view. */
#include "nodes/chat/audience.h"
#include "nodes/chat/feed/server.h"
#include "nodes/chat/policy.h"

#define CLOSE_SERVICE_RESTART 1012

void chat_on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct chat *chat = data;
    policies_sweep(chat, false);
    bool has_gap = node_serves(chat->node, topic, partition);
    MAP_FOREACH(it, &chat->rooms)
    {
        struct room *room = container_of(it, struct room, link);
        bool reads_views = !room->is_mirrored && !(room->is_away && room->format == FORMAT_REMOTE);
        if (topic == VIEW_CHAT && (room->partition != partition || !reads_views)) {
            continue;
        }
        has_gap = true;
        int64_t next = chat->source->position(room) + 1;
        if (next > room->ring.whole_from) {
            room->ring.whole_from = next;
        }
        for (uint32_t i = 0; i < room->n_subs; i++) {
            conn_disconnect(room->subs[i]->conn, CLOSE_SERVICE_RESTART, "this node was behind");
        }
    }
    if (topic == VIEW_ACCOUNTS) {
        rooms_check_audience(chat, NULL);
    }
    if (has_gap) {
        feeds_close(chat);
    }
}
