/* Text of users in pages, and addresses of pages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/edge/edge.h"
#include "nodes/edge/site/address.h"
#include "nodes/site/markup.h"
#include "views/text.h"

static char text[1 << 16];

/* What was put, as a string. */
static const char *taken(struct bytes *b)
{
    assert_int_equal(bytes_error(b), 0);
    assert_true(b->len < sizeof(text));
    if (b->len > 0) {
        memcpy(text, b->data, b->len);
    }
    text[b->len] = '\0';
    bytes_close(b);
    return text;
}

static const char *escaped(const char *from)
{
    struct bytes b;
    bytes_init(&b, sizeof(text));
    markup_put(&b, from);
    return taken(&b);
}

static void text__hostile_titles_stay_text(void **state)
{
    (void)state;
    static const struct {
        const char *from, *to;
    } cases[] = {
        {"", ""},
        {"\"><script>alert('x')</script>",
         "&quot;&gt;&lt;script&gt;alert(&#39;x&#39;)&lt;/script&gt;"},
        {"a]]>b", "a]]&gt;b"},
        {"AT&amp;T", "AT&amp;amp;T"},
        {"one\ntwo\tthree", "one two three"},
        {"a\x01\x08\x1b[31m\x7f-z", "a[31m-z"},
        {"c1\xc2\x85\xc2\x9f.", "c1."},
        {"\xf0\x9f\x8e\xae \xd7\xa9\xd7\x9c\xd7\x95\xd7\x9d",
         "\xf0\x9f\x8e\xae \xd7\xa9\xd7\x9c\xd7\x95\xd7\x9d"},
        {"non\xef\xbf\xbe\xef\xbf\xbf"
         "characters\xef\xbf\xbd",
         "noncharacters\xef\xbf\xbd"},
        {"bad \xff\xc3(\xe2\x82 \xed\xa0\x80 \xc0\xbc.", "bad (  ."},
        {"cut \xf0\x9f\x8e", "cut "},
    };
    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_string_equal(escaped(cases[i].from), cases[i].to);
    }
    struct bytes b;
    bytes_init(&b, 64);
    markup_put_short(&b, "\xc3\xa4<b>", 2);
    assert_string_equal(taken(&b), "\xc3\xa4&lt;\xe2\x80\xa6");
    bytes_init(&b, 64);
    markup_put_short(&b, "\xc3\xa4<", 2);
    assert_string_equal(taken(&b), "\xc3\xa4&lt;");
}

/* --- Any text --- */

static uint32_t seed;
static uint32_t any(uint32_t n)
{
    seed = seed * 1664525 + 1013904223;
    return (seed >> 8) % n;
}

/* Pieces with a meaning in HTML, XML, JSON and UTF-8, and single bytes. */
static void any_text(char *out, size_t size, bool valid)
{
    static const char *const pieces[] = {"<",
                                         ">",
                                         "&",
                                         "\"",
                                         "'",
                                         "]]>",
                                         "</script>",
                                         "<!--",
                                         "&lt;",
                                         "&#60;",
                                         "\\",
                                         "\\u003c",
                                         "\xe2\x80\xa8",
                                         "\xe2\x80\xa9",
                                         "\xe2\x80\xae",
                                         "\xf0\x9f\x8e\xae",
                                         "\xef\xbf\xbd",
                                         "a",
                                         " ",
                                         "\xe2\x80",
                                         "\xc0\xbc",
                                         "\xed\xa0\x80",
                                         "\xf4\x90\x80\x80",
                                         "\xc2\x80",
                                         "\xef\xbf\xbe",
                                         "\x01"};
    const unsigned n_valid = 19, n = sizeof(pieces) / sizeof(pieces[0]);
    size_t len = 0;
    for (unsigned i = any(24); i > 0; i--) {
        char byte[2] = {(char)(1 + any(255)), '\0'};
        bool piece = valid || any(3) > 0;
        const char *next = piece ? pieces[any(valid ? n_valid : n)] : byte;
        len += (size_t)snprintf(out + len, size - len, "%s", next);
    }
    out[len] = '\0';
}

