/* Kafka's classic group protocol, without a broker. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/broker/groups/classic/classic.h"
#include "nodes/broker/groups/view.h"

#define MS           UINT64_C(1000000)
#define SESSION_MS   5000
#define REBALANCE_MS 12000
#define CLIENTS      6
#define PARTITIONS   8
#define WAITING      (-1)

enum phase { JOIN, SYNC, CONSUME };

struct client {
    struct classic_waiter waiter;
    const char *instance;
    char id[CLASSIC_MEMBER_ID_MAX + 1];
    const char *protocols[2];
    struct classic_data metadata;
    bool is_old; /* does not know MEMBER_ID_REQUIRED and KIP-814 */
    enum phase phase;
    int result; /* of its last join or sync */
    int32_t generation;
    bool assigns;
    char members[2 * CLIENTS * CLIENTS][CLASSIC_MEMBER_ID_MAX + 1];
    unsigned n_members;
    uint8_t partitions; /* bits */
    /* In the random test */
    bool is_live, may_be_unknown;
    uint64_t acted_ns;
};

static struct classic_host host;
static struct classic_group *group;
static struct client clients[CLIENTS];
static struct client *const a = &clients[0], *const b = &clients[1], *const c = &clients[2];
static uint64_t now;
static uint64_t seed;
static struct bytes stored;   /* the newest record in the log */
static struct bytes proposed; /* in flight */
static uint64_t proposed_version;

static uint32_t below(uint32_t n)
{
    seed = seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(seed >> 33) % n;
}

/* --- Clients --- */

static void on_joined(struct classic_waiter *waiter, const struct classic_joined *answer)
{
    struct client *self = container_of(waiter, struct client, waiter);
    assert_int_equal(self->result, WAITING);
    self->result = answer->result;
    if (answer->result == CLASSIC_OK || answer->result == CLASSIC_MEMBER_ID_REQUIRED) {
        memmove(self->id, answer->member_id, strlen(answer->member_id) + 1);
    }
    if (answer->result != CLASSIC_OK) {
        return;
    }
    self->phase = SYNC;
    self->generation = answer->group->generation;
    self->assigns = answer->leads && !answer->skips_assignment;
    self->n_members = 0;
    LIST_FOREACH(it, &answer->group->members)
    {
        const struct classic_member *m = list_entry(it, struct classic_member, order);
        assert_true(self->n_members < sizeof(self->members) / sizeof(self->members[0]));
        memcpy(self->members[self->n_members++], m->id, sizeof(m->id));
    }
}

static void on_synced(struct classic_waiter *waiter, enum classic_result result,
                      const struct classic_group *g, const struct classic_member *m)
{
    struct client *self = container_of(waiter, struct client, waiter);
    assert_int_equal(self->result, WAITING);
    self->result = result;
    self->phase = result == CLASSIC_OK ? CONSUME : JOIN;
    if (result == CLASSIC_OK) {
        assert_int_equal(g->version_stored, g->version);
        self->partitions = m->assignment_len > 0 ? m->assignment[0] : 0;
    }
}

static void client_start(struct client *self, const char *instance)
{
    *self = (struct client){.waiter = {on_joined, on_synced},
                            .instance = instance,
                            .protocols = {"range", "sticky"},
                            .acted_ns = now};
}

static struct classic_sender sender_of(const struct client *self)
{
    return (struct classic_sender){self->id, self->instance, self->generation};
}

static int join_once(struct client *self)
{
    struct classic_protocol protocols[] = {{self->protocols[0], self->metadata},
                                           {self->protocols[1], self->metadata}};
    struct classic_join request = {.sender = sender_of(self),
                                   .client_id = "app",
                                   .host = "127.0.0.1",
                                   .session_ms = SESSION_MS,
                                   .rebalance_ms = REBALANCE_MS,
                                   .protocol_type = "consumer",
                                   .protocols = protocols,
                                   .n_protocols = self->protocols[1] != NULL ? 2 : 1,
                                   .requires_id = !self->is_old,
                                   .may_skip_assignment = !self->is_old,
                                   .random = UINT64_C(0x0123456789abcdef)};
    self->result = WAITING;
    self->phase = JOIN;
    classic_join(group, &request, &self->waiter, now);
    return self->result;
}

