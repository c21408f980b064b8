/* Serves feeds to relays, from the gateway's source. So nodes and relays serve them alike.
 *
 * The followers of a room are in a `struct room` of FORMAT_FEED, which has no members and no
 * frames. They get each event at once, before the first viewer does. */
#ifndef NODES_CHAT_FEED_SERVER_H
#define NODES_CHAT_FEED_SERVER_H

#include "nodes/chat/chat_priv.h"
#include "nodes/chat/feed/wire.h"

/* Adds the route. */
int feeds_start(struct chat *chat, struct error *err);
/* Also after a failed start. */
void feeds_stop(struct chat *chat);
/* Ends all feeds. Their relays resume, here or elsewhere. */
void feeds_close(struct chat *chat);

/* For a room of FORMAT_FEED. */
void followers_publish(struct room *room, const struct room_event *event);
void followers_outdate(struct room *room);
/* Sends the settings if they have changed. */
void followers_update_settings(struct room *room);
/* Tells them whether the room is protected. Only nodes and trusted relays go on following such a
 * room. It may free the room. */
void followers_check_trust(struct room *room);
/* Frees the room. */
void followers_refuse(struct room *room, enum feed_refusal refusal, const char *text);
/* For a room that is unavailable here: whether another hop can do better. */
enum feed_refusal feed_refusal_of(struct chat *chat, const char *name);

#endif
