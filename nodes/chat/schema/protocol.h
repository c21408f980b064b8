/* What /api/asyncapi.json says about the chat: the rows of command.h, and the files of this
 * folder. */
#ifndef NODES_CHAT_SCHEMA_PROTOCOL_H
#define NODES_CHAT_SCHEMA_PROTOCOL_H

#include "nodes/runtime/socket_protocol.h"

extern const struct socket_protocol chat_protocol;

/* The texts of messages.shapes and fields.txt. */
extern const char chat_shapes[], chat_glossary[];

#endif
