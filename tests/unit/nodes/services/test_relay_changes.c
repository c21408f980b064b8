/* A home of the directory that has all links of relays, and a node that gets their list from it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../../nomem.h"
#include "nodes/services/relays/operator_figures.h"
#include "nodes/services/relays/priv.h"

#define MANY    200
#define TICK_US 500000

static struct config_node selves[2] = {{.id = 1}, {.id = 2}};
static char tables[2]; /* their addresses tell the nodes' tables of homes apart */
static struct node home_node = {.self = &selves[0], .homes = (void *)&tables[0]};
static struct node front_node = {.self = &selves[1], .homes = (void *)&tables[1]};
static struct node_relays home, front;
static struct relay_conn links[MANY];
static int64_t now_us;
static int allocations_left = -1; /* negative: no limit */

static bool allocation_fails(void)
{
    return allocations_left >= 0 && allocations_left-- == 0;
}

__typeof__(confirmation_now_us) __wrap_confirmation_now_us;
int64_t __wrap_confirmation_now_us(const struct confirmation *c)
{
    (void)c;
    return now_us;
}

__typeof__(env_random_u64) __wrap_env_random_u64;
uint64_t __wrap_env_random_u64(struct env *env)
{
    static uint64_t last;
    (void)env;
    return last += 2;
}

__typeof__(homes_serves) __wrap_homes_serves;
bool __wrap_homes_serves(const struct homes *homes, uint32_t partition)
{
    (void)partition;
    return homes == home_node.homes;
}

/* --- In place of calls: the home replies at once --- */

static call_handler serve_report;
static enum { BOTH_NEW, ONE_IS_OLD } versions;
static struct {
    size_t bytes, relays;
} received;

struct incoming {
    call_cb cb;
    void *data;
};

__typeof__(call_serve) __wrap_call_serve;
void __wrap_call_serve(const struct node *node, const ProtobufCMessageDescriptor *request,
                       call_handler handler, void *data)
{
    (void)node;
    (void)data;
    if (request == &weir__relay_report_request__descriptor) {
        serve_report = handler;
    }
}

__typeof__(call_home) __wrap_call_home;
int __wrap_call_home(const struct node *node, const ProtobufCMessage *message, call_cb cb,
                     void *data, struct call **handle)
{
    Weir__RelayReportRequest request = *(const Weir__RelayReportRequest *)message;
    struct incoming in = {cb, data};
    (void)node;
    (void)handle;
    request.takes_changes = request.takes_changes && versions == BOTH_NEW;
    serve_report(&home, &in, &request);
    return 0;
}

__typeof__(call_reply) __wrap_call_reply;
void __wrap_call_reply(struct incoming *in, const ProtobufCMessage *reply)
{
    received.bytes += protobuf_c_message_get_packed_size(reply);
    received.relays += ((const Weir__RelayReportReply *)reply)->n_relays;
    in->cb(in->data, 0, reply);
}

__typeof__(call_fail) __wrap_call_fail;
void __wrap_call_fail(struct incoming *in, int rc)
{
    in->cb(in->data, rc, NULL);
}

/* --- The nodes --- */

static void start(struct node_relays *r, struct node *node, size_t n)
{
    memset(r, 0, sizeof(*r));
    r->node = node;
    r->all = calloc(n, sizeof(r->all[0]));
    assert_non_null(r->all);
    r->n = n;
    for (size_t i = 0; i < n; i++) {
        (void)snprintf(r->all[i].entry.name, sizeof(r->all[i].entry.name), "r%03zu", i);
        r->all[i].seen_us = CONFIRMATION_NEVER;
    }
    list_init(&r->conns);
    presence_reports_start(r);
}

static void stop(struct node_relays *r)
{
    presence_stop(r);
    free(r->all);
}

static void start_home(size_t n)
{
    start(&home, &home_node, n);
    for (size_t i = 0; i < n; i++) {
        links[i] = (struct relay_conn){.figures = {.processes = 1, .load = 20, .viewers = 7}};
        memcpy(links[i].handle.name, home.all[i].entry.name, sizeof(links[i].handle.name));
        list_push_back(&home.conns, &links[i].in_relays);
    }
}

static void tick_home(void)
{
    now_us += TICK_US;
    presence_update(&home);
}

