/* libwebsockets 4.1 closes a context's eventfd twice: when the context is destroyed, and at the end
 * of that turn of the loop. No other file must get its number in between. Only for ws.c. Loop
 * thread. */
#ifndef NET_WS_WAKEUP_H
#define NET_WS_WAKEUP_H

#include "base/env.h"

struct lws_context;

/* The eventfd of the context that was just created. -1: it needs no care. */
int ws_wakeup_find(struct env *env);
/* The first lws_context_destroy. */
void ws_wakeup_destroy(struct env *env, struct lws_context *context, int wakeup_fd);

#endif
