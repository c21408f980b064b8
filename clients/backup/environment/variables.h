/* backup.env: the target, the options and the environment of a backup, as NAME=VALUE lines.
 *
 * It takes what systemd's EnvironmentFile takes, and also `export`, comments behind a value, and
 * the encodings and quotes of config/text.h. Nothing is expanded. Messages name a line by its
 * number and never quote it, because it may hold a secret. Any thread; no state. */
#ifndef CLIENTS_BACKUP_VARIABLES_H
#define CLIENTS_BACKUP_VARIABLES_H

#include <stdbool.h>

#include "base/error.h"

#define VARIABLES_FILE      "backup.env"
#define VARIABLES_MAX       128
#define VARIABLES_WORDS_MAX 32

struct variable {
    const char *name; /* a known one is in capitals */
    char *value;
    unsigned line;
    bool is_known; /* to Weir or one of its libraries */
};

struct variables {
    struct variable at[VARIABLES_MAX];
    unsigned n;
};

/* The variables point into `text`, which is changed. WEIR_ECONFIG. */
int variables_parse(const char *path, char *text, struct variables *ret_variables,
                    struct error *err);
/* The last one of that name. NULL: there is none. */
const struct variable *variables_find(const struct variables *variables, const char *name);
/* Gives NULL if the file has no target, and no sign that one was meant. WEIR_ECONFIG. */
int variables_target(const char *path, const struct variables *variables, const char **ret_target,
                     struct error *err);
/* Splits OPTIONS in place, at blanks outside of quotes. Returns the number of words, or -1 if a
 * quote is open or there are too many. */
int variables_split(char *options, char *ret_words[VARIABLES_WORDS_MAX]);

#endif
