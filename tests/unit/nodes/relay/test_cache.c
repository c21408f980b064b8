#include "base/system/retry_budget.h"
#include "hops.h"

#define MEDIA     "/hls/river/00000000000000a1/source/"
#define PART      MEDIA "part-7.0.m4s"
#define OTHER     "/hls/lake/00000000000000b2/source/part-7.0.m4s"
#define MASTER    "/hls/river/master.m3u8"
#define WHOLE     "/hls/river/vod/00000000000000a1/source.m3u8"
#define RECORDING "/hls/river/vod/00000000000000a1.m3u8"
#define RUNNING   "#EXTM3U\n#EXTINF:1,\nseg-0.m4s\n"
#define ENDED     RUNNING "#EXT-X-ENDLIST\n"
#define SECOND    "Cache-Control: public, max-age=1\r\n"
#define CONFIRM   "Cache-Control: no-cache\r\n"
#define COOKIE    "Cookie: weir_session=secret\r\n"

static void fill(const char *target, const char *headers, const char *body)
{
    struct viewer *v = get(target);
    reply(target, 200, headers, body);
    expect(v, 200, body);
}

static const char *segment(unsigned number)
{
    static char path[128];
    (void)snprintf(path, sizeof(path), MEDIA "seg-%u.m4s", number);
    return path;
}

static void cache__fetches_once_for_all_viewers_without_their_logins(void **state)
{
    (void)state;
    struct viewer *first =
        request("GET", PART "?junk=1", COOKIE "Authorization: Bearer x\r\n", NULL);
    struct viewer *leaving = get(PART),
                  *ranged = request("GET", PART, "Range: bytes=1-2\r\n", NULL);
    http_call_cancel(leaving->call);
    RUN_UNTIL(gauge("weir_relay_waiting_requests") == 2);
    const struct http_exchange *ex = await_asked(PART)->ex;
    assert_null(http_header(ex, "cookie"));
    assert_null(http_header(ex, "authorization"));
    assert_null(http_header(ex, "x-forwarded-for"));
    assert_string_equal(http_header(ex, "x-key"), "river");
    reply_entity(PART, IMMUTABLE, "video", 0xabc);
    expect(first, 200, "video");
    assert_true(has_line(first, "ETag: \"0000000000000abc\""));
    expect(ranged, 206, "id");
    expect(request("GET", PART, "If-None-Match: \"0000000000000abc\"\r\n", NULL), 304, NULL);
    expect(request("HEAD", PART, "", NULL), 200, NULL);
    assert_int_equal(n_fetches(), 1);
    assert_int_equal(n_results("miss"), 1);
    assert_int_equal(n_results("combined"), 1);
    assert_int_equal(n_results("hit"), 2);
}

static void cache__takes_feeds_without_a_ticket_but_no_service_paths(void **state)
{
    (void)state;
    struct viewer *v = get("/river/feed.atom?utm_source=a");
    reply("/river/feed.atom", 200, CONFIRM, "feed");
    expect(v, 200, "feed");
    v = get("/river/feed.atom?order=date");
    reply("/river/feed.atom?order=date", 200, CONFIRM, "by date");
    expect(v, 200, "by date");
    fill("/river/feed.atom?ticket=a", CONFIRM, "own");
    fill("/auth/other", CONFIRM, "own");
    fill("/oauth2/other", CONFIRM, "own");
    fill("/metrics/other", CONFIRM, "own");
    assert_int_equal(n_fetches(), 2);
}

static void cache__tells_the_options_of_playlists_apart(void **state)
{
    (void)state;
    fill(MASTER, SECOND, "default");
    fill(MASTER "?profile=tv", SECOND, "tv");
    expect(get(MASTER "?steered=1&profile=TV"), 200, "tv");
    expect(get(MASTER "?profile=default"), 200, "default");
    fill(RECORDING, SECOND, "continuous");
    fill(RECORDING "?omit=none", SECOND, "marked");
    fill(RECORDING "?profile=tv&omit=none", SECOND, "both");
    expect(get(RECORDING "?omit=none&profile=tv"), 200, "both");
    assert_int_equal(n_fetches(), 5);
}

