/* Keeps root from leaving files that a service can't change. Calls block. */
#ifndef BASE_SYSTEM_OWNER_H
#define BASE_SYSTEM_OWNER_H

#include <sys/types.h>

#include "base/error.h"

#define OWNER_OF_SERVICES "weir" /* the user whom the package creates */

/* Root becomes the owner of `folder`, for good; other users stay. A missing folder counts as one of
 * OWNER_OF_SERVICES if it would be created in a folder of that user, and otherwise as root's. Call
 * it before other threads start. */
int owner_become(const char *folder, struct error *err);
/* The same for a data folder. A node that root has founded stays with root, in any folder. */
int owner_become_node(const char *data_dir, struct error *err);
/* Root becomes this user, and keeps only the right to use ports below 1024, as the services do.
 * `gid` is for a user without an entry in /etc/passwd. */
int owner_become_user(uid_t uid, gid_t gid, struct error *err);

#endif
