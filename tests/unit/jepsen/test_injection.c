/* Which faults count (jepsen/nemesis/nemesis.h), with its own table of faults. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "jepsen/nemesis/nemesis.h"

static int works(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)w;
    (void)what;
    (void)err;
    return 0;
}

static int has_no_effect(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)what;
    (void)err;
    nemesis_missed(w, "no clock to change");
    return 0;
}

static int fails(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)w;
    (void)what;
    return error_set(err, WEIR_EUNAVAILABLE, "the tool is missing");
}

static unsigned misses_left;

static int misses_at_first(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    if (misses_left == 0) {
        return 0;
    }
    misses_left--;
    return has_no_effect(w, what, err);
}

static char events[64];

#define NOTING(name, letter)                                                                       \
    static int name(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)       \
    {                                                                                              \
        strncat(events, letter, sizeof(events) - strlen(events) - 1);                              \
        return works(w, what, err);                                                                \
    }
NOTING(move_begins, "M")
NOTING(move_ends, "m")
NOTING(other_begins, "O")
NOTING(other_ends, "o")

static int ends_others(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    w->hit[2] = true;
    if (!nemesis_end_others(w) || nemesis_end_others(w) || !w->hit[2]) {
        return fails(w, what, err);
    }
    return other_begins(w, what, err);
}

const struct fault nemesis_faults[] = {
    {.name = "drain", .kinds = FAULT_HOMES, .begin = move_begins, .end = move_ends},
    {.name = "lose", .kinds = FAULT_HOMES | FAULT_PROCESS, .begin = move_begins, .end = move_ends},
    {.name = "kill", .kinds = FAULT_PROCESS, .begin = other_begins, .end = other_ends},
    {.name = "good", .kinds = FAULT_PROCESS, .begin = works, .end = works},
    {.name = "idle", .kinds = FAULT_CLOCK, .begin = has_no_effect, .end = works},
    {.name = "late", .kinds = FAULT_NETWORK, .begin = works, .end = has_no_effect},
    {.name = "unlucky", .kinds = FAULT_NETWORK, .begin = misses_at_first, .end = works},
    {.name = "blocked", .kinds = FAULT_MEMBERS, .begin = ends_others, .end = other_ends},
    {.name = "broken", .kinds = FAULT_DISK, .begin = fails, .end = works},
};
const unsigned nemesis_n_faults = sizeof(nemesis_faults) / sizeof(nemesis_faults[0]);

static char path[] = "/tmp/weir-nemesis-XXXXXX";

/* The outcome of a run with these faults. */
static int run(const char *names, uint32_t seconds, unsigned *ret_faults, struct error *err)
{
    static struct hosts hosts;
    struct nemesis *n = NULL;
    struct nemesis_options options = {
        .names = names, .seconds = seconds, .quiet_ms = 1, .fault_ms = 1};
    (void)unlink(path); /* history_open needs a new file */
    hosts = (struct hosts){.n = 3, .network = true, .disks = true};
    struct nemesis_world w = {.hosts = &hosts, .history = history_open(path), .random = 1};
    assert_non_null(w.history);
    assert_int_equal(nemesis_start(&w, &options, &n, err), 0);
    while (!nemesis_done(n)) {
        hosts_pause_ms(10);
    }
    int rv = nemesis_stop(n, err);
    *ret_faults = w.faults;
    assert_int_equal(history_close(w.history), 0);
    return rv;
}

