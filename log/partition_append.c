/* Group commit. While one group of frames is written and synced, the next one fills in the tail. A
 * group is everything that waits, up to a limit and to the end of its segment.
 *
 * A new segment's file is reserved ahead of need under the name next.tmp. The first group written
 * to it includes the header. It is durable only when the file is renamed and the folder synced. */
#include <inttypes.h>
#include <string.h>

#include "base/logging.h"
#include "log/batch.h"
#include "log/control.h"
#include "log/partition_priv.h"

/* priv[] of struct partition_append */
enum { PRIV_LAST, PRIV_STATUS };

static void on_kick(struct env_defer *defer)
{
    struct partition *p = defer->data;
    append_write(p);
    append_release(p);
}

static void kick(struct partition *p)
{
    p->kick.data = p;
    env_defer(p->env, &p->kick, on_kick);
}

static int status_of(const struct partition_append *req)
{
    return (int)(int64_t)req->priv[PRIV_STATUS];
}

/* --- Accepting entries --- */

void partition_set_span(struct partition *p, uint64_t span_ms, uint64_t span_bytes)
{
    p->options.segment_span_ms = span_ms;
    p->options.segment_span_bytes = span_bytes;
}

static bool deletes_all_records(const struct segment *seg, const struct log_entry *e)
{
    struct control control;
    return seg->first_offset.v < seg->s.next_offset.v &&
           control_decode(e->payload, e->len, &control, NULL) == 0 &&
           control.kind == CONTROL_START && control.offset.v >= seg->s.next_offset.v;
}

static bool ends_span(const struct partition *p, const struct segment *seg,
                      const struct log_entry *e)
{
    uint64_t span_ms = p->options.segment_span_ms, span_bytes = p->options.segment_span_bytes;
    if (span_bytes != 0 && seg->s.end + frame_size(e->len) > span_bytes) {
        return true;
    }
    if (span_ms != 0 && e->type == LOG_ENTRY_CONTROL) {
        return deletes_all_records(seg, e);
    }
    return span_ms != 0 && seg->first_time_ms > 0 && e->type == LOG_ENTRY_BATCH &&
           e->len >= BATCH_HEADER_SIZE &&
           entry_append_ms(e->payload, e->len) >= seg->first_time_ms + (int64_t)span_ms;
}

/* On a full disk, the rest of the reserved segment keeps the partition working. */
static bool can_close_early(const struct partition *p)
{
    return p->next_state == NEXT_READY || partition_has_space(p, 2 * segment_size_for(p, 0));
}

/* The segment for an entry's frame. */
static int segment_for(struct partition *p, const struct log_entry *e, struct segment **ret_segment)
{
    struct segment *seg = partition_active(p);
    uint64_t size = frame_size(e->len);
    if (compact_awaits_close(p, seg) || (ends_span(p, seg, e) && can_close_early(p)) ||
        seg->s.end + size > seg->size) {
        if (seg->s.end > SEGMENT_HEADER_SIZE) {
            int rc = segment_plan(p, seg, &seg);
            if (rc != 0) {
                return rc;
            }
        }
        if (SEGMENT_HEADER_SIZE + size > seg->size) { /* one entry larger than a segment */
            seg->size = segment_size_for(p, SEGMENT_HEADER_SIZE + size);
            seg->allocated = false;
        }
    }
    *ret_segment = seg;
    return 0;
}

static int take_entry(struct partition *p, const struct log_entry *e, uint32_t *need,
                      struct error *err)
{
    struct segment *seg;
    if (e->len > FRAME_PAYLOAD_MAX || e->type < LOG_ENTRY_BATCH || e->type > LOG_ENTRY_CONTROL) {
        return error_set(err, WEIR_EINVAL, "entry of type %d with %u bytes", (int)e->type, e->len);
    }
    int rc = tail_reserve(&p->tail, e->len);
    if (rc == 0) {
        rc = segment_for(p, e, &seg);
    }
    if (rc != 0) {
        return error_set(err, rc, "append: out of memory");
    }
    struct frame f = {
        .len = e->len,
        .type = e->type,
        .term = e->term,
        .index = LOG_INDEX(p->tail.next),
        .base_offset = seg->s.next_offset,
    };
    rc = segment_note(seg, &f, e->payload, err);
    if (rc == 0 && state_reserve(p, e, need) != 0) {
        rc = error_set(err, WEIR_ENOMEM, "append: out of memory");
    }
    if (rc == 0) {
        tail_add(&p->tail, &f, e->payload);
    }
    return rc;
}

