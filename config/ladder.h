/* A list of qualities as people write it: "1080p60, 720P30 480p audio", "all" or "none". Pure. */
#ifndef CONFIG_LADDER_H
#define CONFIG_LADDER_H

#include <stdbool.h>

#include "base/error.h"

#define CONFIG_LADDER_MAX   128
#define CONFIG_LADDER_RUNGS 8
#define CONFIG_LADDER_ALL   "1080p60 720p60 720p 480p 360p 160p audio"
#define CONFIG_LADDER_NONE  "none"

/* The names of its renditions (media/package/rendition.h), separated by one space: "1080p60 720p 480p
 * audio". "none" and "" stay as they are. `ret_names` may be `text`. WEIR_ECONFIG names the word. */
int config_ladder_parse(const char *text, char ret_names[CONFIG_LADDER_MAX], struct error *err);
/* Removes the names that `allowed` lacks; both lists are results of config_ladder_parse. A list that
 * loses all its names becomes "none". False: a name was removed. */
bool config_ladder_limit(char names[CONFIG_LADDER_MAX], const char *allowed);

/* When the qualities are encoded. */
enum config_encode {
    CONFIG_ENCODE_ALWAYS,
    CONFIG_ENCODE_ON_DEMAND, /* each one only while it has viewers */
};
/* Takes "always" or "on_demand" in any case, also with a dash or a space. False: it is neither. */
bool config_encode_parse(const char *text, enum config_encode *ret_encode);
const char *config_encode_name(enum config_encode encode);

#endif
