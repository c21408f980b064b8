/* The slice that CI runs, with runs that only count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "jepsen/control/matrix.h"

#define N_WORKLOADS 7

const struct workload workload_log = {.name = "log"};
const struct workload workload_register = {.name = "register"};
const struct workload workload_ledger = {.name = "ledger"};
const struct workload workload_chat = {.name = "chat"};
const struct workload workload_session = {.name = "session"};
const struct workload workload_lifecycle = {.name = "lifecycle"};
const struct workload workload_broadcast = {.name = "broadcast"};

static struct fixture {
    char store[32];
    struct matrix_options options;
    const struct workload *ran[MATRIX_WORKLOADS_MAX];
    unsigned n_runs;
    unsigned interrupted_run; /* counts from 1; 0: none */
    enum run_outcome first_outcome;
} f;

void run_once(const struct run_options *options, struct run_result *ret_result)
{
    assert_true(f.n_runs < MATRIX_WORKLOADS_MAX);
    *ret_result = (struct run_result){.outcome = f.n_runs == 0 ? f.first_outcome : RUN_VALID};
    f.ran[f.n_runs++] = options->workload;
}

bool run_interrupted(void)
{
    return f.interrupted_run != 0 && f.n_runs >= f.interrupted_run;
}

static int setup(void **state)
{
    (void)state;
    f = (struct fixture){.store = "/tmp/weir-matrix-XXXXXX"};
    f.options = (struct matrix_options){
        .run = {.nodes = 3, .network = true, .disks = true},
        .workloads = {&workload_log, &workload_register, &workload_ledger, &workload_chat,
                      &workload_session, &workload_lifecycle, &workload_broadcast},
        .n_workloads = N_WORKLOADS,
        .slice = true,
        .store = mkdtemp(f.store),
    };
    return f.options.store != NULL ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    char path[64];
    (void)snprintf(path, sizeof(path), "%s/summary.txt", f.store);
    (void)unlink(path);
    return rmdir(f.store);
}

static void slice__runs_every_workload_once(void **state)
{
    (void)state;
    assert_int_equal(matrix(&f.options), RUN_VALID);
    assert_int_equal(f.n_runs, N_WORKLOADS);
    assert_memory_equal(f.ran, f.options.workloads, sizeof(f.ran));
}

static void slice__fails_when_it_ends_before_the_last_workload(void **state)
{
    (void)state;
    f.interrupted_run = N_WORKLOADS - 1;
    assert_int_equal(matrix(&f.options), RUN_UNCHECKED);
    assert_int_equal(f.n_runs, N_WORKLOADS - 1);
}

static void slice__fails_when_its_last_run_is_interrupted(void **state)
{
    (void)state;
    f.interrupted_run = N_WORKLOADS;
    assert_int_equal(matrix(&f.options), RUN_UNCHECKED);
}

static void slice__fails_for_a_workload_without_a_row(void **state)
{
    (void)state;
    static const struct workload added = {.name = "added"};
    f.options.workloads[f.options.n_workloads++] = &added;
    assert_int_equal(matrix(&f.options), RUN_UNCHECKED);
    assert_int_equal(f.n_runs, N_WORKLOADS);
}

static void slice__does_not_repeat_an_unchecked_run(void **state)
{
    (void)state;
    f.first_outcome = RUN_UNCHECKED;
    assert_int_equal(matrix(&f.options), RUN_UNCHECKED);
    assert_int_equal(f.n_runs, N_WORKLOADS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(slice__runs_every_workload_once),
        TEST(slice__fails_when_it_ends_before_the_last_workload),
        TEST(slice__fails_when_its_last_run_is_interrupted),
        TEST(slice__fails_for_a_workload_without_a_row),
        TEST(slice__does_not_repeat_an_unchecked_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