/* Accepts all entries of the request, or none. */
static int take_entries(struct partition *p, const struct partition_append *req)
{
    struct error err = {0};
    uint32_t n_segments = p->n_segments, need = 0;
    struct segment_close before = partition_active(p)->s;
    int rc = 0;
    for (unsigned i = 0; i < req->n && rc == 0; i++) {
        rc = take_entry(p, &req->entries[i], &need, &err);
    }
    if (rc == 0) {
        state_take(p, req, n_segments);
        compact_appended(p, req);
        return 0;
    }
    log_warn("log_append_refused", "dir=" LOG_Q " index=%" PRIu64 " error=" LOG_Q, p->dir,
             req->first.v, err.text);
    while (p->n_segments > n_segments) {
        segment_pop(p);
    }
    partition_active(p)->s = before;
    index_cut(&partition_active(p)->index, req->first.v, before.next_offset);
    tail_cut(&p->tail, req->first.v);
    return rc;
}

void partition_append(struct partition *p, struct partition_append *req, partition_append_cb cb)
{
    req->cb = cb;
    req->first = LOG_INDEX(last_index_of(p) + 1);
    int rc = p->failed ? WEIR_EIO : p->rejecting;
    if (rc == 0) {
        rc = take_entries(p, req);
        p->rejecting = rc;
    }
    req->priv[PRIV_LAST] = req->first.v + req->n - 1;
    req->priv[PRIV_STATUS] = (uint64_t)(int64_t)rc;
    list_push_back(&p->appends, &req->link);
    p->n_outstanding++;
    kick(p);
}

/* --- Completing --- */

void append_release(struct partition *p)
{
    struct list done;
    list_init(&done);
    if (p->failed && p->writing) {
        return; /* callbacks wait for the write, so that nothing is in flight after the last one */
    }
    while (!list_empty(&p->appends)) {
        struct partition_append *req = list_entry(p->appends.next, struct partition_append, link);
        if (status_of(req) == 0 && req->priv[PRIV_LAST] > p->durable) {
            break;
        }
        list_remove(&req->link);
        list_push_back(&done, &req->link);
    }
    for (struct list *it; (it = list_pop(&done)) != NULL;) {
        struct partition_append *req = list_entry(it, struct partition_append, link);
        p->n_outstanding--;
        req->cb(req, status_of(req));
    }
    if (list_empty(&p->appends)) {
        p->rejecting = 0;
    } else {
        struct partition_append *req = list_entry(p->appends.next, struct partition_append, link);
        if (status_of(req) != 0) { /* appended by a callback */
            kick(p);
        }
    }
}

void append_fail_all(struct partition *p)
{
    LIST_FOREACH(it, &p->appends)
    {
        struct partition_append *req = list_entry(it, struct partition_append, link);
        if (status_of(req) == 0) {
            req->priv[PRIV_STATUS] = (uint64_t)(int64_t)p->failure;
        }
    }
    kick(p);
}

/* Rejects the appends that are not durable yet, because the next segment has no space. The
 * partition stays usable. */
static void reject_waiting(struct partition *p, int status)
{
    uint64_t keep = last_index_of(p);
    LIST_FOREACH(it, &p->appends)
    {
        struct partition_append *req = list_entry(it, struct partition_append, link);
        if (status_of(req) == 0) {
            keep = req->first.v - 1 < keep ? req->first.v - 1 : keep;
            req->priv[PRIV_STATUS] = (uint64_t)(int64_t)status;
        }
    }
    p->rejecting = status;
    kick(p);
    struct error err = {0};
    /* An append that spans two segments may be partly on disk. */
    int rc =
        keep < p->durable ? truncate_to(p, keep + 1, &err) : truncate_memory(p, keep + 1, &err);
    if (rc != 0) {
        partition_fail(p, rc, err.text);
    }
    if (p->reject_logged) {
        return; /* logged once, until a write succeeds */
    }
    p->reject_logged = true;
    log_warn("log_append_rejected", "dir=" LOG_Q " kept=%" PRIu64 " error=" LOG_Q, p->dir, keep,
             error_name(status));
}

/* --- The next segment's file --- */

static void next_drop(struct partition *p)
{
    env_file_close(p->next_file);
    p->next_file = NULL;
    p->next_state = NEXT_NONE;
    (void)env_unlink(p->env, partition_path(p, NEXT_NAME), NULL); /* opening removes it too */
}

void append_cancel_next(struct partition *p)
{
    if (p->next_file != NULL) {
        env_file_wait(p->next_file);
        next_drop(p);
    }
}

void append_drop_next(struct partition *p)
{
    const struct segment *seg = partition_active(p);
    next_drop(p);
    p->next_after.segment = seg->first_index.v;
    p->next_after.end = seg->s.end + (seg->size - seg->s.end) / 2;
}

