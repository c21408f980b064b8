/* Recording without a journal, with a simulated store and log. */
#include "fake_storage.h"
#include "nodes/services/recorder/legacy.h"
#include "virtual_env.h"

#define SECOND_US UINT64_C(1000000)

static struct virtual_env env;
static struct config config;
static struct node node;
static struct recorder *recorder;
static unsigned n_divided, n_without_space;
static int failed_with;

static void on_failed(void *data, int status, const char *text)
{
    (void)data;
    (void)text;
    failed_with = status;
    recorder_free(recorder);
    recorder = NULL;
}

static void on_done(void *data)
{
    (void)data;
}

static void on_divided(void *data, bool is_accepted)
{
    (void)data;
    n_divided += is_accepted;
}

static void on_lacks_space(void *data, enum lifecycle_gap_reason reason)
{
    assert_int_equal(reason, GAP_NO_SPACE);
    (void)data;
    n_without_space++;
}

static int setup(void **state)
{
    const struct recorder_events events = {NULL,       on_failed,      on_done,
                                           on_divided, on_lacks_space, NULL};
    (void)state;
    virtual_env_init(&env);
    fake_node_open(&node, &config, &env.base);
    n_divided = n_without_space = 0;
    failed_with = 0;
    return legacy_recorder_new(&node, "alice", 1, &events, &recorder);
}

static int teardown(void **state)
{
    (void)state;
    recorder_free(recorder);
    fake_node_close(&node);
    virtual_env_run(&env, 1);
    virtual_env_close(&env);
    return 0;
}

/* Each part is one letter. */
static void add_parts(const char *name, const char *letters)
{
    Weir__PartCommitted m = WEIR__PART_COMMITTED__INIT;
    char object[64];
    (void)snprintf(object, sizeof(object), "0000000000000001/%s", name);
    m.object = object;
    for (m.part = 0; letters[m.part] != '\0'; m.part++) {
        struct http_body *body = http_body_copy(letters + m.part, 1);
        m.position = m.part;
        assert_int_equal(recorder_add(recorder, &m.base, body, NULL), 0);
    }
}

static void store_all(void)
{
    for (unsigned i = 0; i < fake.n_puts; i++) {
        stored(i);
    }
}

static void assert_all_committed(const char *records)
{
    assert_int_equal(failed_with, 0);
    assert_true(recorder_is_idle(recorder) && recorder_bytes(recorder) == 0);
    assert_string_equal(fake.records, records);
}

static void backlog__needs_one_put_for_each_segment(void **state)
{
    (void)state;
    add_parts("first", "abcdef");
    add_parts("second", "ghi");
    virtual_env_run(&env, 60 * SECOND_US);
    assert_int_equal(fake.n_puts, RECORDER_PUTS_MAX);
    store_all();
    assert_string_equal(fake.put_texts[4], "ef");
    assert_int_equal(fake.puts[4].position, 4);
    assert_string_equal(fake.put_texts[5], "ghi");
    for (unsigned i = fake.n_records; i-- > 0;) {
        folded(i, 0, VERDICT_OK);
    }
    assert_all_committed("012345012");
}

static void full_queues__are_waited_for(void **state)
{
    (void)state;
    fake.refusal = WEIR_EBUSY;
    add_parts("first", "a");
    virtual_env_run(&env, 60 * SECOND_US);
    fake.refusal = 0;
    virtual_env_run(&env, SECOND_US);
    fake.refusal = WEIR_EBUSY;
    stored(0);
    virtual_env_run(&env, 60 * SECOND_US);
    fake.refusal = 0;
    virtual_env_run(&env, SECOND_US);
    folded(0, 0, VERDICT_OK);
    assert_all_committed("0");
}

static void full_disks__are_reported_while_they_last(void **state)
{
    (void)state;
    add_parts("first", "a");
    for (unsigned i = 0; i < 20; i++) {
        fake.puts[0].lacks_space(fake.puts[0].data);
        virtual_env_run(&env, SECOND_US);
    }
    assert_int_equal(n_without_space, 5);
}

static void records__are_sent_again_from_the_failed_one_on(void **state)
{
    (void)state;
    add_parts("first", "abc");
    store_all();
    folded(2, 0, VERDICT_ORDER);
    folded(0, WEIR_EUNKNOWN, VERDICT_OK);
    folded(1, WEIR_ETIMEOUT, VERDICT_OK);
    virtual_env_run(&env, 5 * SECOND_US);
    assert_string_equal(fake.records, "0120");
    folded(3, 0, VERDICT_ORDER); /* its first copy has counted */
    folded(4, 0, VERDICT_OK);
    folded(5, 0, VERDICT_OK);
    assert_all_committed("012012");
    assert_int_equal(fake.n_puts, 3);
}

static void record__that_is_stored_but_not_folded_here_is_not_repeated(void **state)
{
    (void)state;
    add_parts("first", "a");
    store_all();
    fake.submits[0]->offset = 17;
    folded(0, WEIR_EUNKNOWN, VERDICT_OK);
    assert_all_committed("0");
}

static void start__is_alone_in_the_log(void **state)
{
    static char object[] = "0000000000000001/init";
    Weir__RenditionStart start = WEIR__RENDITION_START__INIT;
    start.init_object = object;
    (void)state;
    add_parts("first", "a");
    assert_int_equal(recorder_add(recorder, &start.base, http_body_copy("i", 1), NULL), 0);
    add_parts("second", "b");
    store_all();
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(fake.n_records, i + 1);
        folded(i, i == 1 ? WEIR_EUNKNOWN : 0, VERDICT_OK);
        virtual_env_run(&env, SECOND_US);
    }
    assert_all_committed("0**0");
}

static void division__is_repeated_until_it_has_a_verdict(void **state)
{
    (void)state;
    assert_int_equal(recorder_divide(recorder, 7), 0);
    folded(0, WEIR_EUNKNOWN, VERDICT_OK);
    virtual_env_run(&env, SECOND_US);
    folded(1, 0, VERDICT_DUPLICATE);
    assert_int_equal(n_divided, 1);
    assert_all_committed("//");
}

static void fencing__ends_the_stream_and_abandons_its_puts(void **state)
{
    (void)state;
    add_parts("first", "abcd");
    stored(0);
    stored(1);
    folded(0, 0, VERDICT_FENCED);
    assert_int_equal(failed_with, WEIR_EFENCED);
    assert_int_equal(fake.n_cancelled, 2);
    folded(1, 0, VERDICT_FENCED);
}

static void part__out_of_order_ends_the_stream(void **state)
{
    (void)state;
    add_parts("first", "a");
    store_all();
    folded(0, 0, VERDICT_ORDER);
    assert_int_equal(failed_with, WEIR_EPROTO);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(backlog__needs_one_put_for_each_segment),
        TEST(full_queues__are_waited_for),
        TEST(full_disks__are_reported_while_they_last),
        TEST(records__are_sent_again_from_the_failed_one_on),
        TEST(record__that_is_stored_but_not_folded_here_is_not_repeated),
        TEST(start__is_alone_in_the_log),
        TEST(division__is_repeated_until_it_has_a_verdict),
        TEST(fencing__ends_the_stream_and_abandons_its_puts),
        TEST(part__out_of_order_ends_the_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
