#include "nodes/broker/topics/folders.h"

#include <stdio.h>
#include <string.h>

#include "base/logging.h"
#include "config/shard.h"
#include "nodes/broker/broker_priv.h"

#define NAMES_BYTES_MAX (16U << 20U)
#define FILES_AT_ONCE   16
#define RETRY_NS        10000000000ULL

void folders_check_soon(struct broker *b)
{
    b->folders.due = true;
}

bool folders_is_erasing(const struct replica *r)
{
    const struct folders *f = &r->broker->folders;
    return f->erasing && f->number == r->topic->number && f->partition == r->partition;
}

static bool is_saved(const struct cluster_view *view)
{
    return view->known && !view->unsaved && view->done_changes == view->cluster.changes;
}

static bool is_obsolete(struct broker *b, const char *name, uint32_t *ret_number,
                        uint32_t *ret_partition)
{
    const struct cluster_view *view = &b->cluster_view;
    if (!created_folder_parse(name, ret_number, ret_partition) ||
        shard_of(name, *ret_partition, b->n_shards) != b->shard) {
        return false;
    }
    if (cluster_topic_is_deleted(&view->cluster, *ret_number)) {
        return !topics_is_closing(b, *ret_number);
    }
    const struct replica *r = topic_replica(broker_topic_numbered(b, *ret_number), *ret_partition);
    return r != NULL && cluster_view_may_delete(view, r);
}

static void erase_next(struct broker *b);

static void on_erased(struct env_io *io, int status)
{
    struct broker *b = io->data;
    struct folders *f = &b->folders;
    if (b->stopping) {
        f->erasing = false;
        broker_part_closed(b);
        return;
    }
    if (status == WEIR_EBUSY) {
        env_dir_empty_start(b->env, f->path, FILES_AT_ONCE, &f->io, on_erased);
        return;
    }
    f->erasing = false;
    if (status != 0) {
        log_warn("file_not_deleted", "path=%s reason=\"%s\"", f->path, error_name(status));
        f->due = true;
        f->not_before_ns = env_now_ns(b->env) + RETRY_NS;
    }
    struct replica *r = topic_replica(broker_topic_numbered(b, f->number), f->partition);
    if (r != NULL) {
        replica_settle(r); /* it may be wanted again */
    }
    erase_next(b);
}

static void erase_next(struct broker *b)
{
    struct folders *f = &b->folders;
    while (f->at < f->names.len && is_saved(&b->cluster_view)) {
        const char *name = (const char *)f->names.data + f->at;
        f->at += strlen(name) + 1;
        if (is_obsolete(b, name, &f->number, &f->partition)) {
            (void)snprintf(f->path, sizeof(f->path), "%s/log/%.255s", b->config->data_dir, name);
            log_debug("replica_deleted", "path=%s", f->path);
            f->erasing = true;
            f->io = (struct env_io){.data = b};
            env_dir_empty_start(b->env, f->path, FILES_AT_ONCE, &f->io, on_erased);
            return;
        }
    }
}

static int see_folder(void *data, const char *name)
{
    struct broker *b = data;
    uint32_t number = 0, partition = 0;
    if (is_obsolete(b, name, &number, &partition)) {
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
    if (b->stopping || f->erasing || view->cluster.created.last_number == 0 || !is_saved(view)) {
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
