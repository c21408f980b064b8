/* A stream on a transcode node, without worker and log: the frames that it sends on its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "../fake_process.h"
#include "fake_storage.h"
#include "nodes/transcode/commit.h"
#include "nodes/transcode/stream.h"
#include "virtual_env.h"

#define BEAT_US (WIRE_BEAT_MS * 1000ull)

static struct stream_backlog backlog = {.bytes_max = 1u << 30};

/* Checks that only heartbeats were sent, and returns their number. */
static unsigned beats(const struct virtual_stream *s)
{
    unsigned n = 0;
    size_t at = 0;
    struct wire_frame f;
    while (wire_next(s->sent.data + at, s->sent.len - at, &f, NULL) == 1) {
        assert_int_equal(f.type, WIRE_BEAT);
        at += f.size;
        n++;
    }
    assert_int_equal(at, s->sent.len);
    return n;
}

static void receive_frame(struct virtual_stream *link, size_t size)
{
    static uint8_t zeros[9u << 20];
    struct bytes b;
    bytes_init(&b, size);
    wire_put_config(&b, WIRE_VIDEO_CONFIG, zeros, size - WIRE_HEADER_SIZE);
    virtual_stream_read(link, b.data, b.len, 0);
    bytes_close(&b);
}

static void on_closed(void *data, struct stream *s)
{
    (void)s;
    *(bool *)data = true;
}

static void stream__sends_heartbeats_while_its_link_is_open(void **state)
{
    (void)state;
    struct virtual_env env;
    struct config config;
    struct stream_options options = {.backlog = &backlog, .channel = "alice"};
    struct stream *stream;
    bool closed = false;
    memset(&config, 0, sizeof(config));
    virtual_env_init(&env);
    struct node node = {.config = &config, .self = &config.nodes[0], .env = &env.base};
    struct virtual_stream *s = virtual_stream_new(&env);
    assert_int_equal(
        stream_new(&node, &options, &s->base, NULL, 0, on_closed, &closed, &stream, NULL), 0);
    assert_int_equal(beats(s), 1); /* at once */
    virtual_env_run(&env, 10 * BEAT_US);
    assert_int_equal(beats(s), 11);
    receive_frame(s, 9u << 20);
    assert_null(s->read); /* a lagging worker does not make the node dead */
    virtual_env_run(&env, 10 * BEAT_US);
    assert_int_equal(beats(s), 21);
    stream_kill(stream);
    virtual_env_run(&env, 10 * BEAT_US);
    assert_int_equal(beats(s), 21);
    assert_false(closed);
    virtual_env_close(&env);
}

/* A stream and the frames that come for it, 1,000 bytes a beat. */
struct hanging {
    struct virtual_env env;
    struct config config;
    struct node node;
    struct stream *stream;
    struct virtual_stream *link;
    bool closed;
};

static void hanging_open(struct hanging *h)
{
    static const struct stream_options options = {.backlog = &backlog, .channel = "alice"};
    memset(h, 0, sizeof(*h));
    memset(&fake, 0, sizeof(fake));
    process.unread = process.overhead = 0;
    virtual_env_init(&h->env);
    h->node = (struct node){.config = &h->config, .self = &h->config.nodes[0], .env = &h->env.base};
    h->link = virtual_stream_new(&h->env);
    assert_int_equal(stream_new(&h->node, &options, &h->link->base, NULL, 0, on_closed, &h->closed,
                                &h->stream, NULL),
                     0);
}

/* In each beat the worker reads `reads` bytes, and frames arrive. */
static void hanging_pass(struct hanging *h, unsigned n, size_t reads, size_t comes)
{
    for (unsigned i = 0; i < n && !h->closed; i++) {
        process.unread -= reads < process.unread ? reads : process.unread;
        if (comes > 0) {
            receive_frame(h->link, comes);
        }
        process.overhead += comes / 2;
        virtual_env_run(&h->env, BEAT_US);
    }
}

static void stream__is_closed_when_its_worker_reads_nothing(void **state)
{
    (void)state;
    struct hanging h;
    hanging_open(&h);
    hanging_pass(&h, 100, SIZE_MAX, 1000);
    assert_false(h.closed);
    hanging_pass(&h, 10, 0, 1000);
    assert_false(h.closed);
    hanging_pass(&h, 20, 0, 1000);
    assert_true(h.closed); /* the link closes too: ingest uses another node */
    virtual_env_close(&h.env);
}

