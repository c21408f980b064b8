/* A protected row of the index has one further word, its scope: that of its channel, or that of all
 * users. A personal query reads only the rows of the user's scopes. They are candidates, which
 * visibility.h checks. No text has such a word. Pure. */
#ifndef NODES_API_SEARCH_SCOPE_H
#define NODES_API_SEARCH_SCOPE_H

#include "nodes/services/directory/findable.h"
#include "nodes/site/audience/related.h"

#define SEARCH_SCOPE_SIZE  16
#define SEARCH_SCOPES_SIZE ((RELATED_CHANNELS_MAX + 1) * (SEARCH_SCOPE_SIZE + sizeof(" OR ")))
#define SEARCH_ALL_SCOPES  "§*"

/* "" for a public row. */
void search_scope_of(enum findable_reach reach, const char *channel,
                     char ret_scope[SEARCH_SCOPE_SIZE]);
/* The scopes of a user, as an expression of FTS5. */
void search_scopes_of(const struct related_channels *related, char ret_scopes[SEARCH_SCOPES_SIZE]);
/* `scopes` NULL: none. */
bool search_scopes_include(const char *scopes, const char *scope);

#endif
