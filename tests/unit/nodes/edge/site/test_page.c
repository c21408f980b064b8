/* The page as the node answers it, oEmbed and the feed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../edge_node.h"
#include "nodes/edge/edge.h"
#include "views/accounts/private_complete.h"
#include "views/recording/details.h"

#define SITE "http://live.example"
#define PAGE                                                                                       \
    "<head><title>Static</title><meta name=\"description\" content=\"static\" />"                  \
    "<!--weir:head--></head><noscript><!--weir:body--></noscript>"
#define HOSTILE "</title><script>\"'&]]>\xe2\x80\xa8\xf0\x9f\x8e\xae\xe2\x80\xae\xef\xbf\xbe"
#define SAFE                                                                                       \
    "&lt;/title&gt;&lt;script&gt;&quot;&#39;&amp;]]&gt;\xe2\x80\xa8\xf0\x9f\x8e\xae\xe2\x80\xae"

static const char *with(const char *path, const char *headers, int status)
{
    request(&the_reply, "GET", path, headers, NULL);
    run_until(&the_reply.done);
    if (the_reply.status != status) {
        fail_msg("%s: %d %s", path, the_reply.status, the_reply.text);
    }
    return the_reply.text;
}

/* A channel of a site with a configured name. */
static void demo(const char *title)
{
    static struct config_node self;
    self = *node.self;
    (void)snprintf(self.public_url, sizeof(self.public_url), SITE);
    node.self = &self;
    write_page(PAGE);
    add_channel("demo", "DeMo");
    describe_channel("demo", title, "Chess & more", "en", "First line\nsecond <line>");
}

/* The data in the page. */
static json_t *state_of(const char *page)
{
    static const char begin[] = "<script type=\"application/json\" id=\"weir-state\">";
    const char *from = strstr(page, begin);
    assert_non_null(from);
    from += strlen(begin);
    json_t *state = json_loadb(from, (size_t)(strstr(from, "</script>") - from), 0, NULL);
    assert_non_null(state);
    return state;
}

/* --- Pages --- */

static void page__of_a_channel_has_a_preview_and_data(void **state)
{
    (void)state;
    demo("A title");
    feed_live(&f);
    assert_int_equal(feed_thumbnail(&f, BROADCAST "/t.jpg"), VERDICT_OK);
    const char *text = get("/demo", 200);
    static const char *const parts[] = {
        "<title>A title - DeMo · Weir</title>",
        "<meta name=\"description\" content=\"DeMo is live: Chess &amp; more. First line second "
        "&lt;line&gt;\">",
        "<link rel=\"canonical\" href=\"" SITE "/demo\">",
        "<meta property=\"og:title\" content=\"A title - DeMo\">",
        "<meta property=\"og:type\" content=\"video.other\">",
        "<meta property=\"og:url\" content=\"" SITE "/demo\">",
        "<meta property=\"og:image\" content=\"" SITE "/hls/demo/" BROADCAST "/thumb.jpg\">",
        "<meta property=\"og:image:width\" content=\"320\">",
        "<meta property=\"og:site_name\" content=\"Weir\">",
        "<meta property=\"og:video\" content=\"" SITE "/embed/demo?autoplay=0\">",
        "<meta name=\"twitter:card\" content=\"summary_large_image\">",
        "type=\"application/json+oembed\" href=\"" SITE "/api/oembed?format=json&amp;url="
        "http%3A%2F%2Flive.example%2Fdemo\">",
        "type=\"application/atom+xml\" title=\"DeMo\" href=\"" SITE "/demo/feed.atom?order=date\">",
        "<a href=\"/hls/demo/master.m3u8\">",
    };
    for (unsigned i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        assert_has(text, parts[i]);
    }
    assert_false(has(text, "tatic"));
    json_t *data = state_of(text), *channel = json_object_get(data, "channel");
    assert_string_equal(json_string_value(json_object_get(channel, "owner_display_name")), "DeMo");
    assert_string_equal(
        json_string_value(json_object_get(json_object_get(data, "stream"), "broadcast")),
        BROADCAST);
    json_decref(data);
}

