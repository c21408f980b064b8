/* From a speech server's response to cues. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/text/cues.h"
#include "base/text/strbuf.h"
#include "nodes/site/transcript/layout.h"
#include "nodes/site/transcript/mask.h"
#include "proto/messages.h"

#define SEGMENT_WITH(start, end, text, more)                                                       \
    "{\"start\":" #start ",\"end\":" #end ",\"text\":\"" text "\"" more "}"
#define SEGMENT(start, end, text) SEGMENT_WITH(start, end, text, "")
#define AND(start, end, text)     "," SEGMENT(start, end, text)
#define RESPONSE(segments)        "{\"segments\":[" segments "]}"
#define TEN(text)                 text text text text text text text text text text

static struct {
    uint32_t duration_ms, linger_ms;
    struct speech_memory *memory;
    Weir__ChatFilter filter;
} given;

static int reset(void **state)
{
    (void)state;
    given.duration_ms = 30000;
    given.linger_ms = 0;
    given.memory = NULL;
    weir__chat_filter__init(&given.filter);
    return 0;
}

static void block(const char *pattern, bool is_regex)
{
    given.filter.pattern = message_text(pattern);
    given.filter.regex = is_regex;
}

/* As "START-END text|START-END text|". */
static const char *cues_of(const char *body)
{
    static char text[4 * SPEECH_TEXT_MAX];
    struct strbuf out = strbuf_over(text, sizeof(text));
    struct speech_transcript transcript;
    struct speech_words words;
    struct filter *filter = NULL;
    struct bytes list;
    assert_int_equal(
        speech_transcript_read(body, strlen(body), given.duration_ms, given.memory, &transcript),
        SPEECH_READ);
    assert_int_equal(speech_words_split(&transcript, &words), 0);
    if (given.filter.pattern[0] != '\0') {
        assert_int_equal(filter_new(&given.filter, &filter, NULL), 0);
        speech_mask(&words, filter, NULL);
        filter_free(filter);
    }
    bytes_init(&list, CUE_MINUTE_BYTES_MAX);
    speech_layout(&words, given.duration_ms + given.linger_ms, &list);
    assert_true(cue_list_valid(list.data, list.len));
    struct cursor all = {.data = list.data, .len = list.len};
    for (struct cue cue; cue_take(&all, &cue);) {
        strbuf_printf(&out, "%d-%d %s|", (int)cue.start_ms, (int)cue.end_ms, cue.text);
    }
    bytes_close(&list);
    speech_words_close(&words);
    return text;
}

static void expect(const char *body, const char *cues)
{
    assert_string_equal(cues_of(body), cues);
}

static unsigned count(const char *text, const char *part)
{
    unsigned n = 0;
    for (; (text = strstr(text, part)) != NULL; text += strlen(part)) {
        n++;
    }
    return n;
}

/* --- Reading --- */

static void responses__of_other_kinds_are_told_apart(void **state)
{
    static const struct {
        const char *body;
        enum speech_reading reading;
    } cases[] = {
        {"", SPEECH_NOT_JSON},
        {"<html>", SPEECH_NOT_JSON},
        {RESPONSE(SEGMENT(0, 1, "\xff")), SPEECH_NOT_JSON},
        {"[]", SPEECH_OTHER_JSON},
        {"{\"status\":\"ok\"}", SPEECH_OTHER_JSON},
        {"{\"error\":\"no model\"}", SPEECH_IS_ERROR},
        {"{\"text\":\"Hello\"}", SPEECH_LACKS_TIMES},
        {RESPONSE("{\"text\":\"Hello\"}"), SPEECH_LACKS_TIMES},
        {RESPONSE("7"), SPEECH_LACKS_TIMES},
        {"{\"text\":\" \",\"segments\":null}", SPEECH_READ},
        {RESPONSE(""), SPEECH_READ},
    };
    struct speech_transcript t;
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *body = cases[i].body;
        assert_int_equal(speech_transcript_read(body, strlen(body), 1000, NULL, &t),
                         cases[i].reading);
        assert_int_equal(t.len, 0);
    }
}

static void text__without_segments_fills_the_piece(void **state)
{
    (void)state;
    given.duration_ms = 2000;
    expect("{\"text\":\" Hello\",\"duration\":\"2.0\",\"segments\":[]}", "0-2000 Hello|");
}

