/* The languages of a channel's audio tracks, in the order of the tracks. Pure. */
#ifndef CONFIG_LANGUAGES_H
#define CONFIG_LANGUAGES_H

#include "base/error.h"

#define CONFIG_LANGUAGES_MAX       8
#define CONFIG_LANGUAGE_SIZE       12
#define CONFIG_LANGUAGES_TEXT_SIZE (CONFIG_LANGUAGES_MAX * CONFIG_LANGUAGE_SIZE)

struct config_languages {
    char tags[CONFIG_LANGUAGES_MAX][CONFIG_LANGUAGE_SIZE]; /* as in RFC 5646; "": unknown */
    char text[CONFIG_LANGUAGES_TEXT_SIZE];                 /* all, separated by spaces */
};

/* Reads a list such as "EN, pt_br". A code may have a script and a region. WEIR_EINVAL leaves the
 * result unchanged. */
int config_languages_parse(const char *text, struct config_languages *ret_languages,
                           struct error *err);

#endif
