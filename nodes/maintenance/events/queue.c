#include "nodes/maintenance/events/queue.h"

#include <assert.h>
#include <string.h>

#include "log/batch.h"
#include "proto/event_topics.h"

#define ENTRY_HEADER 16
#define KEPT_BYTES   16384 /* of memory, by an empty queue */

struct entry {
    int64_t offset;
    const uint8_t *key, *json; /* key NULL: none */
    size_t key_len, json_len;
    size_t end; /* position of the next one */
};

static struct entry entry_at(const struct event_queue *q, size_t at)
{
    const uint8_t *p = q->entries.data + at;
    struct entry e = {.offset = (int64_t)load_le64(p),
                      .key_len = load_le32(p + 8),
                      .json_len = load_le32(p + 12)};
    e.key = e.key_len > 0 ? p + ENTRY_HEADER : NULL;
    e.json = p + ENTRY_HEADER + e.key_len;
    e.end = at + ENTRY_HEADER + e.key_len + e.json_len;
    return e;
}

static void free_entries(struct event_queue *q)
{
    bytes_close(&q->entries);
    bytes_init(&q->entries, SIZE_MAX);
    q->first = 0;
}

void event_queue_reset(struct event_queue *q, int64_t offset)
{
    free_entries(q);
    q->from = q->to = offset;
}

int event_queue_add(struct event_queue *q, int64_t offset, const char *key,
                    const struct bytes *json)
{
    size_t key_len = key != NULL ? strlen(key) : 0;
    assert(offset >= q->to);
    if (bytes_error(json) != 0) {
        return bytes_error(json);
    }
    if (bytes_reserve(&q->entries, ENTRY_HEADER + key_len + json->len) == NULL) {
        q->entries.error = 0;
        return WEIR_ENOMEM;
    }
    bytes_put_le64(&q->entries, (uint64_t)offset);
    bytes_put_le32(&q->entries, (uint32_t)key_len);
    bytes_put_le32(&q->entries, (uint32_t)json->len);
    if (key != NULL) {
        bytes_put(&q->entries, key, key_len);
    }
    bytes_put(&q->entries, json->data, json->len);
    q->to = offset + 1;
    return 0;
}

void event_queue_drop_below(struct event_queue *q, int64_t offset)
{
    while (q->first < q->entries.len && event_queue_first(q) < offset) {
        q->first = entry_at(q, q->first).end;
    }
    if (q->first == q->entries.len && q->entries.cap > KEPT_BYTES) {
        free_entries(q);
    } else if (q->first > q->entries.len / 2) {
        bytes_consume(&q->entries, q->first);
        q->first = 0;
    }
}

int64_t event_queue_first(const struct event_queue *q)
{
    return q->first < q->entries.len ? entry_at(q, q->first).offset : -1;
}

size_t event_queue_bytes(const struct event_queue *q)
{
    return q->entries.len - q->first;
}

/* --- Batches --- */

static void add_gap(struct batch_builder *b, int64_t offset, int64_t now_ms)
{
    struct bytes json;
    bytes_init(&json, EVENT_BYTES_MAX);
    event_json_gap(&json, offset, offset, now_ms);
    if (bytes_error(&json) != 0) {
        b->out->error = bytes_error(&json);
    }
    batch_add(b, now_ms, NULL, 0, json.data, json.len);
    bytes_close(&json);
}

/* Returns the offset behind the last one. */
static int64_t add_events(const struct event_queue *q, int64_t base, size_t bytes_max,
                          struct batch_builder *b)
{
    int64_t end = base;
    for (size_t at = q->first; at < q->entries.len;) {
        const struct entry e = entry_at(q, at);
        size_t used = b->out->len - BATCH_HEADER_SIZE;
        bool fits = used + e.key_len + e.json_len <= bytes_max;
        if (e.offset - base >= BATCH_RECORDS_MAX || (!fits && end > base)) {
            break;
        }
        batch_skip(b, (uint32_t)(e.offset - end));
        if (fits) {
            batch_add(b, b->base_timestamp_ms, e.key, e.key_len, e.json, e.json_len);
        } else {
            add_gap(b, e.offset, b->base_timestamp_ms);
        }
        end = e.offset + 1;
        at = e.end;
    }
    return end;
}

int64_t event_queue_batch(const struct event_queue *q, int64_t base, size_t bytes_max,
                          int64_t now_ms, struct bytes *out)
{
    int64_t end = base + BATCH_RECORDS_MAX;
    assert(event_queue_first(q) >= base);
    bytes_reset(out);
    if (event_queue_first(q) >= end) {
        uint8_t empty[BATCH_HEADER_SIZE];
        batch_empty(empty, BATCH_RECORDS_MAX);
        bytes_put(out, empty, sizeof(empty));
    } else {
        struct batch_builder b;
        batch_begin(&b, out, now_ms);
        end = bytes_error(out) == 0 ? add_events(q, base, bytes_max, &b) : base;
        (void)batch_finish(&b);
    }
    if (bytes_error(out) == 0) {
        batch_stamp(out->data, LOG_OFFSET(base), LOG_TERM(0), now_ms);
    }
    return end;
}