static void page__shows_hostile_titles_as_text(void **state)
{
    (void)state;
    demo(HOSTILE);
    feed_live(&f);
    static const char *const paths[] = {"/", "/demo", "/embed/demo", "/dock/demo",
                                        ("/demo/vod/" BROADCAST)};
    for (unsigned i = 0; i < 5; i++) {
        const char *text = get(paths[i], 200);
        assert_has(text, SAFE);
        assert_int_equal(count_of(text, "</title>"), 1);
        assert_int_equal(count_of(text, "<script"), 1);
        json_t *data = state_of(text);
        const json_t *stream = i == 0 ? json_array_get(json_object_get(data, "streams"), 0)
                                      : json_object_get(data, "stream");
        assert_string_equal(json_string_value(json_object_get(stream, "title")), HOSTILE);
        json_decref(data);
    }
    assert_has(get("/category/%3C/title%3E%FF%C3%A4", 200),
               "<title>&lt;/title&gt;\xc3\xa4 · Weir</title>");
    assert_has(the_reply.text, "/category/%3C/title%3E%FF%C3%A4\">");
}

static void page__has_a_status(void **state)
{
    (void)state;
    demo("A title");
    feed_rules(&f, VIEW_RULES_2);
    feed_live(&f);
    feed_segments(&f, 0, 0, 1);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    static const char *const known[] = {
        "/demo",    "/DEMO/", "/demo.",      "/demo/vod/" BROADCAST, "/embed/demo/" BROADCAST,
        "/-/login", "/login", "/category/x", "/index.html"};
    static const char *const unknown[] = {"/demo2",       "/demo/vod/0000000000000001",
                                          "/embed/demo2", "/dock/demo2",
                                          "/a/b/c",       "/%C3%A4",
                                          "/embed/login"};
    for (unsigned i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        assert_has(get(known[i], 200), "Weir</title>");
    }
    for (unsigned i = 0; i < sizeof(unknown) / sizeof(unknown[0]); i++) {
        assert_has(get(unknown[i], 404), "<title>Not found · Weir</title>");
    }
    assert_has(get("/demo/vod/" BROADCAST, 200), "DeMo streamed this on 2026-01-02");
    assert_int_equal(feed_delete(&f, FEED_BROADCAST, 0), VERDICT_OK);
    get("/demo/vod/" BROADCAST, 404);
    assert_has(get("/file.png", 404), "file.png: ");
}

static void page__shows_the_newest_picture(void **state)
{
    (void)state;
    demo("A title");
    assert_false(has(get("/demo", 200), "og:image"));
    add_picture("demo");
    describe_channel("demo", "A title", "", "", "");
    assert_has(get("/demo", 200),
               "<meta property=\"og:image\" content=\"" SITE "/api/users/demo/picture\">");
    feed_live(&f);
    feed_segments(&f, 0, 0, 1);
    assert_int_equal(feed_thumbnail(&f, BROADCAST "/t.jpg"), VERDICT_OK);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_int_equal(feed_claim(&f, "n1", 0xdef), VERDICT_OK);
    assert_has(get("/demo", 200), "content=\"" SITE "/hls/demo/" BROADCAST "/thumb.jpg\">");
}

/* `date_ms` 0: it has none of its own. */
static void add_video(uint64_t id, int64_t date_ms)
{
    Weir__RecordingEdit edit = WEIR__RECORDING_EDIT__INIT;
    Weir__RecordingDetails details = WEIR__RECORDING_DETAILS__INIT;
    char thumbnail[32];
    (void)snprintf(thumbnail, sizeof(thumbnail), "%016" PRIx64 "/t.jpg", id);
    assert_int_equal(feed_claim(&f, "n1", id), VERDICT_OK);
    assert_int_equal(feed_assign(&f, f.session, "n1"), VERDICT_OK);
    assert_int_equal(feed_start(&f, 0, 0, false), VERDICT_OK);
    feed_segments(&f, 0, 0, 1);
    assert_int_equal(feed_thumbnail(&f, thumbnail), VERDICT_OK);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    details.date_ms = date_ms;
    edit.broadcast_id = id;
    edit.which = DETAIL_DATE;
    edit.details = &details;
    assert_int_equal(feed_message(&f, &edit.base), VERDICT_OK);
}

