/* Checks that a folder is the place that the operator has meant, and finds the user who writes
 * there. Calls block. */
#ifndef CLIENTS_BACKUP_FOLDER_PLACE_H
#define CLIENTS_BACKUP_FOLDER_PLACE_H

#include <sys/types.h>

#include "base/error.h"

/* WEIR_EINVAL, with the accepted forms: it is written like a remote place, or a shell should have
 * expanded it. */
int folder_place_check_name(const char *location, struct error *err);

struct folder_mounts {
    const char *fstab, *mounted; /* tables in the format of fstab */
    const char *units;           /* a folder with mount units of systemd */
};
extern const struct folder_mounts folder_system_mounts;
/* WEIR_EIO: the folder, which need not exist, is at or below a mount point without its disk. */
int folder_place_check_mounted(const char *folder, const struct folder_mounts *mounts,
                               struct error *err);

/* Files that root made would lock the service out. So root uses a folder as another user. */
struct folder_user {
    uid_t uid; /* 0: the process stays as it is */
    gid_t gid;
};
/* The owner of the file `lock`. Without one: the owner of `node_data`, else that of the folder.
 * Only a user who may write there counts. Root gets the user's supplementary groups. */
struct folder_user folder_user_choose(const char *folder, const char *lock, const char *node_data);
/* Between these, this thread accesses files as the user. */
void folder_user_enter(const struct folder_user *user);
void folder_user_leave(const struct folder_user *user);

#endif
