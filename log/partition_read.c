#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "log/partition_hasher.h"
#include "log/partition_priv.h"
#include "log/records/validate.h"

/* --- Walking --- */

void walk_init(struct walk *w, struct partition *p, uint64_t first)
{
    *w = (struct walk){.p = p, .next = first};
}

void walk_close(struct walk *w)
{
    if (w->reading) {
        segment_reader_close(&w->r);
        w->p->segments[w->segment]->pins--;
        w->reading = false;
    }
}

static int from_tail(struct walk *w, struct frame *ret_frame, const uint8_t **ret_payload)
{
    size_t run;
    const uint8_t *at = tail_frame(&w->p->tail, w->next, &run);
    *ret_frame = frame_peek(at);
    *ret_payload = at + FRAME_HEADER_SIZE;
    w->next++;
    return 1;
}

static int from_pack(struct walk *w, struct frame *ret_frame, const uint8_t **ret_payload)
{
    *ret_payload = pack_reader_next(&w->pack, ret_frame);
    w->next++;
    return 1;
}

/* Moves the reader to entry w->next. */
static int walk_seek(struct walk *w, struct error *err)
{
    struct partition *p = w->p;
    uint32_t i = partition_segment_at(p, w->next);
    if (w->reading && w->segment == i) {
        return 0;
    }
    walk_close(w);
    struct segment *seg = p->segments[i];
    int rc = segment_use(p, seg, err);
    if (rc != 0) {
        return rc;
    }
    struct index_position pos;
    if (!segment_start_for(p, seg, w->next, &pos)) {
        return error_set(err, WEIR_ECORRUPT, "%s: entry %" PRIu64 " is not in its index",
                         partition_segment_path(p, seg->first_index.v), w->next);
    }
    segment_reader_init(&w->r, seg->file, seg->salt, pos.at, seg->s.end, pos.index);
    w->reading = true;
    w->segment = i;
    seg->pins++;
    return 0;
}

static int from_disk(struct walk *w, struct frame *ret_frame, const uint8_t **ret_payload,
                     struct error *err)
{
    struct error why;
    const struct gap *gap = gap_at(&w->p->gaps, w->next);
    if (gap != NULL) {
        (void)gap_error(w->p, gap, err);
        return WEIR_ECORRUPT;
    }
    int rc = walk_seek(w, err);
    if (rc < 0) {
        return rc;
    }
    rc = segment_reader_skip_to(&w->r, w->next, &why);
    if (rc == 1) {
        rc = segment_reader_next(&w->r, ret_frame, ret_payload, &why);
    }
    if (rc == 1 && w->unpacks && ret_frame->more > 0) {
        pack_reader_init(&w->pack, ret_frame, *ret_payload, w->next);
        return from_pack(w, ret_frame, ret_payload);
    }
    if (rc == 1) {
        w->next = w->r.next;
        return 1;
    }
    if (rc == 0) {
        rc = error_set(&why, WEIR_ECORRUPT, "ends before entry %" PRIu64, w->next);
    }
    if (rc == WEIR_ECORRUPT || rc == WEIR_EIO) {
        gap_discover(w->p, w->r.next, &why);
        rc = WEIR_ECORRUPT;
    }
    return error_set(err, rc, "%s: %s",
                     partition_segment_path(w->p, w->p->segments[w->segment]->first_index.v),
                     why.text);
}

int walk_next(struct walk *w, struct frame *ret_frame, const uint8_t **ret_payload,
              struct error *err)
{
    const struct tail *tail = &w->p->tail;
    if (w->next > last_index_of(w->p)) {
        return 0;
    }
    if (w->pack.left > 0) {
        return from_pack(w, ret_frame, ret_payload);
    }
    if (!w->disk_only && w->next >= tail->first && w->next < tail->next) {
        return from_tail(w, ret_frame, ret_payload);
    }
    return from_disk(w, ret_frame, ret_payload, err);
}

