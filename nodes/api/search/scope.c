#include "nodes/api/search/scope.h"

#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"

#define OF_USERS "§users"

/* Channels with the same hash only have more candidates. */
void search_scope_of(enum findable_reach reach, const char *channel,
                     char ret_scope[SEARCH_SCOPE_SIZE])
{
    struct strbuf scope = strbuf_over(ret_scope, SEARCH_SCOPE_SIZE);
    if (reach == FINDABLE_BY_USERS) {
        strbuf_printf(&scope, OF_USERS);
    } else if (reach != FINDABLE_BY_ALL) {
        strbuf_printf(&scope, "§%08" PRIx32, crc32c(0, channel, strlen(channel)));
    }
}

void search_scopes_of(const struct related_channels *related, char ret_scopes[SEARCH_SCOPES_SIZE])
{
    struct strbuf scopes = strbuf_over(ret_scopes, SEARCH_SCOPES_SIZE);
    strbuf_printf(&scopes, OF_USERS);
    for (size_t i = 0; i < related->n_tied; i++) {
        char scope[SEARCH_SCOPE_SIZE];
        search_scope_of(FINDABLE_BY_MEMBERS, related->names[i], scope);
        strbuf_printf(&scopes, " OR %s", scope);
    }
}

bool search_scopes_include(const char *scopes, const char *scope)
{
    return scopes != NULL && scope[0] != '\0' &&
           (strcmp(scopes, SEARCH_ALL_SCOPES) == 0 || strstr(scopes, scope) != NULL);
}
