#include "log/records/pack.h"

#include <string.h>
#include <sys/param.h>

#include "log/records/batch_priv.h"
#include "log/records/entry.h"

#define ENTRIES_MAX        (UINT16_MAX + 1U)
#define SPARE_BYTES        16U /* for the varints where two frames meet */
#define DECISION_BYTES_MAX 21U

static_assert(CONTROL_SIZE <= BATCH_HEADER_SIZE, "a reader has one buffer for both");

static uint32_t offsets_of(const uint8_t *batch)
{
    return load_be32(batch + AT_LAST_OFFSET_DELTA) + 1;
}

/* --- Blanks --- */

void blank_clip(const uint8_t *batch, int64_t from, int64_t end, uint8_t out[BATCH_HEADER_SIZE])
{
    int64_t base = batch_base_offset(batch).v;
    from = MAX(from, base);
    end = MIN(end, base + offsets_of(batch));
    assert(from < end);
    memmove(out, batch, BATCH_HEADER_SIZE);
    store_be64(out + AT_BASE_OFFSET, (uint64_t)from);
    store_be32(out + AT_LAST_OFFSET_DELTA, (uint32_t)(end - from - 1));
    batch_seal(out, BATCH_HEADER_SIZE);
}

/* No client can write such a batch: batch_stamp makes both timestamps equal. */
int64_t blank_forgotten_ms(const uint8_t *batch)
{
    int64_t ms = (int64_t)load_be64(batch + AT_BASE_TIMESTAMP);
    bool is_blank = entry_is_empty(batch) && entry_asks_append_time(batch);
    return is_blank && ms != batch_append_ms(batch) ? ms : INT64_MIN;
}

/* --- Reading --- */

static void open_sizes(struct pack_reader *r, const struct frame *f, const uint8_t *payload)
{
    *r = (struct pack_reader){.payload = payload, .next = *f, .left = f->more + 1U};
    r->decision.kind = CONTROL_COMPACT;
    r->next.more = 0;
    r->next.len = BATCH_HEADER_SIZE;
    cursor_init(&r->sizes, payload + BATCH_HEADER_SIZE, f->len - BATCH_HEADER_SIZE);
}

static bool add_difference(struct cursor *c, int64_t *value)
{
    int64_t difference = cursor_varint(c);
    return cursor_ok(c) && !__builtin_add_overflow(*value, difference, value) && *value >= 0;
}

/* Reads the next size or decision. False: there is no valid one. */
static bool read_size(struct pack_reader *r)
{
    int64_t n = cursor_varint(&r->sizes);
    if (!cursor_ok(&r->sizes) || n > BATCH_RECORDS_MAX || n < -(int64_t)r->left) {
        return false;
    }
    r->is_decision = n == 0;
    if (r->is_decision) {
        r->repeats = 1;
        return r->size > 0 && add_difference(&r->sizes, &r->decision.offset.v) &&
               add_difference(&r->sizes, &r->decision.time_ms);
    }
    r->size = n > 0 ? (uint32_t)n : r->size;
    r->repeats = n > 0 ? 1 : (uint32_t)-n;
    return r->size > 0;
}

/* Moves over n entries, at most r->left. False: the pack is not valid. */
static bool skip(struct pack_reader *r, uint32_t n)
{
    while (n > 0) {
        if (r->repeats == 0 && !read_size(r)) {
            return false;
        }
        uint32_t some = MIN(n, r->repeats);
        r->next.index.v += some;
        r->next.base_offset.v += r->is_decision ? 0 : (int64_t)some * r->size;
        r->repeats -= some;
        r->left -= some;
        n -= some;
    }
    return true;
}

bool pack_is_valid(const struct frame *f, const uint8_t *payload)
{
    struct batch_info info;
    struct pack_reader r;
    if (f->type != LOG_ENTRY_BATCH || f->len > PACK_BYTES_MAX ||
        batch_check(payload, f->len, &info, NULL) != 0 || info.record_count != 0 ||
        info.attributes != BATCH_ATTRIBUTE_APPEND_TIME || info.producer_id != -1 ||
        info.base_offset.v != f->base_offset.v) {
        return false;
    }
    open_sizes(&r, f, payload);
    r.next.base_offset.v = 0; /* so that wrong sizes can't overflow it */
    return skip(&r, r.left) && cursor_left(&r.sizes) == 0 &&
           r.next.base_offset.v == batch_offsets(&info);
}

bool pack_is_decision(const struct frame *f, const uint8_t *payload)
{
    struct control control;
    return f->type == LOG_ENTRY_CONTROL && control_decode(payload, f->len, &control, NULL) == 0 &&
           control.kind == CONTROL_COMPACT;
}

void pack_reader_init(struct pack_reader *r, const struct frame *f, const uint8_t *payload,
                      uint64_t index)
{
    assert(index >= f->index.v && index <= frame_last(f));
    open_sizes(r, f, payload);
    (void)skip(r, (uint32_t)(index - f->index.v));
}

