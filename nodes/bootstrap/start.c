#include "nodes/bootstrap/start.h"

#include <stdlib.h>

#include "log/dump.h"
#include "nodes/bootstrap/folder.h"
#include "nodes/broker/cluster/file.h"

int founding_mark_replaced(struct env *env, const char *data_dir, struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    struct env_file *file = NULL;
    int rc = env_file_open(env, folder_path(path, data_dir, FOLDER_REPLACED),
                           ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, err);
    env_file_close(file);
    return rc == 0 ? env_dir_sync(env, data_dir, err) : rc;
}

bool founding_is_replaced(const char *data_dir)
{
    return folder_has(data_dir, FOLDER_REPLACED);
}

int founding_check_start(const char *data_dir, struct error *err)
{
    if (folder_has(data_dir, FOLDER_COMMITTED)) {
        return 0;
    }
    if (founding_is_replaced(data_dir)) {
        return error_set(err, WEIR_ECONFIG, FOUNDING_REPLACED_TEXT);
    }
    if (folder_has(data_dir, FOLDER_STAGED) && !folder_has(data_dir, "log")) {
        return error_set(
            err, WEIR_ECONFIG,
            "data folder %.100s: weir restore or weir cluster recover was interrupted; "
            "run it again, or empty the folder",
            data_dir);
    }
    return 0;
}

/* --- A node that has never received anything --- */

struct search {
    struct env *env;
    char log[FOLDER_PATH_SIZE];
    bool found;
};

static void on_entry(void *data, const struct dump_entry *entry)
{
    struct search *s = data;
    s->found = s->found || entry->frame.index.v > 1;
}

static void on_damage(void *data, const char *file, uint64_t at, uint64_t next, const char *what)
{
    struct search *s = data;
    (void)file;
    (void)at;
    (void)next;
    (void)what;
    s->found = true;
}

static int search_replica(void *data, const char *name)
{
    struct search *s = data;
    char path[FOLDER_PATH_SIZE];
    const struct dump_events events = {.data = s, .entry = on_entry, .damage = on_damage};
    int rc = log_dump(s->env, folder_path(path, s->log, name), 0, &events, NULL);
    return s->found || (rc != 0 && rc != WEIR_ENOTFOUND);
}

static bool has_only_an_id(struct env *env, const struct config *config)
{
    char path[FOLDER_PATH_SIZE];
    struct search s = {.env = env};
    uint64_t id = 0;
    struct cluster *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return false;
    }
    folder_path(path, config->data_dir, "cluster");
    bool learned = cluster_bootstrap(c, config, NULL) == 0 &&
                   cluster_file_load(env, path, c, &id, NULL) == 0 && id != 0 && c->id == 0;
    cluster_close(c);
    free(c);
    folder_path(s.log, config->data_dir, "log");
    return learned && env_dir_list(env, s.log, search_replica, &s, NULL) == 0;
}

/* A new disk that was tried before a recovery has learned the id of the former cluster, and may
 * have folded a survivor's records. Without both, the node joins like an empty one. */
static int forget_cluster(struct env *env, const char *data_dir, struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    int rc = folder_remove(folder_path(path, data_dir, "views"), err);
    rc = rc == 0 ? env_dir_sync(env, data_dir, err) : rc;
    return rc == 0 ? folder_remove(folder_path(path, data_dir, "cluster"), err) : rc;
}

int founding_settle(struct env *env, const struct config *config, struct error *err)
{
    char path[FOLDER_PATH_SIZE];
    int rc = founding_check_start(config->data_dir, err);
    rc = rc == 0 ? folder_replace(env, config->data_dir, err) : rc;
    rc = rc == 0 ? folder_remove(folder_path(path, config->data_dir, FOLDER_STAGED), err) : rc;
    if (rc == 0 && has_only_an_id(env, config)) {
        rc = forget_cluster(env, config->data_dir, err);
    }
    return rc;
}
