/* The call `chat_chatters`: the logged-in users whose connections to a room go through this node.
 * That includes those at relays, which enter their rooms here (link/remote.h). */
#ifndef NODES_CHAT_HTTP_CHATTERS_H
#define NODES_CHAT_HTTP_CHATTERS_H

struct chat;
void chatters_start(struct chat *chat);

#endif
