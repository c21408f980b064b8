/* A feed with two simulated transcode nodes: the test answers requests for their load, accepts
 * connections, and holds the far ends of the links. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/homes/homes.h"
#include "nodes/ingest/feed.h"
#include "proto/calls/media.pb-c.h"
#include "views/lifecycle/lifecycle.h"
#include "virtual_env.h"

#define EPOCH   40
#define BEAT_US (WIRE_BEAT_MS * 1000ull)
/* From the header: a link without a byte for this long counts as dead. */
#define SILENT_US 1500000ull

static struct world {
    struct virtual_env env;
    struct config config;
    struct node node;
    struct lifecycle_channel channel;
    struct tracker tracker;
    struct delay delay;
    struct reach reach;
    struct feed *feed;
    int64_t epochs, warned_dts;
    struct view_submit *submit;
    view_submit_cb submit_cb;
    unsigned dials;
    uint16_t dialled; /* the node of the last dial, by port */
    uint32_t dial_timeout_ms;
    http_dial_cb dial_cb;
    void *dial_data;
    unsigned failures;
    unsigned own_load, rules;
} w;

static void *const CALL = &w; /* any but NULL */

void __wrap_http_call_cancel(struct http_call *call);
int __wrap_http_dial_upgrade(struct http_client *client, const struct http_call_options *options,
                             const char *protocol, http_dial_cb cb, void *data,
                             struct http_call **ret_call, struct error *err);
int __wrap_views_submit(struct views *views, enum view_topic topic, const char *key,
                        const void *value, size_t len, struct view_submit *req, view_submit_cb cb);
const struct lifecycle_channel *__wrap_lifecycle_live(struct views *views, const char *channel);

/* Requests for the nodes' load, until the test answers. */
static struct {
    call_cb cb;
    void *data;
    struct call **handle;
} asked[2];

__typeof__(call_node) __wrap_call_node;
int __wrap_call_node(const struct node *node, const struct config_node *to,
                     const ProtobufCMessage *request, call_cb cb, void *data, struct call **handle)
{
    (void)node;
    (void)request;
    asked[to->id - 1].cb = cb;
    asked[to->id - 1].data = data;
    asked[to->id - 1].handle = handle;
    *handle = CALL;
    return 0;
}

__typeof__(call_cancel) __wrap_call_cancel;
void __wrap_call_cancel(struct call **handle)
{
    *handle = NULL;
}

void __wrap_http_call_cancel(struct http_call *call)
{
    (void)call;
}

int __wrap_http_dial_upgrade(struct http_client *client, const struct http_call_options *options,
                             const char *protocol, http_dial_cb cb, void *data,
                             struct http_call **ret_call, struct error *err)
{
    (void)client;
    (void)protocol;
    (void)err;
    w.dials++;
    w.dialled = options->port;
    w.dial_timeout_ms = options->timeout_ms;
    w.dial_cb = cb;
    w.dial_data = data;
    *ret_call = CALL;
    return 0;
}

int __wrap_views_submit(struct views *views, enum view_topic topic, const char *key,
                        const void *value, size_t len, struct view_submit *req, view_submit_cb cb)
{
    (void)views;
    (void)topic;
    (void)key;
    (void)value;
    (void)len;
    w.submit = req;
    w.submit_cb = cb;
    return 0;
}

const struct lifecycle_channel *__wrap_lifecycle_live(struct views *views, const char *channel)
{
    (void)views;
    (void)channel;
    return &w.channel;
}

uint32_t __wrap_views_rules(const struct views *views, enum view_topic topic, uint32_t partition);
uint32_t __wrap_views_rules(const struct views *views, enum view_topic topic, uint32_t partition)
{
    (void)views;
    (void)topic;
    (void)partition;
    return w.rules;
}

/* All asked nodes report their load and the assignment is stored: the feed dials. */
static void nodes_answer(void)
{
    for (unsigned i = 0; i < 2; i++) {
        if (asked[i].cb != NULL) {
            const Weir__WorkerLoadReply reply = {.load = i * w.own_load};
            call_cb cb = asked[i].cb;
            asked[i].cb = NULL;
            *asked[i].handle = NULL;
            cb(asked[i].data, 0, &reply);
        }
    }
    assert_non_null(w.submit_cb);
    view_submit_cb cb = w.submit_cb;
    w.submit_cb = NULL;
    w.submit->offset = ++w.epochs;
    cb(w.submit, 0, VERDICT_OK);
}

