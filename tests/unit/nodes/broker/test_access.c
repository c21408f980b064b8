/* Users, rules and quotas on one broker, with simulated time. Changes are planned and folded at
 * once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fault_env.h"
#include "nodes/broker/access/change.h"
#include "nodes/broker/access/login.h"
#include "nodes/broker/access/native.h"
#include "nodes/broker/access/password.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/file.h"
#include "nodes/broker/groups/settings.h"

#define GOLDEN_FILE "tests/golden/broker/cluster_v1_access.bin"
#define GOLDEN_MAX  4096
#define PEER        "10.0.0.7:5000"

static struct config config;
static struct broker broker;
static struct cluster *const cluster = &broker.cluster_view.cluster;
static struct access_table *planned; /* with the records of the running plan */
static struct access_session app;

void __wrap_meta_plan_put(struct meta_plan *plan, const struct cluster_record *r);
void __wrap_meta_plan_put(struct meta_plan *plan, const struct cluster_record *r)
{
    char key[CLUSTER_KEY_MAX];
    (void)snprintf(key, sizeof(key), "%.*s", (int)r->key.len, (const char *)r->key.data);
    assert_non_null(r->value.data);
    assert_true(access_table_fold(&planned, key, r->value.data, r->value.len));
    plan->n_records++;
}

static unsigned n_slices;            /* of the last plan */
static void (*between_slices)(void); /* called once */

/* Each step is a slice. */
bool __wrap_meta_plan_has_time(struct meta_plan *plan);
bool __wrap_meta_plan_has_time(struct meta_plan *plan)
{
    (void)plan;
    return false;
}

static int run_slices(struct meta_plan *plan, struct error *err)
{
    for (n_slices = 1;; n_slices++) {
        int rv = access_plan(plan, err);
        if (rv != META_PLAN_UNFINISHED) {
            return rv;
        }
        assert_int_equal(plan->n_records, 0);
        if (between_slices != NULL) {
            between_slices();
            between_slices = NULL;
        }
    }
}

static int submit(const Weir__AccessChange *m)
{
    struct bytes request, reply;
    struct error err = {0};
    bytes_init(&request, META_REQUEST_BYTES_MAX);
    bytes_init(&reply, META_REQUEST_BYTES_MAX);
    message_pack(&request, &m->base);
    struct meta_progress progress = {0};
    struct meta_plan plan = {.broker = &broker,
                             .request = request.data,
                             .len = request.len,
                             .reply = &reply,
                             .progress = &progress};
    planned = access_table_share(cluster->access);
    int rv = run_slices(&plan, &err);
    access_table_release(rv == 0 ? cluster->access : planned);
    cluster->access = rv == 0 ? planned : cluster->access;
    bytes_close(&request);
    bytes_close(&reply);
    return rv;
}

static int change_user(Weir__AccessUserChange user, const char *name)
{
    Weir__AccessUserChange *list[] = {&user};
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    user.name = message_text(name);
    m.users = list;
    m.n_users = 1;
    return submit(&m);
}

static int set_keys(const char *name, const struct scram_keys *keys)
{
    Weir__AccessUserChange user = WEIR__ACCESS_USER_CHANGE__INIT;
    Weir__AccessKeys message, *list[] = {&message};
    access_keys_to_message(SCRAM_SHA256, keys, &message);
    user.keys = list;
    user.n_keys = 1;
    return change_user(user, name);
}

static void set_password(const char *name, const char *password)
{
    struct scram_keys keys = {.iterations = SCRAM_ITERATIONS_MIN, .salt_len = 4, .salt = "salt"};
    scram_keys_from_password(SCRAM_SHA256, password, &keys);
    assert_int_equal(set_keys(name, &keys), 0);
}

static void set_quota(const char *name, uint64_t produced_bytes_per_s)
{
    Weir__AccessUserChange user = WEIR__ACCESS_USER_CHANGE__INIT;
    user.sets_produced = true;
    user.produced_bytes_per_s = produced_bytes_per_s;
    assert_int_equal(change_user(user, name), 0);
}

