/* The controller, with simulated time. Its records are folded at once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "config/homes.h"
#include "fault_env.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/placement/priv.h"
#include "nodes/homes/wire.h"

#define MEMBERS  3
#define NODES    5 /* the others are front nodes without the log */
#define LOST_S   120
#define ALL      ((1U << NODES) - 1)
#define FOUNDERS ((1U << MEMBERS) - 1)
#define NODE(id) (1U << ((id) - 1))

static struct config config;
static struct broker broker;
static struct conn conn;
static struct cluster *const cluster = &broker.cluster_view.cluster;
static unsigned too_old;        /* a bit for each member */
static unsigned of_0_3;         /* a bit for each node */
static unsigned full;           /* a bit for each node */
static uint32_t first_permille; /* the load of node 1; 0: no node reports one */

int __wrap_controller_write_homes(struct controller *k, const struct home_records *records);
int __wrap_controller_write_homes(struct controller *k, const struct home_records *records)
{
    (void)k;
    if (cluster->homes == NULL) {
        cluster->homes = home_table_new();
    }
    for (unsigned i = 0; i < records->n_fronts; i++) {
        struct home_front_message m;
        home_front_to_message(&records->fronts[i], &m);
        assert_int_equal(home_fold_front(cluster->homes, &m.front), 0);
    }
    for (unsigned i = 0; i < records->n_partitions; i++) {
        struct home_partition_message m;
        home_partition_to_message(&records->partitions[i], &m);
        assert_int_equal(home_fold_partition(cluster->homes, &m.partition), 0);
    }
    return 0;
}

static void elect(void)
{
    fronts_free(broker.controller.fronts);
    broker.controller.fronts = fronts_new(&broker.controller);
    assert_non_null(broker.controller.fronts);
}

static void add_topics(void)
{
    for (uint32_t i = 0; i < config.n_topics; i++) {
        const struct config_topic *topic = &config.topics[i];
        struct cluster_topic *written = &cluster->topics[cluster->n_topics++];
        memcpy(written->name, topic->name, sizeof(written->name));
        written->partitions = topic->partitions;
    }
    assert_int_equal(topics_open(&broker, NULL), 0);
}

static int setup(void **state)
{
    (void)state;
    static const char text[] =
        "node.name = n1\nnode.data = /d\ncluster.secret = 0123456789abcdef\ntls.plain = yes\n"
        "cluster.node = n1 id=1 peer=h1:1 broker=h1:2 http=h1:80 rtmp=h1:4\n"
        "cluster.node = n2 id=2 peer=h2:1 broker=h2:2 http=h2:80 rtmp=h2:4\n"
        "cluster.node = n3 id=3 peer=h3:1 broker=h3:2 http=h3:80 rtmp=h3:4\n";
    assert_int_equal(config_parse("test", text, &config, NULL), 0);
    config.homes_lost_ms = LOST_S * 1000;
    broker = (struct broker){.config = &config, .self = &config.nodes[0], .n_shards = 1};
    broker.env = fault_env_new(1);
    assert_int_equal(cluster_bootstrap(cluster, &config, NULL), 0);
    cluster->id = 77;
    cluster->has_new_defaults = true;
    add_topics();
    controller_open(&broker.controller, &broker);
    broker.controller.leading = true;
    elect();
    conn = (struct conn){.broker = &broker, .state = CONN_OPEN, .stream_gone = true};
    bytes_init(&conn.out[0], HOME_TABLE_BYTES_MAX);
    list_init(&broker.conns);
    list_push_back(&broker.conns, &conn.link);
    too_old = 0;
    of_0_3 = 0;
    full = 0;
    first_permille = 0;
    fault_env_advance(broker.env, 100000000);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    bytes_close(&conn.out[0]);
    controller_close(&broker.controller);
    topics_close(&broker);
    cluster_close(cluster);
    fault_env_free(broker.env);
    return 0;
}

/* --- Requests --- */

struct answer {
    char refusal[ERROR_TEXT_MAX]; /* "": none */
    char undivided[ERROR_TEXT_MAX];
    size_t n_too_old, n_keeping, n_leaders, n_full, n_without_space;
};