/* --- Raft's side --- */

int partition_read(struct partition *p, struct log_index first, uint64_t bytes_max,
                   partition_entry_cb cb, void *data, struct error *err)
{
    if (first.v < partition_first_index(p).v) {
        return error_set(err, WEIR_ENOTFOUND,
                         "%s: entry %" PRIu64 " is before the start of the log", p->dir, first.v);
    }
    struct walk w;
    uint64_t bytes = 0;
    int rc;
    walk_init(&w, p, first.v);
    w.unpacks = true;
    do {
        struct frame f;
        const uint8_t *payload;
        rc = walk_next(&w, &f, &payload, err);
        if (rc != 1) {
            break;
        }
        bytes += f.len;
        rc = cb(data,
                &(struct partition_entry){f.index, f.term, f.type, f.base_offset, payload, f.len});
    } while (rc == 0 && bytes < bytes_max);
    walk_close(&w);
    return rc;
}

/* --- Consumers' side --- */

void partition_set_commit(struct partition *p, struct log_index index)
{
    struct walk w;
    struct frame f;
    const uint8_t *payload;
    uint64_t last = last_index_of(p);
    uint64_t commit = index.v < last ? index.v : last;
    if (commit <= p->commit) {
        return;
    }
    int64_t mark = partition_active(p)->s.next_offset.v;
    const struct gap *gap = gap_at(&p->gaps, commit + 1);
    if (gap != NULL && gap->first == commit + 1) {
        mark = gap->first_offset;
    } else if (commit < last) {
        walk_init(&w, p, commit + 1);
        w.unpacks = true;
        int rc = walk_next(&w, &f, &payload, NULL);
        walk_close(&w);
        if (rc != 1) {
            return; /* unreadable: consumers must not get beyond it */
        }
        mark = f.base_offset.v;
    }
    p->commit = commit;
    p->high_watermark = mark > p->high_watermark ? mark : p->high_watermark;
    state_committed(p);
    compact_committed(p);
}

/* The entry at which to start reading to reach the batch with `offset`; maybe an earlier one. */
static int seek_offset(struct partition *p, int64_t offset, uint64_t *ret_index, struct error *err)
{
    uint64_t index = tail_find_offset(&p->tail, offset);
    if (index == 0) {
        struct segment *seg = p->segments[partition_segment_of_offset(p, offset)];
        int rc = segment_use(p, seg, err);
        if (rc != 0) {
            return rc;
        }
        const struct index_position *pos = index_by_offset(&seg->index, offset);
        index = pos != NULL ? pos->index : seg->first_index.v;
        for (uint32_t i = 0; i < p->gaps.n; i++) { /* start behind the gaps before it */
            const struct gap *gap = &p->gaps.all[i];
            if (gap->segment == seg->first_index.v && gap->end_offset <= offset &&
                gap->last >= index) {
                index = gap->last + 1;
            }
        }
    }
    *ret_index = index;
    return 0;
}

/* Returns the bytes that it counts as, or an error. */
static int put_batch(struct fetching *fetch, const struct frame *f, const uint8_t *payload,
                     uint32_t len, struct error *err)
{
    if (fetch->form == FETCH_BASIC) {
        return batch_make_basic(payload, f->len, fetch->out, err);
    }
    if (fetch->form == FETCH_FROM_RECORDS && fetch->used > 0 && entry_is_empty(payload)) {
        return (int)len; /* it still counts, which limits the work */
    }
    bytes_put(fetch->out, payload, len);
    return bytes_error(fetch->out) != 0 ? bytes_error(fetch->out) : (int)len;
}

