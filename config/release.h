/* This release, and the earlier ones to which an upgrade can be rolled back. Until the upgrade is
 * finalized, no level rises above those of the release that the cluster has finalized last
 * (docs/internals/upgrades.md). */
#ifndef CONFIG_RELEASE_H
#define CONFIG_RELEASE_H

#include "config/config.h"

/* Oldest first. */
enum release_id { RELEASE_0_4, RELEASE_0_5, RELEASE_0_6 };

#define RELEASE_OLDEST RELEASE_0_4 /* lower levels rise to its levels without a finalization */
#define RELEASE_THIS   RELEASE_0_6

#define PREVIOUS_RELEASE "0.5"
#define THIS_LOG_LEVEL   4U
#define THIS_FOLD_RULES  16U

struct release {
    const char *version;
    uint32_t log_level;      /* the highest MetaLevel that it knows */
    uint32_t fold_rules;     /* its highest level of views/rules.h */
    const char *option_mark; /* hides its new options from earlier releases */
};

extern const struct release releases[RELEASE_THIS + 1];

/* The oldest release that can run data of this level. A level of a later release gives this one. */
enum release_id release_of_log_level(uint32_t level);
enum release_id release_of_fold_rules(uint32_t level);

/* Ends the refusal of a feature that needs a higher level. */
#define FINALIZE_HINT "once the upgrade is finalized with `weir cluster finalize`"

/* A node that prevents the finalization. */
struct upgrade_blocker {
    char name[CONFIG_NAME_MAX]; /* "": there is none */
    bool is_down;               /* else it runs an older release */
};

#endif