static struct answer take_answer(void)
{
    struct answer answer = {0};
    struct frame_parser parser;
    struct frame frame;
    ProtobufCMessage *head = NULL;
    fault_env_run(broker.env);
    frame_parser_init(&parser, FRAME_SIZE_MAX);
    assert_int_equal(frame_parser_feed(&parser, conn.out[0].data, conn.out[0].len), 0);
    assert_int_equal(frame_parser_next(&parser, &frame, NULL), 1);
    assert_int_equal(message_unpack(&frame, &head, NULL), 0);
    if (frame.type == BROKER_ERROR) {
        const Weir__BrokerError *m = (const Weir__BrokerError *)head;
        (void)snprintf(answer.refusal, sizeof(answer.refusal), "%s", m->text);
    } else if (frame.type == BROKER_METADATA) {
        answer.n_leaders = ((const Weir__BrokerMetadata *)head)->n_leaders;
    } else {
        Weir__HomesReply *m =
            weir__homes_reply__unpack(NULL, frame.attachment_len, frame.attachment);
        (void)snprintf(answer.undivided, sizeof(answer.undivided), "%s", m->undivided);
        answer.n_too_old = m->n_too_old;
        answer.n_keeping = m->n_keeping;
        answer.n_full = m->n_full;
        answer.n_without_space = m->n_without_space;
        weir__homes_reply__free_unpacked(m, NULL);
    }
    message_free(head);
    frame_parser_close(&parser);
    bytes_reset(&conn.out[0]);
    return answer;
}

static void put_load(uint32_t id, struct bytes *body)
{
    const struct home_usage usage = {.has_cpu = true, .cpu_permille = id == 1 ? first_permille : 0};
    home_usage_put(&usage, body);
    for (uint32_t i = 0; i < home_table_size(cluster->homes); i++) {
        home_partition_usage_put(i, &(struct home_partition_usage){.cpu_permille = 100}, body);
    }
}

/* `sender` NULL: a command. A node has the newest table, and is ready for all its partitions. */
static struct answer ask(const struct home_front *sender)
{
    Weir__HomesRequest m = WEIR__HOMES_REQUEST__INIT;
    struct home_front_message self;
    struct bytes body;
    m.cluster_id = cluster->id;
    m.version = home_table_version(cluster->homes);
    m.may_divide = true;
    if (sender != NULL) {
        home_front_to_message(sender, &self);
        m.front = &self.front;
    }
    bytes_init(&body, 1U << 16);
    message_pack(&body, &m.base);
    if (sender != NULL && sender->front.node.id > 0 && (full & NODE(sender->front.node.id)) != 0) {
        home_usage_put(&(struct home_usage){.is_full = true}, &body);
        home_partition_usage_put(UINT32_MAX, &(struct home_partition_usage){0},
                                 &body); /* ignored */
    }
    for (uint32_t i = 0; sender != NULL && i < home_table_size(cluster->homes); i++) {
        if (home_partition_place(&cluster->homes->partitions[i], sender->front.node.id) != NULL) {
            home_ready_put(&cluster->homes->partitions[i], (1U << HOME_DUTIES) - 1, &body);
        }
    }
    if (sender != NULL && first_permille > 0) {
        put_load(sender->front.node.id, &body);
    }
    Weir__HomesRequest *request = weir__homes_request__unpack(NULL, body.len, body.data);
    assert_non_null(request);
    fronts_answer(broker.controller.fronts, &conn, 0, request);
    weir__homes_request__free_unpacked(request, NULL);
    bytes_close(&body);
    return take_answer();
}

static struct home_front node(uint32_t id)
{
    struct home_front front = {.front = {.node = {.id = id, .http.port = 80}, .roles = HOME_ROLES},
                               .may_be_home = true};
    front.rules = (of_0_3 & NODE(id)) != 0 ? 9 : HOME_RULES_MORE_PARTITIONS;
    front.front.roles |= id <= MEMBERS ? CONFIG_ROLE_LOG : 0;
    (void)snprintf(front.front.node.name, CONFIG_NAME_MAX, "n%u", id);
    (void)snprintf(front.front.node.http.host, sizeof(front.front.node.http.host), "h%u", id);
    return front;
}

/* The front loops of `reporting` and all brokers report once a second. */
static void run(unsigned seconds, unsigned reporting)
{
    for (unsigned second = 0; second < seconds; second++) {
        for (uint32_t id = 1; id <= NODES; id++) {
            const struct home_front front = node(id);
            Weir__Report report = WEIR__REPORT__INIT;
            report.knows_homes = (too_old & NODE(id)) == 0;
            report.knows_more_partitions = ((too_old | of_0_3) & NODE(id)) == 0;
            report.has_front = true;
            if (id <= MEMBERS) {
                controller_take(&broker.controller, id, 0, &report);
            }
            if ((reporting & NODE(id)) != 0) {
                assert_string_equal(ask(&front).refusal, "");
            }
        }
        (void)fronts_tick(broker.controller.fronts, env_now_ns(broker.env));
        fault_env_advance(broker.env, 1000000);
    }
}

