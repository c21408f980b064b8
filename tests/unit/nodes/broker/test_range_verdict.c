#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/broker/compare/verdict.h"

static struct range_reports reports;

/* Letter i is the hash of voter i + 1, and '-' is silence. */
static void report(const char *hashes)
{
    reports = (struct range_reports){0};
    for (uint32_t i = 0; hashes[i] != '\0'; i++) {
        reports.at[reports.n++] = (struct replica_report){.id = i + 1,
                                                          .is_voter = true,
                                                          .has_answered = hashes[i] != '-',
                                                          .is_current = true,
                                                          .has_hash = true,
                                                          .hash = {(uint8_t)hashes[i]}};
    }
}

static void expect(enum range_finding finding, uint32_t outvoted_id)
{
    const struct range_verdict verdict = range_judge(&reports);
    assert_int_equal(verdict.finding, finding);
    assert_int_equal(verdict.outvoted_id, outvoted_id);
}

static void verdict__needs_a_majority_of_all_voters(void **state)
{
    static const char *const disputed[] = {"ab", "ab-", "abc", "aabb", "aab--"};
    (void)state;
    report("aa-");
    expect(RANGE_EQUAL, 0);
    report("baa");
    expect(RANGE_OUTVOTED, 1);
    for (size_t i = 0; i < sizeof(disputed) / sizeof(disputed[0]); i++) {
        report(disputed[i]);
        expect(RANGE_DISPUTED, 0);
    }
}

static void learner__is_judged_but_has_no_vote(void **state)
{
    (void)state;
    report("aab");
    reports.at[2].is_voter = false;
    expect(RANGE_OUTVOTED, 3);
    report("aba");
    reports.at[2].is_voter = false;
    expect(RANGE_DISPUTED, 0);
}

static void lag_and_compaction__prove_nothing(void **state)
{
    (void)state;
    report("aab");
    reports.at[2].compacted_offset = 1;
    expect(RANGE_UNDECIDED, 0);
    report("aab");
    reports.at[2].tombstones_ms = 1;
    expect(RANGE_UNDECIDED, 0);
    report("aab");
    reports.at[2].is_compacting = true;
    expect(RANGE_UNDECIDED, 0);
    report("aab");
    reports.at[2].is_current = false;
    expect(RANGE_UNDECIDED, 0);
    report("aab");
    reports.at[0].is_compacting = true;
    expect(RANGE_DISPUTED, 0);
}

static void start__counts_while_it_stands_still(void **state)
{
    (void)state;
    report("aaa");
    reports.at[0].start_offset = reports.at[2].start_offset = 90;
    reports.at[1].has_hash = false;
    expect(RANGE_OUTVOTED, 2);
    assert_true(range_judge(&reports).is_about_start);
    reports.start_has_moved = true;
    expect(RANGE_UNDECIDED, 0);
    reports.start_has_moved = false;
    reports.at[1].is_current = false;
    expect(RANGE_UNDECIDED, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(verdict__needs_a_majority_of_all_voters),
        cmocka_unit_test(learner__is_judged_but_has_no_vote),
        cmocka_unit_test(lag_and_compaction__prove_nothing),
        cmocka_unit_test(start__counts_while_it_stands_still),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