static int remove_user(const char *name)
{
    Weir__AccessUserChange user = WEIR__ACCESS_USER_CHANGE__INIT;
    user.remove = true;
    return change_user(user, name);
}

static int add_rule(struct access_rule rule)
{
    Weir__AccessRule message, *list[] = {&message};
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    access_rule_to_message(&rule, &message);
    message.user = rule.user[0] != '\0' ? rule.user : message_text("app");
    message.host = rule.host[0] != '\0' ? rule.host : message_text(ACCESS_EVERY);
    message.resource = rule.resource != 0 ? rule.resource : ACCESS_TOPIC;
    m.additions = list;
    m.n_additions = 1;
    return submit(&m);
}

/* By default it allows `app` something with a topic, from all hosts. */
#define TRY_RULE(op, ...) add_rule((struct access_rule){.operation = op, .name = __VA_ARGS__})
#define RULE(...)         assert_int_equal(TRY_RULE(__VA_ARGS__), 0)

static bool may(enum access_operation operation, const char *topic)
{
    return access_allows(&broker, &app, operation, ACCESS_TOPIC, topic);
}

/* Returns the steps that it took; 0: refused. */
static unsigned log_in(const char *name, const char *password, struct access_session *ret_session)
{
    char message[256];
    struct access_password p;
    unsigned steps = 1;
    int len = snprintf(message, sizeof(message), "%c%s%c%s", 0, name, 0, password);
    assert_int_equal(access_password_begin(&broker, &p, (uint8_t *)message, (size_t)len), 0);
    while (!access_password_continue(&broker, &p)) {
        steps++;
    }
    return access_password_accept(&broker, &p, PEER, ret_session) ? steps : 0;
}

static int setup(void **state)
{
    static const char text[] =
        "node.name = n1\nnode.data = /d\ncluster.secret = 0123456789abcdef\ntls.plain = yes\n"
        "cluster.node = n1 id=1 peer=h1:1 broker=h1:2 http=h1:80 rtmp=h1:4\n";
    (void)state;
    assert_int_equal(config_parse("test", text, &config, NULL), 0);
    broker = (struct broker){.config = &config, .env = fault_env_new(1)};
    assert_int_equal(cluster_bootstrap(cluster, &config, NULL), 0);
    set_password("app", "word");
    assert_true(log_in("app", "word", &app) > 1);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cluster_close(cluster);
    fault_env_free(broker.env);
    return 0;
}

static void rules__allow_by_name_prefix_and_host_and_a_denial_wins(void **state)
{
    (void)state;
    assert_false(may(ACCESS_DESCRIBE, "orders"));
    RULE(ACCESS_READ, "orders");
    RULE(ACCESS_WRITE, "shop.", .prefixed = true);
    RULE(ACCESS_WRITE, "shop.tax", .prefixed = true, .deny = true, .user = ACCESS_EVERY);
    RULE(ACCESS_READ, "near", .host = "::ffff:10.0.0.7");
    RULE(ACCESS_READ, "far", .host = "10.0.0.8");
    RULE(ACCESS_READ, "theirs", .user = "application");
    RULE(ACCESS_READ, "readers", .resource = ACCESS_GROUP);
    assert_true(may(ACCESS_READ, "orders") && may(ACCESS_DESCRIBE, "orders"));
    assert_false(may(ACCESS_WRITE, "orders") || may(ACCESS_DESCRIBE_CONFIGS, "orders"));
    assert_false(may(ACCESS_READ, "orders2") || may(ACCESS_READ, "order") || may(ACCESS_READ, ""));
    assert_true(may(ACCESS_WRITE, "shop.") && may(ACCESS_WRITE, "shop.toys"));
    assert_false(may(ACCESS_WRITE, "shop") || may(ACCESS_WRITE, "shop.taxes"));
    assert_true(may(ACCESS_DESCRIBE, "shop.taxes"));
    assert_true(may(ACCESS_READ, "near"));
    assert_false(may(ACCESS_READ, "far") || may(ACCESS_READ, "theirs"));
    assert_false(may(ACCESS_READ, "readers"));
    assert_true(access_allows(&broker, &app, ACCESS_READ, ACCESS_GROUP, "readers"));
    RULE(ACCESS_ALL, ACCESS_EVERY, .deny = true);
    assert_false(may(ACCESS_DESCRIBE, "orders"));
}