/* More videos than a request reads at once. The later ones have the earlier dates. */
static void add_archive(void)
{
    demo("A title");
    feed_rules(&f, VIEW_RULES_16);
    add_video(1, 0);
    for (uint64_t id = 2; id <= 120; id++) {
        add_video(id, (FEED_START_MS / 2) - ((int64_t)id * 1000));
    }
}

static void archive__comes_behind_newer_videos_from_the_first_request(void **state)
{
    (void)state;
    add_archive();
    const char *text = get("/demo", 200);
    assert_has(text, "og:image\" content=\"" SITE "/hls/demo/0000000000000001/thumb.jpg");
    assert_has(text, "<ul>\n<li><a href=\"/demo/vod/0000000000000001\">");
    assert_has(text, "/demo/vod/0000000000000014\">");
    assert_int_equal(count_of(text, "<li>"), 20);
    assert_has(get("/demo/vod/0000000000000050", 200),
               "<ul>\n<li><a href=\"/demo/vod/0000000000000001\">");
}

static void oembed__keeps_the_order_of_starts_without_a_source(void **state)
{
    (void)state;
    add_archive();
    assert_has(get("/api/oembed?url=" SITE "/demo", 200), "/hls/demo/0000000000000078/thumb.jpg");
}

static void page_of_a_video__does_not_wait_for_the_index(void **state)
{
    (void)state;
    add_archive();
    assert_has(get("/demo/vod/0000000000000050", 200),
               "<ul>\n<li><a href=\"/demo/vod/0000000000000078\">");
}

static int setup_without_accounts(void **state)
{
    without_accounts = true;
    int rc = edge_setup(state);
    without_accounts = false;
    return rc;
}

/* A node that starts does not know what exists. */
static void page__is_found_until_the_node_knows_better(void **state)
{
    (void)state;
    write_page(PAGE);
    assert_has(get("/demo", 200), "<title>Weir</title>");
    assert_has(get("/embed/demo/" BROADCAST, 200), "<title>Weir</title>");
    get("/demo/feed.atom", 503);
    get("/api/oembed?url=http://127.0.0.1:7301/demo", 503);
    get("/a/b/c", 404);
}

/* A kept page may not hide a change that its reader has made. */
static void page__changes_with_the_account_and_the_stream(void **state)
{
    (void)state;
    demo("Before");
    assert_has(get("/demo", 200), "<title>Before");
    describe_channel("demo", "After", "", "", "");
    assert_has(get("/demo", 200), "<title>After");
    assert_has(get("/demo", 200), "is offline");
    feed_live(&f);
    assert_has(get("/demo", 200), "is live");
    describe_channel("demo", "Newer", "", "", "");
    json_t *data = state_of(get("/demo", 200));
    assert_string_equal(
        json_string_value(json_object_get(json_object_get(data, "stream"), "title")), "Newer");
    json_decref(data);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_has(get("/demo", 200), "is offline");
}

static void expect_scheme(const char *headers, const char *scheme)
{
    char link[96];
    (void)snprintf(link, sizeof(link), "\"canonical\" href=\"%s://127.0.0.1:%u/demo\"", scheme,
                   http_server_port(node.http));
    assert_has(with("/demo", headers, 200), link);
}

static void link__has_the_scheme_that_a_trusted_proxy_names(void **state)
{
    (void)state;
    const struct config_node *self = node.self;
    struct error err;
    assert_int_equal(http_server_trust(node.http, "127.0.0.1", &err), 0);
    demo("A title");
    node.self = self; /* no configured name */
    expect_scheme("X-Forwarded-Proto: https\r\n", "https");
    expect_scheme("", "http");
}

static void link__ignores_the_scheme_that_anyone_else_names(void **state)
{
    (void)state;
    const struct config_node *self = node.self;
    demo("A title");
    node.self = self;
    expect_scheme("X-Forwarded-Proto: https\r\n", "http");
}

/* --- oEmbed --- */

