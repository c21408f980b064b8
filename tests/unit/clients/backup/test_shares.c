/* A backup whose video two machines write, in two shares. */
#include <string.h>

#include "../../nomem_countdown.h"
#include "clients/backup/files.h"
#include "clients/backup/shares/shares.h"
#include "model.h"

#define INTERVAL_MS 10000

static struct machine {
    struct target *target;
    struct shares *shares; /* NULL: it does not run */
} machines[2];

static void start(unsigned i)
{
    const struct target_options target = {.location = model.location, .env = model.env};
    assert_int_equal(target_open(&target, &machines[i].target, NULL), 0);
    const struct writer_options options = model_options(machines[i].target);
    assert_int_equal(shares_new(&options, i + 1, &machines[i].shares, NULL), 0);
}

static void stop(unsigned i)
{
    shares_free(machines[i].shares);
    target_close(machines[i].target);
    machines[i] = (struct machine){0};
}

static int try_pass(unsigned i)
{
    return shares_pass(machines[i].shares, model.now_ms + INTERVAL_MS, &model.err);
}

static void passes(unsigned n, int64_t interval_ms)
{
    for (; n > 0; n--) {
        model_pass(interval_ms);
        for (unsigned i = 0; i < 2; i++) {
            if (machines[i].shares != NULL && try_pass(i) != 0) {
                fail_msg("%s", model.err.text);
            }
        }
    }
    writer_report_success(model.writer);
    assert_int_equal(writer_media(model.writer, INT64_MAX, &model.err), 0);
}

static unsigned held_by(unsigned i)
{
    return shares_progress(machines[i].shares)->partitions_done;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("'%s' lacks '%s'", text, part);
    }
}

static int try_verify(void)
{
    struct backup *b = NULL;
    int rc = model_try_open(&b);
    if (rc == 0) {
        rc = backup_check_files(b, NULL, NULL, &model.err);
    }
    backup_close(b);
    return rc;
}

static void remove_folder(const char *folder)
{
    const struct model_files *files = model_files(folder);
    for (unsigned i = 0; i < files->n; i++) {
        assert_int_equal(env_unlink(model.env, files->paths[i], NULL), 0);
    }
}

static int setup(void **state)
{
    int rc = model_setup(state);
    model.divides = true;
    model.interval_ms = INTERVAL_MS;
    model.ranks[0][1] = model.ranks[1][0] = 1;
    model_record(1, 0x7, 5);
    model_record(2, 0x3, 0);
    start(0);
    start(1);
    return rc;
}

static int teardown(void **state)
{
    stop(0);
    stop(1);
    return model_teardown(state);
}

/* --- Who writes --- */

static void machines__copy_only_their_shares_and_each_file_once(void **state)
{
    (void)state;
    passes(10, INTERVAL_MS);
    model_record(2, 0xf, 6);
    passes(1, INTERVAL_MS);
    assert_int_equal(shares_progress(machines[0].shares)->media_files, 3);
    assert_int_equal(shares_progress(machines[1].shares)->media_files, 4);
    assert_int_equal(model.source.preferred.port, 2);
    assert_int_equal(model.fetches, 2 * 7);
    assert_int_equal(model_media(1), 0x7);
    assert_int_equal(model_media(2), 0xf);
    assert_has(model.report, "\"media\":true");
    assert_has(model.report, "\"media_age_ms\":0");
    model_check_all();
}

static void share__is_taken_over_and_given_back(void **state)
{
    (void)state;
    passes(1, INTERVAL_MS);
    stop(1);
    model_record(2, 0xf, 0);
    passes(4, INTERVAL_MS);
    assert_int_equal(model_media(2), 0xf);
    start(1);
    passes(1, INTERVAL_MS);
    assert_true(held_by(0) == 2 && held_by(1) == 0);
    passes(60, INTERVAL_MS);
    assert_true(held_by(0) == 1 && held_by(1) == 1);
    model.ranks[0][0] = -1; /* the partition moves */
    passes(4, INTERVAL_MS);
    assert_true(held_by(0) == 0 && held_by(1) == 2);
    assert_int_equal(model.fetches, 2 * 7);
}