static struct virtual_stream *link_opens(void)
{
    struct virtual_stream *s = virtual_stream_new(&w.env);
    w.dial_cb(w.dial_data, 101, &s->base, NULL, 0);
    return s;
}

static void beat(struct virtual_stream *s)
{
    struct bytes b;
    bytes_init(&b, 64);
    wire_put_empty(&b, WIRE_BEAT);
    virtual_stream_read(s, b.data, b.len, 0);
    bytes_close(&b);
}

static void on_failed(void *data, int status, const char *text)
{
    (void)data;
    (void)status;
    (void)text;
    w.failures++;
}

static void on_warning(void *data, const char *text, size_t len)
{
    (void)data;
    (void)text;
    (void)len;
}

static void send_picture(const struct wire_video *frame)
{
    feed_track(w.feed, &(struct wire_track){.type = WIRE_VIDEO, .video = *frame});
}

static int setup(void **state)
{
    (void)state;
    static const uint8_t frame[8] = {0};
    memset(&w, 0, sizeof(w));
    memset(asked, 0, sizeof(asked));
    virtual_env_init(&w.env);
    w.config.n_nodes = 2;
    w.own_load = 1000;
    w.rules = VIEW_RULES_5;
    for (unsigned i = 0; i < 2; i++) {
        struct config_node *n = &w.config.nodes[i];
        (void)snprintf(n->name, sizeof(n->name), "n%u", i + 1);
        n->id = i + 1;
        n->http.port = (uint16_t)(i + 1);
    }
    w.config.media_part_ms = 500;
    w.config.media_segment_ms = 2000;
    w.node = (struct node){.config = &w.config, .self = &w.config.nodes[1], .env = &w.env.base};
    w.config.roles = CONFIG_ROLE_ALL;
    w.node.homes = homes_new_detached(w.node.env, &w.config, w.node.self);
    w.channel.session_epoch = EPOCH;
    w.tracker = (struct tracker){.node = &w.node, .channel = "alice"};
    struct feed_options options = {.channel = "alice",
                                   .tracker = &w.tracker,
                                   .delay = &w.delay,
                                   .reach = &w.reach,
                                   .session_epoch = EPOCH,
                                   .on_demand = true};
    struct feed_events events = {.failed = on_failed, .warning = on_warning};
    assert_int_equal(feed_new(&w.node, &options, &events, &w.feed), 0);
    struct wire_video v = {90000, 0, true, frame, sizeof(frame)};
    send_picture(&v);
    nodes_answer();
    assert_int_equal(w.dialled, 1);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_free(w.feed);
    assert_int_equal(w.failures, 0);
    homes_free(w.node.homes);
    virtual_env_close(&w.env);
    return 0;
}

static void feed__leaves_a_node_that_accepts_but_stays_silent(void **state)
{
    (void)state;
    struct virtual_stream *first = link_opens();
    virtual_env_run(&w.env, SILENT_US);
    assert_true(first->closed);
    assert_null(asked[0].cb); /* not even asked */
    nodes_answer();
    assert_int_equal(w.dialled, 2);
    struct virtual_stream *second = link_opens();
    assert_int_equal(second->sent.len, first->sent.len); /* all of it is sent again */
    assert_memory_equal(second->sent.data, first->sent.data, first->sent.len);
}

static void feed__keeps_a_node_that_sends_heartbeats(void **state)
{
    (void)state;
    struct virtual_stream *s = link_opens();
    for (unsigned i = 0; i < 100; i++) {
        virtual_env_run(&w.env, BEAT_US);
        beat(s);
    }
    virtual_env_run(&w.env, SILENT_US - BEAT_US); /* some are late */
    beat(s);
    virtual_env_run(&w.env, SILENT_US - BEAT_US);
    assert_false(s->closed);
    assert_int_equal(w.dials, 1);
}

