/* The server of the call `stage_pairs`, without a process and a network, and the TURN servers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../../nomem_countdown.h"
#include "base/text/strbuf.h"
#include "media/input/stage/wire.h"
#include "nodes/ingest/udp/gathering.h"
#include "nodes/ingest/udp/stage_forwarding.h"
#include "nodes/ingest/udp/stage_routes.h"
#include "nodes/services/stage/ice_servers.h"
#include "virtual_env.h"

#define SECOND_US 1000000
#define PASSWORD  "a+password+of+22+characters"
#define NO_REPLY  1
#define ROOMS     32
#define SLOTS     3

struct gathering {
    gathering_cb cb; /* NULL: it has ended */
    void *data;
    char host[INET6_ADDRSTRLEN];
};

static struct {
    struct virtual_env env;
    struct config config;
    struct node node;
    struct udp_input whip;
    struct stage_forwarding *forwarding;
    call_handler serve;
    struct stage_pairs of_stage[ROOMS]; /* in the process; the first room has stage 1 */
    struct gathering gatherings[ROOMS];
    unsigned n_gatherings;
    int rc;
    char routes[256]; /* of the last reply */
    Weir__StagePairsRequest request;
    Weir__StagePairsSide sides[2], *side_list[2];
    Weir__StagePairsPair pair, *pair_list[1];
    Weir__StagePairsPage pages[3], *page_list[3];
} t;

#define FAKE(type, name, parameters)                                                               \
    __typeof__(name) __wrap_##name;                                                                \
    type __wrap_##name parameters

/* The virtual env does not survive a failure of its own allocation. */
__typeof__(env_timer_init) __real_env_timer_init;
FAKE(int, env_timer_init, (struct env * env, struct env_timer *timer))
{
    if (allocation_fails()) {
        return WEIR_ENOMEM;
    }
    const unsigned left = countdown;
    countdown = 0;
    const int rc = __real_env_timer_init(env, timer);
    countdown = left;
    return rc;
}

FAKE(void, call_serve,
     (const struct node *node, const ProtobufCMessageDescriptor *request, call_handler handler,
      void *data))
{
    (void)node, (void)request, (void)data;
    t.serve = handler;
}

FAKE(void, call_fail, (struct incoming * in, int rc))
{
    (void)in;
    t.rc = rc;
}

FAKE(void, call_reply, (struct incoming * in, const ProtobufCMessage *message))
{
    const Weir__StagePairsReply *reply = (const void *)message;
    struct strbuf text = strbuf_over(t.routes, sizeof(t.routes));
    (void)in;
    assert_int_equal(reply->process, t.whip.process_id);
    for (size_t i = 0; i < reply->n_routes; i++) {
        const Weir__StagePairsRoutes *routes = reply->routes[i];
        strbuf_put(&text, routes->is_pending ? "pending" : "");
        for (size_t k = 0; k < routes->n_candidates; k++) {
            const Weir__StagePairsCandidate *c = routes->candidates[k];
            strbuf_printf(&text, "%s/%s ", c->host, c->is_tcp ? "tcp" : "udp");
        }
        strbuf_put(&text, ";");
    }
    t.rc = 0;
}

FAKE(void, child_send_message, (struct child * c, const struct input_message *m))
{
    (void)c;
    assert_true(m->type == INPUT_WIRE_PAIRS && m->caller < ROOMS);
    assert_true(stage_pairs_get(m->data, m->len, &t.of_stage[m->caller]));
}

FAKE(struct gathering *, gathering_start,
     (const struct node *node, const struct gathering_request *request, gathering_cb cb,
      void *data))
{
    struct gathering *g = &t.gatherings[t.n_gatherings++];
    (void)node;
    *g = (struct gathering){cb, data, ""};
    (void)snprintf(g->host, sizeof(g->host), "%s", request->asked_host);
    return g;
}

FAKE(void, gathering_cancel, (struct gathering * g))
{
    if (g != NULL) {
        g->cb = NULL;
    }
}

/* It finds the host that its page has asked for, if there is one. */
static void end_gathering(unsigned i)
{
    struct gathering *g = &t.gatherings[i];
    struct candidates found = {.at[0].port = 1945, .n = g->host[0] != '\0'};
    const gathering_cb cb = g->cb;
    memcpy(found.at[0].host, g->host, sizeof(g->host));
    g->cb = NULL;
    cb(g->data, &found, &found);
}

static int call(uint64_t room, const char *account)
{
    t.request.room = room;
    t.request.account = message_text(account);
    t.rc = NO_REPLY;
    t.serve(t.forwarding, (struct incoming *)&t, &t.request);
    return t.rc;
}