static void own_topics__are_hidden_or_read_with_their_exact_name(void **state)
{
    static const char *const hidden[] = {"meta",   "private",        "accounts",
                                         "groups", "weir.snapshots", "weir.future"};
    static const char *const readable[] = {"chat",      "lifecycle",      "ledger",
                                           "weir.chat", "weir.lifecycle", "weir.ledger"};
    const struct access_session anonymous = {.kind = ACCESS_ANONYMOUS};
    const struct access_session secret = {.kind = ACCESS_CLUSTER_SECRET};
    const uint32_t reads =
        1U << ACCESS_READ | 1U << ACCESS_DESCRIBE | 1U << ACCESS_DESCRIBE_CONFIGS;
    (void)state;
    RULE(ACCESS_ALL, ACCESS_EVERY);
    RULE(ACCESS_ALL, "w", .prefixed = true);
    for (size_t i = 0; i < sizeof(hidden) / sizeof(hidden[0]); i++) {
        struct access_rule rule = {.operation = ACCESS_READ};
        memcpy(rule.name, hidden[i], strlen(hidden[i]));
        assert_int_equal(add_rule(rule), WEIR_EINVAL);
        assert_int_equal(access_operations(&broker, &app, ACCESS_TOPIC, hidden[i]), 0);
        assert_int_equal(access_operations(&broker, &anonymous, ACCESS_TOPIC, hidden[i]), 0);
        assert_true(access_allows(&broker, &secret, ACCESS_WRITE, ACCESS_TOPIC, hidden[i]));
    }
    for (size_t i = 0; i < sizeof(readable) / sizeof(readable[0]); i++) {
        struct access_rule rule = {.operation = ACCESS_WRITE};
        memcpy(rule.name, readable[i], strlen(readable[i]));
        assert_int_equal(add_rule(rule), WEIR_EINVAL);
        assert_int_equal(access_operations(&broker, &app, ACCESS_TOPIC, readable[i]), 0);
        rule.operation = ACCESS_READ;
        assert_int_equal(add_rule(rule), 0);
        assert_int_equal(access_operations(&broker, &app, ACCESS_TOPIC, readable[i]),
                         1U << ACCESS_READ | 1U << ACCESS_DESCRIBE);
        assert_int_equal(access_operations(&broker, &anonymous, ACCESS_TOPIC, readable[i]), reads);
    }
}

static void anonymous__may_do_what_no_rule_denies(void **state)
{
    const struct access_session user = app;
    (void)state;
    access_login_anonymous(PEER, &app);
    assert_true(
        access_session_allows(NULL, NAMES_OF_SITE, &app, ACCESS_WRITE, ACCESS_TOPIC, "orders"));
    RULE(ACCESS_ALL, "theirs", .deny = true);
    RULE(ACCESS_READ, "orders", .deny = true, .user = ACCESS_EVERY);
    RULE(ACCESS_ALL, "shop.", .deny = true, .prefixed = true, .user = ACCESS_NO_LOGIN);
    RULE(ACCESS_READ, "near", .deny = true, .user = ACCESS_NO_LOGIN, .host = "10.0.0.7");
    RULE(ACCESS_READ, "far", .deny = true, .user = ACCESS_NO_LOGIN, .host = "10.0.0.8");
    assert_true(may(ACCESS_READ, "theirs") && may(ACCESS_READ, "far") && may(ACCESS_READ, "chat"));
    assert_true(may(ACCESS_WRITE, "orders") && may(ACCESS_DESCRIBE, "orders"));
    assert_false(may(ACCESS_READ, "orders") || may(ACCESS_READ, "near"));
    assert_false(may(ACCESS_DESCRIBE, "shop.toys"));
    RULE(ACCESS_READ, "shop.toys");
    assert_true(access_allows(&broker, &user, ACCESS_READ, ACCESS_TOPIC, "shop.toys"));
    RULE(ACCESS_ALL, ACCESS_EVERY, .deny = true, .user = ACCESS_NO_LOGIN);
    assert_false(may(ACCESS_READ, "chat"));
}