static void cache__subtracts_the_upstream_age(void **state)
{
    (void)state;
    fill(MASTER, SECOND "Age: 0\r\nX-Weir-Age-Ms: 700\r\n", "old");
    clock_ms += 299;
    is_from_relay = true;
    struct viewer *child = get(MASTER);
    expect(child, 200, "old");
    assert_true(has_line(child, "X-Weir-Age-Ms: 999"));
    is_from_relay = false;
    clock_ms += 1;
    fill(MASTER, "Cache-Control: max-age=60, s-maxage=5\r\nAge: 3\r\n", "new");
    clock_ms += 1999;
    struct viewer *v = get(MASTER);
    expect(v, 200, "new");
    assert_true(has_line(v, "Age: 4"));
    assert_null(strstr(v->head, "X-Weir"));
    clock_ms += 1;
    fill(MASTER, SECOND, "newest");
}

static void cache__confirms_lists_after_each_request_has_arrived(void **state)
{
    (void)state;
    const char *target = "/api/streams?channel=a&limit=5";
    struct viewer *early = get("/api/streams?limit=5&channel=a");
    struct viewer *late = get(target), *later = get(target);
    assert_string_equal(http_header(await_asked(target)->ex, "x-key"), "node");
    assert_string_equal(http_header(await_asked(target)->ex, "x-forwarded-for"), "127.0.0.1");
    reply_entity(target, CONFIRM, "before", 0);
    expect(early, 200, "before");
    reply_entity(target, CONFIRM, "after", 0);
    expect(late, 200, "after");
    expect(later, 200, "after");
    struct viewer *again = get(target);
    assert_non_null(http_header(await_asked(target)->ex, "if-none-match"));
    reply_entity(target, CONFIRM, "after", 0);
    expect(again, 200, "after");
    assert_true(has_line(again, "Content-Type: text/plain"));
    assert_int_equal(n_fetches(), 3);

    struct viewer *unknown = get("/api/streams?limit=5&newer=1");
    reply("/api/streams?limit=5&newer=1", 200, CONFIRM, "own");
    expect(unknown, 200, "own");
    assert_int_equal(n_fetches(), 3);
}

static void cache__a_node_shows_the_end_of_a_broadcast_at_once(void **state)
{
    (void)state;
    struct viewer *early = get(WHOLE);
    reply_entity(WHOLE, SECOND, RUNNING, 1);
    expect(early, 200, RUNNING);

    struct viewer *again = get(WHOLE);
    assert_int_equal(n_fetches(), 2);
    assert_non_null(http_header(await_asked(WHOLE)->ex, "if-none-match"));
    struct viewer *late = get(WHOLE), *later = get(WHOLE);
    reply_entity(WHOLE, SECOND, RUNNING, 1);
    expect(again, 200, RUNNING);

    reply_entity(WHOLE, SECOND, ENDED, 2);
    expect(late, 200, ENDED);
    expect(later, 200, ENDED);
    expect(get(WHOLE), 200, ENDED);
    assert_int_equal(n_fetches(), 3);
}

static void cache__a_node_keeps_delta_updates(void **state)
{
    (void)state;
    fill(WHOLE "?_HLS_skip=YES", SECOND, RUNNING);
    expect(get(WHOLE "?_HLS_skip=YES"), 200, RUNNING);
    assert_int_equal(n_fetches(), 1);
}

static void cache__takes_no_document_from_a_parent(void **state)
{
    static const char *const types[] = {"text/html", "image/svg+xml", "video/mp4;, text/html", ""};
    (void)state;
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        struct viewer *v = get(segment((unsigned)i));
        http_respond(take(await_asked(segment((unsigned)i))), 200, types[i], IMMUTABLE, filled(10));
        expect(v, 200, NULL);
        assert_true(has_line(v, "Content-Type: application/octet-stream"));
    }
}

static void cache__never_shares_what_is_private(void **state)
{
    static const char *const heads[] = {
        "Cache-Control: private, max-age=60\r\n",
        "Cache-Control: max-age=60\r\nCache-Control: No-Store\r\n",
        IMMUTABLE "Set-Cookie: a=b\r\n",
        IMMUTABLE "Vary: Accept-Encoding, Accept-Language\r\n",
        IMMUTABLE "Vary: *\r\n",
        "",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(heads) / sizeof(heads[0]); i++) {
        struct viewer *a = get("/assets/a.js?a"), *b = get("/assets/a.js?b");
        reply("/assets/a.js", 200, heads[i], "nobody's");
        reply("/assets/a.js?a", 200, heads[i], "for a");
        reply("/assets/a.js?b", 200, heads[i], "for b");
        expect(a, 200, "for a");
        expect(b, 200, "for b");
        assert_int_equal(gauge("weir_relay_cache_bytes"), 0);
    }
}