static void add_page(const char *peer, const char *asked_host)
{
    Weir__StagePairsPage *page = &t.pages[t.request.n_pages];
    weir__stage_pairs_page__init(page);
    page->peer = message_text(peer);
    page->asked_host = message_text(asked_host);
    t.page_list[t.request.n_pages++] = page;
}

static int64_t gauge(const char *name)
{
    struct metric *m = metric_gauge(name, "", "");
    const int64_t value = metric_value(m);
    metric_release(m);
    return value;
}

static int start(void **state)
{
    (void)state;
    memset(&t, 0, sizeof(t));
    virtual_env_init(&t.env);
    t.config.stage_per_node = SLOTS;
    t.node = (struct node){.config = &t.config, .env = &t.env.base};
    t.whip = (struct udp_input){.node = &t.node, .process_id = 9, .child.process = (void *)&t};
    for (unsigned i = 0; i < 2; i++) {
        weir__stage_pairs_side__init(&t.sides[i]);
        t.sides[i].ufrag = message_text(i == 0 ? "left" : "right");
        t.sides[i].password = message_text(PASSWORD);
        t.side_list[i] = &t.sides[i];
    }
    weir__stage_pairs_pair__init(&t.pair);
    t.pair.sides = t.side_list;
    t.pair.n_sides = 2;
    t.pair_list[0] = &t.pair;
    weir__stage_pairs_request__init(&t.request);
    t.request.pairs = t.pair_list;
    t.request.n_pairs = 1;
    t.request.pages = t.page_list;
    return stage_forwarding_new(&t.whip, &t.forwarding, NULL);
}

static int stop(void **state)
{
    (void)state;
    stage_forwarding_free(t.forwarding);
    virtual_env_close(&t.env);
    for (unsigned i = 0; i < t.n_gatherings; i++) {
        assert_null(t.gatherings[i].cb);
    }
    assert_int_equal(gauge("weir_stage_forwarded_pairs") + gauge("weir_stage_forwarded_stages"), 0);
    return 0;
}

static void overtaken_call__does_not_bring_back_a_pair(void **state)
{
    (void)state;
    t.request.version = 1;
    assert_int_equal(call(1, "ann"), 0);
    assert_string_equal(t.of_stage[1].at[0].sides[1].own.ufrag, "right");
    assert_int_equal(gauge("weir_stage_forwarded_pairs"), 1);
    t.request.version = 2;
    t.request.ends = true;
    assert_int_equal(call(1, "ann"), 0);
    t.request.version = 1;
    t.request.ends = false;
    assert_int_equal(call(1, "ann"), 0);
    assert_int_equal(t.of_stage[1].n + t.of_stage[2].n, 0);
}

static void room__ends_without_calls(void **state)
{
    (void)state;
    assert_int_equal(call(1, "ann"), 0);
    virtual_env_run(&t.env, STAGE_LEASE_US - 1);
    assert_int_equal(call(1, "ann"), 0);
    virtual_env_run(&t.env, STAGE_LEASE_US - 1);
    assert_false(stage_forwarding_is_idle(t.forwarding));
    virtual_env_run(&t.env, 1);
    assert_true(stage_forwarding_is_idle(t.forwarding));
    assert_int_equal(t.of_stage[1].n, 0);
}

static void wrong_login__fails_the_call_only_if_it_is_the_nodes(void **state)
{
    (void)state;
    t.sides[0].peer_ufrag = message_text("a:b\r\n");
    t.sides[0].peer_password = message_text(PASSWORD);
    assert_int_equal(call(1, "ann"), 0);
    assert_string_equal(t.of_stage[1].at[0].sides[0].peer.password, "");
    t.sides[0].password = message_text("short");
    assert_int_equal(call(1, "ann"), WEIR_EINVAL);
    t.sides[0].password = message_text(PASSWORD);
    t.pair.n_sides = 1;
    assert_int_equal(call(1, "ann"), WEIR_EINVAL);
}

static void full_node__is_shared_among_accounts(void **state)
{
    (void)state;
    for (uint64_t room = 1; room <= SLOTS; room++) {
        assert_int_equal(call(room, "ann"), 0);
    }
    assert_int_equal(call(SLOTS + 1, "ann"), WEIR_EBUSY);
    assert_int_equal(call(SLOTS + 2, "bob"), 0);
    assert_int_equal(t.of_stage[SLOTS].n, 0);
    assert_int_equal(call(SLOTS, "ann"), WEIR_EBUSY);
    assert_int_equal(gauge("weir_stage_forwarded_stages"), SLOTS);
    t.request.n_pairs = 0;
    assert_int_equal(call(SLOTS + 3, "ann"), WEIR_EBUSY);
    assert_int_equal(call(SLOTS + 3, "cat"), 0);
    assert_int_equal(t.of_stage[1].n + t.of_stage[2].n + t.of_stage[SLOTS + 2].n, SLOTS);
}

