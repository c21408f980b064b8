/* Who pays for the work of the site's search, and how it shares the loop. */
#include "served.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <unistd.h>

#include "base/scheduler.h"
#include "base/text/cues.h"
#include "net/http/budget.h"
#include "nodes/api/request.h"
#include "nodes/api/search/index.h"
#include "nodes/services/transcripts/transcripts.h"
#include "proto/messages.h"
#include "views/recording/details.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define N_VIDEOS    6

static void *transcripts;

/* --- A search that a test holds on its thread --- */

enum { NO_INDEX, SITE_INDEX, TRANSCRIPT_INDEX };
static atomic_int held_index;
static sem_t may_continue;
static bool was_charged;

static void hold(int index)
{
    if (atomic_compare_exchange_strong(&held_index, &index, NO_INDEX)) {
        (void)sem_wait(&may_continue);
    }
}

__typeof__(search_index_query) __real_search_index_query, __wrap_search_index_query;
int __wrap_search_index_query(struct search_index *index, struct search_query *query,
                              json_t **ret_answer, struct error *err)
{
    hold(SITE_INDEX);
    return __real_search_index_query(index, query, ret_answer, err);
}

__typeof__(transcript_index_find) __real_transcript_index_find, __wrap_transcript_index_find;
int __wrap_transcript_index_find(struct transcript_index *index,
                                 const struct transcript_query *query, struct transcript_hits *hits,
                                 struct error *err)
{
    hold(TRANSCRIPT_INDEX);
    return __real_transcript_index_find(index, query, hits, err);
}

__typeof__(http_budget_charge) __wrap_http_budget_charge;
void __wrap_http_budget_charge(struct http_budget *budget, uint64_t address, uint64_t took_ns,
                               uint64_t now_ns)
{
    (void)budget, (void)address, (void)now_ns;
    was_charged |= took_ns >= SCHEDULER_TURN_NS;
}

/* --- Passages that take a whole turn --- */

static unsigned n_in_turn, most_in_turn;

__typeof__(passages_of_video) __real_passages_of_video, __wrap_passages_of_video;
int __wrap_passages_of_video(struct passage_finder *finder, struct views *views,
                             const char *channel, const struct transcript_hit *hit,
                             json_t **ret_passages)
{
    if (++n_in_turn > most_in_turn) {
        most_in_turn = n_in_turn;
    }
    (void)usleep(2 * SCHEDULER_TURN_NS / 1000);
    return __real_passages_of_video(finder, views, channel, hit, ret_passages);
}

/* --- The site --- */

/* There is no log to catch up with. */
__typeof__(api_start_catch_up) __wrap_api_start_catch_up;
void __wrap_api_start_catch_up(struct api_request *req, enum view_topic topic, const char *key)
{
    (void)req, (void)topic, (void)key;
}

static void add_video(uint64_t id)
{
    Weir__RecordingEdit edit = WEIR__RECORDING_EDIT__INIT;
    Weir__RecordingDetails details = WEIR__RECORDING_DETAILS__INIT;
    Weir__Chapter chapter = WEIR__CHAPTER__INIT;
    Weir__CaptionTrack track = WEIR__CAPTION_TRACK__INIT;
    struct bytes cues;
    OK(feed_claim(&f, "n1", id));
    OK(feed_assign(&f, f.session, "n1"));
    OK(feed_start(&f, 0, 0, false));
    feed_segments(&f, 0, 0, 2);
    OK(feed_end(&f, f.session));

    chapter.title = message_text("Budget");
    edit.broadcast_id = track.broadcast_id = id;
    edit.which = DETAIL_CHAPTERS;
    edit.details = &details;
    edit.chapters = (Weir__Chapter *[]){&chapter};
    edit.n_chapters = 1;
    OK(feed_message(&f, &edit.base));

    bytes_init(&cues, 64);
    cue_put(&cues, &(struct cue){1000, 2000, "Welcome"});
    track.language = message_text("en");
    track.cues = (ProtobufCBinaryData){cues.len, cues.data};
    OK(feed_message(&f, &track.base));
    bytes_close(&cues);
}

static bool has_all_videos(const char *list)
{
    return json_array_size(json_object_get(answer.json, list)) == N_VIDEOS;
}

static int setup_site(void **state)
{
    has_calls = true;
    (void)setup(state);
    assert_int_equal(sem_init(&may_continue, 0, 0), 0);
    make_demo();
    feed_rules(&f, VIEW_RULES_16);
    for (uint64_t id = 1; id <= N_VIDEOS; id++) {
        add_video(id);
    }
    assert_int_equal(transcripts_start(&node, &transcripts, NULL), 0);
    RUN_UNTIL(get("/api/search?passages=1&q=budget") == 200 && has_all_videos("broadcasts"));
    RUN_UNTIL(get("/api/search?passages=1&q=welcome") == 200 && has_all_videos("spoken"));
    return 0;
}

static void set_flag(void *flag)
{
    *(bool *)flag = true;
}

static int teardown_site(void **state)
{
    bool done = false;
    transcripts_stop(transcripts, set_flag, &done);
    RUN_UNTIL(done);
    return teardown(state);
}

/* --- Tests --- */

static void leave_during_search(int index)
{
    atomic_store(&held_index, index);
    get_start("/api/search?passages=1&q=absent");
    while (atomic_load(&held_index) != NO_INDEX) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    http_client_free(node.http_client); /* closes its connections */
    assert_int_equal(http_client_new(node.env, &node.http_client, NULL), 0);
    assert_int_equal(get("/absent"), 404); /* the node has noticed that by now */
    (void)usleep(2 * SCHEDULER_TURN_NS / 1000);
    was_charged = false;
    assert_int_equal(sem_post(&may_continue), 0);
    RUN_UNTIL(was_charged);
}

static void abandoned_search__is_charged(void **state)
{
    (void)state;
    leave_during_search(SITE_INDEX);
    leave_during_search(TRANSCRIPT_INDEX);
}

static void read_passages(const char *path, const char *list)
{
    most_in_turn = 0;
    get_start(path);
    while (!answer.done) {
        n_in_turn = 0;
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    assert_true(has_all_videos(list));
    assert_in_range(most_in_turn, 1, N_VIDEOS - 1); /* a slice may follow the request's turn */
}

static void passages__are_read_in_slices(void **state)
{
    (void)state;
    read_passages("/api/search?passages=1&q=budget", "broadcasts");
    read_passages("/api/search?passages=1&q=welcome", "spoken");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup_site, teardown_site)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(abandoned_search__is_charged),
        TEST(passages__are_read_in_slices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
