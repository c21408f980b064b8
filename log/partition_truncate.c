/* Removes the log's end, in an order that leaves a valid prefix after any crash. First the mark is
 * lowered. Then segments are deleted from the newest on, each durably. The one that is cut loses
 * its close record before its frames. */
#include <assert.h>

#include "log/partition_priv.h"

/* Cuts the descriptor of the last segment back to `state`. */
static void apply_state(struct partition *p, const struct segment_close *state)
{
    struct segment *seg = partition_active(p);
    uint64_t from = state->last_index.v + 1;
    index_cut(&seg->index, from, state->next_offset);
    seg->s = *state;
    tail_cut(&p->tail, from);
    repairing_drop(p);
    gaps_cut(&p->gaps, from);
    if (p->durable >= from) {
        p->durable = from - 1;
    }
    if (p->submitted >= from) {
        p->submitted = from - 1;
    }
}

int truncate_memory(struct partition *p, uint64_t from, struct error *err)
{
    while (p->n_segments > 1 && partition_active(p)->planned &&
           partition_active(p)->first_index.v >= from) {
        segment_pop(p);
    }
    struct segment_close state = partition_active(p)->s;
    if (state.last_index.v >= from) {
        int rc = segment_state_before(p, p->n_segments - 1, from, &state, err);
        if (rc != 0) {
            return rc;
        }
        apply_state(p, &state);
    } else {
        tail_cut(&p->tail, from);
    }
    state_rewind(p);
    compact_truncated(p, from);
    return 0;
}

static int drop_last_segment(struct partition *p, struct error *err)
{
    struct segment *seg = partition_active(p);
    uint64_t first = seg->first_index.v;
    bool planned = seg->planned;
    segment_pop(p);
    if (planned) {
        return 0;
    }
    int rc = segment_unlink(p, first, err);
    return rc == 0 ? env_dir_sync(p->env, p->dir, err) : rc;
}

/* Removes index file and close record of the last segment, which will be written to again. */
static int reopen_last_segment(struct partition *p, struct error *err)
{
    static const uint8_t zeros[SEGMENT_CLOSE_SIZE];
    struct segment *seg = partition_active(p);
    int rc = segment_use(p, seg, err);
    if (rc == 0 && seg->lost) {
        rc = error_set(err, WEIR_ECORRUPT, "%s: the file is lost",
                       partition_segment_path(p, seg->first_index.v));
    }
    if (rc != 0 || !seg->closed) {
        return rc;
    }
    rc = env_unlink(p->env, partition_index_path(p, seg->first_index.v), err);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = env_dir_sync(p->env, p->dir, err);
    }
    if (rc == 0) {
        rc = env_file_pwrite(seg->file, zeros, sizeof(zeros), SEGMENT_CLOSE_AT, err);
    }
    if (rc == 0) {
        rc = env_file_sync(seg->file, err);
    }
    if (rc == 0) {
        seg->closed = false;
    }
    return rc;
}

/* Ends the file at `end`, and fills it with zeros up to its size. Without space for them the next
 * append tries again. */
int segment_cut_file(struct partition *p, struct segment *seg, uint64_t end, struct error *err)
{
    int rc = env_file_truncate(seg->file, end, err);
    if (rc == 0) {
        rc = env_file_sync(seg->file, err);
    }
    if (rc == 0) {
        seg->allocated = false;
        seg->reserved = 0;
        rc = segment_reserve(p, seg, end, NULL);
        rc = rc == 0 ? env_file_sync(seg->file, err) : 0;
    }
    return rc;
}

int truncate_to(struct partition *p, uint64_t from, struct error *err)
{
    struct mark lowered = {.synced = LOG_INDEX(from - 1), .meta_counter = p->meta.counter};
    if (p->durable < from - 1) {
        lowered.synced = LOG_INDEX(p->durable);
    }
    int rc = mark_write_now(p, &lowered, err);
    while (rc == 0 && p->n_segments > 1 && partition_active(p)->first_index.v >= from) {
        rc = drop_last_segment(p, err);
    }
    if (rc == 0) {
        rc = reopen_last_segment(p, err);
    }
    struct segment *seg = partition_active(p);
    struct segment_close state = seg->s;
    if (rc == 0 && seg->s.last_index.v >= from) {
        rc = segment_state_before(p, p->n_segments - 1, from, &state, err);
    }
    if (rc == 0 && state.last_index.v >= from) {
        rc = error_set(err, WEIR_EINVAL, "the entry is packed, so it was committed");
    }
    if (rc == 0) {
        rc = segment_cut_file(p, seg, state.end, err);
    }
    if (rc == 0) {
        apply_state(p, &state);
        p->write_at = state.end;
        state_rewind(p);
        compact_truncated(p, from);
    }
    return rc;
}

int partition_truncate(struct partition *p, struct log_index from, struct error *err)
{
    assert(!partition_busy(p));
    if (from.v <= p->commit || from.v < partition_first_index(p).v) {
        return error_set(err, WEIR_EINVAL, "%s: entry %llu is committed and can't be truncated",
                         p->dir, (unsigned long long)from.v);
    }
    if (p->failed) {
        return error_set(err, WEIR_EIO, "%s: the partition failed earlier", p->dir);
    }
    if (from.v > last_index_of(p)) {
        return 0;
    }
    struct error why;
    int rc = truncate_to(p, from.v, &why);
    if (rc != 0) {
        partition_fail(p, rc, why.text);
        return error_set(err, rc, "%s: truncate at %llu: %s", p->dir, (unsigned long long)from.v,
                         why.text);
    }
    return 0;
}