/* 1: continue; 0: the limit is reached. */
static int fetch_entry(struct fetching *fetch, const struct frame *f, const uint8_t *payload,
                       struct error *err)
{
    struct batch_info info;
    int rc = batch_parse(payload, f->len, &info, err);
    if (rc != 0) {
        return rc;
    }
    int64_t end = f->base_offset.v + batch_offsets(&info);
    uint32_t len = fetch->form == FETCH_ENTRIES ? f->len : info.size;
    size_t before = fetch->out->len, room = fetch->bytes_max - fetch->used;
    if (end <= fetch->next) {
        return 1;
    }
    if (fetch->used > 0 && len > room) {
        return 0;
    }
    int size = put_batch(fetch, f, payload, len, err);
    if (size < 0) {
        return size;
    }
    if (fetch->used > 0 && (size_t)size > room) { /* it grew by decompression */
        fetch->out->len = before;
        return 0;
    }
    fetch->next = end;
    fetch->has_transactions |= f->len == info.size + ENTRY_TRANSACTION_SIZE;
    if ((info.attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) != 0) {
        fetch->unsettled_end = end;
    }
    fetch->used += (size_t)size;
    return fetch->used < fetch->bytes_max;
}

/* Gives the part of a pack that is wanted and known to be committed as one batch. */
static int fetch_pack(struct fetching *fetch, const struct frame *f, const uint8_t *payload,
                      struct error *err)
{
    uint8_t blank[BATCH_HEADER_SIZE];
    if (f->base_offset.v + batch_producer_of(payload).records <= fetch->next) {
        return 1;
    }
    blank_clip(payload, fetch->next, fetch->end, blank);
    const struct frame part = {.len = sizeof(blank), .base_offset = batch_base_offset(blank)};
    int rc = fetch_entry(fetch, &part, blank, err);
    fetch->used += f->len - sizeof(blank); /* limits the work */
    return rc == 1 ? fetch->used < fetch->bytes_max : rc;
}

/* Appends batches from entry `index` on. */
static int fetch_from(struct partition *p, uint64_t index, struct fetching *fetch,
                      struct error *err)
{
    struct bytes *out = fetch->out;
    struct walk w;
    int rc;
    walk_init(&w, p, index);
    do {
        struct frame f;
        const uint8_t *payload;
        rc = walk_next(&w, &f, &payload, err);
        if (rc != 1 || f.base_offset.v >= fetch->end) {
            break;
        }
        if (f.more > 0) {
            rc = fetch_pack(fetch, &f, payload, err);
        } else if (f.type == LOG_ENTRY_BATCH) {
            rc = fetch_entry(fetch, &f, payload, err);
        }
    } while (rc == 1);
    walk_close(&w);
    if (rc == WEIR_ETOOBIG && bytes_error(out) != 0) { /* the buffer is full: return its contents */
        out->error = 0;
        rc = out->len > fetch->start ? 0 : rc;
    }
    if (rc == WEIR_ECORRUPT && out->len > fetch->start) {
        rc = 0; /* the batches before the gap are good */
    }
    return rc < 0 ? rc : 0;
}

static int fetch_at(struct partition *p, struct fetching *fetch, struct error *err)
{
    uint64_t index;
    int rc = seek_offset(p, fetch->next, &index, err);
    return rc == 0 ? fetch_from(p, index, fetch, err) : rc;
}

/* Repeats a fetch whose first batch has no records, from the next batch that has some. */
static int fetch_past_empty(struct partition *p, int64_t offset, struct fetching *fetch,
                            struct error *err)
{
    struct partition_record found = {.offset = LOG_OFFSET(fetch->end - 1)};
    struct bytes unread; /* the batch's offset is enough */
    bytes_init(&unread, FRAME_PAYLOAD_MAX);
    int rc = search_records(p, offset, ENTRY_NO_RECORDS + 1, &unread, &found, err);
    bytes_close(&unread);
    if (rc < 0 && rc != WEIR_EBUSY) {
        return rc;
    }
    fetch->out->len = fetch->start;
    fetch->used = 0;
    fetch->next = MIN(found.offset.v, fetch->end - 1);
    return fetch_at(p, fetch, err);
}

