/* The protocol of instant mode (docs/reference/instant.md), with the additions for relays
 * (docs/internals/relays.md). */
#ifndef NODES_EDGE_INSTANT_PROTOCOL_H
#define NODES_EDGE_INSTANT_PROTOCOL_H

#define INSTANT_PROTOCOL "weir.instant.v1"

/* The first words of texts for viewers who send commands. */
#define INSTANT_REPLY_RENDITION "rendition"
#define INSTANT_REPLY_REFUSED   "refused"
#define INSTANT_REPLY_PROBE     "probe"
#define INSTANT_REPLY_FILL      "fill"
#define INSTANT_REPLY_PROBED    "probed"
#define INSTANT_REPLY_STOPPING  "stopping"

/* Text messages for relays only. They also show that the sender is alive. */
#define INSTANT_NOTICE_OPENING   "opening"
#define INSTANT_NOTICE_LIVE      "live"
#define INSTANT_NOTICE_PROTECTED "protected" /* viewers of the following pictures need a right */
#define INSTANT_NOTICE_PUBLIC    "public"    /* no longer */
#define INSTANT_NOTICE_DROPPED   "dropped"   /* the broadcast goes on without this rendition */
#define INSTANT_NOTICE_MS        150
#define INSTANT_NOTICE_MAX       32 /* bytes; every picture's message is longer */

/* In the query of a relay's link that has no admitted viewer. A home then sends no pictures of a
 * protected channel for it, and the worker encodes none. */
#define INSTANT_UNCHECKED "unchecked"
/* In the same query. An older relay would take a cue for a broken picture. */
#define INSTANT_WITH_CUES "cues"

/* A node answers a relay so when `media.instant_max` is 0, or when that relay may not carry the
 * channel. After 503 it would try other hops. */
#define INSTANT_STATUS_OFF 403
/* For a trusted relay, instead of 404: there is no such live video, and only viewers with the right
 * may learn that. */
#define INSTANT_STATUS_PROTECTED_ABSENT 410

enum instant_close_code {
    INSTANT_CLOSE_ENDED = 1000,
    INSTANT_CLOSE_UNSUPPORTED = 1003,
    INSTANT_CLOSE_UNREAD = 1008,
    INSTANT_CLOSE_DRAINING = 1012,  /* "service restart" */
    INSTANT_CLOSE_ELSEWHERE = 1013, /* "try again later" in the registry of RFC 6455 */
    INSTANT_CLOSE_OFF = 4000,       /* other hops would refuse it, too */
    INSTANT_CLOSE_NO_RIGHT = 4003
};

#endif
