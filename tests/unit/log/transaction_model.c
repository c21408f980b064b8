#include "transaction_model.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "log/records/batch_compress.h"
#include "log/records/batch_priv.h"

#define VALUE_SIZE  300
#define FETCH_BYTES 2500

void model_open(struct model *m, uint64_t seed)
{
    *m = (struct model){.now_ms = 1000000};
    harness_init(&m->h, seed, 0);
    m->h.options.segment_bytes = 8192;
    assert_int_equal(harness_open(&m->h, NULL), 0);
}

/* --- Writing --- */

static void append(struct model *m, enum log_entry_type type, const void *payload, size_t len)
{
    harness_append_raw(&m->h, m->h.term, type, payload, (uint32_t)len);
    harness_run(&m->h);
}

/* Of the next records of the model. Some batches are compressed. */
static size_t build_batch(const struct model *m, const struct batch_producer *producer,
                          uint8_t *out)
{
    int64_t base = partition_end_offset(m->h.p).v;
    struct batch_compression compression = {.codec = base % 7 == 6 ? BATCH_CODEC_SNAPPY
                                                                   : BATCH_CODEC_NONE};
    struct bytes plain, batch;
    struct batch_builder b;
    uint8_t value[VALUE_SIZE] = {0};
    bytes_init(&plain, PAYLOAD_MAX);
    bytes_init(&batch, BATCH_PLAIN_MAX);
    batch_begin(&b, &plain, m->now_ms);
    for (int64_t offset = base; offset < base + producer->records; offset++) {
        const uint8_t key[] = {0, 0, 0, m->records[offset].key}; /* markers have 0 and 1 */
        store_le64(value, (uint64_t)offset);
        batch_add(&b, m->now_ms, key, sizeof(key), value, sizeof(value));
    }
    b.producer = *producer;
    assert_true(batch_finish(&b) > 0);
    assert_int_equal(batch_compress(plain.data, plain.len, compression, &batch, NULL), 0);
    size_t len = batch.len;
    memcpy(out, batch.data, len);
    bytes_close(&plain);
    bytes_close(&batch);
    return len;
}

void model_write(struct model *m, int64_t producer, uint8_t key, unsigned records)
{
    const struct open_table *t = partition_transactions(m->h.p);
    const struct open_transaction *open = open_table_find(t, producer);
    const struct batch_producer b = {producer, 0, open != NULL ? open->next_sequence : 0, records};
    struct log_offset base = partition_end_offset(m->h.p);
    struct entry_transaction trailer;
    uint8_t entry[PAYLOAD_MAX];
    for (unsigned i = 0; i < records; i++) {
        m->records[base.v + i] =
            (struct model_record){producer, ENTRY_RECORDS, (uint8_t)(key + i), base.v};
    }
    m->now_ms++;
    size_t len = build_batch(m, &b, entry);
    if (producer == NO_PRODUCER || producer % 2 == 0) {
        batch_stamp(entry, base, LOG_TERM(m->h.term), m->now_ms);
    } else {
        entry_stamp(entry, &(struct entry_stamp){base, LOG_TERM(m->h.term), m->now_ms, m->now_ms});
    }
    if (producer != NO_PRODUCER) {
        entry[AT_ATTRIBUTES + 1] |= BATCH_ATTRIBUTE_TRANSACTIONAL;
        batch_seal(entry, len);
        m->serial++;
        assert_int_equal(open_table_admit(t, &b, open != NULL ? 0 : m->serial, base, &trailer), 0);
        entry_set_transaction(entry, m->now_ms, &trailer);
        len += ENTRY_TRANSACTION_SIZE;
    }
    append(m, LOG_ENTRY_BATCH, entry, len);
}

bool model_end(struct model *m, int64_t producer, enum entry_kind kind)
{
    const struct open_table *t = partition_transactions(m->h.p);
    const struct open_transaction *open = open_table_find(t, producer);
    struct log_offset base = partition_end_offset(m->h.p);
    struct entry_transaction trailer;
    uint8_t entry[MARKER_ENTRY_SIZE];
    if (open == NULL) {
        return false;
    }
    const struct marker marker = {
        .producer_id = producer, .serial = open->serial, .commits = kind == ENTRY_COMMIT};
    assert_true(open_table_end(t, &marker, base, &trailer));
    marker_encode(&marker, entry);
    batch_stamp(entry, base, LOG_TERM(m->h.term), ++m->now_ms);
    entry_set_transaction(entry, m->now_ms, &trailer);
    m->records[base.v] = (struct model_record){.producer = producer, .kind = kind};
    append(m, LOG_ENTRY_BATCH, entry, sizeof(entry));
    return true;
}

void model_commit(struct model *m)
{
    partition_set_commit(m->h.p, partition_last_index(m->h.p));
}

void model_decide(struct model *m, struct control control)
{
    uint8_t entry[CONTROL_SIZE];
    control_encode(&control, entry);
    append(m, LOG_ENTRY_CONTROL, entry, sizeof(entry));
    model_commit(m);
    if (control.kind == CONTROL_START) {
        partition_set_keep(m->h.p, partition_commit_index(m->h.p));
        partition_set_start(m->h.p, control.offset);
    } else {
        m->compacted = MAX(m->compacted, control.offset.v);
    }
    append(m, LOG_ENTRY_BARRIER, "", 0); /* closes the segment */
    model_commit(m);
}