int fetch_run(struct partition *p, struct fetching *fetch, struct log_offset end, struct error *err)
{
    struct bytes *out = fetch->out;
    int64_t offset = fetch->next;
    int64_t start =
        fetch->reads_deleted ? partition_first_offset(p).v : partition_start_offset(p).v;
    fetch->end = end.v;
    fetch->start = out->len;
    fetch->bytes_max = MAX(fetch->bytes_max, 1);
    if (offset < start || offset > p->high_watermark) {
        return error_set(err, WEIR_ERANGE, "offset %" PRId64 " is not in %" PRId64 "..%" PRId64,
                         offset, start, p->high_watermark);
    }
    int rc = bytes_error(out) == 0 && offset < end.v ? fetch_at(p, fetch, err) : 0;
    if (rc == 0 && fetch->form == FETCH_FROM_RECORDS && out->len > fetch->start &&
        entry_is_empty(out->data + fetch->start)) {
        rc = fetch_past_empty(p, offset, fetch, err);
    }
    if (rc != 0) {
        out->len = fetch->start;
    }
    return rc;
}

static int fetch_to_watermark(struct partition *p, struct fetching *fetch,
                              struct log_offset *ret_next, struct error *err)
{
    int rc = fetch_run(p, fetch, partition_high_watermark(p), err);
    if (rc == 0) {
        *ret_next = LOG_OFFSET(fetch->next);
    }
    return rc;
}

int partition_fetch_as(struct partition *p, enum fetch_form form, struct log_offset offset,
                       uint32_t bytes_max, struct bytes *out, struct log_offset *ret_next,
                       struct error *err)
{
    struct fetching fetch = {.form = form, .next = offset.v, .bytes_max = bytes_max, .out = out};
    return fetch_to_watermark(p, &fetch, ret_next, err);
}

int partition_fetch_deleted(struct partition *p, struct log_offset offset, uint32_t bytes_max,
                            struct bytes *out, struct log_offset *ret_next, struct error *err)
{
    struct fetching fetch = {.form = FETCH_ENTRIES,
                             .reads_deleted = true,
                             .next = offset.v,
                             .bytes_max = bytes_max,
                             .out = out};
    return fetch_to_watermark(p, &fetch, ret_next, err);
}

int partition_fetch(struct partition *p, struct log_offset offset, uint32_t bytes_max,
                    struct bytes *out, struct log_offset *ret_next, struct error *err)
{
    return partition_fetch_as(p, FETCH_BATCHES, offset, bytes_max, out, ret_next, err);
}