static json_t *embed(const char *query)
{
    char path[256];
    (void)snprintf(path, sizeof(path), "/api/oembed?url=http%%3A%%2F%%2Flive.example%%2F%s", query);
    json_t *answer = json_loads(get(path, 200), 0, NULL);
    assert_non_null(answer);
    return answer;
}

static int number(const json_t *answer, const char *name)
{
    return (int)json_integer_value(json_object_get(answer, name));
}

static void oembed__is_a_player_that_fits(void **state)
{
    (void)state;
    demo(HOSTILE);
    feed_live(&f);
    assert_int_equal(feed_thumbnail(&f, BROADCAST "/t.jpg"), VERDICT_OK);
    json_t *answer = embed("demo?t=3");
    assert_string_equal(json_string_value(json_object_get(answer, "version")), "1.0");
    assert_string_equal(json_string_value(json_object_get(answer, "type")), "video");
    assert_string_equal(json_string_value(json_object_get(answer, "title")), HOSTILE);
    assert_string_equal(json_string_value(json_object_get(answer, "author_url")),
                        "http://live.example/demo");
    const char *html = json_string_value(json_object_get(answer, "html"));
    assert_has(html, "<iframe src=\"http://live.example/embed/demo?autoplay=0\" "
                     "width=\"1280\" height=\"720\" title=\"" SAFE " - DeMo\" "
                     "style=\"max-width:100%;height:auto;aspect-ratio:1280/720\"");
    assert_int_equal(number(answer, "thumbnail_width"), 320);
    json_decref(answer);
    answer = embed("demo%2Fvod%2F" BROADCAST "&maxwidth=300&maxheight=1000&format=json");
    assert_int_equal(number(answer, "width"), 300);
    assert_int_equal(number(answer, "height"), 168);
    assert_null(json_object_get(answer, "thumbnail_url"));
    assert_has(json_string_value(json_object_get(answer, "html")), "/embed/demo/" BROADCAST "?");
    json_decref(answer);
    const char *xml = get("/api/oembed?format=xml&url=" SITE "/demo", 200);
    assert_has(xml, "<title>" SAFE "</title>");
    assert_has(xml, "<html>&lt;iframe src=&quot;http://live.example/embed/demo?autoplay=0&quot;");
}

static void oembed__refuses_other_addresses_and_formats(void **state)
{
    (void)state;
    demo("A title");
    static const struct {
        const char *query;
        int status;
    } cases[] = {
        {"", 400},
        {"url=http://127.0.0.1:7301/demo", 200},
        {"url=http://127.0.0.1:7301/demo&format=yaml", 501},
        {"url=http://127.0.0.1:7301/demo&maxwidth=0", 400},
        {"url=http://127.0.0.1:7301/demo&maxheight=x", 400},
        {"url=http://127.0.0.1:7301/demo2", 404},
        {"url=http://127.0.0.1:7301/demo/vod/0000000000000001", 404},
        {"url=http://127.0.0.1:7301/", 404},
        {"url=http://127.0.0.1:7301", 404},
        {"url=http://127.0.0.1:7301/dock/demo", 404},
        {"url=http://127.0.0.1:7301/embed/demo/chat", 404},
        {"url=http://127.0.0.1:7301/embed/demo/videos", 200},
        {"url=http://other.example/demo", 404},
        {"url=demo", 404},
    };
    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char path[128];
        (void)snprintf(path, sizeof(path), "/api/oembed?%s", cases[i].query);
        get(path, cases[i].status);
    }
}

/* --- Feed --- */

static void feed__has_past_and_running_broadcasts(void **state)
{
    (void)state;
    char id[64];
    demo(HOSTILE);
    feed_live(&f);
    feed_segments(&f, 0, 0, 1);
    const char *text = get("/demo/feed.atom", 200), *at = strstr(text, "<entry>\n<id>urn:uuid:");
    assert_non_null(at);
    (void)snprintf(id, sizeof(id), "%.49s", at + 8);
    assert_has(text, "<title>" SAFE "</title>");
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_int_equal(feed_claim(&f, "n1", 0xdef), VERDICT_OK);
    text = get("/demo/feed.atom", 200);
    assert_int_equal(count_of(text, "<entry>"), 2);
    assert_has(text, id);
    assert_has(text, "href=\"" SITE "/demo/vod/" BROADCAST "\"/>");
    assert_has(text, "<published>2026-01-02T03:04:05Z</published>");
    with("/demo/feed.atom", "If-None-Match: *\r\n", 304);
    get("/demo/feed.atom?order=newest&utm_source=a", 200); /* links carry any parameters */
    get("/demo2/feed.atom", 404);
}

