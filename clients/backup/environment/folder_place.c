#include "clients/backup/environment/folder_place.h"

#include <ctype.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <grp.h>
#include <limits.h>
#include <mntent.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/strbuf.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

const struct folder_mounts folder_system_mounts = {
    .fstab = "/etc/fstab", .mounted = "/proc/self/mounts", .units = "/etc/systemd/system"};

static bool exists(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0;
}

/* --- Names --- */

static bool matches(const char *text, const char *const *patterns, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (fnmatch(patterns[i], text, FNM_CASEFOLD | FNM_NOESCAPE) == 0) {
            return true;
        }
    }
    return false;
}

/* `first` is the location up to the slash behind its first name, with that slash. */
static bool looks_remote(const char *first)
{
    /* The output of date(1) has colons, too. */
    static const char *const local[] = {"./", "../", "/", "/[!/]*",
                                        "*20[0-9][0-9]*[T_ -][0-2][0-9]:[0-5][0-9]*"};
    static const char *const remote[] = {"*[:@\\]*", "[~$%\"'<= \t]*", "*TARGET=*"};
    static const char *const hosts[] = {"//?*",         "[!.]*.*/",  "[!.]*.*.[a-z]*",
                                        "[0-9]*.*.*.*", "https/",    "http/",
                                        "s3/",          "localhost/"};
    if (matches(first, local, COUNT(local))) {
        return false;
    }
    return matches(first, remote, COUNT(remote)) ||
           (matches(first, hosts, COUNT(hosts)) && !exists(first));
}

int folder_place_check_name(const char *location, struct error *err)
{
    char first[PATH_MAX];
    size_t len = strspn(location, "/");
    len += strcspn(location + len, "/");
    len += location[len] == '/';
    if (str_copy_n(first, sizeof(first), location, len) && !looks_remote(first)) {
        return 0;
    }
    return error_set(err, WEIR_EINVAL,
                     "'%.80s' is no target: expected https://SERVER/BUCKET/FOLDER, "
                     "s3://BUCKET/FOLDER, /FOLDER or ./FOLDER; mount another machine's disk first",
                     location);
}

/* --- Mount points --- */

/* Resolves the links in the longest start of the path that exists. Returns the rest; NULL: the path
 * is too long. Entering a folder triggers an automounter. */
static const char *resolve_existing(const char *path, char ret_start[PATH_MAX])
{
    char start[PATH_MAX];
    for (size_t len = strlen(path); len > 0; len--) {
        if (path[len] != '/' && path[len] != '\0') {
            continue;
        }
        if (!str_format(start, sizeof(start), "%.*s/.", (int)len, path)) {
            return NULL;
        }
        if (exists(start) && realpath(start, ret_start) != NULL) {
            return path + len;
        }
    }
    const char *origin = path[0] == '/' ? "/" : ".";
    return realpath(origin, ret_start) != NULL ? path : NULL;
}

/* An absolute path without links and without a last slash. The root folder is "". */
static bool resolve(const char *path, char ret_path[PATH_MAX])
{
    char start[PATH_MAX];
    const char *rest = resolve_existing(path, start);
    if (rest == NULL) {
        return false;
    }
    struct strbuf out = strbuf_over(ret_path, PATH_MAX);
    strbuf_put(&out, strcmp(start, "/") == 0 ? "" : start);
    for (rest += strspn(rest, "/"); *rest != '\0'; rest += strspn(rest, "/")) {
        size_t len = strcspn(rest, "/");
        strbuf_printf(&out, "/%.*s", (int)len, rest);
        rest += len;
    }
    return strbuf_fits(&out);
}

static bool is_mounted(const struct folder_mounts *mounts, const char *point)
{
    char line[2 * PATH_MAX];
    struct mntent entry;
    bool found = false;
    FILE *file = setmntent(mounts->mounted, "re");
    if (file == NULL) {
        return true; /* nothing shows the contrary */
    }
    while (!found && getmntent_r(file, &entry, line, sizeof(line)) != NULL) {
        found = strcmp(entry.mnt_dir, point) == 0;
    }
    (void)endmntent(file);
    return found;
}