static int join(struct client *self)
{
    return join_once(self) == CLASSIC_MEMBER_ID_REQUIRED ? join_once(self) : self->result;
}

/* A leader deals the partitions out. */
static int send_sync(struct client *self)
{
    uint8_t bits[PARTITIONS] = {0};
    struct classic_assignment assignments[PARTITIONS];
    size_t n = self->n_members < PARTITIONS ? self->n_members : PARTITIONS;
    struct classic_sync request = {.sender = sender_of(self), .assignments = assignments};
    for (size_t i = 0; self->assigns && n > 0 && i < PARTITIONS; i++) {
        bits[i % n] |= (uint8_t)(1U << i);
        assignments[i % n] = (struct classic_assignment){self->members[i % n], {&bits[i % n], 1}};
        request.n_assignments = n;
    }
    self->result = WAITING;
    classic_sync(group, &request, &self->waiter, now);
    return self->result;
}

static int heartbeat(const struct client *self)
{
    struct classic_sender sender = sender_of(self);
    return classic_heartbeat(group, &sender, now);
}

static int commit(const struct client *self)
{
    struct classic_sender sender = sender_of(self);
    return classic_may_commit(group, &sender, now);
}

static int leave(const char *id, const char *instance)
{
    struct classic_sender sender = {id, instance, -1};
    return classic_leave(group, &sender, now);
}

/* --- The coordinator --- */

static void pass(uint64_t ms)
{
    now += ms * MS;
    classic_tick(group, now);
}

static void propose(void)
{
    if (proposed.len == 0 && classic_begin_store(group, &proposed_version)) {
        classic_encode(group, &proposed);
    }
}

static void reach_log(void)
{
    if (proposed.len > 0) {
        bytes_reset(&stored);
        bytes_put(&stored, proposed.data, proposed.len);
    }
}

static void end_store(enum classic_result result)
{
    if (proposed.len > 0) {
        bytes_reset(&proposed);
        classic_end_store(group, proposed_version, result, now);
    }
}

static void store(void)
{
    propose();
    reach_log();
    end_store(CLASSIC_OK);
}

static void fail_over(void)
{
    classic_free(group);
    bytes_reset(&proposed);
    host.serial += UINT64_C(1) << 32;
    group = classic_new(&host, "g");
    if (stored.len > 0) {
        assert_int_equal(classic_decode(group, stored.data, stored.len, now), 0);
    }
}