/* --- Search engines --- */

static void recording__is_described_once_it_has_ended(void **state)
{
    static const char begin[] = "<script type=\"application/ld+json\">";
    (void)state;
    demo(HOSTILE);
    feed_live(&f);
    feed_segments(&f, 0, 0, 1);
    assert_int_equal(feed_thumbnail(&f, BROADCAST "/t.jpg"), VERDICT_OK);
    assert_false(has(get("/demo/vod/" BROADCAST, 200), begin));
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_false(has(get("/embed/demo/" BROADCAST, 200), begin));
    const char *page = get("/demo/vod/" BROADCAST, 200);
    assert_has(page, "og:image\" content=\"" SITE "/hls/demo/" BROADCAST "/poster.jpg\">");
    assert_has(page, "summary_large_image");
    assert_has(page, begin);
    const char *from = strstr(page, begin) + strlen(begin);
    json_t *video = json_loadb(from, (size_t)(strstr(from, "</script>") - from), 0, NULL);
    assert_string_equal(json_string_value(json_object_get(video, "contentUrl")),
                        SITE "/hls/demo/vod/" BROADCAST ".m3u8");
    assert_string_equal(json_string_value(json_object_get(video, "uploadDate")),
                        "2026-01-02T03:04:05Z");
    json_decref(video);
}

static void robots__name_the_sitemap(void **state)
{
    (void)state;
    demo("A title");
    assert_has(get("/robots.txt", 200), "\nSitemap: " SITE "/sitemap.xml\n");
}

static void robots__of_the_operator_replace_them(void **state)
{
    static const char rules[] = "User-agent: *\nDisallow: /demo\n";
    (void)state;
    write_web_file("robots.txt", rules);
    assert_string_equal(get("/robots.txt", 200), rules);
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, edge_setup, edge_teardown)
static bool is_incomplete;

__typeof__(private_is_complete) __wrap_private_is_complete;
bool __wrap_private_is_complete(const struct views *views)
{
    (void)views;
    return !is_incomplete;
}

static void incomplete_view__serves_nothing_with_settings(void **state)
{
    static const char *const paths[] = {
        "/embed/demo",  "/demo",           "/",           "/site.webmanifest",
        "/api/streams", "/demo/feed.atom", "master.m3u8", ("vod/" BROADCAST ".m3u8")};
    (void)state;
    add_channel("demo", "Demo");
    is_incomplete = true;
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        assert_has(get(paths[i], 503), "has not caught up");
    }
    get("/api/time", 200);
    is_incomplete = false;
    get("/embed/demo", 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(page__of_a_channel_has_a_preview_and_data),
        TEST(page__shows_hostile_titles_as_text),
        TEST(page__has_a_status),
        TEST(page__shows_the_newest_picture),
        TEST(archive__comes_behind_newer_videos_from_the_first_request),
        TEST(oembed__keeps_the_order_of_starts_without_a_source),
        TEST(page_of_a_video__does_not_wait_for_the_index),
        cmocka_unit_test_setup_teardown(page__is_found_until_the_node_knows_better,
                                        setup_without_accounts, edge_teardown),
        TEST(page__changes_with_the_account_and_the_stream),
        TEST(link__has_the_scheme_that_a_trusted_proxy_names),
        TEST(link__ignores_the_scheme_that_anyone_else_names),
        TEST(oembed__is_a_player_that_fits),
        TEST(oembed__refuses_other_addresses_and_formats),
        TEST(feed__has_past_and_running_broadcasts),
        TEST(recording__is_described_once_it_has_ended),
        TEST(robots__name_the_sitemap),
        TEST(robots__of_the_operator_replace_them),
        TEST(incomplete_view__serves_nothing_with_settings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
