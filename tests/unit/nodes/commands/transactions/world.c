#include "world.h"

#include <string.h>

#include "nodes/broker/groups/view.h"

#define ABORTED_VALUE     255
#define AT_ATTRIBUTES_LOW 22

struct world world;
static struct group_view views[PROGRAMS];
const char *const world_topics[LOGS] = {"groups", "groups", "plain", "table", "input@1"};
const char *const world_names[PROGRAMS] = {"a", "b"};

int world_setup(void **state)
{
    memset(&world, 0, sizeof(world));
    for (unsigned i = 0; i < PROGRAMS; i++) {
        group_view_init(&views[i]);
        txn_blank(&world.programs[i].txn, world_names[i]);
    }
    return model_setup(state);
}

int world_teardown(void **state)
{
    for (unsigned i = 0; i < PROGRAMS; i++) {
        group_view_close(&views[i]);
        txn_close(&world.programs[i].txn);
    }
    for (unsigned i = 0; i < LOGS; i++) {
        open_table_close(&world.logs[i].open);
    }
    return model_teardown(state);
}

/* --- Logs --- */

enum world_log world_log_of(const char *topic, uint32_t partition)
{
    unsigned i = 0;
    while (i < INPUT && strcmp(world_topics[i], topic) != 0) {
        i++;
    }
    return (enum world_log)(i + partition);
}

void log_add(struct log *log, const void *entry, size_t len)
{
    struct entry *e = &log->entries[log->n++];
    struct entry_info info;
    assert_true(log->n < ENTRIES_MAX && len <= sizeof(e->bytes));
    OK(entry_check(entry, len, &info, NULL));
    assert_true(info.size == len && info.batch.base_offset.v >= log->next);
    memcpy(e->bytes, entry, len);
    e->len = len;
    log->next = entry_end(&info);
}

void log_add_record(struct log *log, const struct batch_record *r)
{
    struct batch_builder builder;
    struct bytes batch;
    bytes_init(&batch, SIZE_MAX);
    batch_begin(&builder, &batch, r->timestamp_ms);
    batch_add(&builder, r->timestamp_ms, r->key, (size_t)r->key_len, r->value,
              r->value != NULL ? (size_t)r->value_len : 0);
    assert_true(batch_finish(&builder) > 0);
    batch_stamp(batch.data, r->offset, LOG_TERM(1), r->timestamp_ms);
    log_add(log, batch.data, batch.len);
    bytes_close(&batch);
}

bool entry_record(const struct entry *e, struct batch_record *ret_record)
{
    struct batch_iter it;
    if ((batch_attributes(e->bytes) & BATCH_ATTRIBUTE_CONTROL) != 0) {
        return false;
    }
    OK(batch_iter_init(&it, e->bytes, e->len, NULL));
    return batch_iter_next(&it, ret_record, NULL) == 1;
}

enum entry_kind log_outcome(const struct log *log, int64_t i)
{
    const struct entry *batch = &log->entries[i];
    struct entry_transaction own, t;
    if ((batch_attributes(batch->bytes) & BATCH_ATTRIBUTE_TRANSACTIONAL) == 0) {
        return ENTRY_COMMIT;
    }
    assert_true(entry_transaction_of(batch->bytes, batch->len, &own));
    for (const struct entry *e = batch; e < log->entries + log->n; e++) {
        if (entry_transaction_of(e->bytes, e->len, &t) && t.kind != ENTRY_RECORDS &&
            t.first == own.first && t.serial == own.serial) {
            assert_int_equal(e->bytes[BATCH_HEADER_SIZE + 8], t.kind == ENTRY_COMMIT);
            return t.kind;
        }
    }
    return ENTRY_RECORDS;
}

static void make_blank(struct entry *e)
{
    const struct log_offset offset = batch_base_offset(e->bytes);
    const int64_t ms = entry_append_ms(e->bytes, e->len);
    batch_empty(e->bytes, 1);
    batch_stamp(e->bytes, offset, LOG_TERM(1), ms);
    e->len = BATCH_HEADER_SIZE;
}

