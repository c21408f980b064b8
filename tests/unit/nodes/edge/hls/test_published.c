/* An edge whose journal is ahead of the log. Each test begins with two recorded segments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../edge_node.h"
#include "base/crc32c.h"
#include "nodes/edge/edge.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/upstream/confirmation.h"
#include "proto/calls/media.pb-c.h"
#include "views/lifecycle/journal.h"
#include "views/lifecycle/preview.h"

#define OK(x) assert_int_equal(x, VERDICT_OK)
#define PARTS 4

/* Stands in for the journal, and for the worker's node. */
static struct journal {
    struct lifecycle_preview *preview;
    uint64_t step;
    bool is_unknown, is_asked;
    int64_t moved_us;
    call_cb reply;
    void *caller;
} journal;
static struct reply held;

__typeof__(published_live) __wrap_published_live;
const struct lifecycle_channel *__wrap_published_live(const struct node *n, const char *channel)
{
    const struct lifecycle_channel *c = lifecycle_live(n->views, channel);
    if (c == NULL || journal.preview == NULL || !lifecycle_preview_is_of(journal.preview, c)) {
        return c;
    }
    return lifecycle_preview_channel(journal.preview);
}

__typeof__(published_is_known) __wrap_published_is_known;
bool __wrap_published_is_known(const struct node *n, const char *channel)
{
    (void)n;
    (void)channel;
    return !journal.is_unknown;
}

__typeof__(home_playlist_need_us) __wrap_home_playlist_need_us;
int64_t __wrap_home_playlist_need_us(const struct node *n, struct http_exchange *ex)
{
    (void)n;
    (void)ex;
    return journal.moved_us;
}

__typeof__(call_node) __wrap_call_node;
int __wrap_call_node(const struct node *n, const struct config_node *to,
                     const ProtobufCMessage *message, call_cb cb, void *data, struct call **handle)
{
    (void)n;
    (void)to;
    (void)handle;
    if (message->descriptor == &weir__worker_demand_request__descriptor) {
        return 0;
    }
    assert_ptr_equal(message->descriptor, &weir__journal_length_request__descriptor);
    journal.is_asked = true;
    journal.reply = cb;
    journal.caller = data;
    return 0;
}

/* No request of the edge times out unless a test wants that. */
static uint64_t clock_ns;
__typeof__(env_now_ns) __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    (void)env;
    return clock_ns += 1000;
}

static void reply_length(uint64_t entries)
{
    Weir__JournalLengthReply reply = WEIR__JOURNAL_LENGTH_REPLY__INIT;
    reply.entries = entries;
    run_until(&journal.is_asked);
    journal.is_asked = false;
    journal.reply(journal.caller, 0, &reply);
    settle();
}

static void notify(void)
{
    const struct published_listener *listener = &((struct edge *)edge)->published;
    listener->cb(listener->data, &(struct lifecycle_outcome){.channel = FEED_CHANNEL});
}

/* Its one byte is in memory: a for part 0, b for part 1, and so on. */
static Weir__PartCommitted next_part(uint64_t msn, uint32_t part)
{
    const char byte = (char)('a' + part);
    Weir__PartCommitted m = feed_part_of(&f, 0, msn, part);
    m.step = ++journal.step;
    m.size = 1;
    m.position = part;
    m.crc32c = crc32c(0, &byte, 1);
    m.last = part + 1 == PARTS;
    struct http_body *body = http_body_copy(&byte, 1);
    store_cache_keep(node.store, m.object, m.position, body);
    http_body_unref(body);
    return m;
}

static void publish(uint64_t msn, uint32_t from, uint32_t to)
{
    if (journal.preview == NULL) {
        OK(lifecycle_preview_new(f.views, lifecycle_live(f.views, FEED_CHANNEL), &journal.preview));
    }
    for (uint32_t part = from; part < to; part++) {
        Weir__PartCommitted m = next_part(msn, part);
        Weir__LifecycleRecord entry = WEIR__LIFECYCLE_RECORD__INIT;
        entry.channel = message_text(FEED_CHANNEL);
        entry.body_case = WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED;
        entry.part_committed = &m;
        OK(lifecycle_preview_apply(journal.preview, &entry, f.now_ms));
    }
    notify();
}