static void busy_share__gets_the_time_that_others_leave(void **state)
{
    (void)state;
    stop(1);
    passes(4, INTERVAL_MS);
    model.fetch_ms = INTERVAL_MS / 10;
    model_record(1, UINT64_MAX, 6);
    model_record(2, 0x7, 0);
    passes(1, 0);
    assert_int_equal(__builtin_popcountll(model_media(1)), 3 + 9);
    assert_int_equal(model_media(2), 0x7);
}

static void change__whose_record_was_trimmed__is_found(void **state)
{
    (void)state;
    passes(2, INTERVAL_MS);
    model_record(1, 0xf, 6);
    model_pass(INTERVAL_MS);
    model.logs[LIFECYCLE].start = model.logs[LIFECYCLE].end;
    assert_int_equal(try_pass(0), 0);
    assert_int_equal(model_media(1), 0xf);
}

/* --- Clocks and locks --- */

static void skewed_clock__stops_only_a_divided_backup(void **state)
{
    (void)state;
    passes(1, 0);
    model_stop();
    for (int64_t sign = -1; sign <= 1; sign += 2) {
        model.ahead_ms = sign * 6000;
        assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
        assert_false(writer_has_lock(model.writer));
        assert_int_equal(try_pass(0), WEIR_EUNAVAILABLE);
        assert_has(model.err.text, sign > 0 ? "6.0 s ahead of" : "6.0 s behind");
    }
    model_stop();
    model.divides = false;
    assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    model_stop();
    model.location = "/undivided";
    model_pass(0);
}

static void slow_answer__is_no_skew(void **state)
{
    (void)state;
    model.travel_ms = 30000;
    passes(1, 0);
    assert_int_equal(model_media(1), 0x7);
}

static void records_writer__that_is_cut_off__becomes_a_standby(void **state)
{
    struct summary summary;
    (void)state;
    passes(1, 0);
    model.is_cut_off = true;
    for (unsigned i = 0; i < 3; i++) {
        assert_true(writer_has_lock(model.writer));
        assert_int_equal(model_try_pass(), WEIR_EUNAVAILABLE);
    }
    assert_int_equal(target_lock(machines[1].target, NULL), 0);
    model.is_cut_off = false;
    assert_int_equal(model_try_pass(), WEIR_EBUSY);
    assert_false(writer_has_lock(model.writer));
    assert_int_equal(summary_load(model.target, SHARE_NONE, &summary, NULL), 0);
    stop(1);
    passes(1, INTERVAL_MS);
    model_check_all();
}

static struct {
    const struct target_ops *real;
    struct target_ops ops;
    bool is_taken, is_replaced;
    bool ends_in_upload; /* of the next manifest */
    bool is_full;
    unsigned late_writes;
} lease;

static int lease_lock(struct target *t, struct error *err)
{
    if (lease.is_replaced) {
        lease.is_replaced = false;
        return error_set(err, WEIR_EUNAVAILABLE, "replaced");
    }
    return lease.is_taken ? error_set(err, WEIR_EBUSY, "in use") : lease.real->lock(t, err);
}

static void lease_start(struct target *t, struct target_job *job)
{
    lease.late_writes += lease.is_taken && (job->verb == TARGET_PUT || job->verb == TARGET_DELETE);
    lease.is_taken |=
        lease.ends_in_upload && job->verb == TARGET_PUT && files_manifest_sequence(job->name) != 0;
    if (lease.is_full && job->verb == TARGET_PUT) {
        job->status = error_set(&job->error, WEIR_ENOSPC, "full");
        job->done = true;
        return;
    }
    lease.real->start(t, job);
}

