/* The messages of the control link, for both of its ends (docs/internals/relays.md). A message is a
 * frame (proto/frame.h) whose head is a JSON object. Loop thread. */
#ifndef NODES_UPSTREAM_LINK_H
#define NODES_UPSTREAM_LINK_H

#include <jansson.h>

#include "net/http.h"

#define LINK_PATH     "/api/relay/control"
#define LINK_PROTOCOL "weir-control/1"
/* Repeats the token. A relay never adds this header to a viewer's request. */
#define LINK_TOKEN_HEADER "X-Weir-Relay-Link"
/* Answers the request for a link, instead of 401. */
#define LINK_STATUS_REVOKED 410

#define LINK_FRAME_MAX  (2u << 20)
#define LINK_UNSENT_MAX (4u << 20) /* more closes the link */
/* Of a relay's message. A longer LINK_VIEWERS is delivered as several messages. */
#define LINK_HEAD_UP_MAX (32U << 10)

/* The numbers are permanent. Both ends skip types and members that they do not know. */
enum link_type {
    LINK_HELLO = 1,     /* up */
    LINK_WELCOME = 2,   /* down */
    LINK_RENEW = 3,     /* up */
    LINK_LEASE = 4,     /* down */
    LINK_PURGE = 5,     /* down */
    LINK_RELAYS = 6,    /* down */
    LINK_REPORT = 7,    /* up */
    LINK_REVOKED = 8,   /* down */
    LINK_VIEWERS = 9,   /* up */
    LINK_AUDIENCE = 10, /* down */
    LINK_HOMES = 11     /* down */
};

/* Borrowed. */
struct link_message {
    enum link_type type;
    json_t *head;
    const uint8_t *attachment;
    size_t n;
};

struct link;
struct link_events {
    void *data;
    void (*message)(void *data, const struct link_message *message);
    /* The link is broken. The owner then calls link_free. */
    void (*closed)(void *data, int status);
    bool is_from_relay;
};
/* Takes ownership of the stream, also on failure. `early` are its first bytes. Events follow later.
 * NULL: out of memory. */
struct link *link_open(struct env *env, struct env_stream *stream, const uint8_t *early,
                       size_t n_early, const struct link_events *events);
/* Also from an event. May be NULL. */
void link_free(struct link *link);

/* A frame for any number of links. `head` is borrowed; NULL is an empty object. NULL: too big, or
 * out of memory. */
struct http_body *link_encode(enum link_type type, const json_t *head, const void *attachment,
                              size_t n);
/* The frame is borrowed. No message is ever skipped: a NULL frame breaks the link. */
void link_send_frame(struct link *link, struct http_body *frame);
/* Takes ownership of `head`. NULL (out of memory) breaks the link. */
void link_send(struct link *link, enum link_type type, json_t *head);
/* About the memory of its incomplete and unsent messages. */
size_t link_held_bytes(const struct link *link);

/* A member from 0 to `max`; anything else is 0. */
int64_t link_number(const json_t *object, const char *name, int64_t max);
/* Copies a member of printable ASCII without quotes and backslashes. False: it is anything else or
 * too long, and the text is "". */
bool link_text(const json_t *object, const char *name, char *ret_text, size_t size);

#endif