static void session__ends_with_its_user_or_password(void **state)
{
    struct access_session other;
    (void)state;
    RULE(ACCESS_READ, "orders");
    assert_int_equal(log_in("app", "word", &other), 1);
    assert_int_equal(log_in("app", "wrong", &other), 0);
    assert_int_equal(log_in("nobody", "word", &other), 0);
    set_password("app", "new");
    assert_false(access_is_current(&broker, &app) || may(ACCESS_READ, "orders"));
    assert_int_equal(log_in("app", "word", &other), 0);
    assert_true(log_in("app", "new", &app) > 1 && may(ACCESS_READ, "orders"));
    assert_int_equal(remove_user("app"), 0);
    assert_int_equal(remove_user("app"), WEIR_ENOTFOUND);
    assert_false(access_is_current(&broker, &app) || access_has_users(&broker));
    set_password("successor", "new");
    assert_false(access_is_current(&broker, &app));
    set_password("app", "new");
    assert_true(log_in("app", "new", &app) > 0);
    assert_false(may(ACCESS_READ, "orders"));
}

static void unknown_user__gets_a_steady_salt_of_its_own(void **state)
{
    struct scram_keys first, again, other;
    (void)state;
    access_login_keys(cluster->access, "nobody", SCRAM_SHA512, &first);
    set_password("more", "word");
    access_login_keys(cluster->access, "nobody", SCRAM_SHA512, &again);
    access_login_keys(cluster->access, "anybody", SCRAM_SHA512, &other);
    assert_int_equal(first.salt_len, SCRAM_SALT_SIZE);
    assert_memory_equal(first.salt, again.salt, SCRAM_SALT_SIZE);
    assert_memory_not_equal(first.salt, other.salt, SCRAM_SALT_SIZE);
}

static void quota__allows_one_second_at_once_and_then_its_rate(void **state)
{
    (void)state;
    assert_int_equal(access_charge(&broker, &app, ACCESS_PRODUCED, 1U << 30), 0);
    set_quota(ACCESS_EVERY, 1000);
    assert_int_equal(access_charge(&broker, &app, ACCESS_PRODUCED, 1000), 0);
    assert_in_range(access_charge(&broker, &app, ACCESS_PRODUCED, 3000), 2999, 3001);
    assert_int_equal(access_charge(&broker, &app, ACCESS_FETCHED, 1U << 30), 0);
    fault_env_advance(broker.env, 2000000);
    assert_in_range(access_charge(&broker, &app, ACCESS_PRODUCED, 0), 999, 1001);
    fault_env_advance(broker.env, 60000000);
    assert_in_range(access_charge(&broker, &app, ACCESS_PRODUCED, 2000), 999, 1001);
    set_quota("app", 4000);
    assert_int_equal(access_charge(&broker, &app, ACCESS_PRODUCED, 2000), 0);
}