static bool is_replaced(const struct log *log, int64_t i, const struct batch_record *r)
{
    struct batch_record later;
    while (++i < log->compacted) {
        if (entry_record(&log->entries[i], &later) && later.key_len == r->key_len &&
            memcmp(later.key, r->key, (size_t)r->key_len) == 0 &&
            log_outcome(log, i) == ENTRY_COMMIT) {
            return true;
        }
    }
    return false;
}

void world_compact(enum world_log which, bool drops_markers)
{
    struct log *log = &world.logs[which];
    log->compacted = log->open.n > 0 ? log->open.all[0].first : log->n;
    for (int64_t i = 0; i < log->compacted; i++) {
        struct entry *e = &log->entries[i];
        struct batch_record r;
        if (!entry_record(e, &r)) {
            if (drops_markers) {
                log->tombstones_ms = entry_append_ms(e->bytes, e->len) + 1;
                make_blank(e);
            }
        } else if (log_outcome(log, i) == ENTRY_ABORT || is_replaced(log, i, &r)) {
            make_blank(e);
        } else {
            e->len = entry_settle(e->bytes, e->len, true);
        }
    }
}

/* --- Programs --- */

struct records {
    struct bytes bytes;
    struct batch_builder builder;
};

static struct batch_builder *begin_records(struct records *all)
{
    bytes_init(&all->bytes, SIZE_MAX);
    batch_begin(&all->builder, &all->bytes, model.now_ms);
    return &all->builder;
}

static void store_records(struct records *all, unsigned partition)
{
    struct batch_iter it;
    struct batch_record r;
    assert_true(batch_finish(&all->builder) > 0);
    OK(batch_iter_init(&it, all->bytes.data, all->bytes.len, NULL));
    while (batch_iter_next(&it, &r, NULL) == 1) {
        r.offset.v = world.logs[partition].n;
        log_add_record(&world.logs[partition], &r);
        OK(group_view_apply(&views[partition], &r));
    }
    bytes_close(&all->bytes);
}

static void store_state(unsigned i)
{
    struct records all;
    OK(txn_put(begin_records(&all), model.now_ms, &world.programs[i].txn));
    store_records(&all, i);
}

static void apply(unsigned i, enum txn_verb verb)
{
    struct txn *t = &world.programs[i].txn;
    const struct txn_partition all[] = {{"plain", 0, 0}, {"table", 0, 0}, {"groups", 0, 1 - i}};
    const struct txn_command command = {.verb = verb,
                                        .producer = t->producer,
                                        .timeout_ms = 3600000,
                                        .partitions = all,
                                        .n_partitions = 3,
                                        .raises_epoch = true};
    OK(txn_apply(t, &command, &(struct txn_context){.fresh_id = ++world.last_id}));
    store_state(i);
}

static void add_trailer(struct log *log, const struct entry_transaction *trailer)
{
    struct entry *e = &log->entries[log->n - 1];
    entry_set_transaction(e->bytes, model.now_ms, trailer);
    e->len += ENTRY_TRANSACTION_SIZE;
    OK(open_table_reserve(&log->open, 1));
    open_table_fold(&log->open, e->bytes, trailer);
}

static uint8_t value_of(const struct program *p)
{
    return p->aborts ? ABORTED_VALUE : (uint8_t)(p->commits + 1);
}

static void write_value(const struct program *p, struct log *log)
{
    const uint8_t value = value_of(p);
    const struct batch_record r = {.offset = LOG_OFFSET(log->n),
                                   .timestamp_ms = model.now_ms,
                                   .key = (const uint8_t *)p->txn.id,
                                   .key_len = 1,
                                   .value = &value,
                                   .value_len = 1};
    uint8_t *batch = log->entries[log->n].bytes;
    log_add_record(log, &r);
    batch[AT_ATTRIBUTES_LOW] |= BATCH_ATTRIBUTE_TRANSACTIONAL;
    batch_set_producer(batch,
                       &(struct batch_producer){p->txn.producer.id, p->txn.producer.epoch, 0, 1});
    add_trailer(log, &(struct entry_transaction){.serial = p->txn.serial, .first = r.offset.v});
}