/* The records' writer can then lose its lock, as in a bucket. */
static void pass_with_lease(void)
{
    const struct target_options target = {.location = model.location, .env = model.env};
    assert_int_equal(target_open(&target, &model.target, NULL), 0);
    memset(&lease, 0, sizeof(lease));
    lease.real = model.target->ops;
    lease.ops = *lease.real;
    lease.ops.lock = lease_lock;
    lease.ops.start = lease_start;
    model.target->ops = &lease.ops;
    model.target->remote = true;
    model_pass(0);
}

static void lease__lost_in_a_short_upload__ends_all_writing(void **state)
{
    (void)state;
    pass_with_lease();
    lease.ends_in_upload = true;
    model_append(CHAT, "mara", 10);
    assert_int_equal(model_try_pass(), WEIR_EBUSY);
    assert_int_equal(lease.late_writes, 0);
}

static void resumed_writer__reports_only_with_its_lease(void **state)
{
    (void)state;
    pass_with_lease();
    model_append(CHAT, "mara", 10);
    lease.is_replaced = true;
    assert_int_equal(writer_resume(model.writer, &model.err), 0);
    assert_has(model.report, "\"chat\":[1]");
    lease.is_taken = true;
    model.report[0] = '\0';
    assert_int_equal(writer_resume(model.writer, &model.err), WEIR_EBUSY);
    writer_report_success(model.writer);
    assert_string_equal(model.report, "");
    assert_int_equal(lease.late_writes, 0);
}

/* The writer loads a full target, which has a file that its manifest does not name. */
static bool is_garbage_deleted(bool loses_lease)
{
    pass_with_lease();
    passes(1, 0);
    const unsigned n_files = model_files("/data")->n;
    assert_int_equal(target_put(model.target, files_data_name(7).text, "x", 1, NULL), 0);
    lease.is_full = lease.is_replaced = true;
    lease.ends_in_upload = loses_lease;
    assert_int_equal(writer_resume(model.writer, &model.err), WEIR_ENOSPC);
    model_check_all();
    return model_files("/data")->n == n_files;
}

static void full_target__loses_its_garbage(void **state)
{
    (void)state;
    assert_true(is_garbage_deleted(false));
}

static void full_target__keeps_the_files_of_the_next_writer(void **state)
{
    (void)state;
    assert_false(is_garbage_deleted(true));
    assert_int_equal(lease.late_writes, 0);
}

/* --- Nothing is missing silently --- */

static void run__without_the_homes__warns_once_of_the_video(void **state)
{
    (void)state;
    passes(1, 0);
    assert_string_equal(model.warning, "");
    model_stop();
    model.divides = false;
    model_pass(0);
    assert_has(model.warning, "copies no video");
    model.warning[0] = '\0';
    model_pass(INTERVAL_MS);
    assert_string_equal(model.warning, "");
}

static void single_pass__reports_the_files_that_it_lacks(void **state)
{
    (void)state;
    model_pass(0);
    model.recordings[0].unreadable = 0x1;
    assert_int_equal(shares_pass(machines[0].shares, INT64_MAX, &model.err), WEIR_EIO);
    assert_has(model.err.text, "media is incomplete");
    assert_int_equal(writer_media(model.writer, INT64_MAX, &model.err), 0);
    assert_has(model.report, "\"missing_files\":1");
    assert_null(strstr(model.report, "media_age_ms"));
}

static void share__without_a_writer__fails_the_backup(void **state)
{
    (void)state;
    model.ranks[0][1] = -1;
    stop(1);
    passes(4, HOUR_MS / 10);
    assert_null(strstr(model.report, "media_age_ms"));
    assert_has(model.report, "\"failing\":true");
    assert_has(model.warning, "homes of partition 1");
    assert_int_equal(try_verify(), WEIR_ECORRUPT);
    assert_has(model.err.text, "/backup/shares/1 is missing");
    start(1);
    passes(1, HOUR_MS);
    assert_has(model.report, "\"failing\":false");
    stop(1);
    passes(1, HOUR_MS);
    assert_has(model.report, "\"media_age_ms\":3600000");
    assert_has(model.report, "\"failing\":true");
}

