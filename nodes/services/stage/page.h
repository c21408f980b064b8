/* The WebSocket of one page at the home of its stage's room. It reads the messages, limits their
 * rate, and brings the page into the room after its hello. Front loop. */
#ifndef NODES_SERVICES_STAGE_PAGE_H
#define NODES_SERVICES_STAGE_PAGE_H

#include "nodes/services/stage/room.h"

struct stage_page;

/* `rooms` must outlive the socket. `cookie` may have no token. NULL: out of memory. */
struct stage_page *stage_page_open(struct stage_rooms *rooms, struct ws_conn *socket,
                                   const char *channel, const struct pass *cookie,
                                   const struct roster_origin *origin);
void stage_page_receive(struct stage_page *page, const uint8_t *text, size_t n, bool is_binary);
void stage_page_writable(struct stage_page *page);
/* The socket has closed. This frees the page. */
void stage_page_closed(struct stage_page *page);

#endif
