/* After a view has loaded a snapshot, rooms lack events, and their members may have lost rights. So
 * the connections are closed. Clients connect again, and resume from the view. */
#include "nodes/chat/feed/server.h"
#include "nodes/chat/policy.h"

#define CLOSE_SERVICE_RESTART 1012

void chat_on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct chat *chat = data;
    policies_sweep(chat, false);
    feeds_close(chat);
    MAP_FOREACH(it, &chat->rooms)
    {
        struct room *room = container_of(it, struct room, link);
        if (topic == VIEW_CHAT && room->partition != partition) {
            continue;
        }
        int64_t next = views_offset(chat->views, VIEW_CHAT, room->partition);
        if (next > room->ring.whole_from) {
            room->ring.whole_from = next;
        }
        for (uint32_t i = 0; i < room->n_subs; i++) {
            conn_disconnect(room->subs[i]->conn, CLOSE_SERVICE_RESTART, "this node was behind");
        }
    }
}
