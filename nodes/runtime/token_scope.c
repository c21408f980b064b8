#include "nodes/runtime/token_scope.h"

#include <string.h>

#include "nodes/runtime/endpoint.h"
#include "views/accounts/accounts.h"

const char *const token_scope_names[TOKEN_SCOPES] = {
    [TOKEN_CHAT] = "chat",       [TOKEN_READ] = "read",       [TOKEN_MODERATE] = "moderate",
    [TOKEN_TITLE] = "title",     [TOKEN_VIDEOS] = "videos",   [TOKEN_CAPTIONS] = "captions",
    [TOKEN_CHANNEL] = "channel", [TOKEN_ACCOUNT] = "account", [TOKEN_ADMIN] = "admin",
};

static const struct {
    const char *stored, *about;
} scopes[TOKEN_SCOPES] = {
    [TOKEN_CHAT] = {"chat", "Reads, writes and moderates in chat rooms."},
    [TOKEN_READ] = {"weir:read", "Reads followers, subscribers, statistics and chat rooms. It "
                                 "changes nothing, and shows no secrets or earnings."},
    [TOKEN_MODERATE] = {"weir:moderate", "Bans users, deletes and reviews messages, and sets the "
                                         "modes of chat rooms. It gives no roles."},
    [TOKEN_TITLE] = {"weir:title", "Changes a channel's title, category, tags and description."},
    [TOKEN_VIDEOS] = {"weir:videos", "Uploads, edits and deletes videos, clips and collections."},
    [TOKEN_CAPTIONS] = {"captions", "Sends live captions, and manages those of recordings."},
    [TOKEN_CHANNEL] = {"channel", "Does everything in a channel, including its stream key, roles "
                                  "and earnings."},
    [TOKEN_ACCOUNT] = {"account", "Reads and changes the user's own account, follows and pays."},
    [TOKEN_ADMIN] = {"admin", "Does what the user may do as staff or as an operator."},
};

const char *token_scope_about(enum token_scope scope)
{
    return scopes[scope].about;
}

static enum token_scope scope_of_right(enum api_right right)
{
    if (right == API_USER) {
        return TOKEN_ACCOUNT;
    }
    return right <= API_OWNER ? TOKEN_CHANNEL : TOKEN_ADMIN;
}

static bool has_word(const char *words, const char *word)
{
    while (*words != '\0') {
        size_t n = strcspn(words, " ");
        if (n == strlen(word) && memcmp(words, word, n) == 0) {
            return true;
        }
        words += n + strspn(words + n, " ");
    }
    return false;
}

size_t endpoint_scopes(const struct endpoint *e, enum token_scope ret_scopes[TOKEN_SCOPES])
{
    const char *further = e->scopes != NULL ? e->scopes : "";
    if (e->right == API_ANYONE || has_word(further, ANY_TOKEN)) {
        return 0;
    }
    const enum token_scope widest = scope_of_right(e->right);
    size_t n = 0;
    for (enum token_scope scope = 0; scope < TOKEN_SCOPES; scope++) {
        if (scope != widest && has_word(further, token_scope_names[scope])) {
            ret_scopes[n++] = scope;
        }
    }
    if (!has_word(further, ONLY_WORD)) {
        ret_scopes[n++] = widest;
    }
    return n;
}

bool token_has_scope(const struct account_identity *identity, enum token_scope scope)
{
    return account_has_scope(identity, ACCOUNT_SESSION) ||
           account_has_scope(identity, scopes[scope].stored);
}

const char *token_scope_stored(const char *name)
{
    for (size_t i = 0; i < TOKEN_SCOPES; i++) {
        if (strcmp(name, token_scope_names[i]) == 0) {
            return scopes[i].stored;
        }
    }
    return name;
}

const char *token_scope_shown(const char *stored)
{
    for (size_t i = 0; i < TOKEN_SCOPES; i++) {
        if (strcmp(stored, scopes[i].stored) == 0) {
            return token_scope_names[i];
        }
    }
    return stored;
}