static bool next_is_due(const struct partition *p, const struct segment *seg)
{
    bool dropped = p->next_after.segment == seg->first_index.v;
    return seg->s.end > (dropped ? p->next_after.end : seg->size / 2);
}

static bool waits_for_next(const struct partition *p)
{
    return !p->writing && p->submitted < last_index_of(p) &&
           p->segments[partition_segment_at(p, p->submitted + 1)]->planned;
}

static void on_allocated(struct env_io *io, int status)
{
    struct background *op = io->data;
    struct partition *p = op->p;
    op->busy = false;
    if (p == NULL) {
        background_release(op);
        return;
    }
    if (status == 0) {
        p->next_state = NEXT_READY;
        append_write(p);
        return;
    }
    next_drop(p);
    if (waits_for_next(p) && !p->failed) {
        reject_waiting(p, status);
    }
}

/* Reserves a file of `size` bytes; on_allocated continues. */
static void next_prepare(struct partition *p, uint64_t size)
{
    struct error err = {0};
    if (p->next_file == NULL) {
        int rc =
            env_file_open(p->env, partition_path(p, NEXT_NAME),
                          ENV_OPEN_WRITE | ENV_OPEN_CREATE | ENV_OPEN_APPEND, &p->next_file, &err);
        if (rc != 0) {
            if (waits_for_next(p)) {
                reject_waiting(p, rc);
            }
            return;
        }
    }
    struct background *op = p->next_op;
    p->next_state = NEXT_ALLOCATING;
    p->next_size = size;
    op->io = (struct env_io){.data = op, .offset = size, .sync = true};
    op->busy = true;
    env_file_allocate_start(p->next_file, &op->io, on_allocated);
}

/* --- Writing --- */

static void group_done(struct partition *p)
{
    metric_observe_us(p->sync_seconds, (env_now_ns(p->env) - p->write_began_ns) / 1000);
    p->writing = p->rolling = p->reject_logged = p->is_probed = false;
    p->durable = p->submitted;
    tail_trim(&p->tail, p->options.tail_bytes, p->durable);
    mark_touch(p);
    state_save(p);
    append_write(p);
    struct segment *seg = partition_active(p);
    /* Not while rolling: the file in use still has the name of the next one. */
    if (p->next_state == NEXT_NONE && !p->rolling && !p->failed && next_is_due(p, seg)) {
        next_prepare(p, segment_size_after(p, seg->size));
    }
    append_release(p);
}

static void on_dir_synced(struct env_io *io, int status)
{
    struct partition *p = io->data;
    if (status != 0) {
        p->writing = false;
        partition_fail(p, status, "sync of the folder");
        kick(p);
        return;
    }
    p->segments[partition_segment_at(p, p->submitted)]->planned = false;
    group_done(p);
}

static void on_written(struct env_io *io, int status)
{
    struct partition *p = io->data;
    if (status == 0 && p->rolling) {
        char from[sizeof(p->path)];
        struct segment *seg = p->segments[partition_segment_at(p, p->submitted)];
        memcpy(from, partition_path(p, NEXT_NAME), sizeof(from));
        status = env_rename(p->env, from, partition_segment_path(p, seg->first_index.v), NULL);
        if (status == 0) {
            p->io = (struct env_io){.data = p};
            env_dir_sync_start(p->env, p->dir, &p->io, on_dir_synced);
            return;
        }
    }
    if (status != 0) {
        p->writing = false;
        partition_fail(p, status, "write or sync");
        kick(p);
        return;
    }
    group_done(p);
}

/* True when the planned segment's file is ready. Else it is being created, and append_write is
 * called again. */
static bool roll(struct partition *p, uint32_t i)
{
    struct segment *seg = p->segments[i];
    if (p->next_state == NEXT_ALLOCATING) {
        return false;
    }
    if (p->next_state == NEXT_NONE || p->next_size < seg->size) {
        next_prepare(p, seg->size);
        return false;
    }
    segment_finish(p, p->segments[i - 1]);
    seg->file = p->next_file;
    seg->size = p->next_size;
    seg->allocated = true;
    p->next_file = NULL;
    p->next_state = NEXT_NONE;
    segment_header_encode(&(struct segment_header){seg->first_index, seg->first_offset, seg->salt},
                          p->header);
    p->rolling = true;
    return true;
}

/* Seals the frames in chunk memory [at, at + n), from `index` to `last`. Returns their size,
 * bytes. */
static size_t seal_run(struct partition *p, uint32_t seed, uint8_t *at, size_t n, uint64_t last,
                       size_t room, uint64_t *index)
{
    size_t used = 0;
    while (used < n && *index <= last) {
        size_t size = frame_size(frame_peek(at + used).len);
        if (size > room - used && (used > 0 || room < GROUP_BYTES_MAX)) {
            break; /* a frame above the limit is written alone */
        }
        frame_seal(at + used, seed, LOG_INDEX(p->durable));
        used += size;
        (*index)++;
        if (used >= room) {
            break;
        }
    }
    return used;
}

