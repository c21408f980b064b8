/* Partitions with the option on_demand: files are open, and space is reserved, only while needed.
 *
 * `meta` and `mark` are open for one write at a time. The last segment's file is shorter than its
 * `size`: a power of two, with at least one zero behind the frames. Recovery relies on that to
 * recognise a complete file without the mark. */
#include "log/partition_priv.h"

/* --- Space --- */

static uint64_t reserve_for(const struct partition *p, const struct segment *seg, uint64_t end)
{
    uint64_t bytes = SEGMENT_RESERVE_MIN;
    while (bytes <= end) {
        bytes *= 2;
    }
    return p->options.on_demand && bytes < seg->size ? bytes : seg->size;
}

bool segment_is_reserve_size(uint64_t bytes)
{
    return bytes >= SEGMENT_RESERVE_MIN && (bytes & (bytes - 1)) == 0;
}

uint64_t segment_size_needed(const struct partition *p, const struct segment *seg, uint64_t end)
{
    return seg->allocated || end < seg->reserved ? 0 : reserve_for(p, seg, end);
}

void segment_reserved(struct segment *seg, uint64_t bytes)
{
    seg->reserved = bytes;
    seg->allocated = bytes == seg->size;
}

int segment_reserve(struct partition *p, struct segment *seg, uint64_t end, struct error *err)
{
    uint64_t bytes = segment_size_needed(p, seg, end);
    if (bytes == 0) {
        return 0;
    }
    int rc = env_file_allocate(seg->file, bytes, err);
    if (rc == 0) {
        segment_reserved(seg, bytes);
    }
    return rc;
}

/* Only zeros are cut off, so it does not matter whether this survives a crash. */
static void release_space(struct partition *p, struct segment *seg)
{
    uint64_t bytes = reserve_for(p, seg, seg->s.end);
    uint64_t size = 0;
    if (env_file_size(seg->file, &size, NULL) == 0 && bytes < size &&
        env_file_truncate(seg->file, bytes, NULL) == 0) {
        seg->allocated = false;
        seg->reserved = seg->reserved < bytes ? seg->reserved : bytes;
    }
}

/* --- Files --- */

int segment_reopen(struct partition *p, struct segment *seg, struct error *err)
{
    p->in_use = true;
    if (seg->file != NULL || seg->planned || seg->lost || seg->closed) {
        return 0;
    }
    return env_file_open(p->env, partition_segment_path(p, seg->first_index.v),
                         ENV_OPEN_WRITE | ENV_OPEN_APPEND, &seg->file, err);
}

int small_file_open(struct partition *p, const char *name, struct env_file **file,
                    struct error *err)
{
    if (*file != NULL) {
        return 0;
    }
    return env_file_open(p->env, partition_path(p, name), ENV_OPEN_WRITE, file, err);
}

void small_file_wait(struct env_file *file)
{
    if (file != NULL) {
        env_file_wait(file);
    }
}

void small_files_release(struct partition *p)
{
    if (!p->options.on_demand || !p->recovered) {
        return;
    }
    if (!p->mark_op->busy) {
        env_file_close(p->mark_file);
        p->mark_file = NULL;
    }
    if (p->meta_op == NULL) {
        env_file_close(p->meta_file);
        p->meta_file = NULL;
    }
}

/* --- Resting --- */

static bool may_rest(const struct partition *p)
{
    bool writing = partition_busy(p) || p->next_op->busy || p->durable != last_index_of(p);
    bool rewriting = p->gaps.n > 0 || p->repairing.on || p->compact.phase != COMPACT_IDLE;
    return !p->failed && !writing && !rewriting;
}

static void close_segments(struct partition *p)
{
    for (uint32_t i = 0; i < p->n_segments; i++) {
        struct segment *seg = p->segments[i];
        if (seg->file == NULL || !seg->loaded || seg->pins > 0) {
            continue;
        }
        if (seg->closed) {
            segment_unload(seg);
        } else {
            release_space(p, seg);
            env_file_close(seg->file);
            seg->file = NULL;
        }
    }
}

void partition_rest(struct partition *p)
{
    if (!p->options.on_demand || (p->rests && !p->in_use)) {
        return;
    }
    p->rests = !p->in_use && may_rest(p);
    p->in_use = false;
    if (!p->rests) {
        return;
    }
    if (p->next_file != NULL) {
        append_drop_next(p);
    }
    close_segments(p);
    small_files_release(p);
    tail_close(&p->tail);
}
