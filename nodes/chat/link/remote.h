/* The node's side of command links. A relay's viewer is a `struct conn` without a socket here, so
 * its requests run the same code as direct ones. Its rooms have FORMAT_REMOTE: it gets notices, but
 * no events. */
#ifndef NODES_CHAT_LINK_REMOTE_H
#define NODES_CHAT_LINK_REMOTE_H

#include "nodes/chat/chat_priv.h"

struct chat_link_text;

#define REMOTE_VIEWERS_PER_LINK_MAX 200000
#define REMOTE_VIEWERS_MAX          1000000
#define REMOTE_LINKS_MAX            16384

/* Adds the route of the links; does nothing on a relay. */
int remote_start(struct chat *chat, struct error *err);
/* Twice a second. Closes the links of revoked and of silent relays, and those with too much
 * unsent output. */
void remote_check_links(struct chat *chat);
void remote_close_links(struct chat *chat);

static inline bool conn_is_remote(const struct conn *c)
{
    return c->ws == NULL;
}

/* A connection without a socket for a client in this process (http/post.h), also on a relay.
 * `output` gets its answers and notices, or NULL when it should close. It must not close it at
 * once. NULL: out of memory. */
typedef void (*remote_output_cb)(void *data, const struct bytes *json);
struct conn *remote_open_local(struct chat *chat, const char *peer, remote_output_cb output,
                               void *data);
void remote_close_local(struct conn *c);

/* --- For remote connections only; the others use conn_send_json and its like. */
void remote_send(struct conn *c, const struct bytes *json);
const char *remote_peer(const struct conn *c);
void remote_rest(struct conn *c, uint64_t us);
/* The relay closes the viewer's connection, and then this one. */
void remote_close(struct conn *c, uint16_t code);
/* Tells the relay the user's role and badges. `of_home` NULL: as this node's views have them. */
void remote_describe(struct conn *c, const char *room, uint32_t request,
                     const struct chat_link_text *of_home);
/* Tells the relay of the rooms in which the user must not be sampled. */
void remote_check_sampling(struct conn *c);

/* Tells the relay which notices of the room are switched on. */
void remote_tell_wants(struct conn *c, const char *room);

/* --- For all connections. */
bool conn_speaks_irc(const struct conn *c);
/* True when another node has sent it here, as to a home. It is never forwarded again. */
bool conn_is_from_node(const struct conn *c);
/* A request that is answered later keeps its number, and sets it again
 * just before the answer. */
uint32_t conn_request_number(const struct conn *c);
void conn_set_request_number(struct conn *c, uint32_t number);

#endif
