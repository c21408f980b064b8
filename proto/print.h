/* Records of Weir's own topics as JSON, for people and scripts (`weir log consume`). Any thread; no
 * state. */
#ifndef PROTO_PRINT_H
#define PROTO_PRINT_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "base/bytes.h"

/* Topics whose records this can print: accounts, lifecycle, chat, ledger. */
bool record_known(const char *topic);

/* Appends one JSON object with the field names of proto/<topic>.proto; of a oneof only the member
 * that is set. Byte strings are in hex, fixed64 (random ids) as 16 hex digits. WEIR_ENOTFOUND:
 * unknown topic; WEIR_ECORRUPT: not a record of it; errors of `out`. On failure `out` is
 * unchanged. */
int record_print(const char *topic, const void *value, size_t len, struct bytes *out);

/* Each appends one JSON value in the same way. Errors stick in `out`. */
void print_protobuf(struct bytes *out, const ProtobufCMessage *message);
void print_string(struct bytes *out, const char *text);
void print_hex(struct bytes *out, const uint8_t *data, size_t len);

/* The size of an element of a repeated field in memory. */
size_t field_size(ProtobufCType type);

#endif