/* --- What is expected --- */

/* ENTRY_RECORDS: no marker below `end`. */
static enum entry_kind outcome_of(const struct model *m, int64_t offset, int64_t end)
{
    int64_t producer = m->records[offset].producer;
    if (producer == NO_PRODUCER) {
        return ENTRY_COMMIT;
    }
    for (; offset < end; offset++) {
        if (m->records[offset].producer == producer && m->records[offset].kind != ENTRY_RECORDS) {
            return m->records[offset].kind;
        }
    }
    return ENTRY_RECORDS;
}

/* Batches that begin below `settled` need no marker. */
static int64_t first_open(const struct model *m, const struct partition *p, int64_t settled)
{
    int64_t offset = partition_start_offset(p).v, end = partition_high_watermark(p).v;
    while (offset < end &&
           (m->records[offset].batch < settled || outcome_of(m, offset, end) != ENTRY_RECORDS)) {
        offset++;
    }
    return offset;
}

int64_t model_stable(const struct model *m, const struct partition *p)
{
    return first_open(m, p, 0);
}

static bool is_committed(const struct model *m, int64_t offset)
{
    return m->records[offset].kind == ENTRY_RECORDS &&
           outcome_of(m, offset, partition_end_offset(m->h.p).v) == ENTRY_COMMIT;
}

static bool may_be_missing(const struct model *m, int64_t offset)
{
    for (int64_t later = offset + 1; later < m->compacted; later++) {
        if (m->records[later].key == m->records[offset].key && is_committed(m, later)) {
            return true;
        }
    }
    return !is_committed(m, offset);
}

/* --- Reading --- */

struct reader {
    const struct model *m;
    bool is_kafka;
    int64_t next;
    int n_records;
    struct aborted_ranges aborted;
};

static void skip_to(struct reader *r, int64_t offset)
{
    for (; r->next < offset; r->next++) {
        assert_true(may_be_missing(r->m, r->next));
    }
}

static void take_records(struct reader *r, const uint8_t *batch, size_t len)
{
    struct batch_iter it;
    struct batch_record record;
    uint8_t room[PAYLOAD_MAX]; /* so that only the product allocates */
    struct bytes scratch = {.data = room, .cap = sizeof(room), .max = sizeof(room)};
    assert_int_equal(batch_iter_expand(&it, batch, len, &scratch, NULL), 0);
    while (batch_iter_next(&it, &record, NULL) == 1) {
        if (record.offset.v >= r->next) {
            skip_to(r, record.offset.v);
            assert_true(is_committed(r->m, record.offset.v));
            assert_int_equal(load_le64(record.value), record.offset.v);
            r->next++;
            r->n_records++;
        }
    }
}

/* As Kafka's clients decide: by the first offsets alone, until they see the producer's marker. */
static bool is_dropped(struct reader *r, const struct batch_info *batch)
{
    bool is_marker = (batch->attributes & BATCH_ATTRIBUTE_CONTROL) != 0;
    if ((batch->attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) == 0) {
        return false;
    }
    assert_true(r->is_kafka);
    for (uint32_t i = 0; i < r->aborted.n; i++) {
        struct aborted_range *range = &r->aborted.all[i];
        if (range->producer_id == batch->producer_id && range->first <= batch->base_offset.v) {
            range->producer_id = is_marker ? NO_PRODUCER : range->producer_id;
            return true;
        }
    }
    return is_marker;
}

static int read_piece(struct reader *r, struct partition *p)
{
    struct log_offset next = LOG_OFFSET(r->next);
    enum fetch_form form = (enum fetch_form)(r->next % FETCH_FROM_RECORDS);
    struct entry_info info;
    struct bytes out;
    bytes_init(&out, BATCH_PLAIN_MAX);
    int rc = r->is_kafka ? partition_fetch_stable(p, FETCH_FROM_RECORDS, next, FETCH_BYTES, &out,
                                                  &r->aborted, &next, NULL)
                         : partition_fetch_committed(p, form, next, FETCH_BYTES, &out, &next, NULL);
    assert_true(rc == 0 ? next.v > r->next : out.len == 0);
    for (size_t at = 0; at < out.len; at += info.size) {
        assert_int_equal(entry_check(out.data + at, out.len - at, &info, NULL), 0);
        assert_true(info.size <= info.batch.size + ENTRY_TRAILER_SIZE);
        if (!is_dropped(r, &info.batch)) {
            take_records(r, out.data + at, info.size);
        }
    }
    skip_to(r, next.v);
    aborted_close(&r->aborted);
    bytes_close(&out);
    return rc;
}

int model_check(const struct model *m, struct partition *p, struct log_offset from)
{
    int64_t stable = partition_stable_offset(p).v;
    struct reader readers[] = {{m, .is_kafka = true, .next = from.v}, {m, .next = from.v}};
    if (open_table_is_complete(partition_transactions(p))) {
        assert_in_range(stable, partition_start_offset(p).v, first_open(m, p, m->compacted));
    }
    for (struct reader *r = readers; r < readers + 2; r++) {
        while (r->next < stable) {
            int rc = read_piece(r, p);
            if (rc != 0) {
                return rc;
            }
            assert_true(r->next <= stable);
        }
    }
    assert_int_equal(readers[0].n_records, readers[1].n_records);
    return readers[0].n_records;
}
