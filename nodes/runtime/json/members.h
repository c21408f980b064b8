/* Copies fields of a protobuf message to and from JSON members of the same names. `names` has spaces
 * between them. Pure. */
#ifndef NODES_RUNTIME_JSON_MEMBERS_H
#define NODES_RUNTIME_JSON_MEMBERS_H

#include <jansson.h>

#include "nodes/runtime/field.h"
#include "proto/messages.h"

#define MEMBERS_LIST_MAX 10

/* "" when absent; NULL when it is not a string, or contains NUL. */
const char *member_text(const json_t *json, const char *name);
/* Takes the fields that the message has, except deferred ones. False: one has the wrong type, or is
 * required and absent. Texts are borrowed. `list` is the memory for one repeated text field. */
bool members_take(const json_t *json, const struct field *fields, ProtobufCMessage *message,
                  char *list[MEMBERS_LIST_MAX]);
/* ,"name":value for each. */
void members_put(struct bytes *out, const char *names, const ProtobufCMessage *message);

#endif
