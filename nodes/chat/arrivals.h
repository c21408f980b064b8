/* New WebSockets enter a few at a time. When another gateway fails, thousands arrive at once, and their
 * handshakes must not hold up the rooms. */
#ifndef NODES_CHAT_ARRIVALS_H
#define NODES_CHAT_ARRIVALS_H

#include "net/ws.h"

struct arrivals {
    struct env *env;
    struct ws_server *ws;
    struct list waiting;
    struct env_defer turn_end;
    unsigned entered; /* in this turn of the loop */
};

void arrivals_init(struct arrivals *a, struct env *env, struct ws_server *ws);
/* As ws_server_adopt, now or later. */
void arrivals_add(struct arrivals *a, struct env_stream *stream, const char *peer, bool is_secure,
                  const uint8_t *head, size_t n);
/* Its request came over HTTPS, as far as this process knows. */
bool arrival_was_secure(const struct ws_conn *ws);
/* Closes those that wait. */
void arrivals_close(struct arrivals *a);

#endif