static void cache__sends_staff_to_a_node_for_a_suspended_channel(void **state)
{
    (void)state;
    struct viewer *anybody = get(MASTER);
    reply(MASTER, 404, SECOND "Vary: Authorization, Cookie\r\n", "suspended");
    expect(anybody, 404, "suspended");
    struct viewer *staff = request("GET", MASTER, COOKIE, NULL);
    assert_string_equal(http_header(await_asked(MASTER)->ex, "x-key"), "node");
    assert_non_null(http_header(await_asked(MASTER)->ex, "cookie"));
    reply(MASTER, 200, "Cache-Control: private, no-store\r\n", "video");
    expect(staff, 200, "video");
    expect(get(MASTER), 404, "suspended");
}

static void cache__keeps_no_error_for_a_part_that_was_requested_early(void **state)
{
    (void)state;
    struct viewer *early = get(PART);
    reply(PART, 404, SECOND, "not yet");
    expect(early, 404, "not yet");
    fill(PART, IMMUTABLE, "video");
}

static void cache__compresses_large_texts(void **state)
{
    (void)state;
    struct viewer *v = request("GET", "/assets/a.js", "Accept-Encoding: gzip\r\n", NULL);
    RUN_UNTIL(n_asked == 1);
    http_respond(take(&asked[0]), 200, "text/javascript", IMMUTABLE "Vary: Accept-Encoding\r\n",
                 filled(CACHE_BYTES / 8));
    expect(v, 200, NULL);
    assert_true(has_line(v, "Content-Encoding: gzip"));
    assert_true(v->body.len < CACHE_BYTES / 16);
}

static void purge__drops_one_channel_and_repeats_its_fetches(void **state)
{
    (void)state;
    fill(PART, IMMUTABLE, "cut");
    fill(OTHER, IMMUTABLE, "kept");
    fill("/api/users/River/picture", IMMUTABLE, "face");
    struct viewer *waiting = get(segment(1));
    struct asked *before = await_asked(segment(1));
    purge("river");
    RUN_UNTIL(before->ex == NULL);
    reply(segment(1), 410, "Cache-Control: no-store\r\n", "removed");
    expect(waiting, 410, "removed");
    expect(get(OTHER), 200, "kept");
    fill(PART, IMMUTABLE, "again");
    fill("/api/users/River/picture", IMMUTABLE, "none");
    purge(NULL);
    assert_int_equal(gauge("weir_relay_cache_bytes"), 0);
}

#define GOAL   "/api/channels/river/goal?shared=1"
#define STREAM "/api/streams?channel=River&shared=1"
#define SHARED "Cache-Control: public, max-age=1\r\n"

static void state__is_kept_for_a_second_or_until_a_purge(void **state)
{
    (void)state;
    fill(GOAL, SHARED, "first");
    fill(STREAM, SHARED, "live");
    clock_ms += 999;
    expect(request("GET", GOAL, "Cookie: a=b\r\n", NULL), 200, "first");
    expect(get("/api/streams?shared=1&channel=River"), 200, "live");
    clock_ms++;
    fill(GOAL, SHARED, "second");
    fill(STREAM, SHARED, "still live");
    purge("river");
    assert_int_equal(gauge("weir_relay_cache_bytes"), 0);
}

static void state__of_the_site_is_kept_for_each_query(void **state)
{
    (void)state;
    fill("/api/streams?limit=1&shared=1", SHARED, "one");
    fill("/api/streams?limit=2&shared=1", SHARED, "two");
    clock_ms += 999;
    expect(get("/api/streams?shared=1&limit=1"), 200, "one");
    clock_ms++;
    fill("/api/streams?limit=1&shared=1", SHARED, "another");
}

