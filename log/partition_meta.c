/* Background writes of the partition's metadata. Losing one (applied index, location of the votes)
 * only costs the next start more reading, or another request.
 *
 * Entries that the stored snapshot covers are not applied again after a restart. So a write waits
 * until the log's start, which such an entry may have moved, is durable in `begin`. */
#include <stdlib.h>
#include <string.h>

#include "log/partition_priv.h"

/* Exists only during a write, to save 12 KiB in idle partitions. */
struct meta_op {
    struct env_io io;
    struct iovec iov;
    struct partition *p; /* NULL: closed, or replaced by a synchronous write */
    struct meta writing;
    bool waits; /* `writing` is not submitted yet, because `start` is not stored */
    struct log_offset start;
    bool again;
    struct meta next;
    uint8_t slot[META_SLOT_SIZE];
};

static void write_after_start(struct meta_op *op);

static void on_written(struct env_io *io, int status)
{
    struct meta_op *op = io->data;
    struct partition *p = op->p;
    if (p == NULL) {
        free(op);
        return;
    }
    if (status != 0) {
        p->meta_op = NULL;
        free(op);
        partition_fail(p, status, "meta");
        return;
    }
    p->meta = op->writing;
    mark_touch(p);
    if (op->again) {
        op->again = false;
        op->writing = op->next;
        write_after_start(op);
        return;
    }
    p->meta_op = NULL;
    free(op);
    small_files_release(p);
}

static void write_slot(struct meta_op *op)
{
    struct partition *p = op->p;
    op->writing.counter = p->meta.counter + 1;
    op->writing.start_offset = p->start_stored;
    meta_encode(&op->writing, op->slot);
    op->iov = (struct iovec){op->slot, sizeof(op->slot)};
    op->io = (struct env_io){.data = op,
                             .iov = &op->iov,
                             .n_iov = 1,
                             .offset = meta_position(op->writing.counter),
                             .sync = true};
    env_file_write(p->meta_file, &op->io, on_written);
}

void meta_resume(struct partition *p)
{
    struct meta_op *op = p->meta_op;
    if (op != NULL && op->waits && !p->failed && p->start_stored.v >= op->start.v) {
        op->waits = false;
        write_slot(op);
    }
}

/* Later moves of the start do not prolong the wait. */
static void write_after_start(struct meta_op *op)
{
    op->waits = true;
    op->start = op->p->begin.start_offset;
    meta_resume(op->p);
}

int meta_of(const struct partition *p, const struct partition_meta *meta, struct meta *ret_meta,
            struct error *err)
{
    if (p->failed) {
        return error_set(err, WEIR_EIO, "%s: the partition failed earlier", p->dir);
    }
    if (meta->snapshot_config_len > META_CONFIG_MAX) {
        return error_set(err, WEIR_ETOOBIG, "%s: configuration of %u bytes, at most %d", p->dir,
                         meta->snapshot_config_len, META_CONFIG_MAX);
    }
    *ret_meta = (struct meta){
        .term = meta->term,
        .vote = meta->vote,
        .snapshot_index = meta->snapshot_index,
        .snapshot_term = meta->snapshot_term,
        .snapshot_config_index = meta->snapshot_config_index,
        .recovering = meta->recovering,
        .votes_shared = meta->votes_shared,
        .target_role = meta->target_role,
        .rejection = meta->recovering ? p->meta.rejection : 0,
        .started_index = meta->started_index,
        .config_len = meta->snapshot_config_len,
    };
    if (ret_meta->config_len > 0) {
        memcpy(ret_meta->config, meta->snapshot_config, ret_meta->config_len);
    }
    return 0;
}

int partition_save_meta(struct partition *p, const struct partition_meta *meta, struct error *err)
{
    struct meta m;
    int rc = meta_of(p, meta, &m, err);
    if (rc != 0) {
        return rc;
    }
    if (p->meta_op != NULL) {
        p->meta_op->next = m;
        p->meta_op->again = true;
        return 0;
    }
    rc = small_file_open(p, "meta", &p->meta_file, err);
    if (rc != 0) {
        return rc;
    }
    struct meta_op *op = calloc(1, sizeof(*op));
    if (op == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", p->dir);
    }
    op->p = p;
    op->writing = m;
    p->meta_op = op;
    write_after_start(op);
    return 0;
}

void meta_overtake(struct partition *p)
{
    small_file_wait(p->meta_file);
    if (p->meta_op != NULL && p->meta_op->waits) {
        free(p->meta_op);
    } else if (p->meta_op != NULL) {
        p->meta_op->p = NULL; /* its callback frees it */
    }
    p->meta_op = NULL;
}