static void feed__leaves_a_node_that_becomes_silent_later(void **state)
{
    (void)state;
    struct virtual_stream *s = link_opens();
    virtual_env_run(&w.env, BEAT_US);
    beat(s);
    virtual_env_run(&w.env, SILENT_US - 1);
    assert_false(s->closed);
    virtual_env_run(&w.env, 1);
    assert_true(s->closed);
}

static void feed__ignores_stalls_of_the_ingest_node_itself(void **state)
{
    (void)state;
    struct virtual_stream *s = link_opens();
    for (unsigned i = 0; i < 10; i++) {
        virtual_env_stall(&w.env, 10 * SILENT_US);
        assert_false(s->closed);
        beat(s); /* it had arrived in that time */
    }
    assert_int_equal(w.dials, 1);
}

static void feed__leaves_a_node_that_does_not_answer_the_dial(void **state)
{
    (void)state;
    assert_true(w.dial_timeout_ms <= SILENT_US / 1000);
    w.dial_cb(w.dial_data, WEIR_ETIMEOUT, NULL, NULL, 0);
    virtual_env_run(&w.env, 250000); /* the retry */
    assert_null(asked[0].cb);
    nodes_answer();
    assert_int_equal(w.dialled, 2);
}

static void feed__keeps_a_stream_without_encoding_on_its_own_node(void **state)
{
    (void)state;
    w.own_load = 200;
    virtual_stream_read(link_opens(), NULL, 0, WEIR_ECLOSED);
    nodes_answer();
    assert_int_equal(w.dialled, 2);
}

/* Returns how many frames of further tracks follow the start. */
static unsigned read_link(const struct virtual_stream *s, struct wire_start *ret_start)
{
    struct wire_frame f;
    unsigned further = 0;
    for (size_t at = 0; wire_next(s->sent.data + at, s->sent.len - at, &f, NULL) == 1;
         at += f.size) {
        assert_true(at > 0 || wire_get_start(&f, ret_start) == 0);
        further += f.track != 0;
    }
    return further;
}

static void feed__sends_further_tracks_once_all_nodes_know_them(void **state)
{
    static const uint8_t aac[] = {0x11, 0x90};
    struct wire_start start = {0};
    (void)state;
    w.rules = VIEW_RULES_4;
    virtual_stream_read(link_opens(), NULL, 0, WEIR_ECLOSED);
    feed_track(w.feed, &(struct wire_track){
                           .track = 1, .type = WIRE_AUDIO_CONFIG, .config = aac, .config_len = 2});
    nodes_answer();
    struct virtual_stream *s = link_opens();
    send_picture(&(struct wire_video){180000, 0, true, aac, 2});
    assert_int_equal(read_link(s, &start), 0);
    assert_false(start.planned || s->closed);
    w.rules = VIEW_RULES_5;
    send_picture(&(struct wire_video){270000, 0, true, aac, 2});
    nodes_answer();
    assert_int_equal(read_link(link_opens(), &start), 1);
    assert_string_equal(start.names[2], "audio1");
}

static void feed__follows_an_input_that_changes_while_it_dials(void **state)
{
    static const uint8_t aac[] = {0x11, 0x90};
    struct wire_start start = {0};
    (void)state;
    feed_track(w.feed, &(struct wire_track){
                           .track = 1, .type = WIRE_AUDIO_CONFIG, .config = aac, .config_len = 2});
    send_picture(&(struct wire_video){180000, 0, true, aac, 2}); /* the last picture */
    assert_true(link_opens()->closed);
    nodes_answer();
    struct virtual_stream *s = link_opens();
    assert_false(s->closed);
    assert_int_equal(read_link(s, &start), 1);
    assert_string_equal(start.names[2], "audio1");
}

static unsigned count_dates(const struct virtual_stream *s)
{
    struct wire_frame f;
    unsigned n = 0;
    virtual_env_run(&w.env, 1);
    for (size_t at = 0; wire_next(s->sent.data + at, s->sent.len - at, &f, NULL) == 1;
         at += f.size) {
        n += f.type == WIRE_DATE;
    }
    return n;
}

