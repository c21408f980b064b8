/* A channel's search in chapters and captions. Each test begins with a recording of two minutes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../edge_node.h"
#include "base/text/strbuf.h"
#include "nodes/services/transcripts/transcripts.h"
#include "nodes/services/transcripts/worker.h"
#include "proto/messages.h"
#include "views/captions/captions.h"
#include "views/recording/details.h"
#include "views/store/folder.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define LIST        "/api/channels/demo/broadcasts?"

/* --- The index, which a test can hold back --- */

static void *service;
static bool is_held_back;
static size_t n_bytes_given;

__typeof__(transcript_worker_changes) __real_transcript_worker_changes,
    __wrap_transcript_worker_changes;
unsigned __wrap_transcript_worker_changes(struct transcript_worker *worker)
{
    return is_held_back ? UINT32_MAX : __real_transcript_worker_changes(worker);
}

__typeof__(transcript_worker_change) __real_transcript_worker_change,
    __wrap_transcript_worker_change;
uint64_t __wrap_transcript_worker_change(struct transcript_worker *worker,
                                         struct transcript_change *change)
{
    n_bytes_given += change->range.rows.len;
    return __real_transcript_worker_change(worker, change);
}

static void start_index(void)
{
    n_bytes_given = 0;
    assert_int_equal(transcripts_start(&node, &service, NULL), 0);
}

static void stop_index(void)
{
    bool done = false;
    transcripts_stop(service, set_flag, &done);
    run_until(&done);
}

/* --- Records --- */

static void go_live(uint64_t id, unsigned n_segments)
{
    OK(feed_claim(&f, "n1", id));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, 0, false));
    feed_segments(&f, 0, 0, n_segments);
}

static void put_track(const char *language, const struct cue *cues)
{
    Weir__CaptionTrack m = WEIR__CAPTION_TRACK__INIT;
    struct bytes list;
    bytes_init(&list, CAPTION_PIECE_BYTES);
    for (; cues->text != NULL; cues++) {
        cue_put(&list, cues);
    }
    m.broadcast_id = FEED_BROADCAST;
    m.language = message_text(language);
    m.cues = (ProtobufCBinaryData){list.len, list.data};
    OK(feed_message(&f, &m.base));
    bytes_close(&list);
}
#define TRACK(language, ...) put_track(language, (const struct cue[]){__VA_ARGS__, {0}})

static void put_chapters(const char *first, const char *at_a_minute)
{
    Weir__RecordingEdit m = WEIR__RECORDING_EDIT__INIT;
    Weir__RecordingDetails details = WEIR__RECORDING_DETAILS__INIT;
    Weir__Chapter chapters[] = {WEIR__CHAPTER__INIT, WEIR__CHAPTER__INIT};
    chapters[0].title = message_text(first);
    chapters[1].title = message_text(at_a_minute);
    chapters[1].at_ms = 60000;
    m.broadcast_id = FEED_BROADCAST;
    m.which = DETAIL_CHAPTERS;
    m.details = &details;
    m.chapters = (Weir__Chapter *[]){&chapters[0], &chapters[1]};
    m.n_chapters = 2;
    OK(feed_message(&f, &m.base));
}

static void say(const char *text, int64_t at_ms)
{
    Weir__CaptionCue m = WEIR__CAPTION_CUE__INIT;
    m.language = message_text("en");
    m.text = message_text(text);
    m.start_ms = FEED_START_MS + at_ms;
    m.duration_ms = 1000;
    OK(feed_message(&f, &m.base));
}

static int setup(void **state)
{
    (void)edge_setup(state);
    add_channel("demo", "Demo");
    feed_rules(&f, VIEW_RULES_16);
    go_live(FEED_BROADCAST, 60);
    OK(feed_end(&f, f.session));
    is_held_back = false;
    start_index();
    return 0;
}

static int teardown(void **state)
{
    stop_edge();
    stop_index();
    return edge_teardown(state);
}

/* --- Searches --- */

/* The total, and each passage as " LANGUAGE@MS TEXT;". A "?" in front means `incomplete`. */
static const char *search(const char *words)
{
    static char text[2048];
    char path[256];
    struct strbuf out = strbuf_over(text, sizeof(text));
    (void)snprintf(path, sizeof(path), LIST "passages=1&q=%s", words);
    json_t *answer = json_loads(get(path, 200), 0, NULL);
    const json_t *video = json_array_get(json_object_get(answer, "broadcasts"), 0);
    const json_t *passages = json_object_get(video, "passages");
    strbuf_printf(&out, "%s%d", json_object_get(answer, "incomplete") != NULL ? "?" : "",
                  (int)json_integer_value(json_object_get(answer, "total")));
    for (size_t i = 0; i < json_array_size(passages); i++) {
        const json_t *p = json_array_get(passages, i);
        const char *language = json_string_value(json_object_get(p, "language"));
        strbuf_printf(&out, " %s@%d %s;", language != NULL ? language : "",
                      (int)json_integer_value(json_object_get(p, "position_ms")),
                      json_string_value(json_object_get(p, "text")));
    }
    json_decref(answer);
    return text;
}

/* The first response that is complete. */
static const char *settled(const char *words)
{
    const char *found = search(words);
    while (found[0] == '?') {
        found = search(words);
    }
    return found;
}
#define FINDS(words, expected) assert_string_equal(settled(words), expected)

/* --- Tests --- */