static void mark(const struct txn *t, struct log *log)
{
    const struct marker marker = {t->marker.id, t->marker.epoch, t->serial,
                                  t->phase == TXN_COMMITTING, 1};
    struct entry_transaction trailer;
    uint8_t batch[MARKER_BATCH_SIZE];
    assert_true(open_table_end(&log->open, &marker, LOG_OFFSET(log->n), &trailer));
    marker_encode(&marker, batch);
    batch_stamp(batch, LOG_OFFSET(log->n), LOG_TERM(1), model.now_ms);
    log_add(log, batch, sizeof(batch));
    add_trailer(log, &trailer);
}

void world_commit_plainly(unsigned program, int64_t offset)
{
    struct records all;
    group_put_offset(begin_records(&all), model.now_ms, world_names[program], "in", 0, offset, 1);
    store_records(&all, 1 - program);
}

static void send_offset(unsigned i)
{
    const struct program *p = &world.programs[i];
    struct records plain, all;
    group_put_offset(begin_records(&plain), model.now_ms, p->txn.id,
                     world.reads_input ? world_topics[INPUT] : "in", 0, value_of(p), 1);
    assert_true(batch_finish(&plain.builder) > 0);
    OK(pending_put_all(begin_records(&all), model.now_ms, &plain.bytes, p->txn.producer.id,
                       p->txn.serial));
    bytes_close(&plain.bytes);
    store_records(&all, 1 - i);
}

static void mark_offset(unsigned i)
{
    const struct pending_set *set = pending_of_group(&views[1 - i], world_names[i]);
    const struct pending_offset *p = list_entry(set->offsets.next, struct pending_offset, of_group);
    struct records all;
    (void)begin_records(&all);
    if (world.programs[i].txn.phase == TXN_COMMITTING) {
        OK(pending_put_commit(&all.builder, model.now_ms, p));
    }
    pending_put_tombstone(&all.builder, model.now_ms, p);
    store_records(&all, 1 - i);
}

static void decide(unsigned i)
{
    struct program *p = &world.programs[i];
    if (p->changes_id) {
        p->txn.producer.epoch = TXN_EPOCH_MAX;
    }
    apply(i, p->aborts ? TXN_ABORT : TXN_COMMIT);
    if (!p->aborts) {
        assert_true(++p->commits < ABORTED_VALUE);
        world.order[world.n_commits++] = i;
    }
    p->aborts = p->changes_id = false;
}

void world_step(unsigned program)
{
    struct program *p = &world.programs[program];
    if (p->step == DECIDE && p->is_paused && !p->aborts) {
        return;
    }
    model.now_ms++;
    if (p->txn.producer.id < 0) {
        apply(program, TXN_INIT);
    }
    switch (p->step++) {
    case BEGIN:
        apply(program, TXN_ADD);
        break;
    case WRITE_PLAIN:
        write_value(p, &world.logs[PLAIN]);
        if (world.writes_input) {
            write_value(p, &world.logs[INPUT]);
        }
        break;
    case WRITE_TABLE:
        write_value(p, &world.logs[TABLE]);
        break;
    case SEND_OFFSET:
        send_offset(program);
        break;
    case DECIDE:
        decide(program);
        break;
    case MARK_PLAIN:
        mark(&p->txn, &world.logs[PLAIN]);
        if (world.writes_input) {
            mark(&p->txn, &world.logs[INPUT]);
        }
        break;
    case MARK_TABLE:
        mark(&p->txn, &world.logs[TABLE]);
        break;
    case MARK_OFFSET:
        mark_offset(program);
        break;
    case FINISH:
        txn_finish(&p->txn);
        store_state(program);
        p->step = BEGIN;
        break;
    }
}

void world_run(unsigned program, enum step until)
{
    assert_false(world.programs[program].is_paused);
    do {
        world_step(program);
    } while (world.programs[program].step != until);
}
