/* A store and a log whose answers the test gives. Included by one test program. */
#ifndef TESTS_UNIT_TRANSCODE_FAKE_STORAGE_H
#define TESTS_UNIT_TRANSCODE_FAKE_STORAGE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/runtime/role.h"
#include "proto/lifecycle.pb-c.h"
#include "store/held.h"
#include "store/priority.h"
#include "views/views.h"

#define FAKE_CALLS_MAX 8192

static struct {
    struct store_put puts[FAKE_CALLS_MAX];
    char put_texts[FAKE_CALLS_MAX][16]; /* their first bytes */
    struct view_submit *submits[FAKE_CALLS_MAX];
    char
        records[FAKE_CALLS_MAX + 1]; /* a part's number, '-' if unrecorded; '/': division; or '*' */
    unsigned n_puts, n_cancelled, n_records;
    int refusal; /* of new calls */
} fake;

__typeof__(store_replicate_live) __wrap_store_replicate_live;
__typeof__(store_replication_cancel) __wrap_store_replication_cancel;
__typeof__(views_submit_message) __wrap_views_submit_message;
__typeof__(env_dir_make) __wrap_env_dir_make;

int __wrap_env_dir_make(struct env *env, const char *path, struct error *err)
{
    (void)env;
    (void)path;
    (void)err;
    return 0;
}

int __wrap_store_replicate_live(struct store_cluster *cluster, const struct store_put *put,
                                struct store_replication **ret_replication, struct error *err)
{
    (void)cluster;
    (void)err;
    if (fake.refusal != 0) {
        return fake.refusal;
    }
    assert_true(fake.n_puts < FAKE_CALLS_MAX);
    struct http_body *all = store_pieces_join(&put->bytes);
    memcpy(fake.put_texts[fake.n_puts], all->data, all->len < 15 ? all->len : 15);
    http_body_unref(all);
    fake.puts[fake.n_puts] = *put;
    *ret_replication = (void *)&fake.puts[fake.n_puts++];
    return 0;
}

void __wrap_store_replication_cancel(struct store_replication *replication)
{
    ((struct store_put *)(void *)replication)->cb = NULL;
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
        const Weir__PartCommitted *m = r->part_committed;
        assert_int_equal(m->n_nodes, m->unrecorded != 0 ? 0 : 2);
        fake.records[fake.n_records] = (char)(m->unrecorded != 0 ? '-' : '0' + m->part);
    } else if (r->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DIVIDE) {
        fake.records[fake.n_records] = '/';
    }
    req->cb = cb;
    fake.submits[fake.n_records++] = req;
    return 0;
}

static inline void end_put(unsigned put, int status)
{
    static const char *const nodes[] = {"n1", "n2"};
    assert_true(put < fake.n_puts);
    store_replicate_cb cb = fake.puts[put].cb;
    fake.puts[put].cb = NULL;
    cb(fake.puts[put].data, status, nodes, 2);
}

static inline void stored(unsigned put)
{
    end_put(put, 0);
}

static inline void end_puts(int status)
{
    for (unsigned i = 0; i < fake.n_puts; i++) {
        if (fake.puts[i].cb != NULL) {
            end_put(i, status);
        }
    }
}

static inline void folded(unsigned record, int status, enum verdict verdict)
{
    assert_true(record < fake.n_records);
    struct view_submit *submit = fake.submits[record];
    fake.submits[record] = NULL;
    submit->cb(submit, status, verdict);
}

static inline void fold_all(void)
{
    for (unsigned i = 0; i < fake.n_records; i++) {
        if (fake.submits[i] != NULL) {
            folded(i, 0, VERDICT_OK);
        }
    }
}

/* Its store has no cache, and only holds video. */
static inline void fake_node_open(struct node *n, struct config *c, struct env *e)
{
    memset(&fake, 0, sizeof(fake));
    memset(c, 0, sizeof(*c));
    c->media_part_ms = 1000;
    c->media_segment_ms = 2000;
    c->media_window_segments = 6;
    c->media_unrecorded_mib = 1024;
    *n = (struct node){.config = c, .self = &c->nodes[0], .env = e};
    assert_int_equal(store_open(e, &(struct store_options){.dir = "none"}, &n->store, NULL), 0);
}

/* The loop must run once more. */
static inline void fake_node_close(const struct node *n)
{
    assert_int_equal(store_held_bytes(n->store), 0);
    store_close(n->store, free, NULL);
}

#endif