static void state__is_only_for_requests_that_accept_it(void **state)
{
    static const char *const others[] = {
        "/api/channels/river/goal",
        "/api/channels/river/goal?shared=0",
        "/api/channels/river/goal?shared=1&ticket=a",
        "/api/streams?shared=1&ticket=a",
        "/api/streams?channel=&shared=1",
    };
    (void)state;
    fill(GOAL, SHARED, "first");
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        fill(others[i], SHARED, "once");
        fill(others[i], SHARED, "twice");
    }
}

static void purge_of_files__spares_video_and_other_channels(void **state)
{
    (void)state;
    fill("/api/users/river/picture", IMMUTABLE, "face");
    fill(PART, IMMUTABLE, "video");
    fill("/api/users/lake/picture", IMMUTABLE, "other");
    struct viewer *waiting = get("/api/users/River/picture");
    struct asked *before = await_asked("/api/users/River/picture");
    purge_files("river");
    RUN_UNTIL(before->ex == NULL);
    reply("/api/users/River/picture", 200, IMMUTABLE, "new");
    expect(waiting, 200, "new");
    expect(get(PART), 200, "video");
    expect(get("/api/users/lake/picture"), 200, "other");
    fill("/api/users/river/picture", IMMUTABLE, "new face");
    purge_files("lake"); /* its only entry */
    fill("/api/users/lake/picture", IMMUTABLE, "again");
}

static void lease__its_end_refuses_everything(void **state)
{
    (void)state;
    fill(PART, IMMUTABLE, "video");
    struct viewer *waiting = get(OTHER);
    lose_lease();
    expect(waiting, 503, NULL);
    expect(get(PART), 503, NULL);
    expect(get("/api/me"), 503, NULL);
    is_confirmed = true;
    fill(PART, IMMUTABLE, "again");
}

static void memory__evicts_the_least_recently_used(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 20; i++) {
        struct viewer *v = get(segment(i));
        http_respond(take(await_asked(segment(i))), 200, "video/mp4", IMMUTABLE,
                     filled(CACHE_BYTES / 10));
        expect(v, 200, NULL);
        expect(get(segment(0)), 200, NULL);
        assert_true(gauge("weir_relay_cache_bytes") <= CACHE_BYTES);
    }
    assert_int_equal(n_fetches(), 20);
    fill(segment(1), IMMUTABLE, "again");
}

static void memory__forwards_an_object_that_is_too_large(void **state)
{
    (void)state;
    struct viewer *v = get(PART);
    for (unsigned i = 0; i < 2; i++) {
        http_respond(take(await_asked(PART)), 200, "video/mp4", IMMUTABLE, filled(CACHE_BYTES));
    }
    expect(v, 200, NULL);
    assert_int_equal(v->body.len, CACHE_BYTES);
    assert_int_equal(gauge("weir_relay_cache_bytes"), 0);
}

static void never_continue(void *data, uint64_t position)
{
    (void)data;
    (void)position;
}

static void ignore_end(void *data)
{
    (void)data;
}

static void memory__a_slow_upstream_takes_half_of_the_cache_at_most(void **state)
{
    static const struct http_streamed_answer head = {200, "video/mp4", IMMUTABLE, CACHE_BYTES / 8};
    static const struct http_flow_events events = {NULL, never_continue, ignore_end};
    (void)state;
    for (unsigned i = 0; i < 8; i++) {
        struct viewer *v = get(segment(i));
        assert_true(http_respond_streamed(take(await_asked(segment(i))), &head, &events));
        if (i < 4) {
            RUN_UNTIL(gauge("weir_relay_cache_bytes") == (i + 1) * (CACHE_BYTES / 8));
        } else {
            expect(v, 503, NULL);
        }
    }
    assert_int_equal(gauge("weir_relay_cache_bytes"), CACHE_BYTES / 2);
    struct viewer *live = get(PART);
    reply(PART, 200, IMMUTABLE, "live");
    expect(live, 200, "live");
}

static void memory__limits_the_waiting_requests(void **state)
{
    (void)state;
    struct viewer *first = get(segment(0)), *last = NULL;
    for (unsigned i = 0; i < WAITING_BYTES / 1024; i++) {
        last = get(segment(0));
    }
    expect(last, 503, NULL);
    assert_in_range(gauge("weir_relay_waiting_requests"), 2, WAITING_BYTES / 1024);
    struct viewer *live = get(PART); /* it has half as many places again */
    for (unsigned i = 0; i < WAITING_BYTES / 2048; i++) {
        last = get(PART);
    }
    expect(last, 503, NULL);
    reply(PART, 200, IMMUTABLE, "live");
    expect(live, 200, "live");
    reply(segment(0), 200, IMMUTABLE, "video");
    expect(first, 200, "video");
}

