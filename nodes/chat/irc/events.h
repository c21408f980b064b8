/* Translates the JSON of events into lines of Twitch's IRC. Pure. */
#ifndef NODES_CHAT_IRC_EVENTS_H
#define NODES_CHAT_IRC_EVENTS_H

#include "nodes/chat/chat_priv.h"
#include "nodes/chat/irc/line.h"

#define IRC_NONCE "irc:" /* starts the nonces of messages from IRC */

/* Appends the lines that a client with the capabilities of `format` gets. It also takes `joined`, and
 * `userstate`: the members of person_put, and the offset of a message that was sent. Errors stick in `out`. */
void irc_event_put(struct bytes *out, const struct bytes *json, uint8_t format);
/* `room` may be "". */
void irc_notice_put(struct bytes *out, uint8_t format, const char *room, const char *id,
                    const char *text);

#endif
