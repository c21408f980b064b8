#include "config/languages.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#include "base/text/strbuf.h"

#define SEPARATORS " \t\r\n,;"
#define LETTERS    "abcdefghijklmnopqrstuvwxyz"

/* Returns the end of the subtag behind `at` if it has n of those characters; else `at`. */
static char *subtag(char *at, const char *characters, size_t n, size_t n_capitals)
{
    if ((*at != '-' && *at != '_') || strspn(at + 1, characters) != n) {
        return at;
    }
    *at++ = '-';
    for (size_t i = 0; i < n_capitals; i++) {
        at[i] = (char)toupper((unsigned char)at[i]);
    }
    return at + n;
}

static bool read_tag(const char *word, size_t len, char tag[CONFIG_LANGUAGE_SIZE])
{
    if (len >= CONFIG_LANGUAGE_SIZE) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        tag[i] = (char)tolower((unsigned char)word[i]);
    }
    tag[len] = '\0';
    size_t n = strspn(tag, LETTERS);
    char *region = subtag(tag + n, LETTERS, 4, 1);
    return (n == 2 || n == 3) &&
           (*subtag(region, LETTERS, 2, 2) == '\0' || *subtag(region, "0123456789", 3, 0) == '\0');
}

int config_languages_parse(const char *text, struct config_languages *ret_languages,
                           struct error *err)
{
    struct config_languages all = {0};
    struct strbuf joined = strbuf_over(all.text, sizeof(all.text));
    for (unsigned i = 0; *(text += strspn(text, SEPARATORS)) != '\0'; i++) {
        size_t len = strcspn(text, SEPARATORS);
        if (i == CONFIG_LANGUAGES_MAX) {
            return error_set(err, WEIR_EINVAL, "more than %d codes", CONFIG_LANGUAGES_MAX);
        }
        if (!read_tag(text, len, all.tags[i])) {
            return error_set(err, WEIR_EINVAL, "track %u: expected a code such as en or pt-BR",
                             i + 1);
        }
        strbuf_printf(&joined, "%s%s", i > 0 ? " " : "", all.tags[i]);
        text += len;
    }
    if (!strbuf_fits(&joined)) {
        return error_set(err, WEIR_EINVAL, "the codes are too long");
    }
    *ret_languages = all;
    return 0;
}