/* Another disk may hang, so entries that are mounted are not touched. */
static bool is_in_fstab(const struct folder_mounts *mounts, const char *point)
{
    char line[2 * PATH_MAX];
    char resolved[PATH_MAX];
    struct mntent entry;
    bool found = false;
    FILE *file = setmntent(mounts->fstab, "re");
    if (file == NULL) {
        return false;
    }
    while (!found && getmntent_r(file, &entry, line, sizeof(line)) != NULL) {
        found = entry.mnt_dir[0] == '/' && !is_mounted(mounts, entry.mnt_dir) &&
                resolve(entry.mnt_dir, resolved) && strcmp(resolved, point) == 0;
    }
    (void)endmntent(file);
    return found;
}

/* A unit is named after its mount point, as by `systemd-escape --path`. */
static bool has_unit(const char *units, const char *point)
{
    char text[PATH_MAX];
    struct strbuf path = strbuf_over(text, sizeof(text));
    strbuf_printf(&path, "%s/", units);
    for (const char *at = point + 1; *at != '\0'; at++) {
        if (*at == '/') {
            strbuf_put(&path, "-");
        } else if (isalnum((unsigned char)*at) || strchr(":_.", *at) != NULL) {
            strbuf_put_n(&path, at, 1);
        } else {
            strbuf_printf(&path, "\\x%02x", (unsigned char)*at);
        }
    }
    strbuf_put(&path, ".mount");
    struct stat st;
    return strbuf_fits(&path) && stat(text, &st) == 0 && S_ISREG(st.st_mode); /* else masked */
}

int folder_place_check_mounted(const char *folder, const struct folder_mounts *mounts,
                               struct error *err)
{
    char point[PATH_MAX];
    if (!resolve(folder, point)) {
        return 0;
    }
    for (; point[0] != '\0'; *strrchr(point, '/') = '\0') {
        if (!is_mounted(mounts, point) &&
            (is_in_fstab(mounts, point) || has_unit(mounts->units, point))) {
            return error_set(err, WEIR_EIO,
                             "%.120s is not mounted, so the backup would go to this machine's "
                             "disk; mount it",
                             point);
        }
    }
    return 0;
}

/* --- Users --- */

void folder_user_enter(const struct folder_user *user)
{
    if (user->uid != 0) {
        (void)setfsgid(user->gid);
        (void)setfsuid(user->uid);
    }
}

void folder_user_leave(const struct folder_user *user)
{
    if (user->uid != 0) {
        (void)setfsuid(geteuid());
        (void)setfsgid(getegid());
    }
}

/* The owner of `path`, if that user may write in the folder. */
static struct folder_user writing_owner(const char *path, const char *folder)
{
    struct stat st;
    if (stat(path, &st) != 0 || st.st_uid == 0) {
        return (struct folder_user){0};
    }
    struct folder_user user = {st.st_uid, st.st_gid};
    const struct passwd *entry = getpwuid(st.st_uid); /* a container's user may have none */
    if (entry != NULL) {
        user.gid = entry->pw_gid;
        (void)initgroups(entry->pw_name, entry->pw_gid);
    }
    folder_user_enter(&user);
    bool may_write = faccessat(AT_FDCWD, folder, W_OK | X_OK, AT_EACCESS) == 0;
    folder_user_leave(&user);
    return may_write ? user : (struct folder_user){0};
}

struct folder_user folder_user_choose(const char *folder, const char *lock, const char *node_data)
{
    char existing[PATH_MAX];
    if (geteuid() != 0 || resolve_existing(folder, existing) == NULL) {
        return (struct folder_user){0};
    }
    if (exists(lock)) {
        return writing_owner(lock, existing);
    }
    const struct folder_user of_node = writing_owner(node_data, existing);
    return of_node.uid != 0 ? of_node : writing_owner(existing, existing);
}
