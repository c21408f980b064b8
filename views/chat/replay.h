/* Old chat by time, for recordings. From rules level 7 on, the view keeps up to CHAT_REPLAY_PER_S
 * messages and notices a second, and counts all. From level 9 on, ChatDropReplay removes the times
 * that no recording has. Errors and callbacks are as in chat.h. */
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

/* The partition's first room with a replay after `room`, which is replaced; "": from the start.
 * WEIR_ENOTFOUND: none. */
int chat_replay_next_room(struct views *views, uint32_t partition, char room[NAME_LEN_MAX + 1]);

#define CHAT_REPLAY_MARGIN_MS 60000 /* around a broadcast: the clocks of partitions differ */
struct chat_span {
    int64_t from_ms, to_ms;
};
/* Moves the start of `span` to its first whole step with messages. WEIR_ENOTFOUND: none. */
int chat_replay_within(struct views *views, const char *room, struct chat_span *span);
/* The newest span before that time which has messages, but no broadcast in this node's lifecycle
 * view. WEIR_ENOTFOUND: none. */
int chat_replay_unused(struct views *views, const char *room, int64_t before_ms,
                       struct chat_span *ret_span);

#endif