/* The segment in which to search for the first batch with a time >= ms. */
static uint32_t segment_by_time(const struct partition *p, int64_t ms)
{
    uint32_t lo = 0, hi = p->n_segments - 1;
    while (lo < hi) {
        uint32_t mid = lo + (hi - lo) / 2;
        if (p->segments[mid]->s.last_time_ms < ms) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return lo;
}

int partition_offset_for_time(struct partition *p, int64_t ms, struct log_offset *ret_offset,
                              struct error *err)
{
    struct segment *seg = p->segments[segment_by_time(p, ms)];
    int rc = segment_use(p, seg, err);
    if (rc != 0) {
        return rc;
    }
    const struct index_position *pos = index_by_time(&seg->index, ms);
    int64_t found = p->high_watermark;
    struct walk w;
    walk_init(&w, p, pos != NULL ? pos->index : seg->first_index.v);
    for (;;) {
        struct frame f;
        const uint8_t *payload;
        uint32_t offsets;
        int64_t time_ms;
        rc = walk_next(&w, &f, &payload, err);
        if (rc != 1 || f.base_offset.v >= p->high_watermark) {
            break;
        }
        rc = frame_meaning(&f, payload, &offsets, &time_ms, err);
        if (rc != 0) {
            break;
        }
        if (offsets > 0 && time_ms >= ms) {
            found = f.base_offset.v;
            break;
        }
    }
    walk_close(&w);
    if (rc < 0) {
        return rc;
    }
    *ret_offset =
        found > partition_start_offset(p).v ? LOG_OFFSET(found) : partition_start_offset(p);
    return 0;
}

/* --- Verification --- */

static void hash_entry(struct partition_hasher *h, const struct frame *f, const uint8_t *payload)
{
    uint8_t head[24], blank[BATCH_HEADER_SIZE];
    uint32_t len = f->len;
    if (!h->is_exact && f->type == LOG_ENTRY_BATCH && entry_is_empty(payload)) {
        batch_empty(blank, batch_producer_of(payload).records);
        batch_stamp(blank, f->base_offset, f->term, 0);
        payload = blank;
        len = sizeof(blank);
    }
    store_le64(head, f->index.v);
    store_le64(head + 8, f->term.v);
    store_le32(head + 16, (uint32_t)f->type);
    store_le32(head + 20, len);
    crypto_generichash_update(&h->state, head, sizeof(head));
    crypto_generichash_update(&h->state, payload, len);
    h->bytes_left -= MIN(h->bytes_left, (uint64_t)f->len + 1);
    h->bytes_hashed += f->len;
}

/* Hashes the uncompressed entry, and sets f->len to its size. */
static int hash_expanded(struct partition_hasher *h, struct frame *f, const uint8_t *payload,
                         size_t plain_max, struct error *err)
{
    struct bytes plain;
    bytes_init(&plain, plain_max);
    int rc = entry_expand(payload, f->len, &plain, err);
    if (rc == 0) {
        f->len = (uint32_t)plain.len;
        hash_entry(h, f, plain.data);
    }
    bytes_close(&plain);
    return rc;
}

struct deferred_entry {
    struct frame frame;
    uint8_t payload[];
};

static int hash_or_defer(struct partition_hasher *h, struct frame *f, const uint8_t *payload,
                         struct error *err)
{
    /* An error other than the size comes again without the limit. */
    if (hash_expanded(h, f, payload, PARTITION_HASH_QUICK_BYTES, NULL) == 0) {
        return 0;
    }
    h->deferred = malloc(sizeof(*h->deferred) + f->len);
    if (h->deferred == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    h->deferred->frame = *f;
    memcpy(h->deferred->payload, payload, f->len);
    return PARTITION_HASH_DEFERRED;
}

static int check_entry(struct partition_hasher *h, struct frame *f, const uint8_t *payload,
                       struct error *err)
{
    struct entry_info info;
    bool is_batch = f->type == LOG_ENTRY_BATCH;
    int rc = is_batch ? entry_check(payload, f->len, &info, err) : 0;
    if (rc != 0 || h == NULL) {
        return rc;
    }
    if (is_batch && entry_is_recompressed(&info)) {
        return hash_or_defer(h, f, payload, err);
    }
    hash_entry(h, f, payload);
    return 0;
}

/* Reads entries from disk and checks every checksum, from `first` up to `last` or bytes_max. `hash`
 * may be NULL. *ret_done: the last good entry, also on failure. */
static int check_range(struct partition *p, uint64_t first, uint64_t last, uint64_t bytes_max,
                       struct partition_hasher *hash, uint64_t *ret_done, struct error *err)
{
    struct walk w;
    uint64_t bytes = 0;
    int rc = 0;
    *ret_done = first - 1;
    walk_init(&w, p, first);
    w.disk_only = true;
    w.unpacks = hash != NULL;
    while (rc == 0 && *ret_done < last && (bytes < bytes_max || bytes == 0)) {
        struct frame f;
        const uint8_t *payload;
        rc = walk_next(&w, &f, &payload, err);
        if (rc != 1) {
            rc = rc == 0 ? WEIR_ECORRUPT : rc;
            break;
        }
        rc = check_entry(hash, &f, payload, err);
        if (rc >= 0) {
            bytes += f.len + 1;
            *ret_done = frame_last(&f);
        }
    }
    walk_close(&w);
    return rc;
}

static int check_bounds(const struct partition *p, uint64_t first, uint64_t last, struct error *err)
{
    return first >= partition_first_index(p).v && first <= last && last <= p->durable
               ? 0
               : error_set(err, WEIR_ERANGE,
                           "%s: entries %" PRIu64 "..%" PRIu64 " are not all durable", p->dir,
                           first, last);
}

int partition_hasher_init(struct partition_hasher *h, struct log_index first, struct log_index last,
                          uint64_t bytes_max, struct error *err)
{
    *h = (struct partition_hasher){
        .done = LOG_INDEX(first.v - 1), .last = last, .bytes_left = bytes_max};
    if (sodium_init() < 0) {
        return error_set(err, WEIR_EUNAVAILABLE, "libsodium failed to start");
    }
    crypto_generichash_init(&h->state, NULL, 0, PARTITION_HASH_SIZE);
    return 0;
}

static int finish_if_done(struct partition_hasher *h, uint8_t ret_hash[PARTITION_HASH_SIZE])
{
    if (h->done.v < h->last.v && h->bytes_left > 0) {
        return 0;
    }
    crypto_generichash_final(&h->state, ret_hash, PARTITION_HASH_SIZE);
    return 1;
}

int partition_hasher_step(struct partition_hasher *h, struct partition *p, uint64_t step_bytes,
                          uint8_t ret_hash[PARTITION_HASH_SIZE], struct error *err)
{
    uint64_t first = h->done.v + 1;
    int rc = check_bounds(p, first, h->last.v, err);
    if (rc != 0) {
        return rc;
    }
    rc = check_range(p, first, h->last.v, MIN(step_bytes, h->bytes_left), h, &h->done.v, err);
    return rc != 0 ? rc : finish_if_done(h, ret_hash);
}

int partition_hasher_expand(struct partition_hasher *h, uint8_t ret_hash[PARTITION_HASH_SIZE],
                            struct error *err)
{
    int rc = hash_expanded(h, &h->deferred->frame, h->deferred->payload, FRAME_PAYLOAD_MAX, err);
    free(h->deferred);
    h->deferred = NULL;
    return rc != 0 ? rc : finish_if_done(h, ret_hash);
}

int partition_hash(struct partition *p, struct log_index first, struct log_index last,
                   uint64_t bytes_max, uint8_t ret_hash[PARTITION_HASH_SIZE],
                   struct log_index *ret_last, struct error *err)
{
    struct partition_hasher h;
    int rc = partition_hasher_init(&h, first, last, bytes_max, err);
    while (rc == 0) {
        rc = partition_hasher_step(&h, p, bytes_max, ret_hash, err);
        if (rc == PARTITION_HASH_DEFERRED) {
            rc = partition_hasher_expand(&h, ret_hash, err);
        }
    }
    if (rc < 0) {
        return rc;
    }
    *ret_last = h.done;
    return 0;
}

int partition_check(struct partition *p, struct log_index first, uint64_t bytes_max,
                    struct log_index *ret_next, struct error *err)
{
    uint64_t done;
    int rc = check_bounds(p, first.v, p->durable, err);
    if (rc != 0) {
        return rc;
    }
    rc = check_range(p, first.v, p->durable, bytes_max, NULL, &done, err);
    if (rc == 0) {
        *ret_next = LOG_INDEX(done + 1);
    } else if (rc == WEIR_ECORRUPT) {
        const struct gap *gap = gap_at(&p->gaps, done + 1);
        uint64_t end = p->segments[partition_segment_at(p, done + 1)]->s.last_index.v;
        end = gap != NULL ? gap->last : end;
        *ret_next = LOG_INDEX(end > done ? end + 1 : done + 2);
    }
    return rc;
}
