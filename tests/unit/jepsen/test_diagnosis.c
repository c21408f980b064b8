/* What a run concludes, and what it prints when it is not valid. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "jepsen/control/diagnosis.h"
#include "jepsen/control/result.h"
#include "jepsen/hosts/failure.h"

static void result__invalid_wins_in_either_order(void **state)
{
    struct run_result r = {0};
    (void)state;
    result_conclude(&r, RUN_UNCHECKED, "no disk");
    assert_int_equal(r.outcome, RUN_UNCHECKED);
    result_find(&r, "crashed", "n1 exited");
    result_find(&r, "crashed", "n1 exited");
    result_conclude(&r, RUN_UNCHECKED, "no final read");
    assert_int_equal(r.outcome, RUN_INVALID);
    assert_string_equal(r.reason, "no disk; n1 exited");
    assert_string_equal(r.findings, "crashed");
}

static int shell(const struct hosts *h, const char *script)
{
    return hosts_run(h, (const char *const[]){"sh", "-c", script, h->work, NULL});
}

static void diagnosis__has_the_failed_command_and_the_ends_of_the_logs(void **state)
{
    static struct hosts h = {.work = "/tmp/weir-diagnosis-XXXXXX"};
    char text[8192] = "";
    (void)state;
    assert_non_null(mkdtemp(h.work));
    assert_int_equal(shell(&h, "echo harmless; exit 1"), 1);
    assert_int_equal(shell(&h, "echo no device >&2; exit 32"), 32);
    assert_int_equal(shell(&h, "cd $0; mkdir n2; seq 50000 >n2/output; echo bad >verdict.edn"), 0);
    assert_int_equal(shell(&h, "seq 100"), 0);
    failure_save(h.work);
    FILE *out = fmemopen(text, sizeof(text), "w");
    diagnosis_print(h.work, out);
    assert_int_equal(fclose(out), 0);
    assert_int_equal(shell(&h, "rm -r $0"), 0);

    assert_non_null(strstr(text, "/verdict.edn\nbad\n"));
    assert_non_null(strstr(text, "exit status 32: sh -c echo no device"));
    assert_non_null(strstr(text, "\nno device\n"));
    assert_non_null(strstr(text, "/commands\n76\n"));
    assert_non_null(strstr(text, "/n2/output\n49976\n"));
    assert_non_null(strstr(text, "\n50000\n"));
    assert_null(strstr(text, "harmless"));
}

static void repeat__names_the_options_of_the_run(void **state)
{
    static const struct workload chat = {.name = "chat"};
    const struct run_options o = {.workload = &chat,
                                  .nemesis = "upgrade",
                                  .seed = 7,
                                  .seconds = 9,
                                  .nodes = 3,
                                  .relays = 2,
                                  .fault_ms = 500,
                                  .other = "/a/copy",
                                  .other_name = "v1",
                                  .environment = "WEIR_FAULTS=no_fsync",
                                  .network = true};
    char text[256] = "";
    (void)state;
    FILE *out = fmemopen(text, sizeof(text), "w");
    diagnosis_print_repeat(&o, out);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(text, "repeat: ./dev jepsen --workload chat --nemesis upgrade --nodes 3 "
                              "--relays 2 --time 9 --other 'v1' --fault no_fsync --seed 7 "
                              "--fault-ms 500 --no-disks\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(result__invalid_wins_in_either_order),
        cmocka_unit_test(diagnosis__has_the_failed_command_and_the_ends_of_the_logs),
        cmocka_unit_test(repeat__names_the_options_of_the_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
