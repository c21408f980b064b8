/* Messages of the command link between a relay and a node (docs/internals/relays.md). Pure.
 *
 * Each message is a frame (proto/frame.h), which has the version and the checksum. The upper half
 * of its correlation is the viewer, the lower half the request. Its head, little endian:
 *
 *   size field
 *    4   number
 *    1   length of `name`, at most CHAT_LINK_NAME_MAX
 *    4   length of `json`
 *    4   length of `person`
 *   ..   name, json, person
 *
 * Receivers ignore unknown types, unknown flags and further bytes. */
#ifndef NODES_CHAT_LINK_WIRE_H
#define NODES_CHAT_LINK_WIRE_H

#include "proto/frame.h"

#define CHAT_LINK_PATH "/api/relay/commands"
#define CHAT_LINK_FRESH                                                                            \
    "fresh" /* in the query: refuse unless a quorum has just confirmed the node */
/* In the query of a node: all its requests are for this partition of the homes. */
#define CHAT_LINK_PARTITION      "partition"
#define CHAT_LINK_PROTOCOL       "weir-commands-1"
#define CHAT_LINK_NAME_MAX       63
#define CHAT_LINK_REQUEST_MAX    (32u << 10) /* bytes of JSON */
#define CHAT_LINK_FRAME_UP_MAX   (CHAT_LINK_REQUEST_MAX + 256)
#define CHAT_LINK_FRAME_DOWN_MAX (2u << 20)

enum chat_link_type {
    /* From the relay. */
    CHAT_LINK_PING = 1,
    CHAT_LINK_OPEN = 2,     /* name: the viewer's address; number: CHAT_LINK_IS_IRC */
    CHAT_LINK_REQUEST = 3,  /* json */
    CHAT_LINK_ENTER = 4,    /* name: a room; number: CHAT_LINK_WANTS_x, CHAT_LINK_IS_RESTORED */
    CHAT_LINK_LEAVE = 5,    /* name: a room */
    CHAT_LINK_DESCRIBE = 6, /* name: a room */
    /* From either side. number: from the node, the WebSocket's close code. */
    CHAT_LINK_CLOSE = 7,
    /* From the node. Request 0: the message answers none. */
    CHAT_LINK_PONG = 8,         /* number: CHAT_LINK_IS_UNFIT */
    CHAT_LINK_OUTPUT = 9,       /* json; for IRC also person; number: CHAT_LINK_IS_LOGGED_IN */
    CHAT_LINK_DESCRIPTION = 10, /* name: a room; for IRC also person; number: CHAT_LINK_MODERATES */
    CHAT_LINK_WANTS = 11,       /* name: a room; number: CHAT_LINK_WANTS_x */
    CHAT_LINK_REST = 12,        /* number: ms in which the viewer is not read */
    /* A question of the relay, and its answer. name: a room; json: the ticket for the viewer's
     * log-in, as plain text; empty without one. */
    CHAT_LINK_TICKET = 13,
};

enum chat_link_flag {
    CHAT_LINK_IS_IRC = 1,
    CHAT_LINK_WANTS_ROLE = 2,       /* role_changed */
    CHAT_LINK_WANTS_MODERATION = 4, /* moderation */
    CHAT_LINK_IS_RESTORED = 8,      /* the viewer was in the room before this link */
    CHAT_LINK_IS_UNFIT = 16, /* the node is drained or cut off: the relay should use another */
    CHAT_LINK_IS_LOGGED_IN = 32,
    CHAT_LINK_MODERATES = 64,
};

struct chat_link_text {
    const uint8_t *data;
    size_t len;
};

struct chat_link_message {
    uint16_t type;
    uint32_t viewer, request, number;
    char name[CHAT_LINK_NAME_MAX + 1];
    struct chat_link_text json;
    struct chat_link_text person; /* the members of person_put */
};

/* Copies as much of `name` as fits. */
void chat_link_set_name(struct chat_link_message *m, const char *name);
/* Appends the frame. Errors stick in `out`. */
void chat_link_encode(struct bytes *out, const struct chat_link_message *m);
/* The texts are borrowed from the frame. False: it is malformed. */
bool chat_link_parse(const struct frame *frame, struct chat_link_message *ret_message);

#endif