static bool is_divided(void)
{
    return home_table_size(cluster->homes) > 0;
}

static bool is_home(uint32_t id)
{
    return home_table_places_of(cluster->homes, id) > 0;
}

static void assert_refused(struct home_front front, const char *reason)
{
    const struct answer answer = ask(&front);
    if (strstr(answer.refusal, reason) == NULL) {
        fail_msg("expected '%s', got '%s'", reason, answer.refusal);
    }
}

/* --- The division --- */

static void division__comes_with_the_fourth_node(void **state)
{
    (void)state;
    run(30, FOUNDERS);
    assert_false(is_divided());
    run(20, FOUNDERS | NODE(4));
    assert_true(is_home(4));
}

static void division__of_an_upgraded_cluster_needs_consent(void **state)
{
    (void)state;
    cluster->has_new_defaults = false;
    run(30, ALL);
    assert_false(is_divided());
    assert_non_null(strstr(ask(NULL).undivided, "set homes.divide = yes"));
    config.homes_divide = CONFIG_DIVIDE_YES;
    run(1, ALL);
    assert_true(is_divided());
}

static void division__does_not_come_with_the_removal_of_a_member(void **state)
{
    (void)state;
    run(30, FOUNDERS);
    cluster->nodes[1].state = CLUSTER_REMOVED;
    run(30, NODE(1) | NODE(3));
    assert_false(is_divided());
}

static void division__can_be_forbidden(void **state)
{
    (void)state;
    config.homes_divide = CONFIG_DIVIDE_NO;
    run(30, ALL);
    assert_false(is_divided());
}

static void older_member__delays_the_division_and_is_named_after_it(void **state)
{
    (void)state;
    too_old = NODE(2);
    run(30, ALL);
    assert_false(is_divided());
    too_old = 0;
    run(5, ALL);
    assert_int_equal(ask(NULL).n_too_old, 0);
    too_old = NODE(2);
    run(1, ALL);
    assert_int_equal(ask(NULL).n_too_old, 1);
}

/* --- More partitions --- */

static void assert_not_added(uint32_t n, const char *reason)
{
    struct error err = {0};
    assert_int_equal(fronts_add_partitions(broker.controller.fronts, n, NULL, &err), WEIR_EINVAL);
    assert_non_null(strstr(err.text, reason));
}

static void partitions__start_at_the_homes_of_their_channels_and_spread(void **state)
{
    static struct home_partition before[9];
    (void)state;
    run(30, FOUNDERS | NODE(4));
    (void)fronts_tick(broker.controller.fronts, env_now_ns(broker.env));
    memcpy(before, cluster->homes->partitions, sizeof(before));
    assert_int_equal(fronts_add_partitions(broker.controller.fronts, 24, NULL, NULL), 0);
    assert_int_equal(home_table_size(cluster->homes), 25);
    for (uint32_t i = 0; i <= 24; i++) {
        const struct home_partition *p = &cluster->homes->partitions[i];
        const struct home_partition *former = &before[i < 24 ? i % 8 : 8];
        assert_int_equal(p->n_places, 3);
        assert_true(p->epoch > former->epoch);
        for (unsigned k = 0; k < 3; k++) {
            assert_int_equal(p->places[k].id, former->places[k].id);
        }
    }
    assert_int_equal(fronts_add_partitions(broker.controller.fronts, 24, NULL, NULL),
                     FRONTS_UNCHANGED);
    run(30, ALL);
    assert_in_range(home_table_places_of(cluster->homes, 5), 14, 16);
    struct home_partition_message older;
    home_partition_to_message(&before[0], &older);
    assert_int_equal(home_fold_partition(cluster->homes, &older.partition), WEIR_EINVAL);
}

static void partitions__count_with_the_former_size_until_they_are_measured(void **state)
{
    (void)state;
    run(30, FOUNDERS | NODE(4));
    struct fronts *f = broker.controller.fronts;
    f->usage.partitions[3].of[0].usage.media_mib = 900;
    assert_int_equal(fronts_add_partitions(f, 16, NULL, NULL), 0);
    run(1, 0);
    assert_int_equal(f->usage.partitions[11].of[0].usage.media_mib, 900);
}