/* Returns the number of relays in the replies. */
static size_t tick(void)
{
    received.bytes = received.relays = 0;
    tick_home();
    presence_exchange(&front);
    presence_update(&front);
    return received.relays;
}

static void assert_lists_agree(void)
{
    assert_true(relay_list_equal(&home.running, &front.running));
}

static void start_both(size_t n)
{
    start_home(n);
    start(&front, &front_node, n);
    assert_true(tick() >= n);
    assert_int_equal(front.running.n, n);
    assert_lists_agree();
}

static int teardown(void **state)
{
    (void)state;
    stop(&home);
    stop(&front);
    versions = BOTH_NEW;
    return 0;
}

static bool has_metric(const struct node_relays *r, const char *line)
{
    struct bytes out;
    bytes_init(&out, 1U << 20);
    relays_render_metrics(r, &out);
    bytes_put_u8(&out, 0);
    assert_int_equal(bytes_error(&out), 0);
    bool has = strstr((const char *)out.data, line) != NULL;
    bytes_close(&out);
    return has;
}

/* --- Tests --- */

static void change__sends_only_that_relay(void **state)
{
    (void)state;
    start_both(MANY);
    links[5].figures.load = 60;
    assert_int_equal(tick(), 1);
    assert_in_range(received.bytes, 1, 60);
    assert_int_equal(front.running.entries[5].load, 60);
    assert_lists_agree();
}

static void figures_for_operators__send_nothing(void **state)
{
    (void)state;
    start_both(MANY);
    for (unsigned i = 0; i < 200; i++) { /* longer than a node keeps a list without replies */
        links[i].figures.viewers++;
        links[i].figures.load++;
        assert_int_equal(tick(), 0);
    }
    assert_lists_agree();
}

static void missed_changes__send_each_relay_once(void **state)
{
    (void)state;
    start_both(MANY);
    for (int64_t load = 30; load <= 70; load += 10) {
        links[9].figures.load = links[3].figures.load = load;
        tick_home();
    }
    assert_int_equal(tick(), 2);
    assert_lists_agree();
}

static void too_many_missed_changes__send_the_list(void **state)
{
    (void)state;
    start_both(MANY);
    links[0].figures.load = 90;
    for (unsigned round = 0; round <= LIST_CHANGES_KEPT / 100; round++) {
        for (size_t i = 1; i <= 100; i++) {
            links[i].figures.load = round % 2 == 0 ? 50 : 20;
        }
        tick_home();
    }
    assert_int_equal(tick(), MANY);
    assert_lists_agree();
}

static void relay__leaves_and_returns(void **state)
{
    (void)state;
    start_both(MANY);
    list_remove(&links[7].in_relays);
    assert_int_equal(tick(), 1);
    assert_true(front.running.entries[7].unlinked);
    for (unsigned i = 0; i < 5; i++) {
        (void)tick();
    }
    assert_null(relay_list_find(&front.running, "r007"));
    assert_lists_agree();
    list_push_back(&home.conns, &links[7].in_relays);
    assert_int_equal(tick(), 1);
    assert_lists_agree();
    links[7].figures.overloaded = 1;
    assert_int_equal(tick(), 1);
    assert_lists_agree();
    links[7].figures.stopping = 1;
    links[8].figures.uplink_mbit = 1000;
    assert_int_equal(tick(), 2);
    assert_lists_agree();
}

/* The node's view still has the name, as it would after the name was added again. */
static void revoked_relay__leaves_the_totals(void **state)
{
    (void)state;
    start_both(MANY);
    home.n--;
    assert_int_equal(tick(), 1);
    assert_true(front.running.entries[MANY - 1].unlinked);
}

static void new_node__gets_entries_that_depend_on_earlier_figures(void **state)
{
    (void)state;
    start_both(MANY);
    home.all[2].reach = REACH_FAILS;
    (void)tick();
    home.all[2].reach = REACH_UNKNOWN;
    links[1].figures.load = 29;
    stop(&front);
    start(&front, &front_node, MANY);
    (void)tick();
    assert_int_equal(front.running.entries[1].load, 20);
    assert_true(front.running.entries[2].unreachable);
    assert_lists_agree();
}

