#include "config/ladder.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"

#define SEPARATORS " \t\r\n,;"
#define WORD_MAX   16
#define LINES_MIN  16
#define LINES_MAX  2160

static bool is(const char *word, size_t n, const char *what)
{
    return n == strlen(what) && strncasecmp(word, what, n) == 0;
}

/* The name, between two spaces. */
static bool name_of(const char *word, size_t n, char ret_name[WORD_MAX])
{
    size_t digits = strspn(word, "0123456789"), left = n - digits;
    unsigned long lines = digits > 0 ? strtoul(word, NULL, 10) : 0;
    bool fast = is(word + digits, left, "p60");
    if (is(word, n, "audio") || is(word, n, "audio_only") || is(word, n, "audio-only")) {
        (void)snprintf(ret_name, WORD_MAX, " audio ");
        return true;
    }
    (void)snprintf(ret_name, WORD_MAX, " %up%s ", (unsigned)lines, fast ? "60" : "");
    return lines >= LINES_MIN && lines <= LINES_MAX &&
           (fast || left == 0 || is(word + digits, left, "p") || is(word + digits, left, "p30"));
}

int config_ladder_parse(const char *text, char ret_names[CONFIG_LADDER_MAX], struct error *err)
{
    char names[CONFIG_LADDER_MAX] = " ", name[WORD_MAX] = "";
    unsigned n_rungs = 0;
    for (size_t n = 0; *(text += strspn(text, SEPARATORS)) != '\0'; text += n) {
        n = strcspn(text, SEPARATORS);
        bool alone = n_rungs == 0 && text[n + strspn(text + n, SEPARATORS)] == '\0';
        if (is(text, n, "all") || is(text, n, CONFIG_LADDER_NONE)) {
            if (!alone) {
                return error_set(err, WEIR_ECONFIG, "'%.*s' can't be part of a list", (int)n, text);
            }
            (void)snprintf(ret_names, CONFIG_LADDER_MAX, "%s",
                           is(text, n, "all") ? CONFIG_LADDER_ALL : CONFIG_LADDER_NONE);
            return 0;
        }
        if (is(text, n, "only") && strcmp(name, " audio ") == 0) {
            continue;
        }
        if (!name_of(text, n, name)) {
            return error_set(err, WEIR_ECONFIG,
                             "'%.*s' is not a quality; expected all, none, or a list such as "
                             "720p60,480p30,audio, up to %dp",
                             (int)(n < 40 ? n : 40), text, LINES_MAX);
        }
        if (strstr(names, name) != NULL) {
            continue;
        }
        if (++n_rungs > CONFIG_LADDER_RUNGS) {
            return error_set(err, WEIR_ECONFIG, "more than %d qualities", CONFIG_LADDER_RUNGS);
        }
        memcpy(names + strlen(names), name + 1, strlen(name));
    }
    names[strlen(names) - 1] = '\0';
    memcpy(ret_names, names + 1, strlen(names + 1) + 1);
    return 0;
}

static bool has(const char *names, const char *word, size_t len)
{
    for (size_t n = 0; *(names += strspn(names, " ")) != '\0'; names += n) {
        n = strcspn(names, " ");
        if (n == len && memcmp(names, word, n) == 0) {
            return true;
        }
    }
    return false;
}

bool config_ladder_limit(char names[CONFIG_LADDER_MAX], const char *allowed)
{
    char kept[CONFIG_LADDER_MAX + 1];
    struct strbuf b = strbuf_over(kept, sizeof(kept));
    const char *at = names;
    bool all = true;
    for (size_t n = 0; *(at += strspn(at, " ")) != '\0'; at += n) {
        n = strcspn(at, " ");
        if (has(allowed, at, n) || is(at, n, CONFIG_LADDER_NONE)) {
            strbuf_printf(&b, " %.*s", (int)n, at);
        } else {
            all = false;
        }
    }
    if (!all) {
        (void)snprintf(names, CONFIG_LADDER_MAX, "%s",
                       kept[0] != '\0' ? kept + 1 : CONFIG_LADDER_NONE);
    }
    return all;
}

bool config_encode_parse(const char *text, enum config_encode *ret_encode)
{
    size_t n = strlen(text);
    if (is(text, n, "always")) {
        *ret_encode = CONFIG_ENCODE_ALWAYS;
        return true;
    }
    if (is(text, n, "on_demand") || is(text, n, "on-demand") || is(text, n, "on demand")) {
        *ret_encode = CONFIG_ENCODE_ON_DEMAND;
        return true;
    }
    return false;
}

const char *config_encode_name(enum config_encode encode)
{
    return encode == CONFIG_ENCODE_ON_DEMAND ? "on_demand" : "always";
}