static void lost_files__are_reported_and_copied_again(void **state)
{
    (void)state;
    passes(1, INTERVAL_MS);
    remove_folder("/shares/0/media");
    assert_int_equal(env_unlink(model.env, "/backup/summary", NULL), 0);
    assert_int_equal(try_verify(), WEIR_ECORRUPT);
    model.recordings[0].unreadable = 0x1;
    passes(2, HOUR_MS);
    assert_has(model.report, "\"missing_files\":1");
    model.recordings[0].unreadable = 0;
    passes(1, HOUR_MS);
    assert_has(model.report, "\"missing_files\":0");
    assert_int_equal(model_media(1), 0x7);
}

static void removed_files__follow_the_retention_of_the_records(void **state)
{
    (void)state;
    passes(1, 0);
    model_record(1, 0x4, 6);
    model_record(2, 0, 6);
    passes(2 * 13, DAY_MS / 2);
    assert_true(model_media(1) == 0x7 && model_media(2) == 0x3);
    passes(3, DAY_MS / 2);
    assert_int_equal(model_media(1), 0x4);
    assert_int_equal(model_files("/shares/0/media")->n, 1);
    assert_int_equal(model_files("/shares/1/media")->n, 0);
    model_check_all();
}

/* --- Mistakes --- */

static void wrong_targets__are_refused(void **state)
{
    (void)state;
    assert_int_equal(try_pass(0), WEIR_EUNAVAILABLE);
    assert_has(model.err.text, "the same target");
    passes(1, 0);
    model.key.public_key[0] ^= 1;
    assert_int_equal(try_pass(0), WEIR_ECONFIG);
    model.key.public_key[0] ^= 1;
    model_stop();
    model.divides = false;
    model.media = true;
    assert_int_equal(model_try_pass(), WEIR_ECONFIG);
    assert_has(model.err.text, "use --at-homes");
    model_stop();
    model.location = "/backup/shares/0";
    assert_int_equal(model_try_pass(), WEIR_ECONFIG);
    assert_int_equal(try_verify(), WEIR_ECONFIG);
    model_stop();
    model.location = "/other";
    model_pass(0);
    model_stop();
    model.divides = true;
    model.media = false;
    assert_int_equal(model_try_pass(), WEIR_ECONFIG);
    assert_has(model.err.text, "needs an empty target");
}

static void interval__that_outlasts_the_locks_of_a_bucket__is_refused(void **state)
{
    struct target bucket = {.remote = true};
    struct shares *shares = NULL;
    (void)state;
    model.interval_ms = 300000;
    const struct writer_options options = model_options(&bucket);
    assert_int_equal(shares_new(&options, 1, &shares, &model.err), WEIR_EINVAL);
    assert_has(model.err.text, "backup.interval_ms");
}

static void share__of_an_earlier_backup__is_refused_and_stops_no_other(void **state)
{
    (void)state;
    passes(1, 0);
    model_stop();
    stop(1);
    remove_folder("/data");
    remove_folder("/shares/1");
    assert_int_equal(env_unlink(model.env, "/backup/manifest", NULL), 0);
    model_pass(0);
    assert_int_equal(shares_pass(machines[0].shares, INT64_MAX, &model.err), WEIR_EIO);
    assert_has(model.err.text, "/backup/shares/0 is of another backup");
    assert_int_equal(model_media(2), 0x3);
    assert_int_equal(try_verify(), WEIR_ECORRUPT);
    model_pass(0);
    assert_null(strstr(model.report, "media_age_ms"));
}

/* --- Faults, in a pass that begins one share, and copies and deletes in the other --- */

