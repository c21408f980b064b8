#include "nodes/api/search/scope.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"

#define OF_USERS "§users"

/* A strong hash, so that no channel can hide the videos of another. */
static void audience_word(const char *channel, uint32_t reach, char ret_word[SEARCH_AUDIENCE_SIZE])
{
    char text[NAME_LEN_MAX + sizeof("/01234567")];
    uint8_t hash[crypto_generichash_BYTES_MIN];
    (void)snprintf(text, sizeof(text), "%s/%08" PRIx32, channel, reach);
    (void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)text, strlen(text), NULL, 0);
    (void)snprintf(ret_word, SEARCH_AUDIENCE_SIZE, "§x%016" PRIx64, load_le64(hash));
}

void search_refusals_add(struct search_refusals *refusals, const char *channel, uint32_t reach)
{
    if (reach <= FINDABLE_BY_MEMBERS || refusals->n == SEARCH_REFUSALS_MAX) {
        return;
    }
    char *word = refusals->words[refusals->n];
    audience_word(channel, reach, word);
    for (size_t i = 0; i < refusals->n; i++) {
        if (strcmp(refusals->words[i], word) == 0) {
            return;
        }
    }
    refusals->n++;
}

/* Channels with the same hash only have more candidates. */
void search_scope_of(uint32_t reach, const char *channel, char ret_scope[SEARCH_ROW_SCOPE_SIZE])
{
    struct strbuf scope = strbuf_over(ret_scope, SEARCH_ROW_SCOPE_SIZE);
    if (reach == FINDABLE_BY_USERS) {
        strbuf_printf(&scope, OF_USERS);
    } else if (reach != FINDABLE_BY_ALL) {
        strbuf_printf(&scope, "§%08" PRIx32, crc32c(0, channel, strlen(channel)));
    }
    if (reach > FINDABLE_BY_MEMBERS) {
        char audience[SEARCH_AUDIENCE_SIZE];
        audience_word(channel, reach, audience);
        strbuf_printf(&scope, " %s", audience);
    }
}

void search_scopes_of(const struct related_channels *related,
                      const struct search_refusals *refusals, char ret_scopes[SEARCH_SCOPES_SIZE])
{
    struct strbuf scopes = strbuf_over(ret_scopes, SEARCH_SCOPES_SIZE);
    strbuf_printf(&scopes, "(" OF_USERS);
    for (size_t i = 0; i < related->n_tied; i++) {
        char scope[SEARCH_ROW_SCOPE_SIZE];
        search_scope_of(FINDABLE_BY_MEMBERS, related->names[i], scope);
        strbuf_printf(&scopes, " OR %s", scope);
    }
    for (size_t i = 0; i < refusals->n; i++) {
        strbuf_printf(&scopes, "%s%s", i == 0 ? ") NOT (" : " OR ", refusals->words[i]);
    }
    strbuf_printf(&scopes, ")");
}

bool search_scopes_include(const char *scopes, const char *scope)
{
    return scopes != NULL && scope[0] != '\0' &&
           (strcmp(scopes, SEARCH_ALL_SCOPES) == 0 || strstr(scopes, scope) != NULL);
}