static void memory__slow_viewers_keep_few_removed_bodies(void **state)
{
    struct viewer *slow[3];
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        slow[i] = get(segment(i));
        slow[i]->pauses = true;
        http_respond(take(await_asked(segment(i))), 200, "video/mp4", IMMUTABLE,
                     http_body_new(calloc(1, LARGE_BYTES), LARGE_BYTES));
        RUN_UNTIL(slow[i]->head[0] != '\0');
        purge("river");
    }
    http_call_resume(slow[2]->call);
    expect(slow[2], 200, NULL);
    http_call_resume(slow[0]->call);
    RUN_UNTIL(slow[0]->status != 0);
    assert_true(slow[0]->status < 0);
}

static void failure__a_broken_answer_is_fetched_from_the_next_hop(void **state)
{
    static const struct http_streamed_answer head = {200, "video/mp4", IMMUTABLE, 1000};
    static const struct http_flow_events events = {NULL, never_continue, ignore_end};
    (void)state;
    struct viewer *v = get(PART);
    assert_true(http_respond_streamed(take(await_asked(PART)), &head, &events));
    RUN_UNTIL(gauge("weir_relay_cache_bytes") == 1000);
    close_hop(0);
    reply(PART, 200, IMMUTABLE, "video");
    expect(v, 200, "video");
}

static void leave_silent_hop_after(unsigned ticks)
{
    struct viewer *v = get(PART);
    RUN_UNTIL(n_asked == 1);
    run_ticks(ticks - 1);
    assert_int_equal(n_hop_failures, 0);
    run_ticks(1);
    RUN_UNTIL(asked[1].hop == 1);
    run_ticks(ticks); /* the last hop is silent too, and keeps the request */
    assert_int_equal(n_hop_failures, 2);
    http_respond(take(&asked[1]), 200, "video/mp4", IMMUTABLE, http_body_copy("video", 5));
    expect(v, 200, "video");
}

static void failure__a_silent_hop_is_left(void **state)
{
    (void)state;
    leave_silent_hop_after(9);
}

/* Its probe comes after the usual pause between two parts. */
static void failure__a_silent_home_is_left_later(void **state)
{
    (void)state;
    are_hops_homes = true;
    leave_silent_hop_after(11);
}

static void failure__only_a_hops_own_early_503_counts(void **state)
{
    (void)state;
    is_from_relay = true;
    struct viewer *v = get(PART);
    (void)await_asked(PART);
    clock_ms += 6000;
    reply(PART, 503, "", "no new part");
    expect(v, 503, "no new part");
    assert_true(has_line(v, OUTBOUND_PASSED_ON_HEADER ": 1"));
    is_from_relay = false;
    v = get(PART);
    reply(PART, 503, OUTBOUND_PASSED_ON_HEADER ": 1\r\n", "no new part");
    expect(v, 503, "no new part");
    assert_null(strcasestr(v->head, "x-weir-"));
    assert_int_equal(n_hop_failures, 0);
    v = get(PART);
    reply(PART, 503, "", "not caught up");
    assert_int_equal(await_asked(PART)->hop, 1);
    reply(PART, 200, IMMUTABLE, "video");
    expect(v, 200, "video");
    assert_int_equal(n_hop_failures, 1);
}

static void failure__an_object_that_no_node_serves_moves_nothing_else(void **state)
{
    (void)state;
    struct viewer *v = get(PART);
    reply(PART, 503, "", "no copy");
    assert_int_equal(await_asked(PART)->hop, 1);
    reply(PART, 503, "", "no copy");
    expect(v, 503, "no copy");
    assert_int_equal(n_hop_failures, 0);
    (void)get(OTHER);
    assert_int_equal(await_asked(OTHER)->hop, 0);
}