static void limits__refuse_the_whole_change_and_slots_are_used_again(void **state)
{
    static Weir__AccessRule rules[ACCESS_RULES_MAX], *list[ACCESS_RULES_MAX];
    static char names[ACCESS_RULES_MAX][8];
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    const struct access_rule model = {
        .user = "app", .host = ACCESS_EVERY, .resource = ACCESS_TOPIC, .operation = ACCESS_READ};
    (void)state;
    for (; m.n_additions < ACCESS_RULES_MAX; m.n_additions++) {
        size_t i = m.n_additions;
        access_rule_to_message(&model, &rules[i]);
        (void)snprintf(names[i], sizeof(names[i]), "t%zu", i);
        rules[i].name = names[i];
        list[i] = &rules[i];
    }
    m.additions = list;
    RULE(ACCESS_READ, "one more");
    RULE(ACCESS_READ, "one more");
    assert_int_equal(submit(&m), WEIR_ETOOBIG);
    assert_int_equal(cluster->access->n_rules, 1);
    assert_int_equal(remove_user("app"), 0);
    assert_int_equal(submit(&m), 0);
    set_password("app", "word");
    assert_true(may(ACCESS_READ, "t0") && may(ACCESS_READ, "t8191") && !may(ACCESS_READ, "t8192"));
}

static void native_requests__need_a_right_or_the_secret(void **state)
{
    const struct conn conn = {.broker = &broker, .session = app};
    const enum message_type refused[] = {BROKER_TRIM, BROKER_CLUSTER_CHANGE,
                                         BROKER_CLUSTER_DESCRIBE, BROKER_SCRUB_REQUEST};
    Weir__BrokerProduce produce = WEIR__BROKER_PRODUCE__INIT;
    Weir__BrokerInitProducer named = WEIR__BROKER_INIT_PRODUCER__INIT;
    struct error err = {0};
    (void)state;
    produce.topic = message_text("orders");
    assert_int_equal(access_check_request(&conn, BROKER_PRODUCE, &produce.base, &err), WEIR_EAUTH);
    assert_string_equal(err.text, "user app lacks the right write on topic orders");
    RULE(ACCESS_ALL, ACCESS_EVERY);
    RULE(ACCESS_ALL, ACCESS_EVERY, .resource = ACCESS_PRODUCER);
    RULE(ACCESS_ALL, ACCESS_CLUSTER_NAME, .resource = ACCESS_CLUSTER);
    assert_int_equal(access_check_request(&conn, BROKER_PRODUCE, &produce.base, &err), 0);
    Weir__BrokerOffsetsRequest ends = WEIR__BROKER_OFFSETS_REQUEST__INIT;
    ends.topic = produce.topic;
    assert_int_equal(access_check_request(&conn, BROKER_OFFSETS_REQUEST, &ends.base, &err), 0);
    ends.pause = WEIR__BROKER_OFFSETS_REQUEST__PAUSE__PAUSE_COMPACTION;
    assert_int_equal(access_check_request(&conn, BROKER_OFFSETS_REQUEST, &ends.base, &err),
                     WEIR_EAUTH);
    ends.pause = WEIR__BROKER_OFFSETS_REQUEST__PAUSE__NONE;
    ends.hold = WEIR__BROKER_OFFSETS_REQUEST__HOLD__BEGIN_HOLD;
    assert_int_equal(access_check_request(&conn, BROKER_OFFSETS_REQUEST, &ends.base, &err),
                     WEIR_EAUTH);
    Weir__BrokerFetch deleted = WEIR__BROKER_FETCH__INIT;
    deleted.topic = produce.topic;
    assert_int_equal(access_check_request(&conn, BROKER_FETCH, &deleted.base, &err), 0);
    deleted.deleted = true;
    assert_int_equal(access_check_request(&conn, BROKER_FETCH, &deleted.base, &err), WEIR_EAUTH);
    named.name = message_text("weir.events");
    assert_int_equal(access_check_request(&conn, BROKER_INIT_PRODUCER, &named.base, &err),
                     WEIR_EAUTH);
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        assert_int_equal(access_check_request(&conn, refused[i], NULL, &err), WEIR_EAUTH);
    }
}

