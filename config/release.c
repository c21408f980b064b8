#include "config/release.h"

const struct release releases[RELEASE_THIS + 1] = {
    [RELEASE_0_4] = {"0.4", 2, 14, NULL},
    [RELEASE_0_5] = {"0.5", 3, 15, "#since 0.5:"},
    [RELEASE_0_6] = {"0.6", THIS_LOG_LEVEL, THIS_FOLD_RULES, "#since 0.6:"},
};

enum release_id release_of_log_level(uint32_t level)
{
    enum release_id id = RELEASE_OLDEST;
    while (id < RELEASE_THIS && releases[id].log_level < level) {
        id++;
    }
    return id;
}

enum release_id release_of_fold_rules(uint32_t level)
{
    enum release_id id = RELEASE_OLDEST;
    while (id < RELEASE_THIS && releases[id].fold_rules < level) {
        id++;
    }
    return id;
}
