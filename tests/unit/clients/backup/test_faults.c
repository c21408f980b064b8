/* A fault at every step of a pass that copies, expires and merges. The backup must be whole after
 * it, and the next pass must leave the same files as a pass without a fault. */
#include <string.h>

#include "../../nomem_countdown.h"
#include "model.h"

struct scene {
    struct fault_image *image;
    unsigned n_files; /* after a good pass */
};

static void append_everywhere(void)
{
    model_append(CHAT, "weir.rules", 2);
    model_append(LEDGER, "mara", 20);
    model_append(PRIVATE, "email/mara", 30);
}

static struct scene prepare(void)
{
    model.media = true;
    model_record(1, 0x7, 5);
    for (unsigned i = 0; i < 3; i++) {
        append_everywhere();
        model_pass(DAY_MS);
        model.logs[CHAT].start = i;
        model_record(1, 0x6, 6);
    }
    model_stop();
    append_everywhere();
    model_record(2, 0x3, 5);
    model.now_ms += 13 * DAY_MS + HOUR_MS;
    struct scene scene = {fault_env_save(model.env), 0};
    model_pass(0);
    model_stop();
    scene.n_files = model_files("")->n;
    return scene;
}

static void check_and_continue(const struct scene *scene)
{
    struct backup *b = model_open();
    if (backup_check_files(b, NULL, NULL, &model.err) != 0) {
        fail_msg("%s", model.err.text);
    }
    assert_in_range(model_check(b, LEDGER), 3, 4);
    backup_close(b);
    model_pass(0);
    model_stop();
    model_check_all();
    assert_int_equal(model_media(2), 0x3);
    assert_int_equal(model_files("/media")->n, 4);
    assert_in_range(model_files("")->n, 1, scene->n_files + 2);
}

static void power_loss__at_any_step__leaves_a_whole_backup(void **state)
{
    const struct scene scene = prepare();
    unsigned n = 0;
    (void)state;
    for (bool crashed = true; crashed;) {
        fault_env_restore(model.env, scene.image);
        fault_env_crash_at(model.env, fault_env_steps(model.env) + 1 + n / 3);
        (void)model_try_pass();
        crashed = fault_env_crashed(model.env);
        model_stop();
        fault_env_restart(model.env, (enum fault_restart)(n++ % 3));
        fault_env_crash_at(model.env, 0);
        check_and_continue(&scene);
    }
    assert_true(n > 3 * 50);
    fault_image_free(scene.image);
}

static void disk_error__at_any_step__is_reported_and_survived(void **state)
{
    const struct scene scene = prepare();
    unsigned n = 0, full = 0;
    (void)state;
    for (bool reached = true; reached; n++) {
        fault_env_restore(model.env, scene.image);
        unsigned step = fault_env_steps(model.env) + 1 + n / 2;
        fault_env_fail_at(model.env, step, n % 2 == 0 ? WEIR_ENOSPC : WEIR_EIO);
        int rc = model_try_pass();
        reached = fault_env_steps(model.env) >= step;
        fault_env_fail_at(model.env, 0, 0);
        assert_int_equal(rc != 0, reached);
        assert_true(rc == 0 || strstr(model.err.text, "/backup") != NULL);
        full += rc == WEIR_ENOSPC && strstr(model.err.text, "the target is full") != NULL;
        check_and_continue(&scene);
    }
    assert_true(full > 20);
    fault_image_free(scene.image);
}

static void reader__without_memory__fails_cleanly(void **state)
{
    const struct scene scene = prepare();
    unsigned n = 0;
    (void)state;
    for (bool reached = true; reached;) {
        struct backup *b = NULL;
        countdown = ++n;
        int rc = model_try_open(&b);
        if (rc == 0) {
            rc = backup_check_files(b, NULL, NULL, &model.err);
        }
        reached = countdown == 0;
        countdown = 0;
        backup_close(b);
        assert_int_equal(rc, reached ? WEIR_ENOMEM : 0);
    }
    assert_true(n > 30);
    fault_image_free(scene.image);
}

static void writer__without_memory__leaves_a_whole_backup(void **state)
{
    const struct scene scene = prepare();
    unsigned n = 0, refused = 0;
    (void)state;
    for (bool reached = true; reached;) {
        fault_env_restore(model.env, scene.image);
        countdown = ++n;
        refused += model_try_pass() != 0;
        reached = countdown == 0;
        countdown = 0;
        check_and_continue(&scene);
    }
    assert_true(refused > 50);
    fault_image_free(scene.image);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(power_loss__at_any_step__leaves_a_whole_backup, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(disk_error__at_any_step__is_reported_and_survived,
                                        model_setup, model_teardown),
        cmocka_unit_test_setup_teardown(reader__without_memory__fails_cleanly, model_setup,
                                        model_teardown),
        cmocka_unit_test_setup_teardown(writer__without_memory__leaves_a_whole_backup, model_setup,
                                        model_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