static void failure__refused_recordings_are_repeated_within_their_own_budget(void **state)
{
    const unsigned n = 30;
    (void)state;
    for (unsigned i = 0; i < n; i++) {
        struct viewer *v = get(segment(i));
        const int64_t before = n_fetches();
        reply(segment(i), 503, "", "busy");
        RUN_UNTIL(v->status != 0 || n_fetches() > before);
        if (v->status == 0) {
            reply(segment(i), 503, "", "busy");
        }
        expect(v, 503, "busy");
    }
    assert_int_equal(n_fetches(), n + RETRY_BUDGET_RESERVE + n / RETRY_BUDGET_TRIES_PER_TOKEN);
    (void)get(PART);
    reply(PART, 503, "", "busy");
    assert_int_equal(await_asked(PART)->hop, 1);
}

static void failure__live_video_leaves_a_hop_that_answers_only_other_requests(void **state)
{
    (void)state;
    n_progress_checks = 0;
    (void)get(PART);
    (void)await_asked(PART);
    for (unsigned i = 0; i < 5; i++) {
        struct viewer *v = get(segment(i));
        reply(segment(i), 200, IMMUTABLE, "video");
        expect(v, 200, "video");
        run_ticks(3);
    }
    assert_int_equal(n_progress_checks, 1);
    upstream_failed(NULL, NULL);
    run_ticks(1);
    RUN_UNTIL(asked[n_asked - 1].hop == 1);
    assert_string_equal(asked[n_asked - 1].target, PART);
}

static void failure__without_any_hop_viewers_get_503(void **state)
{
    (void)state;
    ticks_run = true;
    close_hop(0);
    close_hop(1);
    expect(get(PART), 503, "this relay can't reach the cluster\n");
}

int run_cache_tests(void)
{
    const struct CMUnitTest tests[] = {
        HOPS_TEST(cache__fetches_once_for_all_viewers_without_their_logins),
        HOPS_TEST(cache__takes_feeds_without_a_ticket_but_no_service_paths),
        HOPS_TEST(cache__tells_the_options_of_playlists_apart),
        HOPS_TEST(cache__subtracts_the_upstream_age),
        HOPS_TEST(cache__confirms_lists_after_each_request_has_arrived),
        cmocka_unit_test_setup_teardown(cache__a_node_shows_the_end_of_a_broadcast_at_once,
                                        hops_setup_node, hops_teardown),
        cmocka_unit_test_setup_teardown(cache__a_node_keeps_delta_updates, hops_setup_node,
                                        hops_teardown),
        HOPS_TEST(cache__takes_no_document_from_a_parent),
        HOPS_TEST(cache__never_shares_what_is_private),
        HOPS_TEST(cache__sends_staff_to_a_node_for_a_suspended_channel),
        HOPS_TEST(cache__keeps_no_error_for_a_part_that_was_requested_early),
        HOPS_TEST(cache__compresses_large_texts),
        HOPS_TEST(purge__drops_one_channel_and_repeats_its_fetches),
        HOPS_TEST(state__is_kept_for_a_second_or_until_a_purge),
        HOPS_TEST(state__of_the_site_is_kept_for_each_query),
        HOPS_TEST(state__is_only_for_requests_that_accept_it),
        HOPS_TEST(purge_of_files__spares_video_and_other_channels),
        HOPS_TEST(lease__its_end_refuses_everything),
        HOPS_TEST(memory__evicts_the_least_recently_used),
        HOPS_TEST(memory__forwards_an_object_that_is_too_large),
        HOPS_TEST(memory__a_slow_upstream_takes_half_of_the_cache_at_most),
        HOPS_TEST(memory__limits_the_waiting_requests),
        cmocka_unit_test_setup_teardown(memory__slow_viewers_keep_few_removed_bodies,
                                        hops_setup_large, hops_teardown),
        HOPS_TEST(failure__a_broken_answer_is_fetched_from_the_next_hop),
        HOPS_TEST(failure__a_silent_hop_is_left),
        HOPS_TEST(failure__a_silent_home_is_left_later),
        HOPS_TEST(failure__only_a_hops_own_early_503_counts),
        HOPS_TEST(failure__an_object_that_no_node_serves_moves_nothing_else),
        HOPS_TEST(failure__refused_recordings_are_repeated_within_their_own_budget),
        HOPS_TEST(failure__live_video_leaves_a_hop_that_answers_only_other_requests),
        HOPS_TEST(failure__without_any_hop_viewers_get_503),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
