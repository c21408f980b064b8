#include "nodes/broker/topics/folders.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/logging.h"
#include "config/shard.h"
#include "log/damage.h"
#include "nodes/broker/broker_priv.h"

#define NAMES_BYTES_MAX (16U << 20U)
#define FILES_AT_ONCE   16
#define RENAMES_AT_ONCE 64
#define RETRY_NS        10000000000ULL
#define DISCARDED       "discarded.%u." /* with the shard */

void folders_check_soon(struct broker *b)
{
    b->folders.due = true;
}

static void retry_later(struct broker *b, const char *path, int status)
{
    log_warn("file_not_deleted", "path=%s reason=\"%s\"", path, error_name(status));
    b->folders.due = true;
    b->folders.not_before_ns = env_now_ns(b->env) + RETRY_NS;
}

void folders_discard(struct replica *r)
{
    struct broker *b = r->broker;
    char from[BROKER_DIR_MAX], to[BROKER_DIR_MAX];
    replica_dir(r, from, sizeof(from));
    (void)snprintf(to, sizeof(to), "%s/log/" DISCARDED "%016" PRIx64, b->config->data_dir, b->shard,
                   env_random_u64(b->env));
    int rv = env_rename(b->env, from, to, NULL);
    r->deleted = rv == 0 || rv == WEIR_ENOTFOUND;
    if (rv == 0) {
        log_event(r->topic->line != NULL ? LOG_INFO : LOG_DEBUG, "replica_deleted",
                  "topic=%s partition=%u", r->topic->name, r->partition);
        folders_check_soon(b);
    } else if (!r->deleted) {
        r->discard_ns = env_now_ns(b->env) + RETRY_NS;
        retry_later(b, from, rv);
    }
}

static bool is_saved(const struct cluster_view *view)
{
    return view->known && !view->unsaved && view->done_changes == view->cluster.changes;
}

static bool is_discarded(const struct broker *b, const char *name)
{
    char prefix[32];
    (void)snprintf(prefix, sizeof(prefix), DISCARDED, b->shard);
    /* A topic may have such a name, but its folders end with a dash and the partition. */
    return strncmp(name, prefix, strlen(prefix)) == 0 && strchr(name, '-') == NULL;
}

/* *ret_moved is set only for the folder of a replica that may come back. */
static bool is_obsolete(struct broker *b, const char *name, struct replica **ret_moved)
{
    const struct cluster_view *view = &b->cluster_view;
    uint32_t number = 0, partition = 0;
    if (!created_folder_parse(name, &number, &partition)) {
        return is_discarded(b, name);
    }
    if (shard_of(name, partition, b->n_shards) != b->shard) {
        return false;
    }
    if (cluster_topic_is_deleted(&view->cluster, number)) {
        return !topics_is_closing(b, number);
    }
    *ret_moved = topic_replica(broker_topic_numbered(b, number), partition);
    return *ret_moved != NULL && cluster_view_may_delete(view, *ret_moved);
}

static void erase_next(struct broker *b);

static void end_erasing(struct broker *b, int status)
{
    b->folders.erasing = false;
    if (b->stopping) {
        broker_part_closed(b);
        return;
    }
    if (status != 0) {
        retry_later(b, b->folders.path, status);
    }
    erase_next(b);
}

static void erase_some(struct broker *b, const char *subfolder, env_io_cb cb)
{
    struct folders *f = &b->folders;
    if (b->stopping) {
        f->erasing = false;
        broker_part_closed(b);
        return;
    }
    (void)snprintf(f->path, sizeof(f->path), "%s/log/%s%s", b->config->data_dir, f->name,
                   subfolder);
    env_dir_empty_start(b->env, f->path, FILES_AT_ONCE, &f->io, cb);
}

static void on_erased(struct env_io *io, int status)
{
    if (status == WEIR_EBUSY) {
        erase_some(io->data, "", on_erased);
    } else {
        end_erasing(io->data, status);
    }
}

/* After an error, the folder itself fails too. */
static void on_damaged_erased(struct env_io *io, int status)
{
    if (status == WEIR_EBUSY) {
        erase_some(io->data, "/" DAMAGED_DIR, on_damaged_erased);
    } else {
        erase_some(io->data, "", on_erased);
    }
}

static void on_synced(struct env_io *io, int status)
{
    if (status == 0) {
        erase_some(io->data, "/" DAMAGED_DIR, on_damaged_erased);
    } else {
        end_erasing(io->data, status);
    }
}

static void begin_erasing(struct broker *b, const char *name)
{
    struct folders *f = &b->folders;
    (void)snprintf(f->name, sizeof(f->name), "%.255s", name);
    f->erasing = true;
    f->io = (struct env_io){.data = b};
    if (is_discarded(b, name)) { /* a power failure must not bring its old name back */
        (void)snprintf(f->path, sizeof(f->path), "%s/log", b->config->data_dir);
        env_dir_sync_start(b->env, f->path, &f->io, on_synced);
    } else {
        log_debug("replica_deleted", "folder=%s", name);
        erase_some(b, "/" DAMAGED_DIR, on_damaged_erased);
    }
}

static void erase_next(struct broker *b)
{
    struct folders *f = &b->folders;
    for (unsigned n = 0;
         n < RENAMES_AT_ONCE && f->at < f->names.len && is_saved(&b->cluster_view);) {
        const char *name = (const char *)f->names.data + f->at;
        struct replica *moved = NULL;
        f->at += strlen(name) + 1;
        if (!is_obsolete(b, name, &moved)) {
            continue;
        }
        if (moved == NULL) {
            begin_erasing(b, name);
            return;
        }
        folders_discard(moved);
        n++;
    }
}

static int see_folder(void *data, const char *name)
{
    struct broker *b = data;
    struct replica *moved = NULL;
    if (is_obsolete(b, name, &moved)) {
        bytes_put(&b->folders.names, name, strlen(name) + 1);
    }
    return 0;
}

static bool is_group_deleted(const void *data, uint32_t group_id)
{
    return cluster_group_is_deleted(data, group_id);
}

static void check(struct broker *b)
{
    struct folders *f = &b->folders;
    char dir[CONFIG_PATH_MAX + 8];
    vote_log_forget(b->votes, is_group_deleted, &b->cluster_view.cluster);
    bytes_close(&f->names);
    bytes_init(&f->names, NAMES_BYTES_MAX);
    f->at = 0;
    (void)snprintf(dir, sizeof(dir), "%s/log", b->config->data_dir);
    int rv = env_dir_list(b->env, dir, see_folder, b, NULL);
    f->due = (rv != 0 && rv != WEIR_ENOTFOUND) || bytes_error(&f->names) != 0;
    f->not_before_ns = f->due ? env_now_ns(b->env) + RETRY_NS : 0;
}

void folders_tick(struct broker *b)
{
    struct folders *f = &b->folders;
    const struct cluster_view *view = &b->cluster_view;
    /* A stopping broker waits only for the deletion that folders_close has counted. */
    if (b->stopping || f->erasing || !is_saved(view)) {
        return;
    }
    if (f->due && f->at == f->names.len && env_now_ns(b->env) >= f->not_before_ns) {
        check(b);
    }
    erase_next(b);
}

void folders_close(struct broker *b)
{
    bytes_close(&b->folders.names);
    b->parts_open += b->folders.erasing;
}
