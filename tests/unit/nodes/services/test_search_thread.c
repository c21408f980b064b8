/* How the thread of an index shares its time. Only the work here advances the clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <semaphore.h>

#include "nodes/services/search/thread.h"

#define SEARCH_NS  8000000
#define UPKEEP_NS  1000000 /* of a change, and of a step of the purge */
#define N_SEARCHES 100

static struct search_thread thread;
static struct list job, other_job, changes[2];
static sem_t may_begin, has_ended;
/* The thread's: */
static uint64_t now_ns;
static struct counts {
    unsigned searches, changes, purges;
} done, at_the_end;
static bool wants_purge;

__typeof__(env_now_ns) __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    (void)env;
    return now_ns;
}

/* --- An index whose work never runs out --- */

static void index_open(void *owner)
{
    (void)owner;
    (void)sem_wait(&may_begin);
}

static void answer(void *owner, struct list *link)
{
    (void)owner;
    now_ns += SEARCH_NS;
    if (++done.searches < N_SEARCHES) {
        (void)search_thread_ask(&thread, link);
    } else {
        at_the_end = done;
        (void)sem_post(&has_ended);
    }
}

static void apply_changes(void *owner)
{
    (void)owner;
    for (unsigned i = 0; i < SEARCH_CHANGES_AT_ONCE; i++) {
        struct list *change = search_thread_take_change(&thread);
        if (change == NULL) {
            return;
        }
        now_ns += UPKEEP_NS;
        done.changes++;
        if (done.searches < N_SEARCHES) {
            search_thread_give(&thread, change);
        }
    }
}

static bool is_purging(const void *owner)
{
    (void)owner;
    return wants_purge;
}

static void purge(void *owner)
{
    (void)owner;
    now_ns += UPKEEP_NS;
    done.purges++;
}

static void index_close(void *owner)
{
    (void)owner;
}

static int setup(void **state)
{
    static const struct search_thread_work work = {.open = index_open,
                                                   .answer = answer,
                                                   .apply_changes = apply_changes,
                                                   .is_purging = is_purging,
                                                   .purge = purge,
                                                   .close = index_close};
    (void)state;
    thread = (struct search_thread){0};
    done = (struct counts){0};
    wants_purge = false;
    assert_int_equal(sem_init(&may_begin, 0, 0) | sem_init(&has_ended, 0, 0), 0);
    assert_int_equal(search_thread_start(&thread, NULL, &work, NULL, NULL), 0);
    return search_thread_ask(&thread, &job);
}

static void run_searches(void)
{
    assert_int_equal(sem_post(&may_begin) | sem_wait(&has_ended), 0);
    search_thread_stop(&thread, false);
}

/* --- Tests --- */

/* The last search leaves its share unused. */
#define SHARE ((N_SEARCHES - 1) * SEARCH_NS / 2 / UPKEEP_NS)

static void changes__get_a_third_of_the_time_beside_searches(void **state)
{
    (void)state;
    search_thread_give(&thread, &changes[0]);
    search_thread_give(&thread, &changes[1]);
    run_searches();
    assert_int_equal(at_the_end.changes, SHARE);
}

static void purge__gets_that_too(void **state)
{
    (void)state;
    wants_purge = true;
    run_searches();
    assert_int_equal(at_the_end.purges, SHARE);
}

static void purge__takes_turns_with_changes(void **state)
{
    (void)state;
    wants_purge = true;
    search_thread_give(&thread, &changes[0]);
    run_searches();
    assert_int_equal(at_the_end.changes + at_the_end.purges, SHARE);
    assert_true(at_the_end.changes >= N_SEARCHES / 2 && at_the_end.purges >= N_SEARCHES / 2);
}

static void withdrawn_search__frees_its_place(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * SEARCH_JOBS_MAX; i++) {
        assert_int_equal(search_thread_ask(&thread, &other_job), 0);
        assert_true(search_thread_withdraw(&thread, &other_job));
    }
    run_searches();
    assert_int_equal(done.searches, N_SEARCHES);
}

#define TEST(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(changes__get_a_third_of_the_time_beside_searches),
        TEST(purge__gets_that_too),
        TEST(purge__takes_turns_with_changes),
        TEST(withdrawn_search__frees_its_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