/* Reads escaped text as a parser does. Fails on markup. */
static void unescape(const char *from, char *out)
{
    static const struct {
        const char *name, *value;
    } all[] = {{"&amp;", "&"}, {"&lt;", "<"}, {"&gt;", ">"}, {"&quot;", "\""}, {"&#39;", "'"}};
    while (*from != '\0') {
        unsigned i = 0;
        assert_null(strchr("<>\"'", *from));
        if (*from != '&') {
            *out++ = *from++;
            continue;
        }
        while (i < 5 && strncmp(from, all[i].name, strlen(all[i].name)) != 0) {
            i++;
        }
        assert_true(i < 5);
        *out++ = all[i].value[0];
        from += strlen(all[i].name);
    }
    *out = '\0';
}

static void text__any_bytes_become_valid_text_without_markup(void **state)
{
    (void)state;
    char from[512], back[4096];
    seed = 1;
    for (unsigned i = 0; i < 20000; i++) {
        bool valid = i % 2 == 0;
        any_text(from, sizeof(from), valid);
        const char *to = escaped(from);
        assert_true(text_valid(to, strlen(to), NULL));
        unescape(to, back);
        if (valid) {
            assert_string_equal(back, from);
        }
    }
}

static void json__in_a_page_is_equal_and_without_tags(void **state)
{
    (void)state;
    char from[512];
    seed = 7;
    for (unsigned i = 0; i < 5000; i++) {
        any_text(from, sizeof(from), true);
        json_t *value = json_pack("[s]", from);
        char *json = json_dumps(value, JSON_COMPACT);
        struct bytes b;
        bytes_init(&b, sizeof(text));
        markup_put_json(&b, json, strlen(json));
        const char *to = taken(&b);
        assert_null(strpbrk(to, "<"));
        assert_null(strstr(to, "\xe2\x80\xa8"));
        assert_null(strstr(to, "\xe2\x80\xa9"));
        json_t *back = json_loads(to, 0, NULL);
        assert_true(json_equal(back, value));
        json_decref(back);
        json_decref(value);
        free(json);
    }
}

/* --- Addresses --- */

static void address__every_form_is_understood(void **state)
{
    (void)state;
    static const struct {
        const char *path, *shown;
        enum edge_place place;
        bool embed, dock, has_broadcast;
    } cases[] = {
        {"/", NULL, EDGE_HOME, 0, 0, 0},
        {"/alice", "/alice", EDGE_CHANNEL, 0, 0, 0},
        {"/Alice/", "/alice", EDGE_CHANNEL, 0, 0, 0},
        {"/alice!).", "/alice", EDGE_CHANNEL, 0, 0, 0},
        {"/login", "/login", EDGE_CHANNEL, 0, 0, 0},
        {"/alice/vod/0123456789abcdef", "/alice/vod/0123456789abcdef", EDGE_CHANNEL, 0, 0, 1},
        {"/Alice/Videos/", "/alice/videos", EDGE_CHANNEL, 0, 0, 0},
        {"/alice/collections", "/alice/collections", EDGE_CHANNEL, 0, 0, 0},
        {"/al/collection/0123456789abcdef", "/al/collection/0123456789abcdef", EDGE_CHANNEL, 0, 0,
         0},
        {"/alice/collection", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/alice/videos/0123456789abcdef", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/embed/videos", "/videos", EDGE_CHANNEL, 1, 0, 0},
        {"/embed/alice", "/alice", EDGE_CHANNEL, 1, 0, 0},
        {"/embed/alice/0123456789abcdef", "/alice/vod/0123456789abcdef", EDGE_CHANNEL, 1, 0, 1},
        {"/dock/alice", "/alice", EDGE_CHANNEL, 0, 1, 0},
        {"/category/Half-Life 2: \xd7\xa9?", NULL, EDGE_CATEGORY, 0, 0, 0},
        {"/-/login", NULL, EDGE_SITE, 0, 0, 0},
        {"/a", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/category/", "/category", EDGE_CHANNEL, 0, 0, 0},
        {"/alice/vod", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/alice/vod/0123456789abcde", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/alice/clip/0123456789abcdef", "/alice/clip/0123456789abcdef", EDGE_CHANNEL, 0, 0, 0},
        {"/embed/alice/clip-0123456789abcdef", "/alice/clip/0123456789abcdef", EDGE_CHANNEL, 1, 0,
         0},
        {"/alice/other/0123456789abcdef", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/alice/vod/0123456789abcdef/x", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/dock/alice/0123456789abcdef", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/embed/alice/vod/0123456789abcdef", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/embed/alice/vod-0123456789abcdef", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/embed/alice/event-", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/embed/alice/about", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/embed/alice/collection-0123456789abcdef0", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/abcdefghijklmnopqrstuvwxyz", NULL, EDGE_NOWHERE, 0, 0, 0},
        {"/al-ice", NULL, EDGE_NOWHERE, 0, 0, 0},
    };
    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct edge_address a;
        char path[EDGE_ADDRESS_PATH_MAX];
        edge_address_parse(cases[i].path, &a);
        if (a.place != cases[i].place) {
            fail_msg("%s: %d", cases[i].path, (int)a.place);
        }
        if (cases[i].shown != NULL) {
            edge_address_path(&a, false, path);
            assert_string_equal(path, cases[i].shown);
            assert_int_equal(a.embed, cases[i].embed);
            assert_int_equal(a.dock, cases[i].dock);
            assert_int_equal(a.has_broadcast, cases[i].has_broadcast);
        }
    }
}