/* The schedule of a divided cluster whose time is over at once. */
static const char *first_round(const char *names)
{
    static struct hosts hosts;
    struct nemesis *n = NULL;
    struct error err = {0};
    char commands[sizeof(hosts.work) + 16];
    const struct nemesis_options options = {.names = names, .quiet_ms = 1000, .fault_ms = 1000};
    hosts = (struct hosts){
        .work = "/tmp/weir-divided-XXXXXX", .founders = HOSTS_DIVIDED, .divided = true};
    assert_non_null(mkdtemp(hosts.work));
    (void)unlink(path);
    struct nemesis_world w = {.hosts = &hosts, .history = history_open(path), .program = "true"};
    events[0] = '\0';
    assert_int_equal(nemesis_start(&w, &options, &n, &err), 0);
    while (!nemesis_done(n)) {
        hosts_pause_ms(10);
    }
    assert_int_equal(nemesis_stop(n, &err), 0);
    assert_int_equal(history_close(w.history), 0);
    (void)snprintf(commands, sizeof(commands), "%s/commands", hosts.work);
    assert_int_equal(unlink(commands), 0);
    assert_int_equal(rmdir(hosts.work), 0);
    return events;
}

static void divided_run__always_moves_a_home_around_the_other_fault(void **state)
{
    (void)state;
    assert_string_equal(first_round("none"), "Mm");
    assert_string_equal(first_round("kill"), "MOom");
    assert_string_equal(first_round("lose,kill"), "MmOo");
    assert_false(nemesis_loses_homes("drain,kill"));
    assert_true(nemesis_loses_homes("kill"));
}

static void faults__count_when_they_took_effect(void **state)
{
    struct error err = {0};
    unsigned faults = 0;
    (void)state;
    assert_int_equal(run("good", 1, &faults, &err), 0);
    assert_true(faults > 0);
    assert_int_equal(run("none", 1, &faults, &err), 0);
    assert_int_equal(faults, 0);
}

static void run__is_unchecked_when_a_fault_never_took_effect(void **state)
{
    static const char *const names[] = {"idle", "late", "good,idle"};
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        struct error err = {0};
        unsigned faults = 0;
        assert_int_equal(run(names[i], 1, &faults, &err), WEIR_EUNAVAILABLE);
        assert_non_null(strstr(err.text, "could not be injected: no clock to change"));
        assert_true(i == 2 || faults == 0);
    }
}

static void run__is_unchecked_with_a_broken_fault(void **state)
{
    struct error err = {0};
    unsigned faults = 0;
    (void)state;
    assert_int_equal(run("broken", 1, &faults, &err), WEIR_EUNAVAILABLE);
    assert_non_null(strstr(err.text, "the tool is missing"));
    assert_int_equal(faults, 0);
}

static void schedule__continues_until_a_fault_took_effect(void **state)
{
    struct error err = {0};
    unsigned faults = 0;
    (void)state;
    misses_left = 3;
    assert_int_equal(run("unlucky", 0, &faults, &err), 0);
    assert_int_equal(faults, 1);
}

static void run__is_unchecked_when_it_is_stopped_before_any_fault(void **state)
{
    static struct hosts hosts;
    struct nemesis_world w = {.hosts = &hosts};
    const struct nemesis_options options = {.names = "good", .quiet_ms = 600000};
    struct nemesis *n = NULL;
    struct error err = {0};
    (void)state;
    assert_int_equal(nemesis_start(&w, &options, &n, &err), 0);
    assert_int_equal(nemesis_stop(n, &err), WEIR_EUNAVAILABLE);
    assert_non_null(strstr(err.text, "no fault was injected"));
}

static void blocked_fault__ends_the_other_and_keeps_its_targets(void **state)
{
    (void)state;
    assert_string_equal(first_round("drain,blocked"), "MmOo");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(divided_run__always_moves_a_home_around_the_other_fault),
        cmocka_unit_test(faults__count_when_they_took_effect),
        cmocka_unit_test(run__is_unchecked_when_a_fault_never_took_effect),
        cmocka_unit_test(run__is_unchecked_with_a_broken_fault),
        cmocka_unit_test(schedule__continues_until_a_fault_took_effect),
        cmocka_unit_test(run__is_unchecked_when_it_is_stopped_before_any_fault),
        cmocka_unit_test(blocked_fault__ends_the_other_and_keeps_its_targets),
    };
    int fd = mkstemp(path);
    if (fd < 0) {
        return 1;
    }
    (void)close(fd);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    (void)unlink(path);
    return failed;
}