/* Fills p->iov with the frames of `seg` from p->submitted + 1 on; moves p->submitted. */
static unsigned gather(struct partition *p, struct segment *seg)
{
    uint32_t seed = frame_seed(seg->salt);
    uint64_t index = p->submitted + 1;
    size_t room = GROUP_BYTES_MAX;
    unsigned n = 0;
    if (p->rolling) {
        p->iov[n++] = (struct iovec){p->header, sizeof(p->header)};
    }
    while (n < GROUP_IOV_MAX && index <= seg->s.last_index.v) {
        size_t run;
        uint8_t *at = tail_frame(&p->tail, index, &run);
        size_t used = seal_run(p, seed, at, run, seg->s.last_index.v, room, &index);
        if (used == 0) {
            break;
        }
        p->iov[n++] = (struct iovec){at, used};
        if (used >= room) {
            break;
        }
        room -= used;
    }
    p->submitted = index - 1;
    return n;
}

static void on_reserved(struct env_io *io, int status)
{
    struct partition *p = io->data;
    p->writing = false;
    if (p->failed) {
        kick(p);
    } else if (status != 0) {
        reject_waiting(p, status);
    } else {
        segment_reserved(p->segments[partition_segment_at(p, p->submitted + 1)], io->offset);
        append_write(p);
    }
}

static void on_declared(struct env_io *io, int status)
{
    struct partition *p = io->data;
    p->writing = false;
    if (status != 0) {
        partition_fail(p, status, "sync of the folder");
    }
    if (p->failed) {
        kick(p);
        return;
    }
    p->state.is_transactional = true;
    append_write(p);
}

/* Otherwise a log whose transactions are all unreadable would look like one without any. */
static void declare_transactional(struct partition *p)
{
    struct env_file *file = NULL;
    int rc = env_file_open(p->env, partition_path(p, TRANSACTIONAL_NAME),
                           ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, NULL);
    if (rc != 0) {
        reject_waiting(p, rc);
        return;
    }
    env_file_close(file);
    p->writing = true;
    p->io = (struct env_io){.data = p};
    env_dir_sync_start(p->env, p->dir, &p->io, on_declared);
}

static void on_probed(struct env_io *io, int status)
{
    struct partition *p = io->data;
    (void)status; /* the next write reports errors */
    p->writing = false;
    p->is_probed = true;
    append_write(p);
    append_release(p);
}

/* A roll creates and writes files on the loop, which a frozen file system would block. All replicas
 * roll at the same entry, so no leader could confirm a read. This request changes nothing, but
 * waits for such a file system. */
static void probe_disk(struct partition *p, const struct segment *before)
{
    p->writing = true;
    p->io = (struct env_io){.data = p, .offset = SEGMENT_HEADER_SIZE};
    env_file_allocate_start(before->file, &p->io, on_probed);
}

void append_write(struct partition *p)
{
    if (p->writing || p->failed || p->submitted == last_index_of(p)) {
        return;
    }
    if (!p->state.is_transactional && open_table_is_used(&p->state.now.transactions)) {
        declare_transactional(p);
        return;
    }
    uint32_t i = partition_segment_at(p, p->submitted + 1);
    struct segment *seg = p->segments[i];
    int rc = segment_reopen(p, seg->planned ? p->segments[i - 1] : seg, NULL);
    if (rc != 0) {
        partition_fail(p, rc, "open");
        return;
    }
    if (seg->planned && !p->is_probed && p->segments[i - 1]->file != NULL) {
        probe_disk(p, p->segments[i - 1]);
        return;
    }
    if (seg->planned && !roll(p, i)) {
        return;
    }
    p->writing = true;
    uint64_t needed = segment_size_needed(p, seg, seg->s.end);
    if (needed != 0) {
        /* Not on the loop, which must keep running when the disk hangs. */
        p->io = (struct env_io){.data = p, .offset = needed};
        env_file_allocate_start(seg->file, &p->io, on_reserved);
        return;
    }
    p->write_began_ns = env_now_ns(p->env);
    uint64_t at = p->write_at;
    if (p->rolling) {
        at = 0;
    }
    unsigned n = gather(p, seg);
    uint64_t bytes = 0;
    for (unsigned k = 0; k < n; k++) {
        bytes += p->iov[k].iov_len;
    }
    p->write_at = at + bytes;
    p->io = (struct env_io){.data = p, .iov = p->iov, .n_iov = n, .offset = at, .sync = true};
    env_file_write(seg->file, &p->io, on_written);
}
