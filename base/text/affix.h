/* Prefixes and suffixes of strings. Pure. */
#ifndef BASE_TEXT_AFFIX_H
#define BASE_TEXT_AFFIX_H

#include <stdbool.h>
#include <string.h>
#include <strings.h>

static inline bool str_starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline bool str_starts_with_nocase(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

static inline bool str_ends_with(const char *text, const char *suffix)
{
    size_t len = strlen(text), suffix_len = strlen(suffix);
    return len >= suffix_len && strcmp(text + len - suffix_len, suffix) == 0;
}

#endif
