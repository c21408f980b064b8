/* The records of live utterances, as the fold places them. Each stream has 20 s, and ingest has
 * corrected its dates at 10 s. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../../../views/lifecycle/lifecycle_feed.h"
#include "base/text/strbuf.h"
#include "nodes/maintenance/listen/record.h"
#include "proto/messages.h"

#define OK(x) assert_int_equal(x, VERDICT_OK)

#define PARTS         40
#define CORRECTION_MS 10000
#define CUE_MS        100

static struct lifecycle_feed feed;
static char listed[256];

static void play(int64_t shift_ms)
{
    feed_open(&feed);
    feed_rules(&feed, CAPTION_SPEECH_RULES);
    feed_live(&feed);
    for (unsigned i = 0; i < PARTS; i++) {
        Weir__PartCommitted m = feed_part_of(&feed, 0, i / 4, i % 4);
        m.last = i % 4 == 3;
        m.wall_ms += m.start_us / 1000 >= CORRECTION_MS ? shift_ms : 0;
        OK(feed_part_record(&feed, &m));
    }
}

static int end(void **state)
{
    (void)state;
    feed_close(&feed);
    return 0;
}

/* The utterance has one cue, at `cue_ms`. -1: it gets no record. Else the verdict. */
static int hear(int64_t silent_from_ms, int64_t start_ms, int64_t cue_ms, int64_t end_ms)
{
    struct bytes cues;
    struct speech_record record;
    bytes_init(&cues, 256);
    cue_put(&cues, &(struct cue){cue_ms - start_ms, cue_ms - start_ms + CUE_MS, "words"});
    const struct heard_utterance u = {silent_from_ms, start_ms, end_ms, &cues};
    const struct lifecycle_channel *channel = lifecycle_live(feed.views, FEED_CHANNEL);
    int verdict = -1;
    if (speech_record_fill(lifecycle_rendition_by_id(channel, 0), &u, &record)) {
        record.message.language = message_text("en");
        verdict = (int)feed_message(&feed, &record.message.base);
    }
    bytes_close(&cues);
    return verdict;
}

static int list_start(void *b, const struct cue *cue)
{
    strbuf_printf(b, "%d ", (int)cue->start_ms);
    return 0;
}

/* The starts of the cues, and the first range that is left to the recording's task. */
static const char *outcome(void)
{
    struct strbuf b = strbuf_over(listed, sizeof(listed));
    struct recording r;
    struct caption_track track;
    struct speech_rest rest;
    OK(recording_open(feed.views, FEED_CHANNEL, FEED_BROADCAST, &r));
    OK(captions_track(&r, "en", &track));
    OK(captions_between(&track, 0, INT64_MAX, list_start, &b));
    OK(speech_rest(&r, "en", &rest));
    recording_close(&r);
    strbuf_printf(&b, "left %d-%d", (int)rest.next.from_ms, (int)rest.next.to_ms);
    return listed;
}

static void earlier_dates__lose_no_cue_of_the_next_utterance(void **state)
{
    (void)state;
    play(-600);
    OK(hear(0, 8000, 10500, 11000));
    OK(hear(11000, 11000, 11000, 14000));
    assert_string_equal(outcome(), "10500 11000 left 14000-20000");
}

static void later_dates__move_no_cue_and_leave_no_hole(void **state)
{
    (void)state;
    play(600);
    OK(hear(0, 8000, 10500, 11000));
    OK(hear(11000, 11000, 11000, 14000));
    assert_string_equal(outcome(), "10500 11000 left 14000-20000");
}

static void later_dates__hide_no_cut_at_the_start_of_an_utterance(void **state)
{
    (void)state;
    play(1500);
    OK(feed_cut(&feed, 6000, 8000));
    assert_int_equal(hear(7000, 7500, 10500, 11000), VERDICT_FENCED);
}

static void repeated_dates__are_left_to_the_recording(void **state)
{
    (void)state;
    play(-1500);
    OK(hear(0, 6000, 6000, 8700));
    assert_int_equal(hear(8700, 8700, 8700, 9700), -1);
    OK(hear(9700, 9700, 9700, 14000));
    assert_string_equal(outcome(), "6000 10000 left 8499-10000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(earlier_dates__lose_no_cue_of_the_next_utterance, end),
        cmocka_unit_test_teardown(later_dates__move_no_cue_and_leave_no_hole, end),
        cmocka_unit_test_teardown(later_dates__hide_no_cut_at_the_start_of_an_utterance, end),
        cmocka_unit_test_teardown(repeated_dates__are_left_to_the_recording, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
