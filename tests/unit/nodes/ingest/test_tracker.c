/* A tracker with a simulated view and simulated homes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/homes/homes.h"
#include "nodes/ingest/tracking/tracker.h"
#include "proto/calls/media.pb-c.h"
#include "proto/checksummed.h"

#define AGE_MS 1000

static struct world {
    struct node node;
    struct tracker tracker;
    bool serves, is_log_full;
    int64_t view_offset; /* 0: the partition is not held */
    struct lifecycle_channel in_view;
    int64_t published_us; /* at the home; half of it is recorded */
    call_cb answer;       /* NULL: no question is open */
    Weir__ChannelStateRequest request;
} w;

__typeof__(node_serves_channel) __wrap_node_serves_channel;
bool __wrap_node_serves_channel(const struct node *node, const char *channel)
{
    (void)node;
    (void)channel;
    return w.serves;
}

__typeof__(views_caught_up) __wrap_views_caught_up;
bool __wrap_views_caught_up(const struct views *views, enum view_topic topic, const char *key)
{
    (void)views;
    (void)topic;
    (void)key;
    return w.view_offset > 0;
}

__typeof__(views_partition) __wrap_views_partition;
uint32_t __wrap_views_partition(const struct views *views, enum view_topic topic, const char *key)
{
    (void)views;
    (void)topic;
    (void)key;
    return 0;
}

__typeof__(views_offset) __wrap_views_offset;
int64_t __wrap_views_offset(const struct views *views, enum view_topic topic, uint32_t partition)
{
    (void)views;
    (void)topic;
    (void)partition;
    return w.view_offset;
}

__typeof__(lifecycle_live) __wrap_lifecycle_live;
const struct lifecycle_channel *__wrap_lifecycle_live(struct views *views, const char *channel)
{
    (void)views;
    (void)channel;
    return &w.in_view;
}

__typeof__(call_home) __wrap_call_home;
int __wrap_call_home(const struct node *node, const ProtobufCMessage *request, call_cb cb,
                     void *data, struct call **handle)
{
    (void)node;
    w.request = *(const Weir__ChannelStateRequest *)request;
    w.answer = cb;
    *handle = data;
    return 0;
}

__typeof__(call_cancel) __wrap_call_cancel;
void __wrap_call_cancel(struct call **handle)
{
    *handle = NULL;
}

static void on_answered(void *data)
{
    (void)data;
}

static void home_answers(int64_t offset, int64_t session_epoch)
{
    const struct lifecycle_channel live = {.session_epoch = session_epoch,
                                           .journal.is_open = w.published_us > 0,
                                           .end_us = w.published_us};
    const struct channel_copy copy = {.offset = offset,
                                      .live = &live,
                                      .recorded.end_us = w.published_us / 2,
                                      .is_log_full = w.is_log_full};
    struct bytes sent;
    bytes_init(&sent, CHANNEL_COPY_BYTES_MAX);
    assert_int_equal(channel_copy_write(&copy, &sent), 0);
    const Weir__ChannelStateReply reply = {.copy = {sent.len, sent.data}};
    call_cb answer = w.answer;
    w.answer = NULL;
    assert_non_null(answer);
    w.tracker.call = NULL;
    answer(&w.tracker, 0, &reply);
    bytes_close(&sent);
}

static int setup(void **state)
{
    (void)state;
    memset(&w, 0, sizeof(w));
    w.tracker = (struct tracker){.node = &w.node, .channel = "alice", .answered = on_answered};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    tracker_close(&w.tracker);
    return 0;
}

static void tracker__waits_for_a_state_with_the_required_record(void **state)
{
    (void)state;
    tracker_tick(&w.tracker, AGE_MS);
    assert_false(tracker_is_current(&w.tracker));
    home_answers(10, 7);
    assert_true(tracker_is_current(&w.tracker));
    assert_true(w.request.from == 10 && w.request.wait_ms == 1000 && w.request.epoch == 8);
    tracker_require(&w.tracker, 12);
    home_answers(12, 7);
    assert_false(tracker_is_current(&w.tracker));
    assert_int_equal(w.request.from, 13);
    assert_int_equal(w.request.known_case, 0);
    home_answers(13, 12);
    assert_true(tracker_is_current(&w.tracker));
    assert_int_equal(tracker_live(&w.tracker)->session_epoch, 12);
}

static void former_home__does_not_go_back_to_an_older_copy(void **state)
{
    (void)state;
    w.serves = true;
    w.view_offset = 20;
    tracker_tick(&w.tracker, AGE_MS);
    assert_null(w.answer);
    w.serves = false;
    tracker_tick(&w.tracker, AGE_MS);
    w.view_offset = 30;
    home_answers(25, 7);
    assert_ptr_equal(tracker_live(&w.tracker), &w.in_view);
    w.view_offset = 0;
    assert_false(tracker_is_current(&w.tracker));
    home_answers(30, 7);
    assert_true(tracker_is_current(&w.tracker));
}

static void new_home__asks_until_its_view_is_as_new_as_the_copy(void **state)
{
    (void)state;
    tracker_tick(&w.tracker, AGE_MS);
    w.serves = true;
    w.view_offset = 20;
    home_answers(25, 7);
    assert_int_equal(tracker_live(&w.tracker)->session_epoch, 7);
    w.view_offset = 30;
    home_answers(30, 7);
    assert_ptr_equal(tracker_live(&w.tracker), &w.in_view);
    assert_null(w.answer);
}

