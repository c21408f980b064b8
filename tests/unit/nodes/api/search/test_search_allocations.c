/* A query of the index fails, or has every field, whichever allocation fails. */
#include "failing.h"
#include "indexed.h"

static void expect_error_or_whole_answer(const char *text)
{
    complete();
    ask(text);
    bool had_failure = true;
    for (int n = 0; had_failure; n++) {
        json_t *found = NULL;
        failing_allocation_after(n);
        int rc = search_index_query(search, query_of(text), &found, NULL);
        had_failure = failing_allocation_end();
        assert_true(had_failure || n > 0);
        if (rc == 0 ? !json_equal(found, answer) : rc != WEIR_ENOMEM || !had_failure) {
            fail_msg("without allocation %d: %s, %s", n, error_name(rc), json_dumps(found, 0));
        }
        json_decref(found);
    }
}

static void video__keeps_its_thumbnail_and_date(void **state)
{
    const struct search_broadcast video = {.channel = "tides",
                                           .id = 1,
                                           .started_ms = START_MS,
                                           .date_ms = START_MS - SECOND_MS,
                                           .has_thumbnail = true,
                                           .title = "The old lighthouse"};
    (void)state;
    put_channel(&(struct entry){.name = "tides", .title = "Lantern Tides"});
    assert_int_equal(search_index_broadcast(search, &video, NULL), 0);
    expect_error_or_whole_answer("lighthouse");
    const json_t *found = json_array_get(json_object_get(answer, "broadcasts"), 0);
    assert_true(json_is_string(json_object_get(found, "thumbnail")));
    assert_int_equal(json_integer_value(json_object_get(found, "date_ms")), video.date_ms);
}

static void clip__keeps_its_display_name(void **state)
{
    const struct search_clip clip = {.channel = "tides",
                                     .id = 1,
                                     .created_ms = START_MS,
                                     .title = "Chess",
                                     .json = "{\"title\":\"Chess\"}"};
    (void)state;
    put_channel(&(struct entry){.name = "tides", .title = "Lantern Tides"});
    assert_int_equal(search_index_clip(search, &clip, NULL), 0);
    expect_error_or_whole_answer("chess");
    assert_string_equal(all("clips", "display_name"), "tides ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(video__keeps_its_thumbnail_and_date, setup, teardown),
        cmocka_unit_test_setup_teardown(clip__keeps_its_display_name, setup, teardown),
    };
    failing_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
