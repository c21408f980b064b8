/* The scopes of API tokens, and which of them an endpoint accepts. A scope only narrows what the
 * token's user may do by role. Pure. */
#ifndef NODES_RUNTIME_TOKEN_SCOPE_H
#define NODES_RUNTIME_TOKEN_SCOPE_H

#include <stdbool.h>
#include <stddef.h>

struct account_identity;
struct endpoint;

enum token_scope {
    TOKEN_CHAT,
    TOKEN_READ,
    TOKEN_MODERATE,
    TOKEN_TITLE,
    TOKEN_VIDEOS,
    TOKEN_CAPTIONS,
    TOKEN_CHANNEL,
    TOKEN_ACCOUNT,
    TOKEN_ADMIN,
    TOKEN_SCOPES
};
extern const char *const token_scope_names[TOKEN_SCOPES];
/* What it allows, as a sentence. */
const char *token_scope_about(enum token_scope scope);

/* In the column `scopes` of a row: it accepts every token. */
#define ANY_TOKEN "*"
/* The same: it accepts these scopes instead of that of its right. */
#define ONLY_SCOPES(names) ONLY_WORD " " names
#define ONLY_WORD          "="

/* The scopes of which a token needs one. That of the row's right comes last. Returns their number;
 * 0: the row is for anyone, or for any token. */
size_t endpoint_scopes(const struct endpoint *endpoint, enum token_scope ret_scopes[TOKEN_SCOPES]);

/* A log-in has all scopes. */
bool token_has_scope(const struct account_identity *identity, enum token_scope scope);

/* Between a scope's name and its form in the log. Programs with the cluster secret may invent
 * scopes, so the tokens of 0.5 can have any name. The scopes that came later are therefore stored
 * with a prefix, and such a token gains no right. Unknown names are returned as they are. */
const char *token_scope_stored(const char *name);
const char *token_scope_shown(const char *stored);

#endif