static void feed__corrects_dates_once_all_nodes_know_that_and_tells_the_next_worker(void **state)
{
    static const uint8_t frame[8] = {0};
    (void)state;
    struct virtual_stream *s = link_opens();
    for (int64_t second = 2; second < 8; second++) {
        w.rules = second < 5 ? VIEW_RULES_9 : VIEW_RULES_10;
        send_picture(&(struct wire_video){second * 90000, 0, true, frame, sizeof(frame)});
    }
    assert_int_equal(count_dates(s), 2);
    virtual_stream_read(s, NULL, 0, WEIR_ECLOSED);
    nodes_answer();
    assert_int_equal(count_dates(link_opens()), 2);
}

static uint32_t paused_at_next_worker(struct virtual_stream **ret_link)
{
    struct wire_start start;
    nodes_answer();
    *ret_link = link_opens();
    (void)read_link(*ret_link, &start);
    assert_string_equal(start.names[1], "360p");
    return start.paused;
}

static void warn(struct virtual_stream *s, enum wire_warning code)
{
    static const uint8_t frame[8] = {0};
    struct bytes warning;
    bytes_init(&warning, 64);
    wire_put_warning(&warning, code, "failed");
    virtual_stream_read(s, warning.data, warning.len, 0);
    bytes_close(&warning);
    w.warned_dts += 180000;
    send_picture(&(struct wire_video){w.warned_dts, 0, true, frame, sizeof(frame)});
}

static void feed__pauses_qualities_once_all_nodes_know_that_and_until_they_fail(void **state)
{
    static struct lifecycle_rendition low = {.id = 1, .name = "360p", .is_paused = true};
    (void)state;
    struct virtual_stream *s = link_opens();
    w.channel.renditions[w.channel.n_renditions++] = &low;
    for (w.rules = VIEW_RULES_9; w.rules <= VIEW_RULES_10; w.rules++) {
        virtual_stream_read(s, NULL, 0, WEIR_ECLOSED);
        assert_int_equal(paused_at_next_worker(&s), w.rules == VIEW_RULES_10 ? 2 : 0);
    }
    warn(s, WIRE_WARN_LOW_RENDITION_DROPPED);
    assert_int_equal(paused_at_next_worker(&s), 0);
}

static void feed__replaces_a_worker_whose_paused_sound_has_failed(void **state)
{
    static struct lifecycle_rendition low = {.id = 1, .name = "360p", .is_paused = true};
    static struct lifecycle_rendition sound = {.id = 2, .name = "audio", .is_paused = true};
    (void)state;
    struct virtual_stream *s = link_opens();
    w.channel.renditions[w.channel.n_renditions++] = &low;
    w.channel.renditions[w.channel.n_renditions++] = &sound;
    w.rules = VIEW_RULES_10;
    virtual_stream_read(s, NULL, 0, WEIR_ECLOSED);
    assert_int_equal(paused_at_next_worker(&s), 1u << low.id | 1u << sound.id);
    warn(s, WIRE_WARN_TRACK);
    assert_false(s->closed);
    warn(s, WIRE_WARN_SOUND_ON_DEMAND);
    assert_true(s->closed);
    assert_int_equal(paused_at_next_worker(&s), 1u << low.id);
    warn(s, WIRE_WARN_SOUND_ON_DEMAND);
    assert_false(s->closed);
}

static void feed__remembers_full_disks_beyond_the_end_of_a_worker(void **state)
{
    (void)state;
    struct virtual_stream *s = link_opens();
    assert_int_equal(feed_gap(w.feed), GAP_NONE);
    warn(s, WIRE_WARN_NO_MEMORY);
    assert_int_equal(feed_gap(w.feed), GAP_NO_MEMORY);
    warn(s, WIRE_WARN_NO_SPACE);
    virtual_stream_read(s, NULL, 0, WEIR_ECLOSED);
    assert_int_equal(feed_gap(w.feed), GAP_NO_SPACE);
    virtual_env_run(&w.env, 11000000);
    assert_int_equal(feed_gap(w.feed), GAP_NONE);
}

static void feed__replaces_failing_workers_less_and_less_often(void **state)
{
    (void)state;
    virtual_stream_read(link_opens(), NULL, 0, WEIR_ECLOSED);
    for (unsigned ms = 0; ms < 2000; ms += 10) {
        if (asked[0].cb != NULL) {
            nodes_answer();
            virtual_stream_read(link_opens(), NULL, 0, WEIR_ECLOSED);
        }
        virtual_env_run(&w.env, 10000);
    }
    assert_int_equal(w.dials, 7);
}