static void passages__lead_to_chapters_and_cues_of_all_languages(void **state)
{
    (void)state;
    put_chapters("Opening", "Cycle lane");
    TRACK("en", {61000, 63000, "The cycle\nlane is next."});
    TRACK("de", {10000, 12000, "Cycle lane heißt Radweg."});
    FINDS("cycle+lane", "1 @60000 Cycle lane; de@10000 Cycle lane heißt Radweg.; en@61000 The "
                        "cycle lane is next.;");
    FINDS("radwege", "0");
    assert_has(get(LIST "q=cycle", 200), "\"total\":0");
    assert_false(has(get(LIST "q=&passages=1", 200), "passages"));
    (void)get(LIST "q=cycle&passages=2", 400);
}

static void phrase__is_found_once_across_cues_and_rows(void **state)
{
    (void)state;
    TRACK("en", {28000, 30000, "We close Station"}, {30000, 32000, "Road in May."},
          {34000, 35000, "Thanks."});
    TRACK("ja", {58000, 60000, "明日の東"}, {60000, 62000, "京は晴れ"});
    FINDS("station+road", "1 en@28000 We close Station Road in May.;");
    FINDS("may", "1 en@30000 Road in May.;");
    FINDS("%E6%9D%B1%E4%BA%AC", "1 ja@58000 明日の東 京は晴れ;");
}

static void long_cue__is_entered_and_shortened_at_the_words(void **state)
{
    char text[CUE_TEXT_MAX + 1] = "";
    struct strbuf out = strbuf_over(text, sizeof(text));
    (void)state;
    for (unsigned i = 0; i < 100; i++) {
        strbuf_printf(&out, "%s%s", i > 0 ? " " : "", i == 50 ? "hedgehog" : "anything");
    }
    TRACK("en", {10000, 70000, text});
    const char *found = settled("hedgehog");
    assert_has(found, "1 en@38033 …anything ");
    assert_has(found, " hedgehog ");
    assert_has(found, " …;");
    assert_true(strlen(found) < 330);
}

static void lagging_index__reveals_nothing_that_is_gone(void **state)
{
    (void)state;
    put_chapters("Opening", "Dismissal");
    TRACK("en", {10000, 12000, "misheard"}, {20000, 22000, "stays"}, {90000, 92000, "secret"});
    FINDS("secret", "1 en@90000 secret;");
    is_held_back = true;
    OK(feed_cut(&f, 60000, 120000));
    assert_string_equal(search("secret"), "?0");
    assert_string_equal(search("dismissal"), "?0");
    TRACK("en", {10000, 12000, "heard"}, {20000, 22000, "stays"});
    assert_string_equal(search("misheard"), "?0");
    assert_string_equal(search("stays"), "?1 en@20000 stays;");
    is_held_back = false;
    FINDS("heard", "1 en@10000 heard;");
    is_held_back = true;
    f.now_ms += 60000;
    OK(feed_delete(&f, FEED_BROADCAST, 0));
    assert_string_equal(search("stays"), "?0");
    is_held_back = false;
    FINDS("stays", "0");
}

static void removed_language__takes_its_rows_along(void **state)
{
    (void)state;
    TRACK("de", {1000, 2000, "Haushalt"});
    TRACK("en", {1000, 2000, "budget"});
    FINDS("haushalt", "1 de@1000 Haushalt;");
    put_track("de", &(struct cue){0});
    FINDS("haushalt", "0");
    FINDS("budget", "1 en@1000 budget;");
}

static void live_cue__is_found_during_its_broadcast_and_after_it(void **state)
{
    (void)state;
    go_live(2, 4);
    FINDS("welcome", "0");
    say("Welcome", 6000);
    while (strcmp(settled("welcome"), "0") == 0) {}
    FINDS("welcome", "1 en@6000 Welcome;");
    assert_has(the_reply.text, "\"ended_ms\":null");
    say("Goodbye", 7000);
    OK(feed_end(&f, f.session));
    FINDS("goodbye", "1 en@7000 Goodbye;");
}

static void restart__reads_only_what_has_changed(void **state)
{
    (void)state;
    TRACK("en", {1000, 2000, "their"});
    FINDS("their", "1 en@1000 their;");
    stop_index();
    start_index();
    FINDS("their", "1 en@1000 their;");
    assert_int_equal(n_bytes_given, 0);
    stop_index();
    assert_string_equal(search("their"), "?0");
    TRACK("en", {1000, 2000, "there"}); /* as long as before */
    start_index();
    FINDS("their", "0");
    FINDS("there", "1 en@1000 there;");
}

/* Whichever page it is, and whenever it is noticed. */
static void damaged_file__is_built_again(void **state)
{
    char path[128];
    (void)state;
    (void)snprintf(path, sizeof(path), "%s/" TRANSCRIPT_FILE_NAME, views_folder(f.views));
    TRACK("en", {1000, 2000, "budget"});
    for (long page = 0; page < 7; page += 3) {
        FINDS("budget", "1 en@1000 budget;");
        stop_index();
        FILE *file = fopen(path, "r+e");
        assert_non_null(file);
        assert_int_equal(fseek(file, (page * SEARCH_PAGE_SIZE) + 200, SEEK_SET), 0);
        assert_true(fputs("damage", file) >= 0);
        assert_int_equal(fclose(file), 0);
        start_index();
    }
    FINDS("budget", "1 en@1000 budget;");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(passages__lead_to_chapters_and_cues_of_all_languages),
        TEST(phrase__is_found_once_across_cues_and_rows),
        TEST(long_cue__is_entered_and_shortened_at_the_words),
        TEST(lagging_index__reveals_nothing_that_is_gone),
        TEST(removed_language__takes_its_rows_along),
        TEST(live_cue__is_found_during_its_broadcast_and_after_it),
        TEST(restart__reads_only_what_has_changed),
        TEST(damaged_file__is_built_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
