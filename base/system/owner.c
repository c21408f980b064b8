#include "base/system/owner.h"

#include <errno.h>
#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/text/strbuf.h"

/* In a container, root may lack that capability itself. */
static bool keep_only_low_ports(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};
    if (syscall(SYS_capget, &header, sets) != 0) {
        return false;
    }
    unsigned kept = sets[0].permitted & CAP_TO_MASK(CAP_NET_BIND_SERVICE);
    memset(sets, 0, sizeof(sets));
    sets[0].permitted = sets[0].effective = sets[0].inheritable = kept;
    if (syscall(SYS_capset, &header, sets) != 0) {
        return false;
    }
    /* For serving processes. */
    (void)prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0, 0);
    return true;
}

int owner_become_user(uid_t uid, gid_t gid, struct error *err)
{
    if (geteuid() != 0 || uid == 0) {
        return 0;
    }
    const struct passwd *user = getpwuid(uid);
    gid_t group = user != NULL ? user->pw_gid : gid;
    int rc = user != NULL ? initgroups(user->pw_name, group) : setgroups(0, NULL);
    (void)prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0);
    if (rc != 0 || setgid(group) != 0 || setuid(uid) != 0 || !keep_only_low_ports()) {
        return error_errno(err, "can't change to the user %u", uid);
    }
    return 0;
}

static bool stat_nearest(const char *folder, struct stat *ret_found)
{
    char copy[PATH_MAX];
    if (!str_copy(copy, sizeof(copy), folder)) {
        return false;
    }
    for (char *path = copy; stat(path, ret_found) != 0; path = dirname(path)) {
        if (errno != ENOENT || strcmp(path, ".") == 0) {
            return false;
        }
    }
    return true;
}

int owner_become(const char *folder, struct error *err)
{
    struct stat found;
    if (geteuid() != 0) {
        return 0;
    }
    if (stat(folder, &found) == 0) {
        return owner_become_user(found.st_uid, found.st_gid, err);
    }
    const struct passwd *user = getpwnam(OWNER_OF_SERVICES);
    if (user == NULL || !stat_nearest(folder, &found) || found.st_uid != user->pw_uid) {
        return 0;
    }
    return owner_become_user(found.st_uid, found.st_gid, err);
}

int owner_become_node(const char *data_dir, struct error *err)
{
    char path[PATH_MAX];
    struct stat identity;
    bool is_of_root = str_format(path, sizeof(path), "%s/node", data_dir) &&
                      lstat(path, &identity) == 0 && identity.st_uid == 0;
    return is_of_root ? 0 : owner_become(data_dir, err);
}
