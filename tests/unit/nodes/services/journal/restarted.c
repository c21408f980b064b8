#include "restarted.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DATA   "/data"
#define FOLDER DATA "/backlog"
#define PATH   FOLDER "/video"

static void must(int rc)
{
    if (rc != 0) {
        abort();
    }
}

void restarted_open(struct restarted *r)
{
    const struct store_options options = {.dir = DATA "/store", .cache_bytes_max = 1U << 20};
    memset(r, 0, sizeof(*r));
    (void)snprintf(r->config.data_dir, sizeof(r->config.data_dir), DATA);
    r->node.config = &r->config;
    r->node.env = fault_env_new(1);
    r->journals.node = &r->node;
    list_init(&r->journals.lingering);
    must(env_dir_make(r->node.env, DATA, NULL));
    must(store_open(r->node.env, &options, &r->node.store, NULL));
}

static void on_closed(void *data)
{
    (void)data;
}

void restarted_close(struct restarted *r)
{
    restarted_stop(r);
    store_close(r->node.store, on_closed, NULL);
    fault_env_run(r->node.env);
    fault_env_free(r->node.env);
}

void restarted_stop(struct restarted *r)
{
    journal_kept_save(&r->journals);
    journal_memory_stop(&r->journals);
    assert(r->journals.kept.n == 0 && fault_env_open_files(r->node.env) == 0);
}

void restarted_put_file(struct restarted *r, const uint8_t *bytes, size_t len)
{
    struct env *env = r->node.env;
    struct env_file *file = NULL;
    must(env_dir_make(env, FOLDER, NULL));
    must(env_file_open(env, PATH, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, NULL));
    must(env_file_truncate(file, 0, NULL));
    must(len > 0 ? env_file_pwrite(file, bytes, len, 0, NULL) : 0);
    must(env_file_sync(file, NULL));
    env_file_close(file);
    must(env_dir_sync(env, FOLDER, NULL));
}

const uint8_t *restarted_file(struct restarted *r, size_t *ret_len)
{
    *ret_len = 0;
    return fault_env_data(r->node.env, PATH, ret_len);
}