static void times__are_clamped_and_ordered(void **state)
{
    (void)state;
    given.duration_ms = 9000;
    expect(RESPONSE(SEGMENT(-5, 4, "one") AND(3, 2, "two") AND(1, 5, "three") AND(7, 1e300, "four")
                        AND(9, 12, "five")),
           "0-3000 one|3000-5000 two three|7000-9000 four|");
}

static void doubtful_segments__are_dropped(void **state)
{
    (void)state;
    expect(RESPONSE(SEGMENT_WITH(0, 2, "a", ",\"no_speech_prob\":0.9")), "");
    expect(RESPONSE(SEGMENT_WITH(0, 2, "a", ",\"no_speech_prob\":0.7,\"avg_logprob\":-1.5")), "");
    expect(RESPONSE(SEGMENT_WITH(0, 2, "a", ",\"no_speech_prob\":0.7")), "0-2000 a|");
    expect(RESPONSE(SEGMENT_WITH(0, 2, "a", ",\"no_speech_prob\":null")), "0-2000 a|");
}

static void markers__are_dropped(void **state)
{
    (void)state;
    expect(RESPONSE(SEGMENT(0, 2, " [BLANK_AUDIO]") AND(2, 4, " (upbeat music)") AND(4, 6, " ♪ ♪")
                        AND(6, 8, " *applause*") AND(8, 9, "（拍手）") AND(9, 10, " ...")),
           "");
    expect(RESPONSE(SEGMENT(0, 2, "<|en|> Item[Music](a)\\n\\u0000 is \\u202eup [")),
           "0-2000 Item (a) is up [|");
}

static void repeats__are_dropped_but_not_short_replies(void **state)
{
    struct speech_memory memory = {0};
    (void)state;
    given.memory = &memory;
    expect(RESPONSE(SEGMENT(0, 2, "Thanks for watching") AND(2, 4, "Thanks for watching")),
           "0-2000 Thanks for watching|");
    expect(RESPONSE(SEGMENT(0, 2, "Thanks for watching") AND(2, 4, "Aye.")), "2000-4000 Aye.|");
    expect(RESPONSE(SEGMENT(0, 2, "Aye.")), "0-2000 Aye.|");
}

static void text__beyond_the_speed_of_speech_is_dropped(void **state)
{
    (void)state;
    given.duration_ms = 1000;
    expect(RESPONSE(SEGMENT(0, 1, TEN(TEN("again "))) AND(0, 1, "Yes")), "0-1000 Yes|");
}

static void word__that_whisper_cpp_has_split_is_joined(void **state)
{
    (void)state;
    expect(RESPONSE(SEGMENT(0, 2, " the coun") AND(2, 4, "cil meets")),
           "0-2000 the council|2000-4000 meets|");
    expect(RESPONSE(SEGMENT(0, 2, "the") AND(2, 4, "council")), "0-2000 the|2000-4000 council|");
}

/* --- Layout --- */

static void paragraph__becomes_even_cues_of_two_lines(void **state)
{
    (void)state;
    expect(RESPONSE(SEGMENT(1, 11,
                            "The council has read the report on the new bridge, and it will vote "
                            "on the budget in May")),
           "1000-6681 The council has read the\nreport on the new bridge,|"
           "6681-11000 and it will vote on the budget in May|");
}

static void scripts__without_blanks_break_between_graphemes(void **state)
{
    (void)state;
    expect(RESPONSE(SEGMENT(0, 9, "本日の会議を始めます。最初の議題は新しい橋の予算です。")),
           "0-9000 本日の会議を始めます。\n最初の議題は新しい橋の予算です。|");
    /* Each of the 50 graphemes has two marks. */
    const char *thai = cues_of(RESPONSE(SEGMENT(0, 9, TEN("ที่ที่ที่ที่ที่"))));
    assert_int_equal(count(thai, "ที่"), 50);
    assert_int_equal(count(thai, "\n"), 1);
    expect(RESPONSE(SEGMENT(0, 9, "오늘 회의를 시작하겠습니다 첫번째 안건은 새로운 다리입니다")),
           "0-9000 오늘 회의를 시작하겠습니다\n첫번째 안건은 새로운 다리입니다|");
}