static void stopping_node__sends_its_rooms_away(void **state)
{
    (void)state;
    assert_int_equal(call(1, "ann"), 0);
    t.node.is_stopping = true;
    assert_false(stage_forwarding_is_idle(t.forwarding));
    assert_int_equal(call(1, "ann"), WEIR_EUNAVAILABLE);
    assert_true(stage_forwarding_is_idle(t.forwarding));
}

static void pages__get_only_their_own_candidates(void **state)
{
    (void)state;
    add_page("192.0.2.1:1000", "honest");
    add_page("192.0.2.2:1000", "forged");
    add_page("192.0.2.1:2000", "honest");
    assert_int_equal(call(1, "ann"), NO_REPLY);
    assert_int_equal(t.of_stage[1].n, 1);
    end_gathering(0);
    virtual_env_run(&t.env, SECOND_US / 2);
    assert_string_equal(t.routes, "honest/udp ;pending;honest/udp ;");
    assert_int_equal(call(1, "ann"), NO_REPLY);
    t.whip.listener_fd = 5;
    t.request.n_pages = 2;
    assert_int_equal(call(1, "ann"), 0); /* to the earlier call */
    end_gathering(1);
    assert_string_equal(t.routes, "honest/udp honest/tcp ;forged/udp forged/tcp ;");
    assert_int_equal(t.n_gatherings, 2);
}

static void empty_gathering__is_repeated_later(void **state)
{
    (void)state;
    add_page("192.0.2.1:1000", "");
    assert_int_equal(call(1, "ann"), NO_REPLY);
    end_gathering(0);
    assert_int_equal(call(1, "ann"), 0);
    assert_string_equal(t.routes, ";");
    virtual_env_run(&t.env, 4 * SECOND_US);
    assert_int_equal(call(1, "ann"), NO_REPLY);
    assert_int_equal(t.n_gatherings, 2);
}

static void failed_allocation__is_mended_by_the_next_call(void **state)
{
    (void)state;
    add_page("192.0.2.1:1000", "honest");
    bool has_failed = true;
    for (unsigned failing = 1; has_failed; failing++) {
        countdown = failing;
        const int rc = call(failing, "ann");
        has_failed = countdown == 0;
        countdown = 0;
        assert_int_equal(rc == NO_REPLY, !has_failed);
        (void)call(failing, "ann");
        assert_int_equal(gauge("weir_stage_forwarded_pairs"), 1);
        end_gathering(t.n_gatherings - 1);
        assert_string_equal(t.routes, "honest/udp ;");
        virtual_env_run(&t.env, STAGE_LEASE_US);
    }
}

static void assert_servers(const char *expected)
{
    json_t *servers = stage_ice_servers(&t.config, 1800001234567);
    char *text = json_dumps(servers, JSON_COMPACT);
    assert_string_equal(text, expected);
    free(text);
    json_decref(servers);
}

static void turn__has_a_fixed_or_an_expiring_password(void **state)
{
    (void)state;
    assert_servers("[]");
    (void)str_print(t.config.stage_turn, sizeof(t.config.stage_turn), "turn:a turns:b");
    (void)str_print(t.config.stage_turn_user, sizeof(t.config.stage_turn_user), "me");
    (void)str_print(t.config.stage_turn_password, sizeof(t.config.stage_turn_password), "fixed");
    assert_servers("[{\"username\":\"me\",\"credential\":\"fixed\","
                   "\"urls\":[\"turn:a\",\"turns:b\"]}]");
    (void)str_print(t.config.stage_turn_secret, sizeof(t.config.stage_turn_secret), "secret");
    assert_servers("[{\"username\":\"1800046800:weir\","
                   "\"credential\":\"aunZdilsR/MkDejz0byncsVP/do=\","
                   "\"urls\":[\"turn:a\",\"turns:b\"]}]");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, start, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(overtaken_call__does_not_bring_back_a_pair),
        TEST(room__ends_without_calls),
        TEST(wrong_login__fails_the_call_only_if_it_is_the_nodes),
        TEST(full_node__is_shared_among_accounts),
        TEST(stopping_node__sends_its_rooms_away),
        TEST(pages__get_only_their_own_candidates),
        TEST(empty_gathering__is_repeated_later),
        TEST(failed_allocation__is_mended_by_the_next_call),
        TEST(turn__has_a_fixed_or_an_expiring_password),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