static void record(uint64_t msn, uint32_t n_parts, enum lifecycle_gap_reason gap)
{
    for (uint32_t part = 0; part < n_parts; part++) {
        Weir__PartCommitted m = next_part(msn, part);
        m.unrecorded = gap;
        m.n_nodes = gap == GAP_NONE ? m.n_nodes : 0;
        OK(feed_part_record(&f, &m));
    }
}

/* The log has half of segment 2. Returns the next number. */
static uint64_t lose_journal(void)
{
    Weir__JournalClose m = WEIR__JOURNAL_CLOSE__INIT;
    m.worker_epoch = f.worker;
    m.version = 1;
    record(2, 2, GAP_NONE);
    OK(feed_message(&f, &m.base));
    return lifecycle_live(f.views, FEED_CHANNEL)->floor_msn;
}

static const char *held_response(int status)
{
    run_until(&held.done);
    assert_int_equal(held.status, status);
    return held.text;
}

static int begin(void **state)
{
    Weir__JournalMember member = WEIR__JOURNAL_MEMBER__INIT, *members[] = {&member};
    Weir__JournalOpen m = WEIR__JOURNAL_OPEN__INIT;
    journal = (struct journal){.moved_us = CONFIRMATION_NEVER};
    int rc = edge_setup(state);
    feed_rules(&f, VIEW_RULES_15);
    OK(feed_claim(&f, "n1", FEED_BROADCAST));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, 0, false));
    commit_segments(0, 0, 2);
    member.node = message_text("n1");
    member.incarnation = 1;
    m.worker_epoch = f.worker;
    m.version = m.quorum = 1;
    m.members = members;
    m.n_members = 1;
    OK(feed_message(&f, &m.base));
    return rc;
}

static int end(void **state)
{
    lifecycle_preview_free(journal.preview);
    journal.preview = NULL;
    return edge_teardown(state);
}

static void published_parts__are_live_but_in_no_recording(void **state)
{
    (void)state;
    start_blocked(&held, "source.m3u8?_HLS_msn=2");
    publish(2, 0, PARTS);
    assert_has(held_response(200), "seg-2.m4s");
    assert_string_equal(get(BROADCAST "/source/part-2.1.m4s", 200), "b");
    assert_string_equal(get(BROADCAST "/source/seg-2.m4s", 200), "abcd");
    assert_false(has(get("vod/" BROADCAST "/source.m3u8", 200), "seg-2"));
}

static void restarted_home__lists_nothing_until_it_knows_the_journal(void **state)
{
    (void)state;
    journal.is_unknown = true;
    start_blocked(&held, "source.m3u8");
    get("vod/" BROADCAST "/source.m3u8", 200);
    journal.is_unknown = false;
    publish(2, 0, 1);
    assert_has(held_response(200), "part-2.1.m4s");
}

static void new_home__waits_once_for_all_that_the_worker_has(void **state)
{
    (void)state;
    journal.moved_us = (int64_t)(clock_ns / 1000);
    start_blocked(&held, "source.m3u8");
    publish(2, 0, 1);
    reply_length(2);
    assert_false(held.done);
    publish(2, 1, 2);
    assert_has(held_response(200), "part-2.2.m4s");
    get("source.m3u8", 200);
    assert_false(journal.is_asked);
}

static void request_ahead__is_refused_only_by_a_current_home(void **state)
{
    (void)state;
    start_blocked(&held, BROADCAST "/source/part-2.2.m4s");
    reply_length(3);
    publish(2, 0, 3);
    assert_string_equal(held_response(200), "c");

    start_blocked(&held, BROADCAST "/source/part-9.0.m4s");
    reply_length(3);
    held_response(404);

    start_blocked(&held, BROADCAST "/source/init-1.mp4");
    run_until(&journal.is_asked);
    clock_ns += CONFIRMATION_WAIT_US * UINT64_C(1000);
    held_response(503);
}

static void unrecorded_segment__is_a_gap_only_in_the_recording(void **state)
{
    (void)state;
    record(2, PARTS, GAP_NO_SPACE);
    record(3, PARTS, GAP_NONE);
    assert_false(has(get("source.m3u8", 200), "GAP"));
    assert_string_equal(get(BROADCAST "/source/part-2.0.m4s", 200), "a");
    const char *text = get("vod/" BROADCAST "/source.m3u8", 200);
    assert_int_equal(count_of(text, "#EXT-X-GAP"), 1);
    assert_has(text, "gap-2.m4s");
}

