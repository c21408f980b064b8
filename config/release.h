/* The release to which an upgrade can be rolled back. Until the upgrade is finalized, no level
 * rises above that release's (docs/internals/upgrades.md). */
#ifndef CONFIG_RELEASE_H
#define CONFIG_RELEASE_H

#include "config/config.h"

#define PREVIOUS_RELEASE    "0.4"
#define PREVIOUS_LOG_LEVEL  2U  /* MetaLevel */
#define PREVIOUS_FOLD_RULES 14U /* views/rules.h */

/* Ends the refusal of a feature that needs a higher level. */
#define FINALIZE_HINT "once the upgrade is finalized with `weir cluster finalize`"

/* A node that prevents the finalization. */
struct upgrade_blocker {
    char name[CONFIG_NAME_MAX]; /* "": there is none */
    bool is_down;               /* else it runs an older release */
};

#endif
