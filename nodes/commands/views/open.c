/* Opens a node's views beside the node. A running node has up to a minute of changes only in
 * memory, so it is asked to flush them first. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/descriptors.h"
#include "clients/cli/admin.h"
#include "clients/cli/config_file.h"
#include "clients/cli/web.h"
#include "nodes/commands/cluster/locate.h"
#include "nodes/commands/views/views.h"
#include "views/schema/walk.h"

#define TIMEOUT_MS 10000
#define PAUSE_MS   200

/* A running node holds RocksDB's lock. */
static bool is_running(const char *data_dir)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/views/LOCK", data_dir);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    struct flock lock = {.l_type = F_RDLCK};
    bool is_locked = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    (void)close(fd);
    return is_locked;
}

/* The node's response, with the offsets that will reach the disk. NULL: there is none. */
static json_t *request_flush(const struct config *config)
{
    const struct web_ask ask = {.method = "POST", .path = "/internal/views/flush"};
    struct cli_cluster cluster = {.timeout_ms = TIMEOUT_MS};
    json_t *response = NULL;
    cluster_locate(&cluster, config);
    const struct config_address *address = config_internal(config, config_self(config));
    if (web_ask_quietly(&cluster, address, &ask, &response) != 200) {
        json_decref(response);
        return NULL;
    }
    return response;
}

static bool has_offsets(struct view_store *store, const json_t *response)
{
    const json_t *views = json_object_get(response, "views");
    for (size_t i = 0; i < json_array_size(views); i++) {
        const json_t *view = json_array_get(views, i);
        int64_t offset = 0;
        for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
            if (strcmp(view_topic_names[topic], admin_text(view, "topic")) == 0) {
                (void)stored_offset(store, topic, (uint32_t)admin_number(view, "partition"),
                                    &offset, NULL);
            }
        }
        if (offset < admin_number(view, "offset")) {
            return false;
        }
    }
    return true;
}

/* Also retries failures, because the node may delete a file while this process opens the others. */
static int open_beside_node(const char *dir, const struct config *config,
                            struct view_store **ret_store, struct error *err)
{
    json_t *flush = config != NULL ? request_flush(config) : NULL;
    int rc = view_store_open_read_only(dir, ret_store, err);
    for (unsigned ms = 0; ms < TIMEOUT_MS && (rc != 0 || !has_offsets(*ret_store, flush));
         ms += PAUSE_MS) {
        if (rc == 0) {
            view_store_close(*ret_store);
        }
        (void)poll(NULL, 0, PAUSE_MS);
        rc = view_store_open_read_only(dir, ret_store, err);
    }
    if (rc == 0 && (flush == NULL || !has_offsets(*ret_store, flush))) {
        (void)cli_fail(CLI_OK,
                       "the node is running, and its changes of the last minute may be missing");
    }
    json_decref(flush);
    return rc;
}

/* `config` may be NULL. */
static enum cli_exit open_folder(const char *data_dir, const struct config *config,
                                 struct view_store **ret_store)
{
    char dir[PATH_MAX];
    struct error err = {0};
    (void)snprintf(dir, sizeof(dir), "%s/views", data_dir);
    if (access(dir, R_OK | X_OK) != 0) {
        return cli_fail(CLI_FAILED, "%s: %m; %s", dir,
                        errno == EACCES ? "run this as root or as the user weir"
                                        : "expected the data folder of a node that has views");
    }
    descriptors_raise(); /* RocksDB opens all of its files */
    int rc = is_running(data_dir) ? open_beside_node(dir, config, ret_store, &err)
                                  : view_store_open_read_only(dir, ret_store, &err);
    return rc == 0 ? CLI_OK : cli_fail(CLI_FAILED, "%s", err.text);
}

enum cli_exit dump_open(const char *config_path, const char *data_dir,
                        struct view_store **ret_store)
{
    if (data_dir != NULL) {
        return open_folder(data_dir, NULL, ret_store);
    }
    struct config config;
    enum cli_exit status = cli_config_load(config_path, &config);
    return status == CLI_OK ? open_folder(config.data_dir, &config, ret_store) : status;
}
