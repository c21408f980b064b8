#include "nodes/chat/http/chatters.h"

#include <string.h>

#include "nodes/chat/chat_priv.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/first_names.h"
#include "proto/calls/chat.pb-c.h"

#define CONNECTIONS_MAX 50000 /* that one call reads, in one turn of the loop */

/* False: the room has more connections than were read. */
static bool collect(struct chat *chat, const Weir__ChatChattersRequest *m,
                    struct first_names *users)
{
    uint32_t n_read = 0;
    for (struct room *room = NULL; (room = room_next(chat, m->room, room)) != NULL;) {
        for (uint32_t i = 0; i < room->n_subs; i++) {
            const char *user = room->subs[i]->conn->user;
            if (n_read++ == CONNECTIONS_MAX) {
                return false;
            }
            if (strcmp(user, m->after) > 0) { /* never "", which is not logged in */
                first_names_offer(users, user);
            }
        }
    }
    return true;
}

static void on_call(void *chat, struct incoming *in, const void *message)
{
    const Weir__ChatChattersRequest *m = message;
    Weir__ChatChattersReply reply = WEIR__CHAT_CHATTERS_REPLY__INIT;
    if (!name_valid(m->room) || m->limit < 1 || m->limit > FIRST_NAMES_MAX) {
        call_fail(in, WEIR_EINVAL);
        return;
    }
    struct first_names *users = call_state(in, sizeof(*users));
    if (users == NULL) {
        return;
    }
    users->limit = m->limit;
    reply.is_incomplete = !collect(chat, m, users);
    reply.users = users->sorted;
    reply.n_users = users->n;
    call_reply(in, &reply.base);
}

void chatters_start(struct chat *chat)
{
    call_serve(chat->node, &weir__chat_chatters_request__descriptor, on_call, chat);
}