static long average_in(const char *master)
{
    static const char name[] = "AVERAGE-BANDWIDTH=";
    const char *text = get(master, 200);
    assert_has(text, name);
    return strtol(strstr(text, name) + strlen(name), NULL, 10);
}

static void gap__does_not_lower_the_average_bandwidth(void **state)
{
    (void)state;
    const long recorded = average_in("vod/" BROADCAST ".m3u8");
    const uint32_t part_bytes = 10000; /* 160 kbit/s */
    for (uint32_t i = 0; i <= 2 * PARTS; i++) {
        Weir__PartCommitted m = next_part(2 + i / PARTS, i % PARTS);
        m.size = part_bytes;
        m.position *= part_bytes;
        m.unrecorded = GAP_NO_SPACE;
        m.n_nodes = 0;
        OK(feed_part_record(&f, &m));
    }
    assert_int_equal(average_in("vod/" BROADCAST ".m3u8"), recorded);
    assert_int_equal(average_in("master.m3u8"), (recorded + 160000) / 2);
}

static void gap__is_in_the_list_of_broadcasts(void **state)
{
    (void)state;
    assert_false(has(get("/api/channels/demo/broadcasts", 200), "has_gaps"));
    record(2, PARTS, GAP_NO_SPACE);
    record(3, PARTS, GAP_NONE);
    record(4, PARTS, GAP_NO_MEMORY);
    assert_has(get("/api/channels/demo/broadcasts", 200),
               "\"has_gaps\":true,\"unrecorded_ms\":4000");
}

static void unrecorded_segment__needs_no_init_segment_of_its_own(void **state)
{
    (void)state;
    Weir__RenditionStart m = feed_start_of(&f, 0, 2);
    m.init_object = message_text(BROADCAST "/never-stored.mp4");
    m.step = ++journal.step;
    OK(feed_start_record(&f, &m));
    record(2, PARTS, GAP_NO_SPACE);
    assert_has(get("source.m3u8", 200), "init-1.mp4");
    assert_false(has(get("vod/" BROADCAST "/source.m3u8", 200), "init-1.mp4"));
}

static void lost_journal__restarts_the_window_and_continues_the_recording(void **state)
{
    (void)state;
    const uint64_t floor_msn = lose_journal();
    get(BROADCAST "/source/seg-2.m4s", 404);
    start_blocked(&held, "source.m3u8");
    OK(feed_claim(&f, "n1", 2));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, floor_msn, true));
    commit_segments(0, floor_msn, 1);
    assert_int_equal(count_of(held_response(200), "#EXTINF"), 2);
    assert_has(held.text, "DATE-TIME:2026-01-02T03:04:03.678Z\n#EXT-X-GAP\n");
    for (unsigned i = 1; i < 3; i++) {
        const char *text = get("vod/" BROADCAST "/source.m3u8", 200);
        assert_int_equal(count_of(text, "#EXTINF"), 3 + i);
        assert_int_equal(count_of(text, "/seg-10"), i);
        assert_has(text, "gap-2.m4s\n#EXT-X-DISCONTINUITY\n");
        commit_segments(0, floor_msn + i, 1);
    }
    OK(feed_end(&f, f.session));
    assert_int_equal(count_of(get("source.m3u8", 200), "#EXTINF"), 3);
}

static void lost_journal__leaves_no_shorter_last_window(void **state)
{
    (void)state;
    (void)lose_journal();
    start_blocked(&held, "source.m3u8?_HLS_msn=5&_HLS_part=1");
    OK(feed_end(&f, f.session));
    held_response(404);
    get("source.m3u8", 404);
    assert_has(get("vod/" BROADCAST "/source.m3u8", 200), "ENDLIST");
}

/* The log has the start of 360p, but none of its video. The source then continues alone. */
static uint64_t lose_journal_of_ladder(bool is_paused)
{
    Weir__RenditionStart m = feed_start_of(&f, 1, 0);
    m.step = 1;
    m.paused = is_paused;
    OK(feed_start_record(&f, &m));
    const uint64_t floor_msn = lose_journal();
    OK(feed_claim(&f, "n1", 2));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, floor_msn, true));
    commit_segments(0, floor_msn, 1);
    return floor_msn;
}

