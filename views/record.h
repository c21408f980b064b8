/* Builds a record of a topic around its body, whose type selects the case of the record's oneof.
 * Pure. */
#ifndef VIEWS_RECORD_H
#define VIEWS_RECORD_H

#include "proto/messages.h"
#include "views/views.h"

#define RECORD_BYTES_MAX 49152
#define RECORD_KEY_MAX   80

/* Memory for the body of a record whose type is known only at run time. */
union record_body {
    ProtobufCMessage base;
    uint8_t bytes[256];
};
/* Gives it the type of this case of the topic's records, and default values. */
ProtobufCMessage *record_body_init(union record_body *body, enum view_topic topic,
                                   uint32_t body_case);

/* The set case of the message's oneof, and its message; 0: none. */
uint32_t record_case(const ProtobufCMessage *message, const void **ret_body);
/* Sets the body of a record of any topic, and with it the case of its oneof. */
void record_set_body(ProtobufCMessage *record, const ProtobufCMessage *body);

/* `name` is the channel, room or name of the record, and its key; in `private`, the key also has
 * the kind. `message` may be a whole record, too. Errors stick in `out`. */
void record_pack(enum view_topic topic, const char *name, const ProtobufCMessage *message,
                 struct bytes *out, char ret_key[RECORD_KEY_MAX]);

#endif
