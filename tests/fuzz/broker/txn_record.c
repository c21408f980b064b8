/* Any record of a transaction folds or is ignored. From each one that folds, any commands lead to
 * states that can be stored. Input: the number of commands, a byte for each, then the value.
 * Those bytes are first served as a TransactionCall. */
#include <assert.h>

#include "nodes/broker/groups/view.h"
#include "txn_call.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct group_view view;

static void fold(struct batch_builder *b)
{
    struct batch_iter it;
    struct batch_record r;
    int rv = batch_finish(b) > 0 ? batch_iter_init(&it, b->out->data, b->out->len, NULL) : -1;
    while (rv == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        rv = group_view_apply(&view, &r);
    }
    assert(rv == 0 && view.n_ignored == 0);
    bytes_reset(b->out);
    batch_begin(b, b->out, 0);
}

static void step(struct txn *t, unsigned byte)
{
    const struct txn before = *t;
    const struct txn_partition partition = {"orders", byte >> 7U, byte};
    const struct txn_command command = {.verb = (enum txn_verb)(byte & 7U),
                                        .producer = (byte & 8U) != 0 ? t->former : t->producer,
                                        .raises_epoch = (byte & 16U) != 0,
                                        .timeout_ms = 1000,
                                        .partitions = &partition,
                                        .n_partitions = 1};
    struct txn_context context = {.fresh_id = t->producer.id == 1 ? 2 : 1};
    if ((byte & 7U) <= TXN_ABORT) {
        (void)txn_apply(t, &command, &context);
        assert(!txn_is_decided(&before) || !context.has_changed);
    } else if (t->phase == TXN_OPEN) {
        txn_time_out(t, &context);
    } else if (txn_is_decided(t)) {
        txn_finish(t);
    }
    assert(t->producer.id != before.producer.id || t->producer.epoch >= before.producer.epoch);
}

static void run_commands(struct batch_builder *b, const struct txn *stored, const uint8_t *commands,
                         size_t n)
{
    struct txn t;
    int rv = txn_copy(&t, stored);
    assert(rv == 0);
    for (size_t i = 0; i <= n; i++) {
        if (i == 0) {
            serve_as_calls(&t, commands, n);
        } else {
            step(&t, commands[i - 1]);
        }
        rv = txn_put(b, 0, &t);
        fold(b);
        stored = &view_txn_find(&view, t.id)->txn;
        assert(rv == 0 && stored->phase == t.phase && stored->n_partitions == t.n_partitions);
    }
    txn_put_tombstone(b, 0, t.id);
    txn_close(&t);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct batch_builder b;
    struct bytes out;
    if (size == 0 || data[0] >= size) {
        return 0;
    }
    const struct batch_record r = {.value = data + 1 + data[0],
                                   .value_len = (int32_t)(size - 1 - data[0])};
    group_view_init(&view);
    bytes_init(&out, 1U << 20U);
    batch_begin(&b, &out, 0);
    int rv = group_view_apply(&view, &r);
    assert(rv == 0);
    struct map_link *txn = map_next(&view.txns.by_id, NULL);
    struct map_link *pending = map_next(&view.pending.by_key, NULL);
    if (txn != NULL) {
        run_commands(&b, &container_of(txn, struct view_txn, link)->txn, data + 1, data[0]);
    } else if (pending != NULL) {
        const struct pending_offset *p = container_of(pending, struct pending_offset, link);
        (void)pending_put_commit(&b, 0, p);
        pending_drop_group(&b, 0, &view, p->group->name);
    }
    if (b.count > 0) {
        fold(&b);
        assert(view.bytes == 0);
    }
    group_view_close(&view);
    bytes_close(&out);
    return 0;
}