static int set_up(void **state)
{
    (void)state;
    now = 1000 * MS;
    host = (struct classic_host){.limits = {CLASSIC_MEMBERS_MAX, SESSION_MS}, .delay_ms = 1000};
    group = classic_new(&host, "g");
    bytes_init(&stored, 8U << 20);
    bytes_init(&proposed, 8U << 20);
    for (unsigned i = 0; i < CLIENTS; i++) {
        client_start(&clients[i], "");
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    classic_free(group);
    assert_int_equal(host.bytes, 0);
    bytes_close(&stored);
    bytes_close(&proposed);
    return 0;
}

/* `a` leads `b` in generation 1. */
static void form_pair(void)
{
    assert_int_equal(join(a), WAITING);
    assert_int_equal(join(b), WAITING);
    pass(host.delay_ms);
    assert_true(a->assigns && !b->assigns);
    assert_int_equal(send_sync(b), WAITING);
    assert_int_equal(send_sync(a), WAITING);
    store();
    assert_int_equal(a->partitions, 0x55);
    assert_int_equal(b->partitions, 0xaa);
}

/* --- Examples --- */

static void classic__rebalances_after_its_share_has_shrunk(void **state)
{
    const size_t of_other_groups = (size_t)CLASSIC_HOST_BYTES_MAX / 8 * 7;
    (void)state;
    group->user = 7;
    form_pair();
    host.bytes += of_other_groups;
    host.bytes_of_user[7] += of_other_groups;
    assert_int_equal(join(a), WAITING);
    assert_int_equal(join(b), CLASSIC_OK);
    assert_int_equal(send_sync(a), WAITING);
    store();
    assert_int_equal(a->result, CLASSIC_OK);
    assert_int_not_equal(join(c), WAITING);
    host.bytes -= of_other_groups;
}

static void classic__waits_for_each_further_first_member(void **state)
{
    (void)state;
    assert_int_equal(join_once(a), CLASSIC_MEMBER_ID_REQUIRED);
    assert_int_equal(group->state, CLASSIC_EMPTY);
    assert_int_equal(join_once(a), WAITING);
    pass(999);
    b->is_old = true;
    assert_int_equal(join_once(b), WAITING);
    pass(999);
    assert_int_equal(a->result, WAITING);
    pass(1);
    assert_int_equal(a->result, CLASSIC_OK);
    assert_int_equal(b->generation, 1);
    assert_int_equal(a->n_members, 2);
}

static void classic__answers_no_sync_before_the_generation_is_stored(void **state)
{
    (void)state;
    join(a);
    pass(1000);
    assert_int_equal(send_sync(a), WAITING);
    assert_int_equal(commit(a), CLASSIC_REBALANCING);
    propose();
    end_store(CLASSIC_UNAVAILABLE);
    assert_int_equal(a->result, CLASSIC_UNAVAILABLE);
    assert_int_equal(join(a), CLASSIC_OK);
    assert_int_equal(send_sync(a), WAITING);
    store();
    assert_int_equal(a->partitions, 0xff);
    assert_int_equal(commit(a), CLASSIC_OK);
}

static void classic__accepts_commits_while_members_join_again(void **state)
{
    (void)state;
    c->generation = -1;
    assert_int_equal(commit(c), CLASSIC_OK);
    form_pair();
    assert_int_equal(commit(c), CLASSIC_UNKNOWN_MEMBER);
    assert_int_equal(join(b), CLASSIC_OK); /* unchanged: no rebalance */
    b->metadata = (struct classic_data){(const uint8_t *)"released", 8};
    assert_int_equal(join(b), WAITING);
    assert_int_equal(heartbeat(a), CLASSIC_REBALANCING);
    assert_int_equal(commit(a), CLASSIC_OK);
    assert_int_equal(join(a), CLASSIC_OK);
    assert_int_equal(b->generation, 2);
    b->generation = 1;
    assert_int_equal(commit(b), CLASSIC_ILLEGAL_GENERATION);
}

static void classic__elects_a_protocol_that_all_support(void **state)
{
    (void)state;
    b->protocols[0] = "sticky";
    b->protocols[1] = NULL;
    form_pair();
    assert_string_equal(group->protocol, "sticky");
    c->protocols[1] = NULL;
    assert_int_equal(join(c), CLASSIC_INCONSISTENT_PROTOCOL);
    assert_int_equal(heartbeat(a), CLASSIC_OK);
}

static void classic__removes_members_that_are_silent_or_late(void **state)
{
    (void)state;
    form_pair();
    join(c);
    for (unsigned i = 0; i < REBALANCE_MS / 1000; i++) { /* `b` never joins, `a` is silent */
        assert_int_equal(heartbeat(b), CLASSIC_REBALANCING);
        assert_int_equal(group->n_members, i < SESSION_MS / 1000 ? 3 : 2);
        pass(1000);
    }
    assert_int_equal(heartbeat(b), CLASSIC_UNKNOWN_MEMBER);
    assert_true(c->assigns && c->n_members == 1);
    for (unsigned i = 0; i < REBALANCE_MS / 1000; i++) { /* `c` never syncs */
        assert_int_equal(heartbeat(c), CLASSIC_OK);
        pass(1000);
    }
    assert_int_equal(group->state, CLASSIC_EMPTY);
    assert_false(classic_is_idle(group));
    store();
    assert_true(classic_is_idle(group));
}

static void classic__replaces_a_static_member_without_a_rebalance(void **state)
{
    (void)state;
    a->instance = c->instance = "one";
    form_pair();
    assert_int_equal(join(c), CLASSIC_OK);
    assert_false(c->assigns);
    assert_int_equal(send_sync(c), WAITING);
    store();
    assert_int_equal(c->partitions, 0x55);
    fail_over();
    assert_int_equal(heartbeat(b), CLASSIC_OK);
    assert_int_equal(heartbeat(c), CLASSIC_OK);
    assert_int_equal(heartbeat(a), CLASSIC_FENCED_INSTANCE);
    assert_int_equal(commit(a), CLASSIC_FENCED_INSTANCE);
    assert_int_equal(join(a), CLASSIC_FENCED_INSTANCE);
    assert_int_equal(leave(a->id, "one"), CLASSIC_FENCED_INSTANCE);
    assert_int_equal(leave("", "two"), CLASSIC_UNKNOWN_MEMBER);
    assert_int_equal(leave("", "one"), CLASSIC_OK);
    assert_int_equal(heartbeat(b), CLASSIC_REBALANCING);
}

static void classic__does_not_fence_a_successor_that_a_failover_lost(void **state)
{
    (void)state;
    b->instance = c->instance = "one";
    form_pair();
    assert_int_equal(join(c), CLASSIC_OK);
    fail_over();
    assert_int_equal(send_sync(c), CLASSIC_UNKNOWN_MEMBER);
}

static void append_topic(void *data, const char *topic, size_t len)
{
    memcpy((char *)data + strlen(data), topic, len);
}

static void classic__rebalances_when_a_static_member_returns_with_other_topics(void **state)
{
    static const uint8_t x[] = {0, 0, 0, 0, 0, 1, 0, 1, 'x'};
    static const uint8_t y[] = {0, 0, 0, 0, 0, 1, 0, 1, 'y'};
    char topics[4] = "";
    (void)state;
    b->instance = c->instance = "one";
    a->metadata = b->metadata = (struct classic_data){x, sizeof(x)};
    c->metadata = (struct classic_data){y, sizeof(y)};
    form_pair();
    assert_int_equal(join(c), WAITING);
    assert_true(classic_each_topic(group, append_topic, topics));
    assert_string_equal(topics, "xy");
}

static void classic__limits_members_and_their_metadata(void **state)
{
    static const uint8_t large[CLASSIC_GROUP_BYTES_MAX / 2];
    (void)state;
    a->metadata = (struct classic_data){large, sizeof(large)};
    assert_int_equal(join(a), CLASSIC_GROUP_FULL);
    for (unsigned i = 0; i < 2 * CLASSIC_MEMBERS_MAX; i++) {
        b->id[0] = '\0';
        assert_int_equal(join_once(b), CLASSIC_MEMBER_ID_REQUIRED);
    }
    assert_int_equal(group->n_candidates, CLASSIC_MEMBERS_MAX);
    pass(SESSION_MS);
    assert_true(classic_is_idle(group));
    for (unsigned i = 0; i < CLASSIC_MEMBERS_MAX; i++) {
        b->id[0] = '\0';
        assert_int_equal(join(b), WAITING);
        classic_abandon(group, &b->waiter, now);
    }
    assert_int_equal(join(c), CLASSIC_GROUP_FULL);
}

/* --- Records --- */

/* WEIR_MAKE_GOLDEN writes the file: once, for a new format. */
static void compare_golden(const char *path, const struct bytes *made)
{
    uint8_t golden[2048];
    FILE *f = getenv("WEIR_MAKE_GOLDEN") != NULL ? fopen(path, "wb") : NULL;
    if (f != NULL) {
        assert_int_equal(fwrite(made->data, 1, made->len, f), made->len);
        assert_int_equal(fclose(f), 0);
    }
    f = fopen(path, "rb");
    assert_non_null(f);
    assert_int_equal(fread(golden, 1, sizeof(golden), f), made->len);
    assert_int_equal(fclose(f), 0);
    assert_memory_equal(golden, made->data, made->len);
}

static void fold(struct group_view *view, const struct bytes *batch)
{
    struct batch_iter it;
    struct batch_record r;
    assert_int_equal(batch_iter_init(&it, batch->data, batch->len, NULL), 0);
    while (batch_iter_next(&it, &r, NULL) == 1) {
        assert_int_equal(group_view_apply(view, &r), 0);
    }
}

static void classic__reads_and_writes_the_golden_file(void **state)
{
    const struct view_offset offset = {.offset = 7,
                                       .topic_number = 3,
                                       .by_kafka = true,
                                       .leader_epoch = 2,
                                       .cluster_id = 99,
                                       .metadata_len = 3,
                                       .metadata = (const uint8_t *)"a\0b"};
    struct group_view view;
    struct batch_builder builder;
    struct bytes batch;
    (void)state;
    a->instance = "one";
    b->metadata = (struct classic_data){(const uint8_t *)"meta", 4};
    form_pair();
    bytes_init(&batch, 4096);
    batch_begin(&builder, &batch, 1700000000000);
    group_put_members(&builder, 1700000000000, "g", &stored);
    group_put_commit(&builder, 1700000000000, "g", "x", 1, &offset);
    group_put_commit(&builder, 1700000000000, "g/x", "1", 0, &offset);
    group_put_offset(&builder, 1700000000000, "g/x", "1", 0, -1, 0);
    group_put_members(&builder, 1700000000000, "gone", NULL);
    assert_true(batch_finish(&builder) > 0);
    compare_golden("tests/golden/broker/groups_kafka_v1.bin", &batch);

    group_view_init(&view);
    fold(&view, &batch);
    const struct view_group *known = group_view_find(&view, "g");
    const struct view_offset *o = view_group_offset(known, "x", 1);
    assert_int_equal(view.groups.n, 1);
    assert_true(o->offset == 7 && o->topic_number == 3 && o->leader_epoch == 2);
    assert_memory_equal(o->metadata, "a\0b", 3);
    assert_int_equal(known->members->n_members, 2);
    assert_memory_equal(known->members->record, stored.data, stored.len);

    bytes_reset(&batch);
    batch_begin(&builder, &batch, 0);
    group_put_offset(&builder, 0, "g", "x", 1, -1, 0);
    group_put_members(&builder, 0, "g", NULL);
    assert_true(batch_finish(&builder) > 0);
    fold(&view, &batch);
    assert_int_equal(view.groups.n + view.bytes + view.n_ignored, 0);
    bytes_close(&batch);
}

/* --- Random histories --- */

static void on_lost(const struct classic_group *g, const struct classic_member *m)
{
    (void)g;
    for (unsigned i = 0; i < CLIENTS; i++) {
        assert_false(clients[i].is_live && strcmp(clients[i].id, m->id) == 0);
    }
}

static void disconnect(struct client *self)
{
    if (self->result == WAITING) {
        classic_abandon(group, &self->waiter, now);
        self->result = CLASSIC_UNAVAILABLE;
        self->phase = JOIN;
    }
}

static void act(struct client *self)
{
    self->acted_ns = now;
    if (!self->is_live || self->result == WAITING) {
        return;
    }
    assert_int_not_equal(self->result, CLASSIC_FENCED_INSTANCE);
    if (self->result == CLASSIC_UNKNOWN_MEMBER) {
        assert_true(self->may_be_unknown);
        self->may_be_unknown = false;
        self->id[0] = '\0';
    }
    if (self->phase == JOIN) {
        join_once(self);
    } else if (self->phase == SYNC) {
        send_sync(self);
    } else {
        self->result = heartbeat(self);
        self->phase = self->result == CLASSIC_OK ? CONSUME : JOIN;
    }
}

/* Only a member that never received an assignment may be missing in the log. */
static void fail_over_at_random(void)
{
    if (below(2) == 0) {
        reach_log();
    }
    fail_over();
    for (unsigned i = 0; i < CLIENTS; i++) {
        struct client *self = &clients[i];
        bool is_stored =
            stored.len > 0 && memmem(stored.data, stored.len, self->id, strlen(self->id)) != NULL;
        assert_true(is_stored || !self->is_live || self->phase != CONSUME);
        self->may_be_unknown = self->may_be_unknown || !is_stored;
    }
}

static void disturb(void)
{
    static const char *const instances[CLIENTS] = {"s0", "s1", "s2", "", "", ""};
    static const uint8_t metadata[] = "ab";
    uint32_t i = below(CLIENTS);
    struct client *self = &clients[i];
    uint32_t choice = below(10);
    if (choice == 0) {
        fail_over_at_random();
        return;
    }
    disconnect(self);
    if (choice <= 4) {
        client_start(self, instances[i]);
        self->is_live = true;
        self->is_old = i == CLIENTS - 1;
    } else if (choice == 5) {
        self->is_live = false;
    } else if (choice == 6 && self->is_live) {
        self->is_live = false;
        (void)leave(self->id, self->instance);
    } else if (choice == 7) {
        self->metadata = (struct classic_data){&metadata[below(2)], 1};
        self->phase = JOIN;
    }
}

/* A live client acts at least once a second. */
static void run(unsigned steps, bool disturbs)
{
    for (unsigned step = 0; step < steps; step++) {
        pass(below(200));
        for (unsigned i = 0; i < CLIENTS; i++) {
            if (now - clients[i].acted_ns > 800 * MS) {
                act(&clients[i]);
            }
        }
        act(&clients[below(CLIENTS)]);
        if (disturbs && below(12) == 0) {
            disturb();
        }
        propose();
        if (disturbs && below(20) == 0) {
            end_store(CLASSIC_UNAVAILABLE);
        } else if (below(3) == 0) {
            store();
        }
    }
}

static void check_settled(void)
{
    unsigned n_live = 0;
    unsigned partitions = 0;
    for (unsigned i = 0; i < CLIENTS; i++) {
        if (clients[i].is_live) {
            assert_int_equal(clients[i].phase, CONSUME);
            assert_int_equal(heartbeat(&clients[i]), CLASSIC_OK);
            assert_int_equal(partitions & clients[i].partitions, 0);
            partitions |= clients[i].partitions;
            n_live++;
        }
    }
    assert_int_equal(group->n_members, n_live);
    assert_int_equal(partitions, n_live > 0 ? 0xff : 0);
}

static void classic__never_forgets_a_live_member_in_concurrent_rebalances(void **state)
{
    for (uint64_t first = 1; first <= 300; first++) {
        seed = first;
        tear_down(state);
        set_up(state);
        host.lost = on_lost;
        host.delay_ms = below(2) * 1000;
        for (unsigned round = 0; round < 3; round++) {
            run(400, true);
            run(300, false);
            check_settled();
            fail_over();
            check_settled(); /* the failover moved nothing */
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(classic__rebalances_after_its_share_has_shrunk),
        TEST(classic__waits_for_each_further_first_member),
        TEST(classic__answers_no_sync_before_the_generation_is_stored),
        TEST(classic__accepts_commits_while_members_join_again),
        TEST(classic__elects_a_protocol_that_all_support),
        TEST(classic__removes_members_that_are_silent_or_late),
        TEST(classic__replaces_a_static_member_without_a_rebalance),
        TEST(classic__does_not_fence_a_successor_that_a_failover_lost),
        TEST(classic__rebalances_when_a_static_member_returns_with_other_topics),
        TEST(classic__limits_members_and_their_metadata),
        TEST(classic__reads_and_writes_the_golden_file),
        TEST(classic__never_forgets_a_live_member_in_concurrent_rebalances),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
