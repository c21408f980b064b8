/* What was made in a room for an earlier audience. The room's history starts again when protected
 * live broadcasts get a new audience (views/accounts/audience.h). After an error of the views,
 * everything counts as earlier. Loop thread. */
#ifndef NODES_CHAT_EARLIER_H
#define NODES_CHAT_EARLIER_H

#include "views/chat/room.h"

/* Append time at which the present history starts; 0: it has never started again. */
int64_t earlier_until_ms(struct views *views, const char *room);
/* In a room whose history has started again, it is true also for a message that is not kept. */
bool earlier_message(struct views *views, const char *room, int64_t offset);
/* A poll or a prediction belongs to the audience that it was started for. */
bool earlier_contest(struct views *views, const char *room, const Weir__ChatContest *contest);
/* True for the sums or the result of such a contest, which repeat its title and its options. */
bool earlier_contest_event(struct views *views, const Weir__ChatRecord *event);

#endif
