#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_call.h"
#include "base/logging.h"
#include "base/system/files.h"
#include "nodes/homes/priv.h"
#include "nodes/homes/wire.h"

#define PATH_SIZE     (CONFIG_PATH_MAX + 16)
#define CALL_KEY      1
#define SAVE_PAUSE_NS 1000000000U
#define RETRY_NS      UINT64_C(30000000000)

struct homes_saving {
    struct env_call call;
    struct homes *homes; /* NULL: freed */
    struct env *env;
    struct bytes content;
    char dir[CONFIG_PATH_MAX];
    struct error err;
};

bool homes_load(struct homes *h)
{
    char path[PATH_SIZE];
    struct error err = {0};
    struct bytes content;
    bytes_init(&content, HOME_TABLE_BYTES_MAX);
    (void)snprintf(path, sizeof(path), "%s/homes", h->config->data_dir);
    int rc = file_read_whole(h->env, path, &content, &err);
    rc = rc == 0 ? home_file_decode(h->table, content.data, content.len, &h->cluster_id, &err) : rc;
    bytes_close(&content);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        log_warn("homes_file_ignored", "path=%s reason=\"%s\"", path, err.text);
    }
    return rc == 0;
}

static int on_entry(void *data, const char *name)
{
    bool *has_views = data;
    *has_views = *has_views || strcmp(name, "views") == 0;
    return 0;
}

bool homes_has_views(const struct homes *h)
{
    bool has_views = false;
    (void)env_dir_list(h->env, h->config->data_dir, on_entry, &has_views, NULL);
    return has_views;
}

static int write_file(struct env_call *call)
{
    struct homes_saving *s = call->data;
    char path[PATH_SIZE];
    char next[PATH_SIZE];
    struct env_file *file = NULL;
    (void)snprintf(path, sizeof(path), "%s/homes", s->dir);
    (void)snprintf(next, sizeof(next), "%s/homes.new", s->dir);
    int rc = env_file_open(s->env, next, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, &s->err);
    rc = rc == 0 ? env_file_truncate(file, 0, &s->err) : rc;
    rc = rc == 0 ? env_file_pwrite(file, s->content.data, s->content.len, 0, &s->err) : rc;
    rc = rc == 0 ? env_file_sync(file, &s->err) : rc;
    env_file_close(file);
    rc = rc == 0 ? env_rename(s->env, next, path, &s->err) : rc;
    return rc == 0 ? env_dir_sync(s->env, s->dir, &s->err) : rc;
}

static void saving_free(struct homes_saving *s)
{
    bytes_close(&s->content);
    free(s);
}

static void on_written(struct env_call *call, int status)
{
    struct homes_saving *s = call->data;
    if (status != 0) {
        log_warn("homes_file_not_written", "reason=\"%s\"", s->err.text);
    }
    if (s->homes != NULL) {
        assert(s->homes->saving == s);
        s->homes->saving = NULL;
        s->homes->is_unsaved |= status != 0;
        s->homes->saved_ns += status != 0 ? RETRY_NS : 0;
    }
    saving_free(s);
}

void homes_save(struct homes *h, uint64_t now_ns)
{
    if (!h->is_unsaved || h->saving != NULL || now_ns < h->saved_ns + SAVE_PAUSE_NS) {
        return;
    }
    struct homes_saving *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return;
    }
    bytes_init(&s->content, HOME_TABLE_BYTES_MAX);
    home_file_encode(h->table, h->cluster_id, &s->content);
    if (bytes_error(&s->content) != 0) {
        saving_free(s);
        return;
    }
    (void)snprintf(s->dir, sizeof(s->dir), "%s", h->config->data_dir);
    s->homes = h;
    s->env = h->env;
    s->call.data = s;
    h->saving = s;
    h->is_unsaved = false;
    h->saved_ns = now_ns;
    env_call_start(h->env, CALL_KEY, &s->call, write_file, on_written);
}

void homes_save_detach(struct homes *h)
{
    if (h->saving != NULL) {
        h->saving->homes = NULL;
        h->saving = NULL;
    }
}
