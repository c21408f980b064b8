/* A store and a log whose answers the test gives. Included by one test program. */
#ifndef TESTS_UNIT_TRANSCODE_FAKE_STORAGE_H
#define TESTS_UNIT_TRANSCODE_FAKE_STORAGE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/lifecycle.pb-c.h"
#include "store/priority.h"
#include "views/views.h"

#define FAKE_CALLS_MAX 64

static struct {
    struct store_put puts[FAKE_CALLS_MAX];
    char put_texts[FAKE_CALLS_MAX][16]; /* their first bytes */
    struct view_submit *submits[FAKE_CALLS_MAX];
    char records[FAKE_CALLS_MAX + 1]; /* a part's number, or '*' for another record */
    unsigned n_puts, n_cancelled, n_records;
    int refusal; /* of new calls */
} fake;

__typeof__(store_replicate_live) __wrap_store_replicate_live;
__typeof__(store_replication_cancel) __wrap_store_replication_cancel;
__typeof__(views_submit_message) __wrap_views_submit_message;

int __wrap_store_replicate_live(struct store_cluster *cluster, const struct store_put *put,
                                struct store_replication **ret_replication, struct error *err)
{
    (void)cluster;
    (void)err;
    if (fake.refusal != 0) {
        return fake.refusal;
    }
    assert_true(fake.n_puts < FAKE_CALLS_MAX);
    memcpy(fake.put_texts[fake.n_puts], put->bytes->data,
           put->bytes->len < 15 ? put->bytes->len : 15);
    fake.puts[fake.n_puts] = *put;
    *ret_replication = (void *)&fake.puts[fake.n_puts++];
    return 0;
}

void __wrap_store_replication_cancel(struct store_replication *replication)
{
    (void)replication;
    fake.n_cancelled++;
}

int __wrap_views_submit_message(struct views *views, enum view_topic topic, const char *name,
                                const ProtobufCMessage *message, struct view_submit *req,
                                view_submit_cb cb)
{
    const Weir__LifecycleRecord *r = (const void *)message;
    (void)views;
    (void)topic;
    (void)name;
    if (fake.refusal != 0) {
        return fake.refusal;
    }
    assert_true(fake.n_records < FAKE_CALLS_MAX);
    fake.records[fake.n_records] = '*';
    if (r->body_case == WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED) {
        assert_int_equal(r->part_committed->n_nodes, 2);
        fake.records[fake.n_records] = (char)('0' + r->part_committed->part);
    }
    req->cb = cb;
    fake.submits[fake.n_records++] = req;
    return 0;
}

static inline void stored(unsigned put)
{
    static const char *const nodes[] = {"n1", "n2"};
    assert_true(put < fake.n_puts);
    fake.puts[put].cb(fake.puts[put].data, 0, nodes, 2);
}

static inline void folded(unsigned record, int status, enum verdict verdict)
{
    assert_true(record < fake.n_records);
    fake.submits[record]->cb(fake.submits[record], status, verdict);
}

#endif