static void copy__reads_and_writes_the_golden_file(void **state)
{
    uint8_t golden[1024];
    struct bytes written;
    struct channel_copy copy;
    (void)state;
    FILE *file = fopen("tests/golden/homes/channel_copy.bin", "re");
    assert_non_null(file);
    size_t len = fread(golden, 1, sizeof(golden), file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(channel_copy_parse(golden, len, &copy), 0);
    assert_int_equal(copy.live->worker_epoch, 101);
    assert_int_equal(copy.live->renditions[0]->segments[1]->start_us, 2000000);
    bytes_init(&written, CHANNEL_COPY_BYTES_MAX);
    assert_int_equal(channel_copy_write(&copy, &written), 0);
    assert_int_equal(written.len, len);
    assert_memory_equal(written.data, golden, len);
    bytes_close(&written);
    channel_copy_close(&copy);

    for (size_t i = 0; i < len; i++) {
        golden[i] ^= 1;
        assert_int_equal(channel_copy_parse(golden, len, &copy), WEIR_EPROTO);
        golden[i] ^= 1;
    }
    golden[CHECKSUMMED_HEAD + strlen("{\"version\":")] = '2';
    checksummed_end(&(struct bytes){.data = golden, .len = len});
    assert_int_equal(channel_copy_parse(golden, len, &copy), WEIR_EPROTO);
}

static void copy_with_a_journal__reads_and_writes_the_golden_file(void **state)
{
    uint8_t golden[1024];
    struct bytes written;
    struct channel_copy copy;
    (void)state;
    FILE *file = fopen("tests/golden/homes/channel_copy_journal.bin", "re");
    assert_non_null(file);
    size_t len = fread(golden, 1, sizeof(golden), file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(channel_copy_parse(golden, len, &copy), 0);
    assert_int_equal(copy.live->floor_msn, 1);
    assert_int_equal(copy.live->renditions[0]->part_target_ms, 430);
    assert_int_equal(copy.recorded.session_epoch, 100);
    assert_int_equal(copy.recorded.next_msn, 1);
    assert_int_equal(copy.recorded.end_us, 2000000);
    bytes_init(&written, CHANNEL_COPY_BYTES_MAX);
    assert_int_equal(channel_copy_write(&copy, &written), 0);
    assert_int_equal(written.len, len);
    assert_memory_equal(written.data, golden, len);
    bytes_close(&written);
    channel_copy_close(&copy);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

static void tracker__has_published_and_recorded_video_away_from_the_homes(void **state)
{
    (void)state;
    w.published_us = 8000;
    tracker_tick(&w.tracker, AGE_MS);
    home_answers(10, 7);
    assert_int_equal(tracker_live(&w.tracker)->end_us, 8000);
    assert_int_equal(tracker_recorded(&w.tracker).end_us, 4000);
    w.view_offset = 11;
    w.in_view.journal.is_open = true;
    assert_int_equal(tracker_live(&w.tracker)->end_us, 8000);
    w.in_view.journal.is_open = false;
    assert_ptr_equal(tracker_live(&w.tracker), &w.in_view);
}

static void tracker__learns_of_a_full_log_from_the_home(void **state)
{
    (void)state;
    w.is_log_full = true;
    tracker_tick(&w.tracker, AGE_MS);
    home_answers(10, 7);
    assert_true(tracker_is_log_full(&w.tracker));
    w.is_log_full = false;
    home_answers(10, 7);
    assert_false(tracker_is_log_full(&w.tracker));
}

static void recorded_end__leaves_no_cut_video_to_send_again(void **state)
{
    (void)state;
    struct lifecycle_rendition stored = {.session_epoch = 7, .next_msn = 2, .end_us = 4000};
    struct lifecycle_rendition shown = {.session_epoch = 9, .next_msn = 10, .end_us = 20000};
    const struct lifecycle_channel recorded = {.n_renditions = 1, .renditions = {&stored}};
    struct lifecycle_channel published = {.n_renditions = 1, .renditions = {&shown}};
    published.cut_us = 2000;
    struct recorded_end end = recorded_end_past_cuts(&recorded, &published);
    assert_true(end.session_epoch == 7 && end.end_us == 4000);
    published.cut_us = 12000;
    end = recorded_end_past_cuts(&recorded, &published);
    assert_true(end.session_epoch == 9 && end.end_us == 12000 && end.next_msn == 2);
    published.cut_us = 21000;
    assert_int_equal(recorded_end_past_cuts(&recorded, &published).end_us, 20000);
    assert_int_equal(recorded_end_past_cuts(NULL, NULL).end_us, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(recorded_end__leaves_no_cut_video_to_send_again),
        TEST(tracker__has_published_and_recorded_video_away_from_the_homes),
        cmocka_unit_test(copy__reads_and_writes_the_golden_file),
        cmocka_unit_test(copy_with_a_journal__reads_and_writes_the_golden_file),
        TEST(tracker__learns_of_a_full_log_from_the_home),
        TEST(tracker__waits_for_a_state_with_the_required_record),
        TEST(former_home__does_not_go_back_to_an_older_copy),
        TEST(new_home__asks_until_its_view_is_as_new_as_the_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