enum fault { POWER_LOSS, DISK_FULL, DISK_ERROR, NO_MEMORY, FAULTS };

/* False: the pass has ended before that step. */
static bool pass_with_fault(enum fault fault, unsigned n)
{
    const unsigned step = fault_env_steps(model.env) + n;
    start(0);
    if (fault == POWER_LOSS) {
        fault_env_crash_at(model.env, step);
    } else if (fault == NO_MEMORY) {
        countdown = n;
    } else {
        fault_env_fail_at(model.env, step, fault == DISK_FULL ? WEIR_ENOSPC : WEIR_EIO);
    }
    int rc = shares_pass(machines[0].shares, INT64_MAX, &model.err);
    bool is_reached = fault == NO_MEMORY ? countdown == 0 : fault_env_steps(model.env) >= step;
    countdown = 0;
    assert_true(fault == NO_MEMORY || (rc != 0) == is_reached);
    stop(0);
    if (fault == POWER_LOSS) {
        fault_env_restart(model.env, (enum fault_restart)(n % 3));
    }
    fault_env_crash_at(model.env, 0);
    fault_env_fail_at(model.env, 0, 0);
    return is_reached;
}

static void fault__at_any_step__lets_the_other_home_continue(void **state)
{
    (void)state;
    stop(1);
    passes(1, 0);
    model_record(1, 0x6, 6);
    passes(1, HOUR_MS);
    stop(0);
    model_record(1, 0xe, 7);
    model_pass(15 * DAY_MS);
    model_stop();
    start(1);
    struct fault_image *image = fault_env_save(model.env);
    for (enum fault fault = 0; fault < FAULTS; fault++) {
        unsigned n = 0;
        for (bool is_reached = true; is_reached;) {
            fault_env_restore(model.env, image);
            is_reached = pass_with_fault(fault, ++n);
            assert_int_equal(model_media(1) & 0x6, 0x6);
            assert_int_equal(shares_pass(machines[1].shares, INT64_MAX, &model.err), 0);
            assert_true(model_media(1) == 0xe && model_media(2) == 0x3);
            assert_int_equal(model_files("/shares/0/media")->n, 3);
        }
        assert_true(n > 50);
    }
    fault_image_free(image);
}

static void reader__without_memory__fails_cleanly(void **state)
{
    (void)state;
    passes(1, 0);
    for (unsigned n = 1, left = 0; left == 0; n++) {
        countdown = n;
        int rc = try_verify();
        left = countdown;
        countdown = 0;
        assert_int_equal(rc, left == 0 ? WEIR_ENOMEM : 0);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(machines__copy_only_their_shares_and_each_file_once),
        TEST(share__is_taken_over_and_given_back),
        TEST(busy_share__gets_the_time_that_others_leave),
        TEST(change__whose_record_was_trimmed__is_found),
        TEST(skewed_clock__stops_only_a_divided_backup),
        TEST(slow_answer__is_no_skew),
        TEST(records_writer__that_is_cut_off__becomes_a_standby),
        TEST(lease__lost_in_a_short_upload__ends_all_writing),
        TEST(resumed_writer__reports_only_with_its_lease),
        TEST(full_target__loses_its_garbage),
        TEST(full_target__keeps_the_files_of_the_next_writer),
        TEST(run__without_the_homes__warns_once_of_the_video),
        TEST(single_pass__reports_the_files_that_it_lacks),
        TEST(share__without_a_writer__fails_the_backup),
        TEST(lost_files__are_reported_and_copied_again),
        TEST(removed_files__follow_the_retention_of_the_records),
        TEST(wrong_targets__are_refused),
        TEST(interval__that_outlasts_the_locks_of_a_bucket__is_refused),
        TEST(share__of_an_earlier_backup__is_refused_and_stops_no_other),
        TEST(fault__at_any_step__lets_the_other_home_continue),
        TEST(reader__without_memory__fails_cleanly),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
