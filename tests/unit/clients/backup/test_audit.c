/* A running backup whose target loses files. */
#include <string.h>

#include "clients/backup/files.h"
#include "clients/backup/writer_priv.h"
#include "model.h"

#define MEDIA_FILE "/backup/media/0000000000000001/1.m4s"

static void fill(void)
{
    model.media = true;
    model_record(1, 0x7, 5);
    model_record(2, (1ULL << 40) - 1, 0);
    model_append(LEDGER, "mara", 20);
    model_append(PRIVATE, "email/mara", 30);
    model_pass(0);
    model_record(2, (1ULL << 41) - 1, 0);
    model_pass(1000);
}

/* As without --once. */
static void run_passes(unsigned n, int64_t interval_ms)
{
    for (unsigned i = 0; i < n; i++) {
        model.now_ms += interval_ms;
        if (writer_pass(model.writer, &model.err) != 0 ||
            writer_media(model.writer, model.now_ms + 1000, &model.err) != 0) {
            fail_msg("%s", model.err.text);
        }
    }
}

static void remove_file(const char *path)
{
    fault_env_remove(model.env, path);
}

static void truncate_file(const char *path)
{
    fault_env_resize(model.env, path, 10);
}

static void change_file(const char *path)
{
    size_t size = 0;
    fault_env_data(model.env, path, &size)[20] ^= 1;
}

static void harm_all(const char *folder, void (*harm)(const char *path))
{
    const struct model_files *files = model_files(folder);
    assert_true(files->n > 0);
    for (unsigned i = 0; i < files->n; i++) {
        harm(files->paths[i]);
    }
}

static void expect_whole(void)
{
    model_check_all();
    assert_int_equal(model_media(1), model.recordings[0].files);
    assert_int_equal(model_media(2), model.recordings[1].files);
    assert_int_equal(writer_progress(model.writer)->missing_media_files, 0);
}

static void lost_media__is_copied_again_within_a_round(void **state)
{
    (void)state;
    fill();
    unsigned fetches = model.fetches;
    remove_file(MEDIA_FILE);
    truncate_file("/backup/media/0000000000000002/40.m4s");
    run_passes(60, 100);
    assert_non_null(strstr(model.warning, "1 files are damaged or missing"));
    assert_int_equal(model.fetches, fetches + 2 * 2);
    expect_whole();
}

static void lost_records_and_lists__are_written_again(void **state)
{
    void (*const harms[])(const char *path) = {remove_file, truncate_file, change_file};
    (void)state;
    fill();
    for (size_t i = 0; i < sizeof(harms) / sizeof(harms[0]); i++) {
        harm_all("/data", harms[i]);
        run_passes(1, HOUR_MS);
        expect_whole();
    }
}

static void single_pass__checks_all_media(void **state)
{
    (void)state;
    fill();
    model_stop();
    harm_all("/media", remove_file);
    model_pass(1000);
    expect_whole();
}

static void single_pass__finds_changed_bytes(void **state)
{
    (void)state;
    fill();
    const struct file_name index = files_data_name(model.writer->m.index.file);
    model_stop();
    const struct model_files *files = model_files("/data");
    for (unsigned i = 0; i < files->n; i++) {
        if (strstr(files->paths[i], index.text) == NULL) { /* a start needs the index */
            change_file(files->paths[i]);
        }
    }
    model_pass(1000);
    expect_whole();
}

static void file_that_nobody_has__is_counted_also_after_a_restart(void **state)
{
    (void)state;
    fill();
    remove_file(MEDIA_FILE);
    model.recordings[0].unreadable = 0x2;
    run_passes(1, HOUR_MS);
    assert_int_equal(writer_progress(model.writer)->missing_media_files, 1);
    model_stop();
    assert_int_equal(model_try_pass(), WEIR_EIO);
    assert_int_equal(writer_progress(model.writer)->missing_media_files, 1);
    model.recordings[0].unreadable = 0;
    run_passes(1, HOUR_MS);
    expect_whole();
}

static void unmounted_share__gets_no_file_and_is_awaited(void **state)
{
    (void)state;
    fill();
    struct fault_image *share = fault_env_save(model.env);
    harm_all("", remove_file);
    model_append(LEDGER, "mara", 20);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(model_try_pass(), WEIR_EIO);
    }
    assert_non_null(strstr(model.err.text, "mount its disk again"));
    assert_int_equal(model_files("")->n, 0);
    fault_env_restore(model.env, share);
    fault_image_free(share);
    model_pass(1000);
    expect_whole();
}

static struct {
    const struct target_ops *real;
    struct target_ops ops;
    struct model_files files;
    unsigned errors_left;
} bad_disk;

static void start_on_bad_disk(struct target *t, struct target_job *job)
{
    bad_disk.real->start(t, job);
    for (unsigned i = 0; job->verb == TARGET_GET && i < bad_disk.files.n; i++) {
        if (bad_disk.errors_left > 0 &&
            strcmp(bad_disk.files.paths[i], target_path(t, job->name)) == 0) {
            bad_disk.errors_left--;
            job->status = error_set(&job->error, WEIR_EIO, "I/O error");
        }
    }
}

/* So many reads fail, of the files that the folder has now. */
static void fail_reads(const char *folder, unsigned n)
{
    if (model.target->ops != &bad_disk.ops) {
        bad_disk.real = model.target->ops;
        bad_disk.ops = *bad_disk.real;
        bad_disk.ops.start = start_on_bad_disk;
        model.target->ops = &bad_disk.ops;
    }
    bad_disk.files = *model_files(folder);
    bad_disk.errors_left = n;
}

static void unreadable_files__are_written_again(void **state)
{
    (void)state;
    fill();
    fail_reads("/data", UINT32_MAX);
    harm_all("/data", change_file); /* for the reader, which has a target of its own */
    run_passes(1, HOUR_MS);
    expect_whole();
}

static void single_read_error_or_outage__is_no_damage(void **state)
{
    (void)state;
    fill();
    fail_reads("/data", 1);
    run_passes(1, HOUR_MS);
    fail_reads("", UINT32_MAX);
    model.now_ms += HOUR_MS;
    assert_int_equal(model_try_pass(), WEIR_EIO);
    assert_string_equal(model.warning, "");
}

static void failure__is_reported_until_a_whole_pass_succeeds(void **state)
{
    (void)state;
    fill();
    assert_non_null(strstr(model.report, "\"failing\":null"));
    writer_report_failure(model.writer);
    assert_int_equal(writer_pass(model.writer, &model.err), 0);
    assert_non_null(strstr(model.report, "\"failing\":true"));
    writer_report_success(model.writer);
    assert_non_null(strstr(model.report, "\"failing\":false"));
}

#define MODEL_TEST(test) cmocka_unit_test_setup_teardown(test, model_setup, model_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        MODEL_TEST(lost_media__is_copied_again_within_a_round),
        MODEL_TEST(lost_records_and_lists__are_written_again),
        MODEL_TEST(single_pass__checks_all_media),
        MODEL_TEST(single_pass__finds_changed_bytes),
        MODEL_TEST(file_that_nobody_has__is_counted_also_after_a_restart),
        MODEL_TEST(unmounted_share__gets_no_file_and_is_awaited),
        MODEL_TEST(unreadable_files__are_written_again),
        MODEL_TEST(single_read_error_or_outage__is_no_damage),
        MODEL_TEST(failure__is_reported_until_a_whole_pass_succeeds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
