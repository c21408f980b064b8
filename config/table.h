/* The table of configuration options: type, place in struct config, range, default and help. */
#ifndef CONFIG_TABLE_H
#define CONFIG_TABLE_H

#include <stddef.h>

#include "config/config.h"

enum option_type {
    OPTION_TEXT,      /* min..max: length in bytes */
    OPTION_PATH,      /* same; config/path.h */
    OPTION_SECRET,    /* same; quotes are part of it */
    OPTION_U32,       /* min..max: value; the option's name ends with its unit */
    OPTION_ADDRESS,   /* host:port; *:port and :port mean every address */
    OPTION_ROLES,     /* names of roles, separated by spaces or commas */
    OPTION_YES,       /* yes or no: 1 or 0 */
    OPTION_LEVEL,     /* error, warn, info, debug */
    OPTION_SIGNUP,    /* closed, invitation, provider, open */
    OPTION_AUTO,      /* auto, yes or no: enum config_auto */
    OPTION_HOME,      /* config/homes.h */
    OPTION_LADDER,    /* config/ladder.h */
    OPTION_ENCODE,    /* always, on_demand */
    OPTION_BUDGET,    /* no, auto or a number: config/budget.h */
    OPTION_ENCODER,   /* auto, or the name of an H.264 encoder in FFmpeg */
    OPTION_GPU,       /* auto, a number, or a render node; max: length in bytes */
    OPTION_PROCESSES, /* auto, none or a number: config/relay.h */
    OPTION_URL,       /* scheme, host and port */
    OPTION_NODE,      /* repeated */
    OPTION_TOPIC,     /* repeated */
};

struct option_spec {
    const char *name;
    enum option_type type;
    size_t at; /* offset in struct config */
    uint32_t min, max;
    const char *initial; /* default, as in a file; NULL: required; "" of a list: none */
    const char *help;
};

extern const struct option_spec option_table[];
extern const size_t option_table_len;

/* NULL: no such option. */
const struct option_spec *option_find(const char *name);

static inline bool option_is_list(const struct option_spec *spec)
{
    return spec->type == OPTION_NODE || spec->type == OPTION_TOPIC;
}

struct role_name {
    const char *name;
    uint32_t bit;
};
extern const struct role_name role_names[];
extern const size_t role_names_len;

/* Parses `value` for `spec` into `config`, and cuts `value` into words. The error text has only the
 * fault and the expected value; the caller adds file, line and option. */
int option_set(const struct option_spec *spec, char *value, struct config *config,
               struct error *err);
/* The accepted values, as text: "1 to 1024", "host:port", ... */
struct option_text {
    char text[160];
};
struct option_text option_expects(const struct option_spec *spec);

/* After the last line: adds all of Weir's own topics if there is no log.topic line, else only
 * `groups`. */
void config_set_topics(struct config *config);

#endif
