/* What the scopes of a token allow in the chat (nodes/runtime/token_scope.h). `chat` allows every
 * request, `moderate` those of moderators, and `read` only those that need no user. Pure. */
#ifndef NODES_CHAT_ADMISSION_SCOPE_H
#define NODES_CHAT_ADMISSION_SCOPE_H

#include "nodes/chat/command.h"

bool chat_token_may_write(const struct account_identity *id);
/* For a request that needs a user, after its token was checked. False: the client got an error. */
bool request_check_scope(struct conn *c, const struct request *r);

#endif