static long number_after(const char *text, const char *tag)
{
    assert_has(text, tag);
    return strtol(strstr(text, tag) + strlen(tag), NULL, 10);
}

static void assert_jumps_like_source(const char *text, long n_paused)
{
    const long msn = number_after(text, "MEDIA-SEQUENCE:");
    const long discontinuities = number_after(text, "DISCONTINUITY-SEQUENCE:");
    assert_has(text, "DATE-TIME:2026-01-02T03:04:03.678Z\n#EXT-X-GAP\n");
    assert_int_equal(count_of(text, "#EXT-X-DISCONTINUITY\n"), 1);
    const char *source = get("source.m3u8", 200);
    assert_int_equal(number_after(source, "MEDIA-SEQUENCE:") + n_paused, msn);
    assert_int_equal(number_after(source, "DISCONTINUITY-SEQUENCE:"), discontinuities);
}

static void lost_journal__keeps_the_viewers_of_a_quality_that_begins_later(void **state)
{
    (void)state;
    const uint64_t floor_msn = lose_journal_of_ladder(false);
    start_blocked(&held, "360p.m3u8?_HLS_msn=3");
    OK(feed_start(&f, 1, floor_msn, true));
    commit_segments(1, floor_msn, 1);
    assert_jumps_like_source(held_response(200), 0);
}

static void lost_journal__ends_a_quality_that_does_not_return(void **state)
{
    (void)state;
    const uint64_t floor_msn = lose_journal_of_ladder(false);
    start_blocked(&held, "360p.m3u8");
    commit_segments(0, floor_msn + 1, 1);
    held_response(404);
}

static void lost_journal__is_the_same_jump_in_paused_qualities_and_captions(void **state)
{
    (void)state;
    const uint64_t floor_msn = lose_journal_of_ladder(true);
    OK(feed_pause(&f, 1));
    start_blocked(&held, "360p.m3u8?_HLS_msn=3");
    commit_segments(1, floor_msn, 1);
    assert_jumps_like_source(held_response(200), 0);

    Weir__CaptionCue cue = WEIR__CAPTION_CUE__INIT;
    cue.language = message_text("en");
    cue.text = message_text("back again");
    OK(feed_message(&f, &cue.base));
    assert_jumps_like_source(get("live-en.m3u8", 200), 0);
}

static void lost_journal__is_bridged_in_a_quality_that_resumes_later(void **state)
{
    (void)state;
    const uint64_t floor_msn = lose_journal_of_ladder(true);
    OK(feed_pause(&f, 1));
    start_blocked(&held, "360p.m3u8?_HLS_msn=3");
    commit_segments(0, floor_msn + 1, 2);
    commit_segments(1, floor_msn + 2, 1);
    assert_jumps_like_source(held_response(200), 2);
    commit_segments(0, floor_msn + 3, 12);
    commit_segments(1, floor_msn + 3, 12);
    assert_false(has(get("360p.m3u8", 200), "#EXT-X-GAP"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(published_parts__are_live_but_in_no_recording),
        TEST(restarted_home__lists_nothing_until_it_knows_the_journal),
        TEST(new_home__waits_once_for_all_that_the_worker_has),
        TEST(request_ahead__is_refused_only_by_a_current_home),
        TEST(unrecorded_segment__is_a_gap_only_in_the_recording),
        TEST(gap__does_not_lower_the_average_bandwidth),
        TEST(gap__is_in_the_list_of_broadcasts),
        TEST(unrecorded_segment__needs_no_init_segment_of_its_own),
        TEST(lost_journal__restarts_the_window_and_continues_the_recording),
        TEST(lost_journal__leaves_no_shorter_last_window),
        TEST(lost_journal__keeps_the_viewers_of_a_quality_that_begins_later),
        TEST(lost_journal__is_bridged_in_a_quality_that_resumes_later),
        TEST(lost_journal__ends_a_quality_that_does_not_return),
        TEST(lost_journal__is_the_same_jump_in_paused_qualities_and_captions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