static void endless_words__are_split(void **state)
{
    (void)state;
    expect(RESPONSE(SEGMENT(0, 9, TEN("abcde"))),
           "0-9000 abcdeabcdeabcdeabcdeabcdeabcdeabcdeabcdeab\ncdeabcde|");
    const char *piled = cues_of(RESPONSE(SEGMENT(0, 9, "a" TEN(TEN(TEN("\\u0301"))))));
    assert_int_equal(count(piled, "\xcc\x81"), 1000);
}

static void cues__stay_until_they_can_be_read(void **state)
{
    (void)state;
    given.duration_ms = 10000;
    expect(RESPONSE(SEGMENT(0, 0.2, "Yes.") AND(2, 2.5, "Forty characters need two seconds, or so")
                        AND(5, 5.2, "No.") AND(5.3, 5.6, "Why?") AND(9.8, 10, "Bye.")),
           "0-1000 Yes.|2000-4000 Forty characters need two seconds, or so|5000-6000 No. Why?|"
           "9300-10000 Bye.|");
    given.linger_ms = 1000;
    expect(RESPONSE(SEGMENT(9.8, 10, "Bye.")), "9800-10800 Bye.|");
}

/* --- Blocked terms --- */

static void terms__are_masked_as_whole_words(void **state)
{
    (void)state;
    block("darn", false);
    expect(RESPONSE(SEGMENT(0, 3, "Darn, she darns the ＤＡＲＮ sock, darn")),
           "0-3000 *** she darns the *** sock, ***|");
    block("馬鹿", false);
    expect(RESPONSE(SEGMENT(0, 3, "彼は馬鹿だ")), "0-3000 彼は****だ|");
    block("d[ae]rn\\w*", true);
    expect(RESPONSE(SEGMENT(0, 3, "she derns socks")), "0-3000 she *** socks|");
}

static void terms__are_found_across_segments_and_in_long_texts(void **state)
{
    (void)state;
    block("old goat", false);
    expect(RESPONSE(SEGMENT(0, 2, " an old man, an old") AND(2, 4, " go") AND(4, 6, "at left")),
           "0-2000 an old man, an ***|2000-4000 ***|4000-6000 left|");
    block("old goat", true);
    for (int shift = 0; shift < 12; shift++) {
        char body[4000];
        (void)snprintf(body, sizeof(body), RESPONSE(SEGMENT(0, 30, "%.*s old goat %s old goat")),
                       988 + shift, TEN(TEN("words here ")), TEN(TEN("and more words ")));
        assert_int_equal(count(cues_of(body), "***"), 4);
    }
}

static void exceptions__are_not_masked(void **state)
{
    char *exceptions[] = {message_text("darn socks")};
    (void)state;
    block("darn", false);
    given.filter.exceptions = exceptions;
    given.filter.n_exceptions = 1;
    expect(RESPONSE(SEGMENT(0, 3, "we darn socks")), "0-3000 we darn socks|");
}

static void pattern__that_gives_up_masks_only_that_word(void **state)
{
    (void)state;
    block("(a+)+[bc]", true);
    expect(RESPONSE(SEGMENT(0, 3, "it is " TEN("aaa") " or ab")), "0-3000 it is *** or **|");
}

#define TEST(name) cmocka_unit_test_setup(name, reset)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(responses__of_other_kinds_are_told_apart),
        TEST(text__without_segments_fills_the_piece),
        TEST(times__are_clamped_and_ordered),
        TEST(doubtful_segments__are_dropped),
        TEST(markers__are_dropped),
        TEST(repeats__are_dropped_but_not_short_replies),
        TEST(text__beyond_the_speed_of_speech_is_dropped),
        TEST(word__that_whisper_cpp_has_split_is_joined),
        TEST(paragraph__becomes_even_cues_of_two_lines),
        TEST(scripts__without_blanks_break_between_graphemes),
        TEST(endless_words__are_split),
        TEST(cues__stay_until_they_can_be_read),
        TEST(terms__are_masked_as_whole_words),
        TEST(terms__are_found_across_segments_and_in_long_texts),
        TEST(exceptions__are_not_masked),
        TEST(pattern__that_gives_up_masks_only_that_word),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
