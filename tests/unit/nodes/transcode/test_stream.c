/* A stream on a transcode node, without worker and log: the frames that it sends on its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "../fake_process.h"
#include "fake_storage.h"
#include "nodes/services/journal/writer.h"
#include "nodes/transcode/stream.h"
#include "virtual_env.h"

#define BEAT_US (WIRE_BEAT_MS * 1000ull)

/* The journal is only its recorder. */
static struct {
    bool is_finalized, is_home;
    unsigned n_opened, n_entries;
} journal;

__typeof__(views_support) __wrap_views_support;
__typeof__(views_hold_key) __wrap_views_hold_key;
__typeof__(lifecycle_live) __wrap_lifecycle_live;
__typeof__(journal_writer_new) __wrap_journal_writer_new;
__typeof__(journal_writer_release) __wrap_journal_writer_release;
__typeof__(journal_writer_add) __wrap_journal_writer_add;
__typeof__(journal_writer_recorder) __wrap_journal_writer_recorder;

bool __wrap_views_support(const struct views *views, enum view_topic topic, const char *key,
                          uint32_t level)
{
    (void)views;
    (void)key;
    return journal.is_finalized && topic == VIEW_LIFECYCLE && level == VIEW_RULES_15;
}

bool __wrap_views_hold_key(const struct views *views, enum view_topic topic, const char *key)
{
    (void)views;
    (void)topic;
    (void)key;
    return journal.is_home;
}

const struct lifecycle_channel *__wrap_lifecycle_live(struct views *views, const char *channel)
{
    (void)views;
    (void)channel;
    return NULL;
}

struct journal_writer {
    struct recorder *recorder;
};

int __wrap_journal_writer_new(struct node *node, const char *channel, int64_t worker_epoch,
                              const struct recorder_events *events,
                              struct journal_writer **ret_writer)
{
    static struct journal_writer writer;
    assert_int_equal(recorder_new(node, channel, worker_epoch, events, &writer.recorder), 0);
    recorder_start(writer.recorder);
    journal.n_opened++;
    *ret_writer = &writer;
    return 0;
}

void __wrap_journal_writer_release(struct journal_writer *w)
{
    recorder_free(w != NULL ? w->recorder : NULL);
}

int __wrap_journal_writer_add(struct journal_writer *w, const ProtobufCMessage *message,
                              struct http_body *body, struct error *err)
{
    journal.n_entries++;
    return recorder_add(w->recorder, message, body, err);
}

struct recorder *__wrap_journal_writer_recorder(const struct journal_writer *w)
{
    return w->recorder;
}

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
    struct stream_options options = {.channel = "alice"};
    struct stream *stream;
    bool closed = false;
    struct node node;
    virtual_env_init(&env);
    fake_node_open(&node, &config, &env.base);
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
    fake_node_close(&node);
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
    unsigned n_parts;
    uint64_t broadcast; /* the first */
};

static void hanging_open(struct hanging *h)
{
    static uint64_t n_streams;
    const struct stream_options options = {.channel = "alice", .broadcast = ++n_streams << 1};
    memset(h, 0, sizeof(*h));
    h->broadcast = options.broadcast;
    process.unread = process.overhead = 0;
    virtual_env_init(&h->env);
    fake_node_open(&h->node, &h->config, &h->env.base);
    h->link = virtual_stream_new(&h->env);
    assert_int_equal(stream_new(&h->node, &options, &h->link->base, NULL, 0, on_closed, &h->closed,
                                &h->stream, NULL),
                     0);
}

static void hanging_close(struct hanging *h)
{
    fold_all();
    fake_node_close(&h->node);
    virtual_env_run(&h->env, 1);
    virtual_env_close(&h->env);
    memset(&journal, 0, sizeof(journal));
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
    hanging_close(&h);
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
    hanging_close(&h);
}

