/* Messages that arrive outside a WebSocket. A post logs in on a connection without a socket
 * (link/remote.h), and runs its requests there in their order. So they pass the same checks as
 * those of a WebSocket. */
#ifndef NODES_CHAT_HTTP_POST_H
#define NODES_CHAT_HTTP_POST_H

#include "nodes/chat/chat_priv.h"

/* `answer` is the last request's, or the error that has ended the post. NULL: there is none. */
typedef void (*post_cb)(void *data, const json_t *answer);

struct post_order {
    const char *token, *peer;
    json_t *requests; /* an array, of which the post takes a reference */
    /* Runs once, in a later turn or in posts_stop. Without it, nobody could repeat a request that
     * came too soon or got no result, so the post does. */
    post_cb done;
    void *data;
};

/* Whether a post without `done` can start now. Too many may wait, of this token or of all. */
bool post_has_place(struct chat *chat, const char *token, size_t n_requests);
/* WEIR_EBUSY: it has no place. WEIR_ECLOSED, WEIR_ENOMEM. */
int post_start(struct chat *chat, const struct post_order *order);

/* Serves the call `chat_send`. */
void posts_start(struct chat *chat);
void posts_stop(struct chat *chat);

#endif