static void feed__moves_its_worker_to_a_node_with_more_load(void **state)
{
    (void)state;
    struct virtual_stream *s = link_opens();
    feed_move_worker(w.feed, 2);
    nodes_answer();
    assert_true(s->closed && w.dialled == 2);
}

static unsigned count_pictures(const struct virtual_stream *s)
{
    struct wire_frame f;
    unsigned n = 0;
    for (size_t at = 0; wire_next(s->sent.data + at, s->sent.len - at, &f, NULL) == 1;
         at += f.size) {
        n += f.type == WIRE_VIDEO;
    }
    return n;
}

static struct virtual_stream *link_with_ten_keys(void)
{
    static const uint8_t frame[8] = {0};
    struct virtual_stream *s = link_opens();
    for (int64_t second = 2; second <= 10; second++) {
        send_picture(&(struct wire_video){second * 90000, 0, true, frame, sizeof(frame)});
    }
    return s;
}

static void feed__replays_its_backlog_unless_it_skips_ahead(void **state)
{
    (void)state;
    virtual_stream_read(link_with_ten_keys(), NULL, 0, WEIR_ECLOSED);
    nodes_answer();
    assert_int_equal(count_pictures(link_opens()), 10);
    feed_skip_ahead(w.feed);
    nodes_answer();
    assert_int_equal(count_pictures(link_opens()), 1);
}

static void feed__replays_nothing_after_a_long_fault(void **state)
{
    (void)state;
    w.delay.age_ms = DELAY_MAX_MS;
    virtual_stream_read(link_with_ten_keys(), NULL, 0, WEIR_ECLOSED);
    nodes_answer();
    assert_int_equal(count_pictures(link_opens()), 1);
}

static void feed__waits_for_a_silent_worker_without_a_quorum(void **state)
{
    (void)state;
    struct virtual_stream *s = link_opens();
    w.reach.lacks_quorum = true;
    virtual_env_run(&w.env, 10 * SILENT_US);
    assert_false(s->closed);
    w.reach.lacks_quorum = false;
    virtual_env_run(&w.env, BEAT_US);
    assert_true(s->closed);
}

static void feed__keeps_its_worker_while_the_recording_is_late(void **state)
{
    (void)state;
    static const uint8_t aac[] = {0x11, 0x90};
    struct virtual_stream *s = link_opens();
    w.delay.is_recording_late = true;
    feed_skip_ahead(w.feed);
    feed_track(w.feed, &(struct wire_track){
                           .track = 1, .type = WIRE_AUDIO_CONFIG, .config = aac, .config_len = 2});
    send_picture(&(struct wire_video){180000, 0, true, aac, 2});
    assert_false(s->closed);
    w.delay.is_recording_late = false;
    send_picture(&(struct wire_video){270000, 0, true, aac, 2});
    assert_true(s->closed);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(feed__keeps_its_worker_while_the_recording_is_late),
        TEST(feed__waits_for_a_silent_worker_without_a_quorum),
        TEST(feed__replaces_failing_workers_less_and_less_often),
        TEST(feed__moves_its_worker_to_a_node_with_more_load),
        TEST(feed__replays_its_backlog_unless_it_skips_ahead),
        TEST(feed__replays_nothing_after_a_long_fault),
        TEST(feed__pauses_qualities_once_all_nodes_know_that_and_until_they_fail),
        TEST(feed__replaces_a_worker_whose_paused_sound_has_failed),
        TEST(feed__leaves_a_node_that_accepts_but_stays_silent),
        TEST(feed__remembers_full_disks_beyond_the_end_of_a_worker),
        TEST(feed__keeps_a_node_that_sends_heartbeats),
        TEST(feed__leaves_a_node_that_becomes_silent_later),
        TEST(feed__ignores_stalls_of_the_ingest_node_itself),
        TEST(feed__leaves_a_node_that_does_not_answer_the_dial),
        TEST(feed__keeps_a_stream_without_encoding_on_its_own_node),
        TEST(feed__sends_further_tracks_once_all_nodes_know_them),
        TEST(feed__corrects_dates_once_all_nodes_know_that_and_tells_the_next_worker),
        TEST(feed__follows_an_input_that_changes_while_it_dials),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
