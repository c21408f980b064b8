/* Commits with a simulated store, and without a log. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/transcode/commit.h"
#include "views/views.h"
#include "virtual_env.h"

#define SECOND_US UINT64_C(1000000)

int __wrap_store_replicate(struct store_cluster *c, const char *channel, const char *object,
                           uint64_t position, struct http_body *bytes, store_replicate_cb cb,
                           void *data, struct error *err);
int __wrap_views_submit(struct views *views, enum view_topic topic, const char *key,
                        const void *record, size_t len, struct view_submit *submit,
                        view_submit_cb cb);

static struct virtual_env env;
static struct node node;
static struct commits *commits;
static struct {
    store_replicate_cb cb;
    void *data;
    unsigned n;
} put;
static struct view_submit *submitted;
static view_submit_cb submitted_cb;
static unsigned done, failed, lacked_space;
static int failed_with;

int __wrap_store_replicate(struct store_cluster *c, const char *channel, const char *object,
                           uint64_t position, struct http_body *bytes, store_replicate_cb cb,
                           void *data, struct error *err)
{
    (void)c;
    (void)channel;
    (void)err;
    assert_string_equal(object, "00000000000000ab/source-1-0.m4s");
    assert_int_equal(position, 77);
    assert_int_equal(bytes->len, 5);
    assert_memory_equal(bytes->data, "bytes", 5);
    put.cb = cb;
    put.data = data;
    put.n++;
    return 0;
}

int __wrap_views_submit(struct views *views, enum view_topic topic, const char *key,
                        const void *record, size_t len, struct view_submit *submit,
                        view_submit_cb cb)
{
    (void)views;
    (void)topic;
    (void)key;
    (void)record;
    (void)len;
    submitted = submit;
    submitted_cb = cb;
    return 0;
}

static void on_failed(void *data, int status, const char *text)
{
    (void)data;
    (void)text;
    failed++;
    failed_with = status;
}

static void on_done(void *data)
{
    (void)data;
    done++;
}

static void on_lacks_space(void *data)
{
    (void)data;
    lacked_space++;
}

static int setup(void **state)
{
    (void)state;
    virtual_env_init(&env);
    node = (struct node){.env = &env.base};
    memset(&put, 0, sizeof(put));
    done = failed = lacked_space = 0;
    submitted = NULL;
    const struct commits_events events = {NULL, on_failed, on_done, NULL, on_lacks_space};
    return commits_new(&node, "alice", 1, &events, &commits);
}

static int teardown(void **state)
{
    (void)state;
    commits_free(commits);
    virtual_env_close(&env);
    return 0;
}

static void add(void)
{
    char object[] = "00000000000000ab/source-1-0.m4s";
    Weir__PartCommitted part = WEIR__PART_COMMITTED__INIT;
    part.worker_epoch = 1;
    part.object = object;
    assert_int_equal(
        commits_add(commits, 0, object, 77, http_body_copy("bytes", 5), &part.base, NULL), 0);
}

static void stored(int status)
{
    static const char *const nodes[] = {"n1", "n2"};
    put.cb(put.data, status, nodes, status == 0 ? 2 : 0);
}

static void commit__that_finds_too_few_nodes_is_stored_again(void **state)
{
    (void)state;
    add();
    stored(WEIR_EUNAVAILABLE);
    assert_int_equal(failed, 0);
    assert_int_equal(put.n, 1);
    virtual_env_run(&env, SECOND_US);
    assert_int_equal(put.n, 2);
    assert_null(submitted);
    stored(0);
    assert_non_null(submitted);
    submitted_cb(submitted, 0, VERDICT_OK);
    assert_int_equal(done, 1);
    assert_true(commits_idle(commits));
    virtual_env_run(&env, SECOND_US);
    assert_int_equal(put.n, 2);
}

static void commit__fails_after_repeatedly_finding_no_nodes(void **state)
{
    (void)state;
    add();
    for (unsigned i = 0; i < 10 && failed == 0; i++) {
        stored(WEIR_EUNAVAILABLE);
        virtual_env_run(&env, SECOND_US);
    }
    assert_int_equal(failed, 1);
    assert_int_equal(failed_with, WEIR_EUNAVAILABLE);
    assert_int_equal(put.n, 4);
}

static void commit__without_space_says_so_and_waits_for_homes(void **state)
{
    (void)state;
    add();
    for (unsigned i = 0; i < 100 && failed == 0; i++) {
        stored(i == 10 ? WEIR_EUNAVAILABLE : WEIR_ENOSPC); /* as while new homes join */
        assert_int_equal(lacked_space, 1);
        virtual_env_run(&env, SECOND_US);
    }
    assert_int_equal(put.n, 17);
    assert_int_equal(failed, 1);
    assert_int_equal(failed_with, WEIR_ENOSPC);
}

static void commits_free__drops_commits_that_wait_for_a_retry(void **state)
{
    (void)state;
    add();
    stored(WEIR_EUNAVAILABLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(commit__that_finds_too_few_nodes_is_stored_again, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(commit__fails_after_repeatedly_finding_no_nodes, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(commit__without_space_says_so_and_waits_for_homes, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(commits_free__drops_commits_that_wait_for_a_retry, setup,
                                        teardown),
    };
    return cmocka_run_group_tests_name("transcode_commit", tests, NULL, NULL);
}
