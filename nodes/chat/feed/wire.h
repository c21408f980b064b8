/* Frames of a feed: the connection on which a relay follows rooms (docs/internals/relays.md). Pure.
 *
 * proto/frame.h gives them a version and a checksum. The correlation is the subscription. Numbers
 * are little endian. Receivers ignore unknown types.
 *
 *   size  field of the head              size  field of an item
 *    1    detail                          8    offset
 *    8    offset                          8    time in ms
 *    8    number                          1    flags
 *    1    length of the room's name       4    length of the JSON
 *   ..    the name, then the body        ..    JSON
 *
 * A page is `kept_from` in 8 bytes, then its items. */
#ifndef NODES_CHAT_FEED_WIRE_H
#define NODES_CHAT_FEED_WIRE_H

#include "nodes/chat/source.h"
#include "proto/frame.h"
#include "views/views.h"

#define FEED_PATH         "/api/relay/rooms"
#define FEED_PROTOCOL     "weir-rooms-1"
#define FEED_FRAME_MAX    (4u << 20)
#define FEED_BODY_MAX     (FEED_FRAME_MAX - 256)
#define FEED_IS_BEHIND    1    /* as the detail of FEED_BEAT: the node may be cut off */
#define FEED_IS_PROTECTED 1    /* as the detail of FEED_READY and FEED_AUDIENCE */
#define FEED_NOW          (-2) /* as the offset of FEED_FOLLOW */

enum feed_type {
    FEED_BEAT = 1, /* number: the sender's monotonic clock in ms */
    /* From the child. It chooses the subscription's number. */
    FEED_FOLLOW = 2, /* offset: it has all events up to this one */
    FEED_UNFOLLOW = 3,
    FEED_QUESTION = 4, /* detail: enum feed_question; offset. Only after FEED_READY. */
    /* From the parent. */
    FEED_EVENT = 5,     /* detail: flags; offset; number: time; body: JSON */
    FEED_READY = 6,     /* all missed events were sent. offset: position; else as FEED_SETTINGS */
    FEED_SETTINGS = 7,  /* number: slow; body: JSON */
    FEED_OUTDATED = 8,  /* earlier events read differently now */
    FEED_ANSWER = 9,    /* detail and offset of the question */
    FEED_REFUSED = 10,  /* ends the subscription. detail: enum feed_refusal; body: for clients */
    FEED_AUDIENCE = 11, /* detail: whether readers of all that follows need a right */
};

enum feed_question {
    FEED_AFTER = 1,  /* the answer's number: `high`; body: a page, oldest first */
    FEED_BEFORE = 2, /* the same, newest first */
    FEED_STATE = 3,  /* number: `now`; body: the members that follow it */
    FEED_REACH = 4,  /* number: the position, or FEED_NOW if the cluster has not confirmed it */
};

enum feed_refusal {
    FEED_NOT_FOUND = 1,
    FEED_UNAVAILABLE = 2, /* use another hop */
    FEED_LOST = 3,        /* the cluster no longer has all missed events */
    FEED_NO_HOME = 4,     /* all homes of the room are down or stopped, so no other hop is better */
};

struct feed_frame {
    uint16_t type;
    uint8_t detail;
    uint64_t subscription;
    int64_t offset, number;
    char room[NAME_LEN_MAX + 1];
    const uint8_t *body; /* borrowed */
    size_t body_len;
};

/* A frame about a subscription. */
struct feed_frame feed_frame(enum feed_type type, const char *room, uint64_t subscription);
/* Errors stick in `out`. */
void feed_frame_put(struct bytes *out, const struct feed_frame *frame);
/* False: the head is malformed. */
bool feed_frame_parse(const struct frame *outer, struct feed_frame *ret_frame);

/* Borrowed memory as the JSON of an event. */
struct bytes feed_text(const uint8_t *text, size_t len);

void feed_item_put(struct bytes *out, const struct room_event *event);
/* False: there is no complete item. */
bool feed_item_take(struct cursor *in, struct room_event *ret_event);

#endif