static void partitions__need_a_multiple_and_new_versions(void **state)
{
    (void)state;
    assert_not_added(16, "not divided");
    run(30, ALL);
    assert_not_added(0, "a multiple");
    assert_not_added(4, "a multiple");
    assert_not_added(12, "a multiple");
    assert_not_added(2048, "up to 1024");
    of_0_3 = NODE(5);
    run(2, ALL);
    assert_not_added(16, "n5 runs a version before");
    of_0_3 = NODE(2);
    run(2, NODE(5));
    assert_not_added(16, "n2 runs a version before");
    assert_int_equal(ask(NULL).n_too_old, 0);
    fault_env_advance(broker.env, 60000000);
    assert_not_added(16, "n1 is down");
    of_0_3 = 0;
    run(2, ALL);
    assert_int_equal(fronts_add_partitions(broker.controller.fronts, 1024, NULL, NULL), 0);
    of_0_3 = NODE(2);
    run(1, 0);
    assert_int_equal(ask(NULL).n_too_old, 1);
}

/* --- Refusals --- */

static struct home_front with_id(uint32_t number, uint32_t id)
{
    struct home_front front = node(number);
    front.front.node.id = id;
    return front;
}

static struct home_front at_host(uint32_t id, const char *host)
{
    struct home_front front = node(id);
    (void)snprintf(front.front.node.http.host, sizeof(front.front.node.http.host), "%s", host);
    return front;
}

static void report__is_refused_with_its_cause(void **state)
{
    (void)state;
    run(20, ALL);
    uint64_t version = cluster->homes->version;
    assert_refused(with_id(9, 2), "id 2 is already that of node n2");
    assert_refused(with_id(9, 4), "id 4 is already that of node n4");
    assert_refused(with_id(4, 9), "node n4 exists already, with the id 4");
    assert_refused(with_id(9, 0), "invalid");
    assert_refused(at_host(4, "elsewhere"), "node n4 is already running at h4:80");
    assert_refused(at_host(9, "0.0.0.0"), "other nodes can't reach 0.0.0.0");
    run(2, ALL);
    assert_int_equal(cluster->homes->version, version);
}

static void report__of_a_member_is_not_refused_before_the_division(void **state)
{
    (void)state;
    struct home_front renamed = node(2);
    renamed.front.node.name[0] = 'x';
    assert_string_equal(ask(&renamed).refusal, "");
    cluster->nodes[2].state = CLUSTER_REMOVED;
    struct home_front removed = node(3);
    removed.front.roles = HOME_ROLES;
    assert_string_equal(ask(&removed).refusal, "");
    assert_refused(with_id(9, 2), "id 2 is already that of node n2");
    run(30, NODE(1));
    assert_false(is_divided());
}

/* --- Silence --- */

static void lost_home__is_replaced_despite_elections(void **state)
{
    (void)state;
    run(20, ALL);
    for (unsigned seconds = 0; seconds < LOST_S + 20; seconds += 20) {
        assert_true(is_home(4));
        elect();
        run(20, ALL & ~NODE(4));
    }
    assert_false(is_home(4));
}

static void silence__counts_anew_after_a_report(void **state)
{
    (void)state;
    run(20, ALL);
    run(LOST_S - 10, ALL & ~NODE(4));
    run(2, ALL);
    elect();
    run(LOST_S - 10, ALL & ~NODE(4));
    assert_true(is_home(4));
}

static void down_home__may_start_with_a_cluster_that_was_off(void **state)
{
    (void)state;
    run(20, ALL);
    run(20, ALL & ~NODE(4));
    fault_env_advance(broker.env, UINT64_C(3600000000));
    elect();
    run(10, ALL & ~NODE(4));
    assert_true(is_home(4));
}

static void drain(uint32_t id)
{
    Weir__ClusterChange m = WEIR__CLUSTER_CHANGE__INIT;
    struct home_front front = node(id);
    struct home_front next;
    m.action = WEIR__CLUSTER_CHANGE__ACTION__DRAIN;
    m.name = front.front.node.name;
    assert_int_equal(fronts_plan_change(broker.controller.fronts, &m, &next, NULL), 0);
    assert_int_equal(home_table_set_front(cluster->homes, &next), 0);
}

