#include "nodes/bootstrap/folder.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text/strbuf.h"
#include "nodes/broker/cluster/created.h"

#define OPEN_FOLDERS_MAX 16
#define REPLICAS         "replicas" /* instead of `log` */

const char *folder_path(char path[FOLDER_PATH_SIZE], const char *dir, const char *name)
{
    if (!str_format(path, FOLDER_PATH_SIZE, "%s/%s", dir, name)) {
        path[0] = '\0'; /* never another file's path */
    }
    return path;
}

const char *folder_of_replica(char path[FOLDER_PATH_SIZE], const char *dir, const char *topic,
                              uint32_t number, uint32_t partition)
{
    char created[CREATED_FOLDER_MAX];
    char name[CREATED_FOLDER_MAX + 8];
    if (number == 0) {
        (void)snprintf(name, sizeof(name), "log/%s-%u", topic, partition);
    } else {
        (void)snprintf(name, sizeof(name), "log/%s",
                       created_folder(topic, number, partition, created));
    }
    return folder_path(path, dir, name);
}

bool folder_has(const char *dir, const char *name)
{
    char path[FOLDER_PATH_SIZE];
    struct stat st;
    return lstat(folder_path(path, dir, name), &st) == 0;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st;
    (void)type;
    (void)at;
    return remove(path);
}

int folder_remove(const char *path, struct error *err)
{
    if (nftw(path, remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS) != 0 && errno != ENOENT) {
        return error_errno(err, "remove %s", path);
    }
    return 0;
}

int folder_check(const char *data_dir, struct error *err)
{
    static const char *const replaced[] = {"log", "views", "votes"};
    struct stat top;
    if (stat(data_dir, &top) != 0) {
        return error_errno(err, "data folder %s", data_dir);
    }
    for (size_t i = 0; i < sizeof(replaced) / sizeof(replaced[0]); i++) {
        char path[FOLDER_PATH_SIZE];
        struct stat st;
        if (lstat(folder_path(path, data_dir, replaced[i]), &st) == 0 &&
            (S_ISLNK(st.st_mode) || st.st_dev != top.st_dev)) {
            return error_set(err, WEIR_ECONFIG,
                             "%.150s is a link or a mount point, and can't be replaced; move its "
                             "contents into the data folder",
                             path);
        }
    }
    return 0;
}

struct move {
    struct env *env;
    const char *from, *to;
    struct error *err;
};

static int remove_old(void *data, const char *name)
{
    const struct move *m = data;
    char path[FOLDER_PATH_SIZE];
    bool old = strcmp(name, "log") == 0 || strcmp(name, "views") == 0 ||
               strcmp(name, "cluster") == 0 || strcmp(name, "votes") == 0 ||
               strcmp(name, FOLDER_BACKUP_REPORTS) == 0 || strcmp(name, FOLDER_REPLACED) == 0 ||
               strncmp(name, "votes-", strlen("votes-")) == 0;
    return old ? folder_remove(folder_path(path, m->to, name), m->err) : 0;
}

static int move_entry(void *data, const char *name)
{
    const struct move *m = data;
    char from[FOLDER_PATH_SIZE];
    char to[FOLDER_PATH_SIZE];
    int rc = folder_remove(folder_path(to, m->to, name), m->err);
    rc = rc == 0 ? env_rename(m->env, folder_path(from, m->from, name), to, m->err) : rc;
    return rc == 0 ? env_dir_sync(m->env, m->to, m->err) : rc;
}

static int move_replicas(struct env *env, const char *committed, const char *data_dir,
                         struct error *err)
{
    char replicas[FOLDER_PATH_SIZE];
    char log[FOLDER_PATH_SIZE];
    struct move m = {env, folder_path(replicas, committed, REPLICAS),
                     folder_path(log, data_dir, "log"), err};
    int rc = env_dir_make(env, log, err);
    if (rc == 0) {
        rc = env_dir_list(env, replicas, move_entry, &m, err);
    }
    return rc == 0 ? folder_remove(replicas, err) : rc;
}

/* The new `log` moves first. As long as it has not, the other files of the data folder are old. */
int folder_replace(struct env *env, const char *data_dir, struct error *err)
{
    char committed[FOLDER_PATH_SIZE];
    struct move m = {env, folder_path(committed, data_dir, FOLDER_COMMITTED), data_dir, err};
    int rc = 0;
    if (!folder_has(data_dir, FOLDER_COMMITTED)) {
        return 0;
    }
    if (folder_has(committed, "log")) {
        rc = env_dir_list(env, data_dir, remove_old, &m, err);
        rc = rc == 0 ? env_dir_sync(env, data_dir, err) : rc;
        rc = rc == 0 ? move_entry(&m, "log") : rc;
        rc = rc == 0 ? env_dir_sync(env, committed, err) : rc;
    } else if (folder_has(committed, REPLICAS)) {
        rc = move_replicas(env, committed, data_dir, err);
    }
    rc = rc == 0 ? env_dir_list(env, committed, move_entry, &m, err) : rc;
    rc = rc == 0 ? folder_remove(committed, err) : rc;
    return rc == 0 ? env_dir_sync(env, data_dir, err) : rc;
}

static int commit(struct env *env, const char *data_dir, const char *log_name, struct error *err)
{
    char staged[FOLDER_PATH_SIZE];
    char path[FOLDER_PATH_SIZE];
    folder_path(staged, data_dir, FOLDER_STAGED);
    int rc = env_dir_sync(env, folder_path(path, staged, log_name), err);
    rc = rc == 0 ? env_dir_sync(env, staged, err) : rc;
    if (rc == 0) {
        rc = env_rename(env, staged, folder_path(path, data_dir, FOLDER_COMMITTED), err);
    }
    return rc == 0 ? env_dir_sync(env, data_dir, err) : rc;
}

int folder_commit(struct env *env, const char *data_dir, struct error *err)
{
    return commit(env, data_dir, "log", err);
}

int folder_commit_replicas(struct env *env, const char *data_dir, struct error *err)
{
    char from[FOLDER_PATH_SIZE];
    char to[FOLDER_PATH_SIZE];
    int rc = env_rename(env, folder_path(from, data_dir, FOLDER_STAGED "/log"),
                        folder_path(to, data_dir, FOLDER_STAGED "/" REPLICAS), err);
    return rc == 0 ? commit(env, data_dir, REPLICAS, err) : rc;
}
