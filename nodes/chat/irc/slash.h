/* Translates what IRC clients send to a room, such as "/timeout bob 10m", into requests. Pure. */
#ifndef NODES_CHAT_IRC_SLASH_H
#define NODES_CHAT_IRC_SLASH_H

#include <jansson.h>

struct slash {
    const char *name;
    const char *request; /* JSON with the fixed members; NULL: Weir has no such feature */
    /* One letter per argument: user, channel, duration, age of a follow, message id, colour (k), reason, text. */
    const char *takes;
    /* Ids of notices. `done` NULL: the room's event is the answer. */
    const char *done, *failed;
    const char *usage;
};

/* Cuts `text` in place. NULL: an unknown command. *ret_request is NULL if its arguments are wrong. */
const struct slash *slash_parse(char *text, const char *room, json_t **ret_request);

#endif