static void native_transactions__need_the_right_to_their_name(void **state)
{
    const struct conn conn = {.broker = &broker, .session = app};
    Weir__BrokerTransactionId id = WEIR__BROKER_TRANSACTION_ID__INIT;
    Weir__BrokerProduce produce = WEIR__BROKER_PRODUCE__INIT;
    Weir__BrokerGroupCommit commit = WEIR__BROKER_GROUP_COMMIT__INIT;
    Weir__BrokerEndTransaction end = WEIR__BROKER_END_TRANSACTION__INIT;
    struct error err = {0};
    (void)state;
    RULE(ACCESS_WRITE, "orders");
    RULE(ACCESS_READ, "orders", .resource = ACCESS_GROUP);
    RULE(ACCESS_WRITE, "mine", .resource = ACCESS_PRODUCER);
    assert_int_equal(access_check_request(&conn, BROKER_END_TRANSACTION, &end.base, &err),
                     WEIR_EAUTH);
    produce.topic = commit.group = message_text("orders");
    produce.in_transaction = true;
    commit.transaction = end.transaction = &id;
    for (int is_mine = 0; is_mine < 2; is_mine++) {
        int status = is_mine ? 0 : WEIR_EAUTH;
        produce.producer = id.name = message_text(is_mine ? "mine" : "theirs");
        assert_int_equal(access_check_request(&conn, BROKER_PRODUCE, &produce.base, &err), status);
        assert_int_equal(access_check_request(&conn, BROKER_GROUP_COMMIT, &commit.base, &err),
                         status);
        assert_int_equal(access_check_request(&conn, BROKER_END_TRANSACTION, &end.base, &err),
                         status);
    }
}

static void group_poll__is_refused_for_a_hidden_topic(void **state)
{
    const struct conn conn = {.broker = &broker, .session = app};
    Weir__BrokerGroupPoll poll = WEIR__BROKER_GROUP_POLL__INIT;
    char *topics[] = {message_text("orders")};
    struct error err = {0};
    (void)state;
    poll.group = message_text("readers");
    poll.topics = topics;
    poll.n_topics = 1;
    RULE(ACCESS_READ, "orders");
    RULE(ACCESS_READ, "readers", .resource = ACCESS_GROUP);
    assert_int_equal(access_check_request(&conn, BROKER_GROUP_POLL, &poll.base, &err), 0);
    RULE(ACCESS_DESCRIBE, "orders", .deny = true);
    assert_int_equal(access_check_request(&conn, BROKER_GROUP_POLL, &poll.base, &err), WEIR_EAUTH);
    assert_string_equal(err.text, "user app lacks the right describe on topic orders");
}

/* Replaces the cluster with that of the file. WEIR_WRITE_GOLDEN first writes a missing one. */
static void load_golden(const char *path)
{
    struct bytes file;
    uint64_t id = 0;
    bytes_init(&file, GOLDEN_MAX);
    cluster_encode(cluster, 1, &file);
    FILE *out = getenv("WEIR_WRITE_GOLDEN") != NULL ? fopen(path, "wxe") : NULL;
    if (out != NULL) {
        assert_int_equal(fwrite(file.data, 1, file.len, out), file.len);
        assert_int_equal(fclose(out), 0);
    }
    access_table_release(cluster->access);
    cluster->access = NULL;
    FILE *in = fopen(path, "re");
    assert_non_null(in);
    bytes_reset(&file);
    file.len = fread(bytes_reserve(&file, GOLDEN_MAX), 1, GOLDEN_MAX, in);
    (void)fclose(in);
    assert_int_equal(cluster_decode(cluster, file.data, file.len, &id, NULL), 0);
    bytes_close(&file);
}