static void stream__is_kept_when_its_worker_is_slow_or_idle(void **state)
{
    (void)state;
    struct hanging h;
    hanging_open(&h);
    hanging_pass(&h, 100, 0, 0);
    assert_false(h.closed);
    hanging_pass(&h, 12, 0, 100);
    process.overhead = 0;
    hanging_pass(&h, 1, 500, 0); /* a little, from time to time */
    hanging_pass(&h, 12, 0, 100);
    process.overhead = 0;
    hanging_pass(&h, 1, 2000, 0);
    hanging_pass(&h, 12, 0, 100);
    assert_false(h.closed);
    stream_kill(h.stream);
    virtual_env_close(&h.env);
}

/* Thumbnails are committed like parts, but need no rendition. */
static void worker_sends(unsigned n, size_t size)
{
    static uint8_t zeros[1u << 20];
    const struct wire_thumbnail m = {.width = 16, .height = 9, .data = zeros, .len = size};
    struct bytes b;
    bytes_init(&b, 2 * sizeof(zeros));
    wire_put_thumbnail(&b, &m);
    for (unsigned i = 0; i < n; i++) {
        process.events.read(process.events.data, b.data, b.len);
    }
    bytes_close(&b);
}

/* Its successor would get the same backlog, and be replaced in turn. */
static void stream__is_kept_while_its_lagging_worker_sends_video(void **state)
{
    (void)state;
    struct hanging h;
    hanging_open(&h);
    for (unsigned i = 0; i < 10; i++) {
        hanging_pass(&h, 8, 400, 1000);
        assert_false(h.closed);
        worker_sends(1, 1000);
    }
    hanging_pass(&h, 20, 0, 1000);
    assert_true(h.closed);
    virtual_env_close(&h.env);
}

static void commit_all(void)
{
    for (unsigned i = 0; i < fake.n_puts; i++) {
        stored(i);
        folded(i, 0, VERDICT_OK);
    }
}

static void stream__waits_for_storage_and_loses_nothing(void **state)
{
    (void)state;
    struct hanging h;
    hanging_open(&h);
    worker_sends(20, 1000);
    hanging_pass(&h, 100000 / WIRE_BEAT_MS, 0, 0);
    commit_all();
    assert_int_equal(fake.n_records, 20);
    assert_false(h.closed);
    stream_kill(h.stream);
    virtual_env_close(&h.env);
}

static void assert_sheds(size_t size, unsigned after_ms)
{
    struct hanging h;
    hanging_open(&h);
    worker_sends(65, size);
    hanging_pass(&h, after_ms / WIRE_BEAT_MS, 0, 0);
    worker_sends(65, size);
    assert_false(h.closed || process.is_held);
    commit_all();
    assert_int_equal(fake.n_records, COMMIT_PUTS_MAX);
    assert_true(h.closed);
    virtual_env_close(&h.env);
}

static void stream__sheds_at_its_bounds_and_ends_when_storage_is_back(void **state)
{
    (void)state;
    assert_sheds(1u << 20, 11000);
    assert_sheds(1000, 121000);
}

static void full_node__sheds_lagging_streams_until_the_rest_fits(void **state)
{
    (void)state;
    static struct hanging streams[2];
    const struct stream_backlog before = backlog;
    backlog.bytes_max = 30000;
    for (unsigned i = 0; i < 2; i++) {
        hanging_open(&streams[i]);
        worker_sends(20, 1000);
        hanging_pass(&streams[i], 9000 / WIRE_BEAT_MS, 0, 0);
    }
    assert_int_equal(backlog.bytes, 40000); /* it may be a burst */
    for (unsigned i = 0; i < 2; i++) {
        hanging_pass(&streams[i], 2000 / WIRE_BEAT_MS, 0, 0);
    }
    assert_int_equal(backlog.bytes, (COMMIT_PUTS_MAX + 20) * 1000);
    for (unsigned i = 0; i < 2; i++) {
        stream_kill(streams[i].stream);
        virtual_env_close(&streams[i].env);
    }
    assert_int_equal(backlog.bytes, 0);
    backlog = before;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stream__sends_heartbeats_while_its_link_is_open),
        cmocka_unit_test(stream__is_closed_when_its_worker_reads_nothing),
        cmocka_unit_test(stream__is_kept_when_its_worker_is_slow_or_idle),
        cmocka_unit_test(stream__is_kept_while_its_lagging_worker_sends_video),
        cmocka_unit_test(stream__waits_for_storage_and_loses_nothing),
        cmocka_unit_test(stream__sheds_at_its_bounds_and_ends_when_storage_is_back),
        cmocka_unit_test(full_node__sheds_lagging_streams_until_the_rest_fits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