static void silent_node__may_keep_media_unless_it_has_denied_that(void **state)
{
    (void)state;
    run(20, ALL);
    drain(4);
    run(10, ALL & ~NODE(4));
    assert_false(is_home(4));
    assert_int_equal(ask(NULL).n_keeping, 1);
    run(1, ALL);
    run(10, ALL & ~NODE(4));
    assert_int_equal(ask(NULL).n_keeping, 0);
}

static void removed_node__returns_only_if_it_asks_to(void **state)
{
    (void)state;
    struct home_front started = node(4);
    run(20, ALL);
    struct home_front removed = *home_table_front(cluster->homes, 4);
    removed.state = FRONT_REMOVED;
    removed.version = cluster->homes->version + 1;
    assert_int_equal(home_table_set_front(cluster->homes, &removed), 0);
    run(20, ALL);
    assert_false(is_home(4));
    started.state = FRONT_ACTIVE;
    assert_string_equal(ask(&started).refusal, "");
    run(20, ALL);
    assert_true(is_home(4));
}

/* --- Space --- */

static void full_node__gets_no_home_from_any_controller(void **state)
{
    (void)state;
    full = NODE(4);
    for (unsigned second = 0; second < 40; second++) {
        if (second % 10 == 0) {
            elect();
        }
        run(1, ALL);
        assert_false(is_home(4));
    }
    assert_true(is_home(5));
    assert_int_equal(ask(NULL).n_full, 1);
    assert_int_equal(ask(NULL).n_without_space, 0);
    full = ALL;
    run(1, ALL);
    assert_int_equal(ask(NULL).n_without_space, cluster->homes->n_partitions);
    full = 0;
    run(20, ALL);
    assert_true(is_home(4));
}

/* --- Load --- */

static void busy_node__is_relieved_only_after_the_waiting_times(void **state)
{
    (void)state;
    run(30, ALL);
    uint64_t version = cluster->homes->version;
    unsigned had = home_table_places_of(cluster->homes, 1);
    for (unsigned peak = 0; peak < 5; peak++) {
        first_permille = 900;
        run(240, ALL);
        first_permille = 600;
        run(20, ALL);
    }
    first_permille = 900;
    elect();
    run(880, ALL);
    assert_int_equal(cluster->homes->version, version);
    run(280, ALL);
    assert_int_equal(home_table_places_of(cluster->homes, 1), had - 1);
    run(100, ALL);
    assert_int_equal(home_table_places_of(cluster->homes, 1), had - 2);
}

/* --- Metadata --- */

static size_t push_partitions(void)
{
    broker_send_metadata(&broker);
    return take_answer().n_leaders;
}

static void push__to_many_clients_has_only_the_changed_partitions(void **state)
{
    (void)state;
    conn.watching = true;
    broker.n_conns = 3;
    assert_int_equal(push_partitions(), broker.n_replicas);
    assert_int_equal(push_partitions(), broker.n_replicas);
    broker.n_conns = 2000;
    cluster_ids_remove(&cluster->placements[1].replicas, 2);
    assert_int_equal(push_partitions(), 1);
    assert_int_equal(push_partitions(), 0);
    cluster->n_topics++;
    assert_int_equal(push_partitions(), broker.n_replicas);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(division__comes_with_the_fourth_node),
        TEST(division__of_an_upgraded_cluster_needs_consent),
        TEST(division__does_not_come_with_the_removal_of_a_member),
        TEST(division__can_be_forbidden),
        TEST(older_member__delays_the_division_and_is_named_after_it),
        TEST(partitions__start_at_the_homes_of_their_channels_and_spread),
        TEST(partitions__count_with_the_former_size_until_they_are_measured),
        TEST(partitions__need_a_multiple_and_new_versions),
        TEST(report__is_refused_with_its_cause),
        TEST(report__of_a_member_is_not_refused_before_the_division),
        TEST(lost_home__is_replaced_despite_elections),
        TEST(silence__counts_anew_after_a_report),
        TEST(down_home__may_start_with_a_cluster_that_was_off),
        TEST(silent_node__may_keep_media_unless_it_has_denied_that),
        TEST(removed_node__returns_only_if_it_asks_to),
        TEST(full_node__gets_no_home_from_any_controller),
        TEST(busy_node__is_relieved_only_after_the_waiting_times),
        TEST(push__to_many_clients_has_only_the_changed_partitions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
