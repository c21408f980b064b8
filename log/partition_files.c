#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/files.h"
#include "log/partition_priv.h"

#define REWRITES_MAX (UINT64_C(1) << 24U) /* so that no unrelated salt looks like a later one */
#define RELEASE_UNIT 4096
#define SPACE_SHARE  8 /* a large segment takes at most this fraction of the free space */

#define INDEX_FILE_MAX (256U << 20)

const char *partition_path(struct partition *p, const char *name)
{
    (void)snprintf(p->path, sizeof(p->path), "%s/%s", p->dir, name);
    return p->path;
}

const char *partition_segment_path(struct partition *p, uint64_t first_index)
{
    char name[SEGMENT_NAME_SIZE];
    segment_name(first_index, name);
    return partition_path(p, name);
}

const char *partition_index_path(struct partition *p, uint64_t first_index)
{
    char name[32];
    (void)snprintf(name, sizeof(name), "%020" PRIu64 ".index", first_index);
    return partition_path(p, name);
}

int segment_unlink(struct partition *p, uint64_t first, struct error *err)
{
    int rc = env_unlink(p->env, partition_segment_path(p, first), err);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = env_unlink(p->env, partition_index_path(p, first), err);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- Descriptors --- */

struct segment *segment_push(struct partition *p)
{
    if (p->n_segments == p->cap_segments) {
        uint32_t cap = p->cap_segments == 0 ? 8 : p->cap_segments * 2;
        struct segment **all = realloc(p->segments, cap * sizeof(*all));
        if (all == NULL) {
            return NULL;
        }
        p->segments = all;
        p->cap_segments = cap;
    }
    struct segment *seg = calloc(1, sizeof(*seg));
    if (seg != NULL) {
        index_init(&seg->index, p->options.index_bytes);
        p->segments[p->n_segments++] = seg;
    }
    return seg;
}

void segment_pop(struct partition *p)
{
    segments_remove(p, p->n_segments - 1, 1);
}

void segments_remove(struct partition *p, uint32_t at, uint32_t n)
{
    for (uint32_t i = at; i < at + n; i++) {
        env_file_close(p->segments[i]->file);
        index_close(&p->segments[i]->index);
        free(p->segments[i]);
    }
    p->n_segments -= n;
    memmove(p->segments + at, p->segments + at + n, (p->n_segments - at) * sizeof(p->segments[0]));
}

void segments_shift(struct partition *p, uint32_t n)
{
    segments_remove(p, 0, n);
    repairing_drop(p);
    gaps_drop(&p->gaps, p->n_segments > 0 ? p->segments[0]->first_index.v : UINT64_MAX);
}

static struct segment_close state_at_begin(const struct partition *p)
{
    return (struct segment_close){
        .last_index = LOG_INDEX(p->begin.first_index.v - 1),
        .next_offset = p->begin.first_offset,
        .last_time_ms = p->begin.time_ms,
        .config_index = p->begin.config_index,
    };
}

struct segment_close segment_state_at_first(const struct partition *p, uint32_t i)
{
    const struct segment *seg = p->segments[i];
    struct segment_close s = i > 0 ? p->segments[i - 1]->s : state_at_begin(p);
    s.next_offset = seg->first_offset;
    s.last_index = LOG_INDEX(seg->first_index.v - 1);
    s.end = SEGMENT_HEADER_SIZE;
    return s;
}

uint64_t segment_size_for(const struct partition *p, uint64_t bytes)
{
    uint64_t size = p->options.first_segment_bytes, largest = p->options.segment_bytes;
    if (bytes >= largest) {
        return bytes;
    }
    while (size < bytes) {
        size *= 2;
    }
    return size < largest ? size : largest;
}

bool partition_has_space(const struct partition *p, uint64_t bytes)
{
    uint64_t free_bytes = 0;
    return p->options.on_demand || env_dir_free_bytes(p->env, p->dir, &free_bytes, NULL) != 0 ||
           free_bytes >= bytes;
}

uint64_t segment_size_after(const struct partition *p, uint64_t used)
{
    uint64_t largest = p->options.segment_bytes;
    uint64_t size = segment_size_for(p, 2 * used < largest ? 2 * used : largest);
    return partition_has_space(p, SPACE_SHARE * size) ? size : segment_size_for(p, 0);
}

/* Starts a segment without entries and file. */
static void segment_begin(struct partition *p, struct segment *seg,
                          const struct segment_close *state)
{
    seg->s = *state;
    seg->s.end = SEGMENT_HEADER_SIZE;
    seg->first_index = LOG_INDEX(seg->s.last_index.v + 1);
    seg->first_offset = seg->s.next_offset;
    seg->salt = env_random_u64(p->env);
    seg->size = segment_size_after(p, state->end);
    seg->planned = seg->loaded = true;
}

int segment_plan(struct partition *p, const struct segment *before, struct segment **ret_segment)
{
    struct segment_close state = before != NULL ? before->s : state_at_begin(p);
    struct segment *seg = segment_push(p);
    if (seg == NULL) {
        return WEIR_ENOMEM;
    }
    segment_begin(p, seg, &state);
    *ret_segment = seg;
    return 0;
}

void segment_renew(struct partition *p)
{
    struct segment *seg = p->segments[0];
    struct segment_close state = state_at_begin(p);
    env_file_close(seg->file);
    index_close(&seg->index);
    *seg = (struct segment){0};
    index_init(&seg->index, p->options.index_bytes);
    segment_begin(p, seg, &state);
}

int segment_note(struct segment *seg, const struct frame *f, const uint8_t *payload,
                 struct error *err)
{
    uint32_t offsets;
    int64_t time_ms;
    if (f->base_offset.v != seg->s.next_offset.v) {
        return error_set(err, WEIR_EPROTO,
                         "entry %" PRIu64 ": base offset %" PRId64 ", expected %" PRId64,
                         f->index.v, f->base_offset.v, seg->s.next_offset.v);
    }
    int rc = frame_meaning(f, payload, &offsets, &time_ms, err);
    if (rc != 0) {
        return rc;
    }
    if (index_reserve(&seg->index, 1) != 0 ||
        (index_is_abort(f, payload) && aborted_reserve(&seg->index.aborted, 1) != 0)) {
        return error_set(err, WEIR_ENOMEM, "index: out of memory");
    }
    if (time_ms > seg->s.last_time_ms) {
        seg->s.last_time_ms = time_ms;
    }
    if (seg->first_time_ms == 0) {
        seg->first_time_ms = time_ms;
    }
    index_add(&seg->index, f, seg->s.end, seg->s.last_time_ms);
    index_note_records(&seg->index, f, payload);
    seg->s.last_index = LOG_INDEX(frame_last(f));
    seg->s.next_offset.v += offsets;
    seg->s.end += frame_size(f->len);
    if (f->type == LOG_ENTRY_CONFIG) {
        seg->s.config_index = f->index;
    }
    return 0;
}

int segment_scan(struct segment *seg, uint64_t last, uint64_t *ret_max_synced, struct error *err)
{
    struct segment_reader r;
    struct frame f;
    const uint8_t *payload;
    segment_reader_init(&r, seg->file, seg->salt, seg->s.end, UINT64_MAX, seg->s.last_index.v + 1);
    int rc = 1;
    while (seg->s.last_index.v < last) {
        rc = segment_reader_next(&r, &f, &payload, err);
        if (rc != 1) {
            break;
        }
        rc = segment_note(seg, &f, payload, err);
        if (rc != 0) {
            break;
        }
        if (ret_max_synced != NULL && f.synced.v > *ret_max_synced) {
            *ret_max_synced = f.synced.v;
        }
    }
    segment_reader_close(&r);
    return rc < 0 ? rc : 0;
}

/* --- Index files and close records --- */

static int index_load(struct partition *p, struct segment *seg)
{
    struct bytes in;
    bytes_init(&in, INDEX_FILE_MAX);
    int rc = file_read_whole(p->env, partition_index_path(p, seg->first_index.v), &in, NULL);
    if (rc == 0) {
        rc = index_decode(&seg->index, in.data, in.len, seg->first_index.v, seg->salt, seg->s.end);
    }
    bytes_close(&in);
    return rc;
}

bool segment_is_superseded(struct partition *p, const struct segment *seg)
{
    struct bytes in;
    uint64_t salt = seg->salt;
    bytes_init(&in, INDEX_FILE_MAX);
    if (file_read_whole(p->env, partition_index_path(p, seg->first_index.v), &in, NULL) == 0) {
        (void)index_salt(in.data, in.len, seg->first_index.v, &salt);
    }
    bytes_close(&in);
    return salt != seg->salt && salt - seg->salt <= REWRITES_MAX;
}

static void index_save(struct partition *p, const struct segment *seg)
{
    struct bytes out;
    struct env_file *file;
    if (p->compact.unsynced && seg->salt == p->compact.fresh.salt) {
        return; /* finish_replaced in compact.c */
    }
    bytes_init(&out, INDEX_FILE_MAX);
    index_encode(&seg->index, seg->first_index.v, seg->salt, seg->s.end, &out);
    struct error err = {0};
    int rc = bytes_error(&out);
    if (rc == 0) {
        rc = env_file_open(p->env, partition_index_path(p, seg->first_index.v),
                           ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, &err);
    }
    if (rc == 0) {
        rc = env_file_truncate(file, out.len, &err);
        if (rc == 0) {
            rc = env_file_pwrite(file, out.data, out.len, 0, &err);
        }
        env_file_close(file);
    }
    if (rc != 0) {
        log_warn("log_index_not_saved", "dir=" LOG_Q " segment=%" PRIu64 " error=" LOG_Q, p->dir,
                 seg->first_index.v, err.code != 0 ? err.text : error_name(rc));
    }
    bytes_close(&out);
}

/* A segment that is closed early returns its unused space. */
static void release_reserve(struct segment *seg)
{
    uint64_t used = (seg->s.end / RELEASE_UNIT + 1) * RELEASE_UNIT;
    if (used < seg->size / 2 && env_file_truncate(seg->file, used, NULL) == 0) {
        seg->allocated = false; /* a truncation of the log may open it again */
        seg->reserved = 0;
    }
}

void segment_finish(struct partition *p, struct segment *seg)
{
    uint8_t record[SEGMENT_CLOSE_SIZE];
    struct error err = {0};
    seg->closed = true;
    seg->s.record_ms = index_record_ms(&seg->index);
    seg->used = ++p->use_clock;
    if (gap_in_segment(&p->gaps, seg->first_index.v)) {
        return; /* written after the repair */
    }
    if (p->options.segment_span_ms != 0 || p->options.segment_span_bytes != 0 ||
        p->options.on_demand || p->begin.compacted.v > 0) {
        release_reserve(seg);
    }
    index_save(p, seg);
    segment_close_encode(&seg->s, seg->salt, record);
    if (env_file_pwrite(seg->file, record, sizeof(record), SEGMENT_CLOSE_AT, &err) != 0) {
        log_warn("log_close_record_not_written", "dir=" LOG_Q " segment=%" PRIu64 " error=" LOG_Q,
                 p->dir, seg->first_index.v, err.text);
    }
}

/* Rebuilds the index of a closed segment from its frames. */
static int index_rebuild(struct partition *p, struct segment *seg, struct error *err)
{
    struct segment fresh = *seg;
    struct error why;
    index_init(&fresh.index, p->options.index_bytes);
    fresh.s = segment_state_at_first(p, partition_segment_at(p, seg->first_index.v));
    int rc = segment_examine(p, &fresh, &seg->s, NULL, NULL, &why);
    if (rc == 0 && seg->s.end != 0 && fresh.s.end != seg->s.end) {
        rc = error_set(&why, WEIR_ECORRUPT, "segment frames do not match its close record");
    }
    if (rc != 0) {
        index_close(&fresh.index);
        rc = rc == WEIR_EPROTO ? WEIR_ECORRUPT : rc;
        return error_set(err, rc, "%s: %s", partition_segment_path(p, seg->first_index.v),
                         why.text);
    }
    index_close(&seg->index);
    seg->index = fresh.index;
    log_info("log_index_rebuilt", "dir=" LOG_Q " segment=%" PRIu64, p->dir, seg->first_index.v);
    if (!gap_in_segment(&p->gaps, seg->first_index.v)) {
        index_save(p, seg);
    }
    return 0;
}

void segment_unload(struct segment *seg)
{
    env_file_close(seg->file);
    seg->file = NULL;
    seg->s.record_ms = index_record_ms(&seg->index);
    seg->markers = index_markers(&seg->index);
    index_close(&seg->index);
    seg->loaded = false;
}

/* Closes the least recently used closed segment when too many are open. */
static void evict(struct partition *p, const struct segment *keep)
{
    struct segment *oldest = NULL;
    unsigned n = 0;
    for (uint32_t i = 0; i < p->n_segments; i++) {
        struct segment *seg = p->segments[i];
        if (seg->closed && seg->loaded) {
            n++;
            if (seg != keep && seg->pins == 0 && (oldest == NULL || seg->used < oldest->used)) {
                oldest = seg;
            }
        }
    }
    if (n > OPEN_CLOSED_MAX && oldest != NULL) {
        segment_unload(oldest);
    }
}

int segment_use(struct partition *p, struct segment *seg, struct error *err)
{
    seg->used = ++p->use_clock;
    p->in_use = true;
    if (seg->loaded) {
        return segment_reopen(p, seg, err);
    }
    int rc = 0;
    if (seg->file == NULL) {
        rc = env_file_open(p->env, partition_segment_path(p, seg->first_index.v), ENV_OPEN_WRITE,
                           &seg->file, err);
    }
    if (rc == 0 && index_load(p, seg) != 0) {
        rc = index_rebuild(p, seg, err);
    }
    if (rc != 0) {
        env_file_close(seg->file);
        seg->file = NULL;
        return rc;
    }
    seg->loaded = true;
    evict(p, seg);
    return 0;
}

bool segment_start_for(const struct partition *p, const struct segment *seg, uint64_t index,
                       struct index_position *ret_start)
{
    const struct index_position *pos = index_by_index(&seg->index, index);
    const struct gap *gap = gap_before(&p->gaps, seg->first_index.v, index);
    if (gap != NULL && gap->end != 0 &&
        (pos == NULL || pos->index > index || pos->index <= gap->last)) {
        *ret_start = (struct index_position){
            .index = gap->last + 1,
            .offset = gap->end_offset,
            .time_ms = pos != NULL && pos->index <= index ? pos->time_ms : 0,
            .at = gap->end,
        };
        return true;
    }
    if (pos == NULL || pos->index > index) {
        return false;
    }
    *ret_start = *pos;
    return true;
}

/* Reads from `start` to the entry before `from`. */
static int walk_to(struct partition *p, const struct index_position *start, uint64_t from,
                   struct segment_close *s, struct error *err)
{
    struct walk w;
    int rc = 0;
    s->end = start->at;
    s->last_index.v = start->index - 1;
    s->next_offset.v = start->offset;
    s->last_time_ms = start->time_ms > s->last_time_ms ? start->time_ms : s->last_time_ms;
    walk_init(&w, p, start->index);
    while (rc == 0 && w.next < from) {
        struct frame f;
        const uint8_t *payload;
        uint32_t offsets = 0;
        int64_t time_ms = 0;
        rc = walk_next(&w, &f, &payload, err);
        rc = rc == 1 ? frame_meaning(&f, payload, &offsets, &time_ms, err) : rc;
        if (rc == 0) {
            s->end += frame_size(f.len);
            s->last_index = LOG_INDEX(frame_last(&f));
            s->next_offset.v = f.base_offset.v + offsets;
            s->last_time_ms = time_ms > s->last_time_ms ? time_ms : s->last_time_ms;
        }
    }
    walk_close(&w);
    return rc;
}

int segment_state_before(struct partition *p, uint32_t i, uint64_t from,
                         struct segment_close *ret_state, struct error *err)
{
    struct segment *seg = p->segments[i];
    struct segment_close s = segment_state_at_first(p, i);
    struct index_position start;
    int rc = segment_use(p, seg, err);
    if (rc != 0) {
        return rc;
    }
    /* The position of `from` itself may be known behind a gap; then nothing is read. */
    if (from > seg->first_index.v &&
        (segment_start_for(p, seg, from, &start) || segment_start_for(p, seg, from - 1, &start))) {
        if (start.index > from - 1 && gap_at(&p->gaps, from - 1) == NULL) {
            (void)segment_start_for(p, seg, from - 1, &start);
        }
        rc = walk_to(p, &start, from, &s, err);
        uint64_t config = index_last_config(&seg->index, from - 1, seg->s.last_index.v);
        s.config_index = config != 0 ? LOG_INDEX(config) : s.config_index;
    }
    if (rc == 0) {
        *ret_state = s;
    }
    return rc;
}

/* --- Mark and meta --- */

int small_file_replace(struct partition *p, const char *temporary, const char *name,
                       const void *data, size_t n, struct error *err)
{
    char from[sizeof(p->path)];
    struct env_file *file = NULL;
    memcpy(from, partition_path(p, temporary), sizeof(from));
    int rc = env_file_open(p->env, from, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, err);
    if (rc == 0) {
        rc = env_file_pwrite(file, data, n, 0, err);
        rc = rc == 0 ? env_file_truncate(file, n, err) : rc;
        rc = rc == 0 ? env_file_sync(file, err) : rc;
        env_file_close(file);
    }
    rc = rc == 0 ? env_rename(p->env, from, partition_path(p, name), err) : rc;
    return rc == 0 ? env_dir_sync(p->env, p->dir, err) : rc;
}

void background_release(struct background *op)
{
    if (op == NULL) {
        return;
    }
    if (op->busy) {
        op->p = NULL;
    } else {
        free(op);
    }
}

int mark_write_now(struct partition *p, const struct mark *mark, struct error *err)
{
    uint8_t buf[MARK_SIZE];
    struct error why;
    small_file_wait(p->mark_file); /* an older write must not overwrite this one */
    mark_encode(mark, buf);
    int rc = small_file_open(p, "mark", &p->mark_file, &why);
    rc = rc == 0 ? env_file_pwrite(p->mark_file, buf, sizeof(buf), 0, &why) : rc;
    rc = rc == 0 ? env_file_sync(p->mark_file, &why) : rc;
    small_files_release(p);
    if (rc != 0) {
        return error_set(err, rc, "%s: %s", partition_path(p, "mark"), why.text);
    }
    p->mark = *mark;
    return 0;
}

static void on_mark_written(struct env_io *io, int status)
{
    struct background *op = io->data;
    struct partition *p = op->p;
    op->busy = false;
    if (p == NULL) {
        free(op);
        return;
    }
    small_files_release(p);
    if (status != 0) {
        log_warn("log_mark_not_written", "dir=" LOG_Q " error=" LOG_Q, p->dir, error_name(status));
    } else if (p->durable > p->mark.synced.v || p->meta.counter > p->mark.meta_counter) {
        mark_touch(p);
    }
}

static void on_mark_timer(struct env_timer *timer)
{
    struct partition *p = timer->data;
    struct background *op = p->mark_op;
    p->mark_timer_on = false;
    if (op->busy || p->failed) {
        return; /* its callback retries */
    }
    p->mark_next_us = env_now_ns(p->env) / 1000 + MARK_INTERVAL_US;
    int rc = small_file_open(p, "mark", &p->mark_file, NULL);
    if (rc != 0) {
        log_warn("log_mark_not_written", "dir=" LOG_Q " error=" LOG_Q, p->dir, error_name(rc));
        return;
    }
    p->mark = (struct mark){
        .synced = LOG_INDEX(p->durable),
        .meta_counter = p->meta.counter,
    };
    mark_encode(&p->mark, op->buf);
    op->iov = (struct iovec){op->buf, MARK_SIZE};
    /* Under load, later frames carry the same synced index. At rest none follow, so the mark itself
     * is synced. */
    op->io = (struct env_io){.data = op, .iov = &op->iov, .n_iov = 1, .sync = !p->writing};
    op->busy = true;
    env_file_write(p->mark_file, &op->io, on_mark_written);
}

void mark_touch(struct partition *p)
{
    if (!p->mark_timer_on && !p->mark_op->busy && !p->failed) {
        uint64_t now_us = env_now_ns(p->env) / 1000;
        bool rests = p->mark_next_us > now_us + MARK_DELAY_US;
        p->mark_timer_on = true;
        env_timer_start(&p->mark_timer, rests ? p->mark_next_us - now_us : MARK_DELAY_US,
                        on_mark_timer);
    }
}

int meta_write(struct partition *p, const struct meta *meta, struct error *err)
{
    uint8_t slot[META_SLOT_SIZE];
    struct error why;
    meta_overtake(p);
    meta_encode(meta, slot);
    int rc = small_file_open(p, "meta", &p->meta_file, &why);
    if (rc == 0) {
        rc = env_file_pwrite(p->meta_file, slot, sizeof(slot), meta_position(meta->counter), &why);
    }
    rc = rc == 0 ? env_file_sync(p->meta_file, &why) : rc;
    small_files_release(p);
    return rc == 0 ? 0 : error_set(err, rc, "%s: %s", partition_path(p, "meta"), why.text);
}
