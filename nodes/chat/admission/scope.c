#include "nodes/chat/admission/scope.h"

#include "nodes/runtime/token_scope.h"

bool chat_token_may_write(const struct account_identity *id)
{
    return id->n_scopes == 0 || token_has_scope(id, TOKEN_CHAT);
}

bool chat_token_allowed(const struct account_identity *id)
{
    return chat_token_may_write(id) || token_has_scope(id, TOKEN_MODERATE) ||
           token_has_scope(id, TOKEN_READ);
}

/* Removing messages needs no role, because users may remove their own. */
static bool is_moderation(const struct command *command)
{
    return (command->needs & NEEDS_MODERATOR) == NEEDS_MODERATOR ||
           command->body == CHAT_BODY(DELETE) || command->body == CHAT_BODY(PURGE);
}

bool request_check_scope(struct conn *c, const struct request *r)
{
    const bool moderates = is_moderation(r->command);
    if (chat_token_may_write(&r->identity) ||
        (moderates && token_has_scope(&r->identity, TOKEN_MODERATE))) {
        return true;
    }
    conn_error(c, "forbidden", r->nonce, "this token lacks the scope 'chat'%s",
               moderates ? " or 'moderate'" : "");
    return false;
}
