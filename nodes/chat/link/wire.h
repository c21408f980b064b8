/* Messages of the command link between a relay and a node (docs/internals/relays.md). Pure.
 *
 * Each message is a frame (proto/frame.h), which has the version and the checksum. The upper half
 * of its correlation is the viewer, the lower half the request. Its head, little endian:
 *
 *   size field
 *    4   number
 *    1   length of `name`, at most LINK_NAME_MAX
 *    4   length of `json`
 *    4   length of `person`
 *   ..   name, json, person
 *
 * Receivers ignore unknown types, unknown flags and further bytes. */
#ifndef NODES_CHAT_LINK_WIRE_H
#define NODES_CHAT_LINK_WIRE_H

#include "proto/frame.h"

#define LINK_PATH           "/api/relay/commands"
#define LINK_PROTOCOL       "weir-commands-1"
#define LINK_NAME_MAX       63
#define LINK_REQUEST_MAX    (32u << 10) /* bytes of JSON */
#define LINK_FRAME_UP_MAX   (LINK_REQUEST_MAX + 256)
#define LINK_FRAME_DOWN_MAX (2u << 20)

enum link_type {
    /* From the relay. */
    LINK_PING = 1,
    LINK_OPEN = 2,     /* name: the viewer's address; number: LINK_IS_IRC */
    LINK_REQUEST = 3,  /* json */
    LINK_ENTER = 4,    /* name: a room; number: LINK_WANTS_x, LINK_IS_RESTORED */
    LINK_LEAVE = 5,    /* name: a room */
    LINK_DESCRIBE = 6, /* name: a room */
    /* From either side. number: from the node, the WebSocket's close code. */
    LINK_CLOSE = 7,
    /* From the node. Request 0: the message answers none. */
    LINK_PONG = 8,         /* number: LINK_IS_UNFIT */
    LINK_OUTPUT = 9,       /* json; for IRC also person; number: LINK_IS_LOGGED_IN */
    LINK_DESCRIPTION = 10, /* name: a room; for IRC also person; number: LINK_MODERATES */
    LINK_WANTS = 11,       /* name: a room; number: LINK_WANTS_x */
    LINK_REST = 12,        /* number: ms in which the viewer is not read */
};

enum link_flag {
    LINK_IS_IRC = 1,
    LINK_WANTS_ROLE = 2,       /* role_changed */
    LINK_WANTS_MODERATION = 4, /* moderation */
    LINK_IS_RESTORED = 8,      /* the viewer was in the room before this link */
    LINK_IS_UNFIT = 16,        /* the node is drained or cut off: the relay should use another */
    LINK_IS_LOGGED_IN = 32,
    LINK_MODERATES = 64,
};

struct link_text {
    const uint8_t *data;
    size_t len;
};

struct link_message {
    uint16_t type;
    uint32_t viewer, request, number;
    char name[LINK_NAME_MAX + 1];
    struct link_text json;
    struct link_text person; /* the members of person_put */
};

/* Copies as much of `name` as fits. */
void link_set_name(struct link_message *m, const char *name);
/* Appends the frame. Errors stick in `out`. */
void link_put(struct bytes *out, const struct link_message *m);
/* The texts are borrowed from the frame. False: it is malformed. */
bool link_parse(const struct frame *frame, struct link_message *ret_message);

#endif
