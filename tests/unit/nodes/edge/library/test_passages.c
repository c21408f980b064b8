/* A channel's search in chapters and captions. Each test begins with a recording of two minutes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <jansson.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../edge_node.h"
#include "base/scheduler.h"
#include "base/text/strbuf.h"
#include "net/http/budget.h"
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

static atomic_uint n_searches;
static atomic_bool holds_search; /* the next one */
static sem_t may_search;

__typeof__(transcript_index_find) __real_transcript_index_find, __wrap_transcript_index_find;
int __wrap_transcript_index_find(struct transcript_index *index,
                                 const struct transcript_query *query, struct transcript_hits *hits,
                                 struct error *err)
{
    n_searches++;
    if (atomic_exchange(&holds_search, false)) {
        (void)sem_wait(&may_search);
    }
    return __real_transcript_index_find(index, query, hits, err);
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

/* --- The work on the loop --- */

static bool are_passages_slow; /* those of a video take a whole turn */
static bool has_read, was_charged;
static unsigned n_read;
static uint64_t charged_ns;

__typeof__(passages_of_video) __real_passages_of_video, __wrap_passages_of_video;
int __wrap_passages_of_video(struct passage_finder *finder, struct views *views,
                             const char *channel, const struct transcript_hit *hit,
                             json_t **ret_passages)
{
    n_read++;
    has_read = true;
    if (are_passages_slow) {
        (void)usleep(2 * SCHEDULER_TURN_NS / 1000);
    }
    return __real_passages_of_video(finder, views, channel, hit, ret_passages);
}

__typeof__(http_budget_charge) __wrap_http_budget_charge;
void __wrap_http_budget_charge(struct http_budget *budget, uint64_t address, uint64_t took_ns,
                               uint64_t now_ns)
{
    (void)budget, (void)address, (void)now_ns;
    was_charged = true;
    charged_ns += took_ns;
}

/* --- Records --- */

static uint64_t video_id; /* that gets the texts */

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
    m.broadcast_id = video_id;
    m.language = message_text(language);
    m.cues = (ProtobufCBinaryData){list.len, list.data};
    OK(feed_message(&f, &m.base));
    bytes_close(&list);
}
#define TRACK(language, ...) put_track(language, (const struct cue[]){__VA_ARGS__, {0}})