static void address__names_its_frame(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"/al", "/embed/al"},
        {"/al/videos", "/embed/al"},
        {"/embed/al/videos", "/embed/al/videos"},
        {"/embed/al/chat", "/embed/al/chat"},
        {"/al/vod/0123456789abcdef", "/embed/al/0123456789abcdef"},
        {"/al/clip/0123456789abcdef", "/embed/al/clip-0123456789abcdef"},
        {"/al/event/0123456789abcdef", "/embed/al/event-0123456789abcdef"},
        {"/abcdefghijklmnopqrstuvwxy/collection/0123456789abcdef",
         "/embed/abcdefghijklmnopqrstuvwxy/collection-0123456789abcdef"},
    };
    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        for (unsigned from = 0; from < 2; from++) {
            struct edge_address a;
            char path[EDGE_ADDRESS_PATH_MAX];
            edge_address_parse(cases[i][from], &a);
            assert_int_equal(a.place, EDGE_CHANNEL);
            edge_address_path(&a, true, path);
            assert_string_equal(path, cases[i][1]);
        }
    }
}

static void file__only_categories_may_have_any_text(void **state)
{
    (void)state;
    char name[64];
    assert_true(edge_static_file("/category/S.T.A.L.K.E.R. \xc3\xa4 ../x", name, sizeof(name)));
    assert_string_equal(name, "index.html");
    assert_true(edge_static_file("/sw.js", name, sizeof(name)));
    assert_string_equal(name, "sw.js");
    assert_false(edge_static_file("/\xc3\xa4.js", name, sizeof(name)));
    assert_false(edge_static_file("/a b", name, sizeof(name)));
    assert_false(edge_static_file("/assets/.x", name, sizeof(name)));
}

static void url__of_the_site_under_any_of_its_names(void **state)
{
    (void)state;
    static struct config config = {
        .n_nodes = 2,
        .nodes = {
            {.name = "n1", .http = {"10.0.0.1", 8080}, .public_url = "https://n1.example.org"},
            {.name = "n2", .http = {"10.0.0.2", 8080}, .https = {"10.0.0.2", 443}}}};
    const struct node node = {.config = &config, .self = &config.nodes[0]};
    static const struct {
        const char *url, *path;
    } cases[] = {
        {"https://n1.example.org/alice", "/alice"},
        {"http://N1.Example.org/alice", "/alice"},
        {"HTTPS://live.example/alice?t=1", "/alice?t=1"},
        {"http://10.0.0.2:8080/alice", "/alice"},
        {"https://10.0.0.2:443/", "/"},
        {"https://live.example", ""},
        {"https://other.example/alice", NULL},
        {"https://n1.example.org.evil/alice", NULL},
        {"https://n1.example.org@evil/alice", NULL},
        {"https://n1.example.or/alice", NULL},
        {"ftp://live.example/alice", NULL},
        {"/alice", NULL},
        {"", NULL},
    };
    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *path = edge_site_path(&node, "https://live.example", cases[i].url);
        if (cases[i].path == NULL) {
            assert_null(path);
        } else {
            assert_non_null(path);
            assert_string_equal(path, cases[i].path);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text__hostile_titles_stay_text),
        cmocka_unit_test(text__any_bytes_become_valid_text_without_markup),
        cmocka_unit_test(json__in_a_page_is_equal_and_without_tags),
        cmocka_unit_test(address__every_form_is_understood),
        cmocka_unit_test(address__names_its_frame),
        cmocka_unit_test(file__only_categories_may_have_any_text),
        cmocka_unit_test(url__of_the_site_under_any_of_its_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
