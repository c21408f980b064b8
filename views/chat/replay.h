/* Old chat by time, for recordings. From rules level 7 on, the view keeps up to CHAT_REPLAY_PER_S
 * messages and notices a second permanently, and counts all. Errors and callbacks are as in chat.h. */
#ifndef VIEWS_CHAT_REPLAY_H
#define VIEWS_CHAT_REPLAY_H

#include "views/chat/chat.h"

#define CHAT_REPLAY_PER_S 20
#define CHAT_STEP_MS      10000

/* Items with an append time in [from_ms, to_ms), including deleted ones. */
int chat_replay(struct views *views, const char *room, int64_t from_ms, int64_t to_ms, bool reverse,
                chat_item_cb cb, void *data);
/* The steps with messages, from the one that has from_ms on. */
typedef int (*chat_step_cb)(void *data, int64_t start_ms, uint32_t messages);
int chat_steps(struct views *views, const char *room, int64_t from_ms, chat_step_cb cb, void *data);

#endif
