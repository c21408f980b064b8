/* A cluster that `weir restore` has made. It has the keys of its original, which may still run. So
 * it writes to no outside service until the operator confirms that the original is gone.
 *
 *   HELD --weir restore --finish--> CONFIRMED --the payments are fetched--> FINISHED */
#ifndef VIEWS_ACCOUNTS_RESTORED_H
#define VIEWS_ACCOUNTS_RESTORED_H

#include "proto/accounts.pb-c.h"
#include "views/views.h"

#define RESTORE_STATE_KEY "*"
#define RESTORE_RULES     VIEW_RULES_9

/* Stored: never renumber. */
enum restore_stage {
    RESTORE_NONE,
    RESTORE_HELD,
    RESTORE_CONFIRMED,
    RESTORE_FINISHED,
    RESTORE_STAGES
};
const char *restore_stage_name(enum restore_stage stage);

/* The stage is RESTORE_NONE in a cluster that was never restored. WEIR_EUNAVAILABLE: this node has
 * not caught up with the log, so it can't know. */
int accounts_restore_state(struct views *views, Weir__RestoreState *ret_state);
/* True while nothing may be written to an outside service; also while that is unknown. */
bool accounts_restore_holds(struct views *views);

#endif
