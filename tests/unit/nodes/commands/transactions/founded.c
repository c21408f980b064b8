/* Takes the logs of the new cluster in place of its files, and reads them as a consumer would. */
#include "../../../nomem_countdown.h"
#include "nodes/bootstrap/survivors.h"
#include "nodes/broker/groups/view.h"
#include "world.h"

unsigned world_fail_allocation(unsigned n)
{
    unsigned before = countdown;
    countdown = n;
    return before;
}

/* --- In place of files --- */

#define REPLACES(name) __typeof__(name) model_##name __asm__("__wrap_" #name)
REPLACES(founding_partition);
REPLACES(founding_end_log);
REPLACES(log_writer_batch);
REPLACES(log_writer_record);
REPLACES(log_writer_next);
REPLACES(log_writer_skip_to);
REPLACES(survivors_read);

struct log_writer {
    struct log *log;
};

int model_founding_partition(struct founding *f, const char *topic, uint32_t partition,
                             struct log_offset start, struct log_writer **ret_writer,
                             struct error *err)
{
    static struct log_writer writer;
    (void)f;
    (void)err;
    writer.log = &world.founded[world_log_of(topic, partition)];
    writer.log->n = 0;
    writer.log->start = writer.log->next = start.v;
    *ret_writer = &writer;
    return 0;
}

int model_founding_end_log(struct log_writer *writer, int rc, struct error *err)
{
    (void)writer;
    (void)err;
    return rc;
}

int model_log_writer_batch(struct log_writer *w, const void *batch, size_t len, struct error *err)
{
    (void)err;
    log_add(w->log, batch, len);
    return 0;
}

int model_log_writer_record(struct log_writer *w, const struct batch_record *r, struct error *err)
{
    unsigned left = world_fail_allocation(0);
    (void)err;
    log_add_record(w->log, r);
    countdown = left;
    return 0;
}

struct log_offset model_log_writer_next(const struct log_writer *w)
{
    return LOG_OFFSET(w->log->next);
}

int model_log_writer_skip_to(struct log_writer *w, struct log_offset offset, struct error *err)
{
    (void)err;
    assert_true(offset.v >= w->log->next);
    w->log->next = offset.v;
    return 0;
}

int model_survivors_read(const struct survivors *s, const struct survivor_partition *p,
                         survivors_batch_cb cb, void *data, struct error *err)
{
    const struct entry *entries = world.logs[p - s->partitions].entries;
    int rc = 0;
    for (int64_t i = 0; rc == 0 && i < p->end; i++) {
        if (i < p->first_missing || i >= p->first_missing + p->missing) {
            rc = cb(data, entries[i].bytes, entries[i].len, err);
        }
    }
    return rc;
}

/* --- Checks --- */

static int64_t count_values(const struct log *log, unsigned program, int64_t *last)
{
    struct batch_record r;
    int64_t n = 0;
    for (int64_t i = 0; i < log->n; i++) {
        assert_int_not_equal(log_outcome(log, i), ENTRY_RECORDS);
        if (entry_record(&log->entries[i], &r) && r.key[0] == (uint8_t)world_names[program][0] &&
            log_outcome(log, i) == ENTRY_COMMIT) {
            assert_true(r.value[0] > *last);
            *last = r.value[0];
            n++;
        }
    }
    return n;
}

static void assert_fenced(struct txn *t, const struct txn *earlier)
{
    struct txn_command command = {.verb = TXN_INIT, .producer = earlier->producer, .timeout_ms = 1};
    struct txn_context context = {.fresh_id = world.last_id + 1};
    assert_true(t->phase == TXN_EMPTY && t->serial > earlier->serial);
    assert_in_range(t->timeout_ms, 1, TXN_LEVEL_2_TIMEOUT_MS_MAX);
    assert_int_equal(txn_apply(t, &command, &context), TXN_FENCED);
    command.producer.id = -1;
    OK(txn_apply(t, &command, &context));
    assert_int_equal(t->producer.id, context.fresh_id);
}

struct outcome founded_outcome(unsigned program)
{
    struct outcome o = {0};
    struct batch_record r;
    struct group_view v;
    group_view_init(&v);
    for (const struct log *log = world.founded; log <= &world.founded[GROUPS_1]; log++) {
        for (int64_t i = 0; i < log->n; i++) {
            if (entry_record(&log->entries[i], &r)) {
                OK(group_view_apply(&v, &r));
            }
        }
    }
    assert_true(v.pending.by_key.n == 0 && v.n_ignored == 0);
    struct view_txn *known = view_txn_find(&v, world_names[program]);
    if (known != NULL) {
        assert_fenced(&known->txn, &world.programs[program].txn);
    }
    int64_t offset = group_view_offset(&v, world_names[program], "in", 0);
    group_view_close(&v);
    o.offset = offset < 0 ? 0 : offset;
    o.n_plain = count_values(&world.founded[PLAIN], program, &o.plain);
    (void)count_values(&world.founded[TABLE], program, &o.table);
    return o;
}

int64_t founded_commits(unsigned program)
{
    const struct outcome o = founded_outcome(program);
    assert_int_equal(o.plain, o.offset);
    assert_int_equal(o.table, o.offset);
    assert_true(o.n_plain == o.plain || world.founded[PLAIN].start > 0);
    return o.offset;
}
