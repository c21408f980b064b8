/* The event of a folded record, as JSON (docs/reference/events.md). A record gives at most one.
 * Each source has a table for the records whose rows say EVENT_OWN or EVENT_SHOWN. It names the
 * members of the event. Nothing else of a record is published. Loop thread of the views. */
#ifndef NODES_MAINTENANCE_EVENTS_JSON_H
#define NODES_MAINTENANCE_EVENTS_JSON_H

#include "proto/event_topics.h"
#include "proto/messages.h"
#include "views/schema/record_type.h"

struct event_input {
    const struct view_event *event;
    struct views *folded;  /* that have folded the record */
    struct views *current; /* the node's; they differ when the record was folded again */
};

struct event_type {
    uint32_t body;       /* body_case of the record */
    const char *name;    /* of the event; NULL: `name_of` decides */
    const char *members; /* fields of the body that it has, under their names; NULL: none */
    /* Appends the other members. May be NULL. */
    void (*more)(struct bytes *out, const struct event_input *in, const void *record);
    /* NULL as its result: no event. */
    const char *(*name_of)(const struct event_input *in, const void *record);
};

struct event_source {
    enum view_topic view;
    const char *topic; /* of its events */
    const ProtobufCMessageDescriptor *message;
    const char *key; /* the field of the record that is the key, and a member of each event */
    const struct event_type *types;
    unsigned n_types;
    /* For EVENT_SHOWN and EVENT_INDIRECT. NULL: none. */
    const void *(*shown)(const struct view_event *event);
};
enum { EVENT_SOURCES = 3 };
extern const struct event_source chat_events, lifecycle_events, ledger_events;
extern const struct event_source *const event_sources[EVENT_SOURCES];

/* NULL: no event describes a record of this type. */
const struct event_type *event_type_of(const struct event_source *source, uint32_t body);
/* False: the record gives no event, whatever its verdict is. */
bool event_is_possible(const struct event_source *source, const struct batch_record *record);

/* Replaces the contents of `out`, in which errors stick. Returns the event's key, which is borrowed
 * from the record. NULL: there is no event. */
const char *event_json(struct bytes *out, const struct event_source *source,
                       const struct event_input *in);

/* For the tables: the members behind the header, by this row. */
void event_put_members(struct bytes *out, const struct event_type *type,
                       const struct event_input *in, const void *record);
void event_put_flag(struct bytes *out, const char *name, bool value);

#endif