/* `at_a_minute` may be NULL. */
static void put_chapters(const char *first, const char *at_a_minute)
{
    Weir__RecordingEdit m = WEIR__RECORDING_EDIT__INIT;
    Weir__RecordingDetails details = WEIR__RECORDING_DETAILS__INIT;
    Weir__Chapter chapters[] = {WEIR__CHAPTER__INIT, WEIR__CHAPTER__INIT};
    chapters[0].title = message_text(first);
    chapters[1].title = message_text(at_a_minute != NULL ? at_a_minute : "");
    chapters[1].at_ms = 60000;
    m.broadcast_id = video_id;
    m.which = DETAIL_CHAPTERS;
    m.details = &details;
    m.chapters = (Weir__Chapter *[]){&chapters[0], &chapters[1]};
    m.n_chapters = at_a_minute != NULL ? 2 : 1;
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

static void set_title(const char *title)
{
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    m.broadcast_id = video_id;
    m.title = message_text(title);
    OK(feed_message(&f, &m.base));
}

/* Returns the epoch of the task. */
static int64_t begin_transcription(void)
{
    Weir__TranscriptionRequest m = WEIR__TRANSCRIPTION_REQUEST__INIT;
    m.broadcasts = &video_id;
    m.n_broadcasts = 1;
    m.language = message_text("en");
    OK(feed_message(&f, &m.base));
    const int64_t epoch = f.next;
    OK(feed_task(&f, TASK_TRANSCRIBE, TASK_CLAIM, 0));
    return epoch;
}

static void recognise(int64_t epoch, int64_t minute, const char *text)
{
    Weir__RecordedSpeech m = WEIR__RECORDED_SPEECH__INIT;
    struct bytes list;
    m.broadcast_id = video_id;
    m.epoch = epoch;
    m.from_ms = minute * 60000;
    m.to_ms = m.from_ms + 30000;
    bytes_init(&list, 256);
    cue_put(&list, &(struct cue){m.from_ms, m.from_ms + 1000, text});
    m.cues = (ProtobufCBinaryData){list.len, list.data};
    OK(feed_message(&f, &m.base));
    bytes_close(&list);
}

static void correct(struct cue old, struct cue cue)
{
    Weir__CaptionEdit m = WEIR__CAPTION_EDIT__INIT;
    m.broadcast_id = video_id;
    m.language = message_text("en");
    m.old_start_ms = old.start_ms;
    m.old_text = message_text(old.text);
    m.start_ms = cue.start_ms;
    m.end_ms = cue.end_ms;
    m.text = message_text(cue.text);
    OK(feed_message(&f, &m.base));
}

/* Further recordings, with the ids from 1 on. */
static void add_videos(unsigned n, const char *text)
{
    for (video_id = 1; video_id <= n; video_id++) {
        go_live(video_id, 2);
        OK(feed_end(&f, f.session));
        TRACK("en", {1000, 2000, text});
    }
}

static int setup(void **state)
{
    (void)edge_setup(state);
    add_channel("demo", "Demo");
    feed_rules(&f, VIEW_RULES_16);
    go_live(FEED_BROADCAST, 60);
    OK(feed_end(&f, f.session));
    is_held_back = are_passages_slow = false;
    video_id = FEED_BROADCAST;
    assert_int_equal(sem_init(&may_search, 0, 0), 0);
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

static void number__is_found_with_separators_and_without(void **state)
{
    (void)state;
    TRACK("en", {1000, 2000, "It costs £4,500."}, {61000, 62000, "Not 1250000."},
          {110000, 111000, "Or 3.50"});
    FINDS("costs+4500", "1 en@1000 It costs £4,500.;");
    FINDS("4,500", "1 en@1000 It costs £4,500.;");
    FINDS("1.250.000", "1 en@61000 Not 1250000.;");
    FINDS("not+4500", "0");
    FINDS("12.50.000", "0");
    FINDS("350", "0");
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

static void live_chapter__is_found_without_a_cue(void **state)
{
    (void)state;
    video_id = 2;
    go_live(video_id, 1);
    set_title("Opening");
    feed_segments(&f, 0, 1, 4);
    FINDS("budget", "0");
    set_title("Budget");
    while (strcmp(settled("budget"), "0") == 0) {}
    FINDS("budget", "1 @10000 Budget;");
}

static void only_chapter__counts_if_a_person_wrote_it(void **state)
{
    (void)state;
    put_chapters("Budget", NULL);
    FINDS("budget", "1 @0 Budget;");
    video_id = 2;
    go_live(video_id, 1);
    set_title("Regretted");
    OK(feed_end(&f, f.session));
    set_title("Renamed");
    FINDS("regretted", "0");
}

static void recognised_piece__costs_only_the_rows_around_it(void **state)
{
    enum { N_PIECES = 60, ROW_BYTES = 13 };
    (void)state;
    const int64_t epoch = begin_transcription();
    for (int64_t i = 0; i < N_PIECES; i++) {
        const int64_t minute = i % 2 == 0 ? i / 2 : N_PIECES - 1 - (i / 2); /* from both ends */
        char word[16], expected[64];
        (void)snprintf(word, sizeof(word), "item%03d", (int)minute);
        (void)snprintf(expected, sizeof(expected), "1 en@%d %s;", (int)minute * 60000, word);
        n_bytes_given = 0;
        recognise(epoch, minute, word);
        FINDS(word, expected);
        assert_in_range(n_bytes_given, ROW_BYTES, 4 * ROW_BYTES);
    }
    FINDS("item", "1 en@0 item000; en@60000 item001; en@120000 item002;");
    FINDS("item059", "1 en@3540000 item059;");

    n_bytes_given = 0;
    correct((struct cue){1800000, 0, "item030"}, (struct cue){.text = ""});
    correct((struct cue){1860000, 0, "item031"}, (struct cue){.text = ""});
    FINDS("item030", "0");
    assert_in_range(n_bytes_given, 0, 8 * ROW_BYTES);
    correct((struct cue){2400000, 0, "item040"}, (struct cue){5000, 6000, "moved"});
    FINDS("item040", "0");
    FINDS("moved", "1 en@5000 moved;");

    stop_index();
    start_index();
    FINDS("item041", "1 en@2460000 item041;");
    assert_int_equal(n_bytes_given, 0);
}

static void abandoned_search__is_dropped_or_charged(void **state)
{
    static struct reply running, waiting;
    (void)state;
    TRACK("en", {1000, 2000, "budget"});
    FINDS("budget", "1 en@1000 budget;");
    n_searches = 0;
    holds_search = true;
    request(&running, "GET", LIST "passages=1&q=budget", "", NULL);
    while (holds_search) {
        settle();
    }
    request(&waiting, "GET", LIST "passages=1&q=budget", "", NULL);
    settle();
    settle();
    http_call_cancel(running.call);
    http_call_cancel(waiting.call);
    settle();
    settle();
    was_charged = false;
    assert_int_equal(sem_post(&may_search), 0);
    run_until(&was_charged);
    assert_string_equal(search("budget"), "1 en@1000 budget;");
    assert_int_equal(n_searches, 2);
}

#define N_VIDEOS 6

/* Returns when the first of several slow videos is read. */
static void begin_slow_search(struct reply *reply)
{
    add_videos(N_VIDEOS, "secret");
    FINDS("secret", "6 en@1000 secret;");
    are_passages_slow = true;
    has_read = false;
    n_read = 0;
    charged_ns = 0;
    request(reply, "GET", LIST "passages=1&q=secret", "", NULL);
    run_until(&has_read);
    assert_in_range(n_read, 1, N_VIDEOS - 1);
}

static void passages__are_read_in_slices_and_charged(void **state)
{
    static struct reply reply;
    (void)state;
    begin_slow_search(&reply);
    run_until(&reply.done);
    assert_int_equal(count_of(reply.text, "\"text\":\"secret\""), N_VIDEOS);
    assert_int_equal(n_read, N_VIDEOS);
    assert_true(charged_ns >= UINT64_C(2) * N_VIDEOS * SCHEDULER_TURN_NS);
}

static void text_that_goes_between_slices__is_not_shown(void **state)
{
    static struct reply reply;
    (void)state;
    begin_slow_search(&reply);
    for (video_id = 1; video_id <= N_VIDEOS; video_id++) {
        TRACK("en", {1000, 2000, "other"});
    }
    run_until(&reply.done);
    assert_has(reply.text, "\"total\":0");
    assert_false(has(reply.text, "secret"));
}

static void reading__ends_with_its_client_or_the_node(void **state)
{
    static struct reply reply;
    (void)state;
    begin_slow_search(&reply);
    http_call_cancel(reply.call);
    settle();
    has_read = false;
    request(&reply, "GET", LIST "passages=1&q=secret", "", NULL);
    run_until(&has_read);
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
        TEST(number__is_found_with_separators_and_without),
        TEST(long_cue__is_entered_and_shortened_at_the_words),
        TEST(lagging_index__reveals_nothing_that_is_gone),
        TEST(removed_language__takes_its_rows_along),
        TEST(live_cue__is_found_during_its_broadcast_and_after_it),
        TEST(live_chapter__is_found_without_a_cue),
        TEST(only_chapter__counts_if_a_person_wrote_it),
        TEST(recognised_piece__costs_only_the_rows_around_it),
        TEST(abandoned_search__is_dropped_or_charged),
        TEST(passages__are_read_in_slices_and_charged),
        TEST(text_that_goes_between_slices__is_not_shown),
        TEST(reading__ends_with_its_client_or_the_node),
        TEST(restart__reads_only_what_has_changed),
        TEST(damaged_file__is_built_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