const uint8_t *pack_reader_next(struct pack_reader *r, struct frame *ret_frame)
{
    assert(r->left > 0);
    *ret_frame = r->next;
    (void)skip(r, 1);
    if (r->is_decision) {
        ret_frame->type = LOG_ENTRY_CONTROL;
        ret_frame->len = CONTROL_SIZE;
        control_encode(&r->decision, r->entry);
    } else {
        blank_clip(r->payload, ret_frame->base_offset.v, r->next.base_offset.v, r->entry);
    }
    return r->entry;
}

/* --- Building --- */

void pack_init(struct pack *p)
{
    bytes_init(&p->payload, PACK_BYTES_MAX + SPARE_BYTES);
    pack_clear(p);
}

void pack_close(struct pack *p)
{
    bytes_close(&p->payload);
}

void pack_clear(struct pack *p)
{
    bytes_reset(&p->payload);
    *p = (struct pack){.append_ms = INT64_MIN, .forgotten_ms = INT64_MIN, .payload = p->payload};
}

bool pack_has_room(const struct pack *p, const struct frame *f, const uint8_t *payload)
{
    bool is_decision = f->type == LOG_ENTRY_CONTROL;
    if (p->entries == 0) {
        return !is_decision;
    }
    size_t len = p->payload.len + SPARE_BYTES;
    if (is_decision) {
        len += DECISION_BYTES_MAX;
    } else if (f->more > 0) { /* its first decision gets other differences */
        len += f->len - BATCH_HEADER_SIZE + DECISION_BYTES_MAX;
    }
    return f->term.v == p->frame.term.v && p->entries + f->more < ENTRIES_MAX &&
           len <= PACK_BYTES_MAX &&
           (is_decision || p->offsets + offsets_of(payload) <= BATCH_RECORDS_MAX);
}

static void put_repeats(struct pack *p)
{
    if (p->repeats > 0) {
        bytes_put_varint(&p->payload, -(int64_t)p->repeats);
        p->repeats = 0;
    }
}

static void add_entries(struct pack *p, uint32_t size, uint32_t n)
{
    p->entries += n;
    p->offsets += size * n;
    if (size == p->size) {
        p->repeats += n;
        return;
    }
    put_repeats(p);
    bytes_put_varint(&p->payload, size);
    p->size = size;
    p->repeats = n - 1;
}

static void add_decision(struct pack *p, const struct control *decision)
{
    put_repeats(p);
    bytes_put_varint(&p->payload, 0);
    bytes_put_varint(&p->payload, decision->offset.v - p->decision.offset.v);
    bytes_put_varint(&p->payload, decision->time_ms - p->decision.time_ms);
    p->decision = *decision;
    p->entries++;
}

void pack_add(struct pack *p, const struct frame *f, const uint8_t *payload)
{
    assert(pack_has_room(p, f, payload));
    if (p->entries == 0) {
        p->frame = *f;
        bytes_put(&p->payload, payload, BATCH_HEADER_SIZE); /* pack_finish replaces it */
    }
    assert(f->index.v == p->frame.index.v + p->entries);
    if (f->type == LOG_ENTRY_CONTROL) {
        struct control decision = {0};
        (void)control_decode(payload, f->len, &decision,
                             NULL); /* pack_is_decision has checked it */
        add_decision(p, &decision);
        return;
    }
    p->append_ms = MAX(p->append_ms, entry_append_ms(payload, f->len));
    p->forgotten_ms = MAX(p->forgotten_ms, blank_forgotten_ms(payload));
    if (f->more == 0) {
        add_entries(p, offsets_of(payload), 1);
        return;
    }
    struct pack_reader r;
    open_sizes(&r, f, payload);
    while (read_size(&r)) {
        if (r.is_decision) {
            add_decision(p, &r.decision);
        } else {
            add_entries(p, r.size, r.repeats);
        }
    }
}

int pack_finish(struct pack *p, int64_t forgotten_ms)
{
    assert(p->entries > 0);
    put_repeats(p);
    if (bytes_error(&p->payload) != 0) {
        return WEIR_ENOMEM;
    }
    uint8_t *blank = p->payload.data;
    batch_empty(blank, p->offsets);
    batch_stamp(blank, p->frame.base_offset, p->frame.term, p->append_ms);
    forgotten_ms = MAX(forgotten_ms, p->forgotten_ms);
    if (forgotten_ms != INT64_MIN) {
        /* An equal time would mean none. A later one is safe. */
        store_be64(blank + AT_BASE_TIMESTAMP,
                   (uint64_t)forgotten_ms + (forgotten_ms == p->append_ms));
        batch_seal(blank, BATCH_HEADER_SIZE);
    }
    p->frame.more = (uint16_t)(p->entries - 1);
    p->frame.len = p->entries > 1 ? (uint32_t)p->payload.len : BATCH_HEADER_SIZE;
    assert(p->entries == 1 || pack_is_valid(&p->frame, blank));
    return 0;
}
