/* A channel's ordered list. The recordings have the fold rules of an earlier release. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../edge_node.h"
#include "base/text/strbuf.h"
#include "nodes/edge/library/ranking.h"
#include "nodes/edge/playback/view_filter.h"
#include "proto/messages.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define LIST        "/api/channels/demo/broadcasts?"
#define VIDEOS      250 /* more than a request reads at once */

static char next[RANKING_CURSOR_SIZE];

static void describe(uint64_t id, const char *title, uint64_t views)
{
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    m.broadcast_id = id;
    m.title = message_text(title);
    m.views = views;
    OK(feed_message(&f, &m.base));
}

static void begin(unsigned id)
{
    char title[32];
    (void)snprintf(title, sizeof(title), "Part %u", id);
    OK(feed_claim(&f, "n1", id));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, 0, false));
    OK(feed_part(&f, 0, 0, 0, true));
    describe(id, title, 0);
}

static int setup(void **state)
{
    (void)edge_setup(state);
    add_channel("demo", "Demo");
    feed_rules(&f, VIEW_RULES_14);
    for (unsigned id = 1; id <= VIDEOS; id++) {
        begin(id);
        OK(feed_end(&f, f.session));
    }
    return 0;
}

/* The total, and three ids. Sets `next`. */
static const char *page(const char *query, const char *after)
{
    static char text[64];
    char path[1024];
    struct strbuf out = strbuf_over(text, sizeof(text));
    (void)snprintf(path, sizeof(path), LIST "limit=3&%s%s%s", query,
                   after[0] != '\0' ? "&after=" : "", after);
    json_t *answer = json_loads(get(path, 200), 0, NULL);
    const json_t *videos = json_object_get(answer, "broadcasts");
    const char *cursor = json_string_value(json_object_get(answer, "next"));
    strbuf_printf(&out, "%d:", (int)json_integer_value(json_object_get(answer, "total")));
    for (size_t i = 0; i < json_array_size(videos); i++) {
        const json_t *id = json_object_get(json_array_get(videos, i), "broadcast");
        strbuf_printf(&out, " %d", (int)node_id_parse(json_string_value(id)));
    }
    (void)snprintf(next, sizeof(next), "%s", cursor != NULL ? cursor : "");
    json_decref(answer);
    return text;
}

static void pages__reach_every_video_in_each_order(void **state)
{
    static const struct {
        const char *query, *first, *last;
    } orders[] = {
        {"order=newest", "250: 250 249 248", "250: 1"},
        {"order=oldest", "250: 1 2 3", "250: 250"},
        {"order=views", "250: 9 250 249", "250: 1"},
        {"order=title", "250: 9 1 2", "250: 250"},
    };
    (void)state;
    describe(9, "Émile", 5);
    for (size_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++) {
        assert_string_equal(page(orders[i].query, ""), orders[i].first);
        for (unsigned n = 1; n < VIDEOS / 3; n++) {
            (void)page(orders[i].query, next);
        }
        assert_string_equal(page(orders[i].query, next), orders[i].last);
        assert_string_equal(next, "");
    }
}

static void list__follows_the_records(void **state)
{
    (void)state;
    assert_string_equal(page("order=title", ""), "250: 1 2 3");
    f.now_ms += 60000;
    OK(feed_delete(&f, 3, 0));
    describe(5, "Zebra", 0);
    assert_string_equal(page("order=title", next), "249: 4 6 7");
    assert_string_equal(page("q=zeb", ""), "1: 5");
    begin(VIDEOS + 1);
    assert_string_equal(page("q=part+251", ""), "0:");
    OK(feed_end(&f, f.session));
    assert_string_equal(page("q=part+251", ""), "1: 251");
    assert_has(the_reply.text, "last_live_ms");
    assert_string_equal(page("kind=upload", ""), "0:");
    (void)get(LIST "order=best", 400);
    (void)get(LIST "order=title&after=1_2_x", 400);
    (void)get(LIST "order=title&limit=0", 400);
    (void)get(LIST "collection=x", 404);
}

static bool finds(const char *query, const char *title)
{
    char *folded_query = words_fold(query, WORDS_QUERY_MAX);
    char *folded_title = words_fold(title, WORDS_QUERY_MAX);
    const struct words_terms terms = words_split(folded_query);
    const bool is_found = words_match(&terms, folded_title, "");
    free(folded_query);
    free(folded_title);
    return is_found;
}

static void search__ignores_case_accents_and_punctuation(void **state)
{
    (void)state;
    assert_true(finds("STRASSE cafe", "Café an der Hauptstraße"));
    assert_true(finds("\"l'ete\"", "L’été"));
    assert_true(finds("東京　１", "第1回東京大会"));
    assert_true(finds("احمد", "أَحْمَد"));
    assert_true(finds("7", "part_007"));
    assert_false(finds("7", "17 107 70"));
    assert_false(finds("かき", "かぎ"));
    assert_false(finds("cafe bar", "Café"));
}

static void views__count_once_and_at_a_limited_rate(void **state)
{
    static struct view_filter filter;
    unsigned n_counted = 0;
    (void)state;
    assert_true(view_filter_take(&filter, 1, 1, 0));
    assert_false(view_filter_take(&filter, 1, 1, VIEW_REPEAT_S - 1));
    assert_true(view_filter_take(&filter, 1, 1, VIEW_REPEAT_S));
    for (uint64_t id = 1; id < 1000; id++) {
        n_counted += view_filter_take(&filter, 2, id, VIEW_REPEAT_S);
    }
    assert_int_equal(n_counted, VIEW_BURST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pages__reach_every_video_in_each_order, setup,
                                        edge_teardown),
        cmocka_unit_test_setup_teardown(list__follows_the_records, setup, edge_teardown),
        cmocka_unit_test(search__ignores_case_accents_and_punctuation),
        cmocka_unit_test(views__count_once_and_at_a_limited_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