/* Thumbnails are committed like parts, but need no rendition. */
static void worker_sends(unsigned n, size_t size)
{
    static uint8_t zeros[1u << 20];
    static uint64_t msn;
    struct wire_thumbnail m = {.width = 16, .height = 9, .data = zeros, .len = size};
    struct bytes b;
    bytes_init(&b, 2 * sizeof(zeros));
    for (unsigned i = 0; i < n; i++) {
        m.msn = msn++;
        bytes_reset(&b);
        wire_put_thumbnail(&b, &m);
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
    hanging_close(&h);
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
    hanging_close(&h);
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
    assert_int_equal(fake.n_records, RECORDER_PUTS_MAX);
    assert_true(h.closed);
    hanging_close(&h);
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
    const size_t size = 30000;
    struct store *own[2];
    for (unsigned i = 0; i < 2; i++) {
        hanging_open(&streams[i]);
        own[i] = streams[i].node.store;
        streams[i].node.store = own[0];
        streams[i].config.media_unrecorded_mib = 1;
        worker_sends(20, size);
        hanging_pass(&streams[i], 9000 / WIRE_BEAT_MS, 0, 0);
    }
    assert_int_equal(store_held_bytes(own[0]), 40 * size); /* it may be a burst */
    for (unsigned i = 0; i < 2; i++) {
        hanging_pass(&streams[i], 2000 / WIRE_BEAT_MS, 0, 0);
    }
    assert_int_equal(store_held_bytes(own[0]), (RECORDER_PUTS_MAX + 20) * size);
    for (unsigned i = 2; i-- > 0;) {
        stream_kill(streams[i].stream);
        streams[i].node.store = own[i];
        hanging_close(&streams[i]);
    }
}

/* --- With a journal --- */

enum { NOTHING_WORKS = 0, DISKS_WORK = 1, LOG_WORKS = 2, ALL_WORKS = 3 };

/* Each part lasts two beats, and each segment four parts. */
static void play(struct hanging *h, unsigned n_parts, unsigned works)
{
    const struct wire_rendition start = {.init = (const uint8_t *)"i", .init_len = 1};
    struct bytes b;
    bytes_init(&b, 4096);
    for (unsigned i = 0; i < n_parts && !h->closed; i++, h->n_parts++) {
        const struct wire_part m = {.independent = true,
                                    .msn = h->n_parts / 4,
                                    .part = h->n_parts % 4,
                                    .last = h->n_parts % 4 == 3,
                                    .start = INT64_C(45000) * h->n_parts,
                                    .duration = 45000,
                                    .data = (const uint8_t *)"p",
                                    .len = 1};
        bytes_reset(&b);
        if (h->n_parts == 0) {
            wire_put_rendition(&b, &start);
        }
        wire_put_part(&b, &m);
        process.events.read(process.events.data, b.data, b.len);
        for (unsigned k = 0; k < 10; k++) {
            if (works & DISKS_WORK) {
                end_puts(0);
            }
            if (works & LOG_WORKS) {
                fold_all();
            }
            virtual_env_run(&h->env, BEAT_US / 5);
        }
    }
    bytes_close(&b);
}

static void open_finalized(struct hanging *h)
{
    journal.is_finalized = true;
    hanging_open(h);
    play(h, 9, ALL_WORKS);
    assert_int_equal(journal.n_entries, 10);
}

static void end_stream(struct hanging *h)
{
    assert_false(h->closed || process.is_held);
    stream_kill(h->stream);
    hanging_close(h);
}

static void running_stream__changes_to_a_journal_after_the_finalization(void **state)
{
    (void)state;
    for (unsigned is_home = 0; is_home < 2; is_home++) {
        struct hanging h;
        hanging_open(&h);
        play(&h, 2, NOTHING_WORKS);
        journal.is_finalized = true;
        journal.is_home = is_home != 0;
        play(&h, 2, NOTHING_WORKS);
        assert_int_equal(journal.n_opened, 0);
        play(&h, 2, ALL_WORKS);
        assert_int_equal(journal.n_opened, is_home);
        play(&h, 37, ALL_WORKS);
        assert_true(journal.n_opened == 1 && journal.n_entries > 0);
        assert_int_equal(fake.n_records, 41);
        end_stream(&h);
    }
}

static void worker__is_not_held_by_a_backlog(void **state)
{
    struct hanging h;
    (void)state;
    open_finalized(&h);
    worker_sends(70, 1u << 20);
    play(&h, 600, NOTHING_WORKS);
    assert_int_equal(journal.n_entries, 680);
    end_stream(&h);
}

static void entries__are_bounded_while_the_log_fails(void **state)
{
    struct hanging h;
    (void)state;
    open_finalized(&h);
    play(&h, 4500, DISKS_WORK);
    assert_true(!h.closed && journal.n_entries < 4200);
    play(&h, 1, ALL_WORKS);
    assert_true(h.closed);
    hanging_close(&h);
}

/* Asks with each part. Returns the most parts that were held back at once. */
static unsigned ask_division(struct hanging *h, bool is_routine, unsigned n_parts, unsigned works)
{
    unsigned most = 0;
    for (unsigned i = 0; i < n_parts && stream_options(h->stream)->broadcast == h->broadcast; i++) {
        stream_divide(h->stream, is_routine);
        play(h, 1, works);
        if (h->n_parts + 1 > journal.n_entries + most) {
            most = h->n_parts + 1 - journal.n_entries;
        }
    }
    return most;
}

static bool is_divided(const struct hanging *h)
{
    return stream_options(h->stream)->broadcast != h->broadcast;
}

static void division__does_not_stall_video_while_the_disks_are_frozen(void **state)
{
    (void)state;
    for (unsigned is_routine = 0; is_routine < 2; is_routine++) {
        struct hanging h;
        open_finalized(&h);
        assert_in_range(ask_division(&h, is_routine != 0, 120, NOTHING_WORKS), 0, 1);
        assert_false(is_divided(&h));
        assert_int_equal(ask_division(&h, is_routine != 0, 20, ALL_WORKS), 0);
        assert_true(is_divided(&h) && strchr(fake.records, '-') == NULL);
        end_stream(&h);
    }
}

static void urgent_division__needs_only_the_log(void **state)
{
    (void)state;
    for (unsigned is_overdue = 0; is_overdue < 2; is_overdue++) {
        struct hanging h;
        open_finalized(&h);
        assert_in_range(ask_division(&h, true, is_overdue != 0 ? 3700 : 60, LOG_WORKS), 0, 1);
        assert_false(is_divided(&h));
        ask_division(&h, false, 20, LOG_WORKS);
        assert_true(is_divided(&h));
        end_stream(&h);
    }
}

static void routine_division__accepts_slow_disks_after_half_an_hour(void **state)
{
    struct hanging h;
    (void)state;
    open_finalized(&h);
    while (!is_divided(&h) && h.n_parts < 4000) {
        play(&h, 8, LOG_WORKS);
        stream_divide(h.stream, true);
        end_puts(0);
    }
    assert_in_range(h.n_parts, 3600, 3700);
    assert_null(strchr(fake.records, '-'));
    end_stream(&h);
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
        cmocka_unit_test(running_stream__changes_to_a_journal_after_the_finalization),
        cmocka_unit_test(worker__is_not_held_by_a_backlog),
        cmocka_unit_test(entries__are_bounded_while_the_log_fails),
        cmocka_unit_test(division__does_not_stall_video_while_the_disks_are_frozen),
        cmocka_unit_test(routine_division__accepts_slow_disks_after_half_an_hour),
        cmocka_unit_test(urgent_division__needs_only_the_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
