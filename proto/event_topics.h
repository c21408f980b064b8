/* The topics of accepted events (docs/internals/events.md). Each has the partitions and the offsets
 * of its source. Pure. */
#ifndef PROTO_EVENT_TOPICS_H
#define PROTO_EVENT_TOPICS_H

#include "base/bytes.h"

#define EVENT_VERSION   1
#define EVENT_BYTES_MAX 65536

#define EVENT_TOPIC_CHAT      "weir.chat"
#define EVENT_TOPIC_LIFECYCLE "weir.lifecycle"
#define EVENT_TOPIC_LEDGER    "weir.ledger"

/* "chat" for "weir.chat". NULL: it is no topic of events. */
const char *event_topic_source(const char *topic);

/* These replace the contents of `out`, in which errors stick. */
/* The members that every event has, without the closing brace. */
void event_json_begin(struct bytes *out, const char *type, int64_t offset, int64_t time_ms);
/* The records from `from` up to `offset` may have had events. */
void event_json_gap(struct bytes *out, int64_t from, int64_t offset, int64_t now_ms);
void event_json_checkpoint(struct bytes *out, int64_t offset, int64_t now_ms);

#endif
