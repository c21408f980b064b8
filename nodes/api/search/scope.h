/* A protected row of the index has one further word, its scope: that of its channel, or that of all
 * users. A personal query reads only the rows of the user's scopes. They are candidates, which
 * visibility.h checks. A video also has a word for its audience, so that one refusal excludes all
 * videos with that audience. No text has such words. Pure. */
#ifndef NODES_API_SEARCH_SCOPE_H
#define NODES_API_SEARCH_SCOPE_H

#include "nodes/services/directory/findable.h"
#include "nodes/site/audience/related.h"

#define SEARCH_SCOPE_SIZE     16
#define SEARCH_AUDIENCE_SIZE  20
#define SEARCH_ROW_SCOPE_SIZE (SEARCH_SCOPE_SIZE + SEARCH_AUDIENCE_SIZE)
#define SEARCH_REFUSALS_MAX   128
#define SEARCH_SCOPES_SIZE                                                                         \
    ((RELATED_CHANNELS_MAX + 1 + SEARCH_REFUSALS_MAX) * (SEARCH_AUDIENCE_SIZE + sizeof(" OR ")))
#define SEARCH_ALL_SCOPES "§*"

/* Audiences that don't admit the reader. */
struct search_refusals {
    size_t n;
    char words[SEARCH_REFUSALS_MAX][SEARCH_AUDIENCE_SIZE];
};
/* `reach` is that of a refused video. A full list stays as it is. */
void search_refusals_add(struct search_refusals *refusals, const char *channel, uint32_t reach);

/* "" for a public row. */
void search_scope_of(uint32_t reach, const char *channel, char ret_scope[SEARCH_ROW_SCOPE_SIZE]);
/* The scopes of a user, as an expression of FTS5. */
void search_scopes_of(const struct related_channels *related,
                      const struct search_refusals *refusals, char ret_scopes[SEARCH_SCOPES_SIZE]);
/* `scopes` NULL: none. */
bool search_scopes_include(const char *scopes, const char *scope);

#endif
