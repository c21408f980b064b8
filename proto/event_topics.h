/* The topics of accepted events (docs/internals/events.md). Each has the partitions and the offsets
 * of its source. Pure. */
#ifndef PROTO_EVENT_TOPICS_H
#define PROTO_EVENT_TOPICS_H

#define EVENT_TOPIC_CHAT      "weir.chat"
#define EVENT_TOPIC_LIFECYCLE "weir.lifecycle"
#define EVENT_TOPIC_LEDGER    "weir.ledger"

/* "chat" for "weir.chat". NULL: it is no topic of events. */
const char *event_topic_source(const char *topic);

#endif
