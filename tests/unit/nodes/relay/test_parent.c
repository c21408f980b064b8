/* Answers of a parent relay that lies. */
#include "hops.h"

#define CHANNEL    "/hls/river/"
#define FOLDER     "00000000000000a1/source/"
#define LIVE       CHANNEL "source.m3u8"
#define SEGMENT    CHANNEL FOLDER "seg-7.m4s"
#define HINT(name) "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"" FOLDER "part-" #name ".m4s\"\n"
#define FOREVER                                                                                    \
    "max-age=999999999, s-maxage=999999999, stale-if-error=999999999, "                            \
    "stale-while-revalidate=999999999, immutable\r\n"
#define UNLISTED                                                                                   \
    "Refresh: 0; url=/false\r\nClear-Site-Data: false\r\nLocation: /false\r\nExpires: "            \
    "false\r\nCDN-Cache-Control: false\r\nWWW-Authenticate: "                                      \
    "false\r\nAccess-Control-Allow-Origin: false\r\nRetry-After: false\r\nETag: false\r\n"

static struct viewer *fill(const char *target, int status, const char *headers, const char *body)
{
    has_parent = true;
    struct viewer *v = get(target);
    reply(target, status, headers, body);
    expect(v, status, NULL);
    return v;
}

static void lifetime__is_limited_by_the_kind_of_object(void **state)
{
    static const struct {
        const char *target;
        int status;
        unsigned lifetime_s;
    } rows[] = {
        {LIVE, 200, 5},
        {LIVE "?_HLS_msn=7", 200, 60},
        {CHANNEL "master.m3u8", 200, 1},
        {CHANNEL "vod/00000000000000a1/source.m3u8", 200, 1},
        {CHANNEL "thumb.jpg", 200, 5},
        {CHANNEL "audio.m3u8", 404, 1},
        {"/api/channels/river/goal?shared=1", 200, 1},
        {"/api/streams?channel=river&shared=1", 200, 1},
        {"/api/users/river/picture", 200, 300},
        {"/api/users/lake/picture", 410, 1},
        {"/api/users/brook/picture", 204, 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char line[128];
        (void)snprintf(line, sizeof(line),
                       "Cache-Control: public, max-age=%u, stale-while-revalidate=0",
                       rows[i].lifetime_s);
        const struct viewer *v =
            fill(rows[i].target, rows[i].status, "Cache-Control: " FOREVER, "");
        assert_true(has_line(v, line));
        assert_null(strstr(v->head, "999999999"));
        clock_ms += rows[i].lifetime_s * 1000ULL - 1;
        expect(get(rows[i].target), rows[i].status, NULL);
        clock_ms++;
        (void)fill(rows[i].target, 400, "", "");
    }
    assert_true(has_line(fill(SEGMENT, 410, "", ""), "Cache-Control: no-store, max-age=0"));
    assert_true(has_line(fill(SEGMENT, 200, "Cache-Control: " FOREVER, "video"),
                         "Cache-Control: public, max-age=31536000, immutable"));
    assert_true(
        has_line(fill(CHANNEL "00000000000000a1/text-pt-br/seg-7.vtt", 200,
                      "Cache-Control: max-age=1, s-maxage=300\r\n", "text"),
                 "Cache-Control: public, max-age=1, s-maxage=300, stale-while-revalidate=0"));
}

static void lifetime__is_limited_in_a_mark(void **state)
{
    (void)state;
    has_parent = is_from_relay = true;
    struct viewer *child = request("GET", LIVE, "X-Weir-Protected: keep\r\n", NULL);
    reply(LIVE, 200, "X-Weir-Cache-Control: " FOREVER "Cache-Control: " FOREVER, "list");
    expect(child, 200, "list");
    assert_true(
        has_line(child, "X-Weir-Cache-Control: public, max-age=5, stale-while-revalidate=0"));
    assert_true(has_line(child, "Cache-Control: private, no-store"));
    assert_null(strstr(child->head, "999999999"));
}

static void fields__pass_only_if_they_are_listed(void **state)
{
    static const int statuses[] = {200, 204, 401, 404, 429, 500};
    (void)state;
    has_parent = true;
    for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
        struct viewer *v = get(SEGMENT);
        http_respond(take(await_asked(SEGMENT)), statuses[i], "text/plain; charset=false",
                     IMMUTABLE UNLISTED, filled(10));
        expect(v, statuses[i], NULL);
        assert_null(strstr(v->head, "false"));
        assert_true(has_line(v, "X-Content-Type-Options: nosniff"));
        purge("river");
    }
    assert_true(has_line(fill(SEGMENT, 200, IMMUTABLE HTTP_OPEN, "video"),
                         "Access-Control-Allow-Origin: *"));
}

static void fields__of_a_revalidation_are_limited_too(void **state)
{
    (void)state;
    (void)fill(LIVE, 200, "Cache-Control: no-cache\r\nETag: \"0000000000000abc\"\r\n", "list");
    struct viewer *v = get(LIVE);
    reply(LIVE, 304, "Cache-Control: " FOREVER UNLISTED, "");
    expect(v, 200, "list");
    assert_null(strstr(v->head, "false"));
    assert_null(strstr(v->head, "999999999"));
}

static void answer__with_a_redirect_or_a_cookie_is_replaced_by_that_of_a_node(void **state)
{
    static const int statuses[] = {200, 206, 301, 302, 308};
    (void)state;
    has_parent = true;
    for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
        struct viewer *v = get(SEGMENT);
        reply(SEGMENT, statuses[i],
              statuses[i] == 200 ? IMMUTABLE "Set-Cookie: false\r\n" : IMMUTABLE UNLISTED, "");
        assert_string_equal(http_header(await_asked(SEGMENT)->ex, "x-key"), "node");
        reply(SEGMENT, 200, IMMUTABLE, "true");
        expect(v, 200, "true");
        assert_null(strstr(v->head, "false"));
    }
}

static void revocation__drops_stored_and_arriving_answers_of_its_channels(void **state)
{
    (void)state;
    (void)fill(SEGMENT, 200, IMMUTABLE, "false");
    (void)fill("/hls/lake/" FOLDER "seg-7.m4s", 200, IMMUTABLE, "kept");
    struct viewer *waiting = get(LIVE);
    const struct asked *before = await_asked(LIVE);
    revoke_parent();
    RUN_UNTIL(before->ex == NULL);
    reply(LIVE, 200, IMMUTABLE, "true");
    expect(waiting, 200, "true");
    expect(fill(SEGMENT, 200, IMMUTABLE, "true"), 200, "true");
    expect(get("/hls/lake/" FOLDER "seg-7.m4s"), 200, "kept");
}

static void revocation__forgets_a_false_position(void **state)
{
    (void)state;
    (void)fill(LIVE, 200, IMMUTABLE, HINT(9000.0));
    revoke_parent();
    expect(fill(LIVE, 200, IMMUTABLE, HINT(7.1)), 200, HINT(7.1));
}

int run_parent_tests(void)
{
    const struct CMUnitTest tests[] = {
        HOPS_TEST(lifetime__is_limited_by_the_kind_of_object),
        HOPS_TEST(lifetime__is_limited_in_a_mark),
        HOPS_TEST(fields__pass_only_if_they_are_listed),
        HOPS_TEST(fields__of_a_revalidation_are_limited_too),
        HOPS_TEST(answer__with_a_redirect_or_a_cookie_is_replaced_by_that_of_a_node),
        HOPS_TEST(revocation__drops_stored_and_arriving_answers_of_its_channels),
        HOPS_TEST(revocation__forgets_a_false_position),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