static void golden_file__has_users_rules_and_quotas(void **state)
{
    (void)state;
    RULE(ACCESS_ALL, "shop.", .prefixed = true);
    RULE(ACCESS_WRITE, "shop.tax", .deny = true, .host = "10.0.0.7", .user = ACCESS_EVERY);
    set_quota("app", 1000);
    load_golden(GOLDEN_FILE);
    memset(&broker.access, 0, sizeof(broker.access));
    assert_true(log_in("app", "word", &app) > 1 && cluster->access->has_decoy);
    assert_true(may(ACCESS_DELETE, "shop.tax") && !may(ACCESS_WRITE, "shop.tax"));
    assert_in_range(access_charge(&broker, &app, ACCESS_PRODUCED, 2000), 999, 1001);
}

static int set_group(const char *name, uint32_t session_ms, uint32_t heartbeat_ms)
{
    Weir__AccessGroup group = WEIR__ACCESS_GROUP__INIT;
    Weir__AccessGroupChange change = WEIR__ACCESS_GROUP_CHANGE__INIT, *list[] = {&change};
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    group.name = message_text(name);
    group.session_ms = session_ms;
    group.heartbeat_ms = heartbeat_ms;
    change.group = &group;
    change.sets_session = change.sets_heartbeat = true;
    m.groups = list;
    m.n_groups = 1;
    return submit(&m);
}

static void golden_file__has_settings_of_groups(void **state)
{
    (void)state;
    cluster->level = ACCESS_GROUPS_LEVEL;
    assert_int_equal(set_group("shop", 0, 50000), 0);
    assert_int_equal(set_group("billing", 60000, 0), 0);
    load_golden("tests/golden/broker/cluster_v1_groups.bin");
    assert_int_equal(group_own_timeouts(&broker, "billing").session_ms, 60000);
    struct group_timeouts own = group_own_timeouts(&broker, "shop");
    assert_int_equal(own.heartbeat_ms, 50000);
    assert_int_equal(group_timeouts_in_effect(&broker, own).heartbeat_ms, 15000);
}

static void groups__get_settings_and_higher_limits_only_after_the_upgrade(void **state)
{
    (void)state;
    config.kafka_group_members_max = 2000;
    config.kafka_offset_metadata_bytes_max = 9000;
    cluster->level = ACCESS_GROUPS_LEVEL - 1;
    assert_int_equal(set_group("shop", 60000, 0), WEIR_EVERSION);
    assert_int_equal(group_members_max(&broker), 1000);
    assert_int_equal(group_metadata_bytes_max(&broker), 4096);
    cluster->level++;
    assert_int_equal(group_members_max(&broker), 2000);
    assert_int_equal(group_metadata_bytes_max(&broker), 9000);
}

static void groups__are_limited_and_reuse_their_slots(void **state)
{
    struct cluster_record record;
    struct meta_plan plan = {0};
    (void)state;
    cluster->level = ACCESS_GROUPS_LEVEL;
    cluster_record_init(&record);
    planned = cluster->access;
    for (uint32_t slot = 0; slot < ACCESS_GROUPS_MAX; slot++) {
        struct access_group group = {.session_ms = 9000 + slot};
        (void)snprintf(group.name, sizeof(group.name), "g%u", slot);
        access_put_group(&record, slot, &group);
        __wrap_meta_plan_put(&plan, &record);
    }
    cluster->access = planned;
    cluster_record_close(&record);
    assert_int_equal(set_group("more", 60000, 0), WEIR_ETOOBIG);
    assert_int_equal(set_group("g7", 0, 0), 0);
    assert_int_equal(set_group("more", 60000, 0), 0);
    assert_int_equal(group_own_timeouts(&broker, "g7").session_ms, 0);
    assert_int_equal(group_own_timeouts(&broker, "g70").session_ms, 9070);
}

