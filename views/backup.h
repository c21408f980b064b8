/* What the cluster knows of its backups. Each `weir backup run` reports its progress, which becomes
 * a record in the topic `private`. Loop thread of the views. */
#ifndef VIEWS_BACKUP_H
#define VIEWS_BACKUP_H

#include "views/accounts/private.h"

#define BACKUP_HOLD_MS (24 * 3600 * 1000ll)

/* The first offset that a backup still needs; INT64_MAX: none does. A backup holds records for
 * BACKUP_HOLD_MS after its last complete pass, or after its start. 0 if the store fails. Ask only
 * when the views are ready. */
int64_t backup_held_from(struct views *views, const char *topic, uint32_t partition,
                         int64_t now_ms);

/* The time of the newest complete pass of any backup; 0: there is none. */
int backup_newest_ms(struct views *views, int64_t *ret_ms);

#endif
