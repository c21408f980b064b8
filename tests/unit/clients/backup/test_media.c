/* Media in backups. */
#include <string.h>

#include "clients/backup/files.h"
#include "model.h"

static void files__are_copied_once(void **state)
{
    (void)state;
    model.media = true;
    model_record(1, 0x3, 0);
    model_pass(0);
    model_record(1, 0xf, 0);
    model_pass(10000);
    model_stop();
    model_record(1, 0x1f, 5);
    model_record(2, 0x1, 0);
    model_pass(10000);
    model_pass(DAY_MS);
    assert_int_equal(model.fetches, 2 * 6);
    assert_int_equal(model_media(1), 0x1f);
    assert_int_equal(model_media(2), 0x1);
    assert_non_null(strstr(model.report, "\"media_age_ms\":0"));
}

static void pass_days(unsigned days)
{
    for (unsigned i = 0; i < 2 * days; i++) {
        model_pass(DAY_MS / 2);
    }
}

static void removed_files__stay_for_a_while_and_leave_within_the_retention(void **state)
{
    (void)state;
    model.media = true;
    model_record(1, 0xf, 5);
    model_pass(0);
    model_record(1, 0xc, 6); /* a cut */
    model_pass(HOUR_MS);
    pass_days(5);
    model_record(1, 0, 7); /* the deletion */
    model_pass(0);
    pass_days(8);
    assert_int_equal(model_media(1), 0xf);
    model_stop();
    model.media = false;
    pass_days(1);
    assert_int_equal(model_media(1), 0xc);
    assert_int_equal(model_files("/media")->n, 2);
    pass_days(5);
    assert_int_equal(model_media(1), 0);
    assert_int_equal(model_files("/media")->n, 0);
    model_check_all();
}

static void recording_that_comes_back__stays(void **state)
{
    (void)state;
    model.media = true;
    model_record(1, 0x7, 5);
    model_pass(0);
    model_record(1, 0, 6);
    pass_days(2);
    model_record(1, 0x7, 5);
    pass_days(20);
    assert_int_equal(model_media(1), 0x7);
    assert_int_equal(model.fetches, 2 * 3);
}

static void file_that_no_node_has__is_named_and_tried_again(void **state)
{
    (void)state;
    model.media = true;
    model_record(1, 0x7, 5);
    model.recordings[0].unreadable = 0x2;
    assert_int_equal(model_try_pass(), WEIR_EIO);
    assert_non_null(strstr(model.err.text, "0000000000000001/1.m4s of mara"));
    assert_int_equal(model_media(1), 0x5);
    model.recordings[0].unreadable = 0;
    model_pass(10000);
    assert_int_equal(model_media(1), 0x7);
}

static void much_media__does_not_delay_the_records(void **state)
{
    (void)state;
    model.media = true;
    model_pass(0);
    model.fetch_ms = 1000;
    model_record(1, UINT64_MAX, 5);
    for (unsigned i = 0; i < 7; i++) {
        struct backup *b = model_open();
        assert_int_equal(backup_info(b)->media_ms, MODEL_START_MS);
        backup_close(b);
        int64_t until_ms = model.now_ms + 10000;
        assert_int_equal(writer_pass(model.writer, &model.err), 0);
        assert_int_equal(writer_media(model.writer, until_ms, &model.err), 0);
        assert_true(model.now_ms <= until_ms);
    }
    assert_int_equal(model_media(1), UINT64_MAX);
    assert_int_equal(model.fetches, 2 * MODEL_FILES);
}

static uint32_t stored_additions(void)
{
    struct manifest m = {0};
    assert_int_equal(files_load_manifest(model.target, &m, NULL), 0);
    uint32_t size = manifest_recording(&m, 1)->additions.size;
    manifest_close(&m);
    return size;
}

static void live_recording__stores_only_additions_until_it_ends(void **state)
{
    unsigned n_whole = 0;
    (void)state;
    model.media = true;
    for (unsigned n = 40; n < 56; n++) {
        if (n == 53) {
            model_stop();
        }
        model_record(1, (1ULL << n) - 1, 0);
        model_pass(10000);
        n_whole += stored_additions() == 0;
        assert_int_equal(model_media(1), (1ULL << n) - 1);
    }
    assert_int_equal(n_whole, 2);
    assert_in_range(stored_additions(), 1, 400);
    model_record(1, model.recordings[0].files, 5);
    model_pass(10000);
    assert_int_equal(stored_additions(), 0);
    assert_int_equal(model.fetches, 2 * 55);
    model_check_all();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(live_recording__stores_only_additions_until_it_ends,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(files__are_copied_once, model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(
            removed_files__stay_for_a_while_and_leave_within_the_retention, model_setup,
            model_teardown),
        cmocka_unit_test_setup_teardown(recording_that_comes_back__stays, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(file_that_no_node_has__is_named_and_tried_again,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(much_media__does_not_delay_the_records, model_setup,
                                        model_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