static void random_changes__leave_the_same_linked_relays(void **state)
{
    bool is_unlinked[MANY] = {false};
    uint32_t x = 1;
    (void)state;
    start_both(MANY);
    for (unsigned step = 0; step < 1500; step++) {
        x = x * 1664525 + 1013904223;
        size_t i = (x >> 8) % MANY;
        links[i].figures.load = (x >> 16) % 101;
        if (is_unlinked[i]) {
            list_push_back(&home.conns, &links[i].in_relays);
        } else {
            list_remove(&links[i].in_relays);
        }
        is_unlinked[i] = !is_unlinked[i];
        if (x >> 27 == 0) {
            tick_home();
        } else if (x >> 27 == 1) {
            (void)tick();
            for (size_t k = 0; k < MANY; k++) {
                assert_int_equal(front.all[k].entry.unlinked, is_unlinked[k]);
                assert_true(is_unlinked[k] || front.all[k].entry.load == home.all[k].entry.load);
            }
        }
    }
}

static void restarted_home__sends_the_list(void **state)
{
    (void)state;
    start_both(MANY);
    stop(&home);
    start_home(MANY);
    links[4].figures.load = 80;
    assert_int_equal(tick(), MANY);
    assert_lists_agree();
}

static void older_version__exchanges_whole_lists_until_its_upgrade(void **state)
{
    (void)state;
    start_both(MANY);
    versions = ONE_IS_OLD;
    links[4].figures.load = 80;
    assert_int_equal(tick(), MANY);
    assert_int_equal(front.all[4].figures.viewers, 7);
    assert_int_equal(tick(), 0);
    assert_lists_agree();
    versions = BOTH_NEW;
    assert_int_equal(tick(), MANY);
    assert_int_equal(tick(), 0);
    assert_lists_agree();
}

static void failed_allocation__loses_no_change(void **state)
{
    (void)state;
    start_both(MANY);
    bool has_failed = true;
    for (int n = 0; has_failed; n++) {
        links[4].figures.load = n % 2 == 0 ? 80 : 20;
        allocations_left = n;
        (void)tick();
        has_failed = allocations_left < 0;
        allocations_left = -1;
        (void)tick();
        assert_int_equal(front.running.entries[4].load, links[4].figures.load);
    }
    list_changes_note(&home.changes, NULL);
    assert_int_equal(tick(), MANY);
}

static void few_relays__have_their_figures_in_all_metrics(void **state)
{
    (void)state;
    start_both(OPERATOR_FIGURES_FEW_RELAYS);
    links[1].figures.viewers = 44;
    for (unsigned i = 0; i < 10; i++) {
        (void)tick();
    }
    links[1].figures.load = 90;
    assert_int_equal(tick(), 1);
    assert_true(has_metric(&front, "weir_relays_viewers{relay=\"r001\",region=\"\"} 44\n"));
}

static void on_figures(void *relays, int rc, const void *reply)
{
    assert_int_equal(rc, 0);
    operator_figures_take(relays, reply);
}

static void many_relays__have_their_figures_on_request(void **state)
{
    (void)state;
    start_both(MANY);
    assert_true(has_metric(&home, "weir_relays_viewers{"));
    assert_true(has_metric(&front, "weir_relays_up{"));
    assert_false(has_metric(&front, "weir_relays_viewers"));
    assert_false(operator_figures_need_fetch(&home));
    assert_true(operator_figures_need_fetch(&front));
    assert_int_equal(operator_figures_of(&front, &front.all[1])->viewers, 0);
    assert_int_equal(
        call_home(&front_node, &operator_figures_request.base, on_figures, &front, NULL), 0);
    assert_int_equal(operator_figures_of(&front, &front.all[1])->viewers, 7);
}

#define TEST(name) cmocka_unit_test_teardown(name, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(change__sends_only_that_relay),
        TEST(figures_for_operators__send_nothing),
        TEST(missed_changes__send_each_relay_once),
        TEST(too_many_missed_changes__send_the_list),
        TEST(relay__leaves_and_returns),
        TEST(revoked_relay__leaves_the_totals),
        TEST(new_node__gets_entries_that_depend_on_earlier_figures),
        TEST(random_changes__leave_the_same_linked_relays),
        TEST(restarted_home__sends_the_list),
        TEST(older_version__exchanges_whole_lists_until_its_upgrade),
        TEST(failed_allocation__loses_no_change),
        TEST(few_relays__have_their_figures_in_all_metrics),
        TEST(many_relays__have_their_figures_on_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