static void prefixes__are_found_between_other_rules(void **state)
{
    (void)state;
    RULE(ACCESS_READ, "x", .prefixed = true);
    RULE(ACCESS_READ, "xab", .prefixed = true, .deny = true);
    RULE(ACCESS_WRITE, "xaa", .prefixed = true);
    RULE(ACCESS_ALTER, "xaa", .prefixed = true);
    RULE(ACCESS_READ, "xabc", .prefixed = true);
    RULE(ACCESS_DELETE, "xb");
    assert_true(may(ACCESS_READ, "x") && may(ACCESS_READ, "xa") && may(ACCESS_READ, "xac"));
    assert_true(may(ACCESS_WRITE, "xaaz") && may(ACCESS_ALTER, "xaaz") && may(ACCESS_READ, "xaaz"));
    assert_false(may(ACCESS_READ, "xab") || may(ACCESS_READ, "xabcd") || may(ACCESS_READ, "xabd"));
    assert_false(may(ACCESS_WRITE, "xa") || may(ACCESS_WRITE, "xab") || may(ACCESS_DELETE, "xbc"));
    assert_false(may(ACCESS_READ, "y") || may(ACCESS_READ, "w") || may(ACCESS_READ, ""));
}

static void long_removals__are_planned_in_slices(void **state)
{
    enum { RULES = 300 };
    Weir__AccessFilter nothing = WEIR__ACCESS_FILTER__INIT, last = nothing;
    Weir__AccessFilter *filters[ACCESS_FILTERS_MAX];
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    (void)state;
    for (unsigned i = 0; i < RULES; i++) {
        struct access_rule rule = {.operation = i % 2 == 0 ? ACCESS_READ : ACCESS_WRITE};
        (void)snprintf(rule.name, sizeof(rule.name), "t%u", i);
        assert_int_equal(add_rule(rule), 0);
    }
    for (m.removals = filters; m.n_removals < ACCESS_FILTERS_MAX - 1; m.n_removals++) {
        filters[m.n_removals] = &nothing;
    }
    last.resource = last.pattern = last.permission = ACCESS_ANY;
    last.operation = ACCESS_READ;
    filters[m.n_removals++] = &last;
    assert_int_equal(submit(&m), 0);
    assert_true(n_slices > 2 * ACCESS_FILTERS_MAX);
    assert_int_equal(cluster->access->n_rules, RULES / 2);
    assert_true(!may(ACCESS_READ, "t298") && may(ACCESS_WRITE, "t299"));

    assert_int_equal(remove_user("app"), 0);
    assert_true(n_slices > 2);
    assert_int_equal(cluster->access->n_rules, 0);
    assert_int_equal(remove_user("app"), WEIR_ENOTFOUND);
}

static void fold_removal_of_app(void)
{
    assert_true(access_table_fold(&cluster->access, "access/user/0", (const uint8_t *)"", 0));
}

static void plan__is_dropped_when_the_table_changes_between_slices(void **state)
{
    (void)state;
    between_slices = fold_removal_of_app;
    assert_int_equal(TRY_RULE(ACCESS_READ, "orders"), WEIR_ENOTLEADER);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rules__allow_by_name_prefix_and_host_and_a_denial_wins),
        TEST(prefixes__are_found_between_other_rules),
        TEST(long_removals__are_planned_in_slices),
        TEST(plan__is_dropped_when_the_table_changes_between_slices),
        TEST(own_topics__are_hidden_or_read_with_their_exact_name),
        TEST(anonymous__may_do_what_no_rule_denies),
        TEST(session__ends_with_its_user_or_password),
        TEST(unknown_user__gets_a_steady_salt_of_its_own),
        TEST(quota__allows_one_second_at_once_and_then_its_rate),
        TEST(limits__refuse_the_whole_change_and_slots_are_used_again),
        TEST(native_requests__need_a_right_or_the_secret),
        TEST(native_transactions__need_the_right_to_their_name),
        TEST(group_poll__is_refused_for_a_hidden_topic),
        TEST(golden_file__has_settings_of_groups),
        TEST(groups__get_settings_and_higher_limits_only_after_the_upgrade),
        TEST(groups__are_limited_and_reuse_their_slots),
        TEST(golden_file__has_users_rules_and_quotas),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
