/* The options stage.*. Pure; any thread. */
#ifndef CONFIG_STAGE_H
#define CONFIG_STAGE_H

#include "config/config.h"

#define CONFIG_STAGES_MAX 256 /* stage.per_node */
#define TURN_URLS_MAX     4

struct turn_urls {
    char at[TURN_URLS_MAX][CONFIG_URL_MAX];
    unsigned n;
};
/* Takes URLs of RFC 7065 between blanks or commas. WEIR_ECONFIG. */
int turn_urls_parse(const char *given, struct turn_urls *ret_urls, struct error *err);

/* WEIR_ECONFIG: the text begins with the option's name. */
int config_stage_check(const struct config *config, struct error *err);

#endif
