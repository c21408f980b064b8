/* Groups of KIP-848, without a broker. */
#include <assert.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "../../nomem.h"
#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/classic/member.h"
#include "nodes/broker/groups/managed/mixed.h"
#include "nodes/broker/groups/share.h"
#include "proto/kafka/errors.h"

#define MS           UINT64_C(1000000)
#define SESSION_MS   45000
#define HEARTBEAT_MS 5000
#define MEMBERS_MAX  1000
#define REBALANCE_MS 20000
#define TOPICS       3u /* "a" to "c"; a set of partitions has a byte for each */
#define CLIENTS      6u
#define GROUP        "g/1"

struct client {
    char id[CLASSIC_MEMBER_ID_MAX + 1];
    const char *instance;
    bool is_classic, is_live;
    bool is_unsure; /* it sends all fields, or joins again */
    enum managed_assignor assignor;
    int32_t epoch;
    uint32_t topics;
    uint32_t owned, assigned, reported;
};

static struct {
    char name[2];
    uint8_t id[TOPIC_ID_SIZE];
    uint32_t n_partitions;
} topics[TOPICS];
static struct client clients[CLIENTS];
static struct managed_group *group;
static struct group_view view;
static uint32_t session_ms; /* of the group */
static struct classic_host classic_host;
static uint64_t now, seed, topics_version;
static bool has_faults, is_lagging;

static uint32_t below(uint32_t n)
{
    seed = seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(seed >> 33) % n;
}

static bool fault(uint32_t one_in)
{
    return has_faults && below(one_in) == 0;
}

static bool allocation_fails(void)
{
    return fault(150);
}

/* --- The coordinator --- */

static bool find_topic(struct managed_host *h, const char *name, struct managed_topic *ret_topic)
{
    (void)h;
    size_t i = (size_t)(name[0] - 'a');
    *ret_topic = (struct managed_topic){topics[i].id, topics[i].id[0], topics[i].n_partitions};
    return topics[i].n_partitions > 0 && !is_lagging;
}

static bool lags(struct managed_host *h, const char *name, uint32_t number)
{
    (void)h;
    (void)name;
    (void)number;
    return is_lagging;
}

static struct managed_host host = {
    .find_topic = find_topic, .lags = lags, .topics_version = &topics_version};

static bool encode(struct bytes *batch)
{
    struct batch_builder b;
    bytes_init(batch, 16U << 20);
    batch_begin(&b, batch, 1000);
    managed_put_changes(group, &b, 1000);
    return batch_finish(&b) > 0;
}

/* A write can fail before or after it has reached the log. */
static bool store(void)
{
    struct bytes batch;
    struct batch_iter it;
    struct batch_record r;
    bool is_written = encode(&batch) && !fault(15);
    if (is_written) {
        assert_int_equal(batch_iter_init(&it, batch.data, batch.len, NULL), 0);
        while (batch_iter_next(&it, &r, NULL) == 1) {
            while (group_view_apply(&view, &r) == WEIR_ENOMEM) {}
        }
    }
    bytes_close(&batch);
    if (!is_written || fault(15)) {
        return false;
    }
    managed_stored(group, group->version);
    return true;
}

static bool arrives(const struct managed_answer *answer)
{
    return (answer->version <= group->version_stored || store()) && !fault(6);
}

static void fail_over(void)
{
    const struct view_group *known = group_view_find(&view, GROUP);
    managed_free(group);
    while ((group = managed_load(&host, known, now)) == NULL) {}
    assert_int_equal(group->state->n_members, known->managed_by_id.n);
}

static int set_up(void **state)
{
    (void)state;
    memset(clients, 0, sizeof(clients));
    for (uint8_t i = 0; i < TOPICS; i++) {
        topics[i].name[0] = (char)('a' + i);
        topics[i].id[0] = (uint8_t)(i + 1);
        topics[i].n_partitions = 4;
    }
    now = MS;
    session_ms = SESSION_MS;
    host.limits = classic_host.limits = (struct classic_limits){MEMBERS_MAX, SESSION_MS};
    has_faults = is_lagging = false;
    classic_host.serial = 0;
    group_view_init(&view);
    group = managed_new(&host, GROUP, NULL);
    return !store();
}

static int tear_down(void **state)
{
    (void)state;
    managed_free(group);
    assert_int_equal(host.bytes + view.n_ignored, 0);
    group_view_close(&view);
    return 0;
}

/* --- Clients --- */

static struct client *start(size_t i, const char *instance, uint32_t subscribed)
{
    struct classic_join join = {.sender.instance_id = "", .client_id = "c/%2F"};
    clients[i] = (struct client){
        .instance = instance, .topics = subscribed, .is_live = true, .is_unsure = true};
    classic_make_id(&classic_host, &join, clients[i].id);
    return &clients[i];
}

static struct classic_sender sender_of(const struct client *c)
{
    return (struct classic_sender){c->id, c->instance, c->epoch};
}

static void take_assignment(struct client *c, const struct managed_member *m)
{
    struct group_share share = {.member = &m->base, .kind = SHARE_ASSIGNED};
    c->assigned = 0;
    while (group_share_next(&share)) {
        for (uint32_t i = 0; i < share.n; i++) {
            c->assigned |= 1U << (8 * (uint32_t)(share.topic->name[0] - 'a') + share.partitions[i]);
        }
    }
    c->owned |= c->assigned;
    for (size_t i = 0; i < CLIENTS; i++) {
        assert_true(&clients[i] == c || (clients[i].owned & c->owned) == 0);
    }
}

static uint32_t list_owned(const struct client *c, uint32_t topic, int32_t ret_partitions[8])
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < 8; i++) {
        if ((c->owned >> (8 * topic + i) & 1) != 0) {
            ret_partitions[n++] = (int32_t)i;
        }
    }
    return n;
}

static int16_t beat(struct client *c)
{
    struct managed_beat b = {.session_ms = session_ms,
                             .sender = sender_of(c),
                             .client_id = "c",
                             .host = "h:1",
                             .rebalance_ms = -1};
    struct managed_answer answer;
    struct managed_claim claims[TOPICS];
    int32_t partitions[TOPICS][8];
    char names[2 * TOPICS];
    size_t len = 0;
    for (uint32_t i = 0; i < TOPICS; i++) {
        claims[i] = (struct managed_claim){topics[i].name, topics[i].id, partitions[i],
                                           list_owned(c, i, partitions[i])};
        if ((c->topics >> i & 1) != 0) {
            memcpy(names + len, topics[i].name, 2);
            len += 2;
        }
    }
    if (c->is_unsure) {
        b.rebalance_ms = REBALANCE_MS;
        b.assignor = c->assignor;
        b.subscription.names = (struct managed_texts){names, len};
    }
    if (c->is_unsure || c->reported != c->owned) {
        b.owned = claims;
        b.n_owned = TOPICS;
    }
    c->reported = c->owned;
    int16_t error = managed_heartbeat(group, &b, now, &answer);
    c->is_unsure = error != KAFKA_NONE || !arrives(&answer);
    if (!c->is_unsure && answer.member != NULL) {
        c->epoch = answer.member->epoch;
        if (answer.has_assignment) {
            take_assignment(c, answer.member);
        }
    }
    return error;
}

static void encode_subscription(const struct client *c, struct bytes *out)
{
    int32_t partitions[8];
    bytes_init(out, 1024);
    bytes_put_be16(out, 1);
    bytes_put_be32(out, (uint32_t)__builtin_popcount(c->topics));
    for (uint32_t i = 0; i < TOPICS; i++) {
        if ((c->topics >> i & 1) != 0) {
            consumer_put_topic(out, topics[i].name);
        }
    }
    bytes_put_be32(out, UINT32_MAX);
    bytes_put_be32(out, c->owned != 0 ? TOPICS : 0);
    for (uint32_t i = 0; c->owned != 0 && i < TOPICS; i++) {
        uint32_t n = list_owned(c, i, partitions);
        consumer_put_topic(out, topics[i].name);
        bytes_put_be32(out, n);
        for (uint32_t k = 0; k < n; k++) {
            bytes_put_be32(out, (uint32_t)partitions[k]);
        }
    }
}

/* A cooperative consumer: a heartbeat, and if necessary a join and a sync. */
static int16_t classic_beat(struct client *c)
{
    struct classic_sync sync = {.sender = sender_of(c)};
    struct managed_answer answer;
    struct bytes metadata;
    int16_t error = KAFKA_REBALANCE_IN_PROGRESS;
    if (!c->is_unsure) {
        error = mixed_heartbeat(group, &sync.sender, now);
    }
    if (error != KAFKA_REBALANCE_IN_PROGRESS) {
        return error;
    }
    encode_subscription(c, &metadata);
    struct classic_protocol protocol = {"sticky", {metadata.data, metadata.len}};
    struct classic_join join = {.sender = sync.sender,
                                .client_id = "c",
                                .host = "h:1",
                                .session_ms = SESSION_MS,
                                .protocol_type = "consumer",
                                .protocols = &protocol,
                                .n_protocols = 1};
    error = KAFKA_COORDINATOR_NOT_AVAILABLE;
    if (bytes_error(&metadata) == 0) {
        error = mixed_join(group, &(struct mixed_join){.join = join}, now, &answer);
    }
    bytes_close(&metadata);
    c->is_unsure = error != KAFKA_NONE || !arrives(&answer);
    if (!c->is_unsure) {
        sync.sender.generation = c->epoch = answer.member->epoch;
        assert_int_equal(mixed_sync(group, &sync, now, &answer), KAFKA_NONE);
        take_assignment(c, answer.member);
    }
    return error;
}

/* No running client is ever fenced or forgotten. */
static void step(struct client *c)
{
    int error = c->is_classic ? classic_beat(c) : beat(c);
    if (error != KAFKA_COORDINATOR_NOT_AVAILABLE && error != KAFKA_COORDINATOR_LOAD_IN_PROGRESS &&
        error != KAFKA_UNRELEASED_INSTANCE_ID) {
        assert_int_equal(error, KAFKA_NONE);
    }
}

static void stop(struct client *c, int32_t epoch)
{
    c->owned = c->assigned = 0;
    c->is_live = false;
    c->epoch = epoch;
    struct classic_sender sender = sender_of(c);
    (void)(c->is_classic ? mixed_leave(group, &sender) : beat(c));
}

/* Longer than a session. */
static void settle(void)
{
    for (int round = 0; round < 20; round++) {
        for (struct client *c = clients; c < clients + CLIENTS; c++) {
            c->owned = c->assigned;
            if (c->is_live) {
                step(c);
            }
        }
        now += HEARTBEAT_MS * MS;
        managed_tick(group, now);
    }
    assert_true(store());
    assert_string_equal(managed_state_name(group), "Stable");
}

/* --- Tests --- */

static void managed__accepts_the_previous_epoch_only_with_own_partitions(void **state)
{
    (void)state;
    struct client *a = start(0, "", 1);
    settle();
    struct client before = *a;
    start(1, "", 1);
    settle();
    fail_over();
    struct classic_sender stale = sender_of(&before), current = sender_of(a), tool = {"", "", -1};
    assert_int_equal(managed_may_commit(group, &stale, true), KAFKA_STALE_MEMBER_EPOCH);
    assert_int_equal(managed_may_commit(group, &current, true), KAFKA_NONE);
    assert_int_equal(managed_may_commit(group, &current, false), KAFKA_UNSUPPORTED_VERSION);
    assert_int_equal(managed_may_commit(group, &tool, true), KAFKA_UNKNOWN_MEMBER_ID);
    before.is_unsure = a->is_unsure = true;
    assert_int_equal(beat(&before), KAFKA_FENCED_MEMBER_EPOCH);
    a->epoch = before.epoch;
    assert_int_equal(beat(a), KAFKA_NONE);
    assert_int_equal(a->epoch++, current.generation);
    assert_int_equal(beat(a), KAFKA_FENCED_MEMBER_EPOCH);
}

static void managed__removes_a_member_that_does_not_release(void **state)
{
    (void)state;
    struct client *a = start(0, "", 1);
    settle();
    struct client *b = start(1, "", 1);
    step(b);
    step(a);
    fail_over();
    now += REBALANCE_MS * MS - 1;
    managed_tick(group, now);
    step(a);
    step(b);
    assert_int_equal(b->owned, 0);
    managed_tick(group, ++now);
    assert_int_equal(beat(a), KAFKA_UNKNOWN_MEMBER_ID);
    a->owned = 0;
    step(b);
    assert_int_equal(b->owned, 0xf);
}

static void managed__keeps_the_range_of_a_static_member(void **state)
{
    (void)state;
    start(0, "y", 3)->assignor = ASSIGNOR_RANGE;
    start(1, "x", 3);
    start(2, "z", 3);
    settle();
    assert_true(clients[1].owned == 0x303 && clients[0].owned == 0x404);
    struct client former = clients[1], *next = start(3, "x", 3);
    assert_int_equal(beat(next), KAFKA_UNRELEASED_INSTANCE_ID);
    stop(&clients[1], MANAGED_AWAY);
    fail_over();
    step(&clients[0]);
    step(next);
    assert_true(next->owned == former.owned && next->epoch == former.epoch);
    assert_int_equal(beat(&former), KAFKA_FENCED_INSTANCE_ID);
    assert_int_equal(group_view_find(&view, GROUP)->managed_by_id.n, 3);
}

static void managed__follows_topics_but_not_a_coordinator_that_lags(void **state)
{
    (void)state;
    struct client *a = start(0, "", 7);
    settle();
    is_lagging = a->is_unsure = true;
    fail_over();
    step(a);
    assert_int_equal(a->assigned, 0xf0f0f);
    is_lagging = false;
    topics[0].n_partitions = 0;
    topics[1].id[0] = 9;
    topics[1].n_partitions = 2;
    topics[2].n_partitions = 5;
    topics_version++;
    step(a);
    assert_int_equal(a->assigned, 0x1f0300);
    assert_int_equal(group->state->n_topics, 2);
    topics[2].n_partitions = 0;
    fail_over();
    step(a);
    assert_int_equal(a->assigned, 0x300);
}

static void managed__takes_thousands_of_topics_and_a_thousand_members(void **state)
{
    static char names[2500][6];
    struct managed_claim none;
    struct managed_answer answer;
    (void)state;
    for (unsigned i = 0; i < 2500; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "a%04u", i);
    }
    for (unsigned i = 0; i <= MEMBERS_MAX; i++) {
        size_t len = i + 2 < MEMBERS_MAX ? sizeof(names[0]) : sizeof(names);
        struct managed_beat b = {.session_ms = session_ms,
                                 .sender = {names[i], "", MANAGED_JOIN},
                                 .client_id = "",
                                 .host = "",
                                 .subscription.names = {(const char *)names, len},
                                 .owned = &none};
        assert_int_equal(managed_heartbeat(group, &b, now, &answer),
                         i < MEMBERS_MAX ? KAFKA_NONE : KAFKA_GROUP_MAX_SIZE_REACHED);
    }
    assert_true(store());
    fail_over();
    uint32_t n = 0;
    const struct membership *last = &managed_find(group, "a0999")->base;
    for (uint32_t i = 0; i < group->state->n_slots; i++) {
        n += group->state->slots[i].target == last;
    }
    assert_int_equal(n, 2499 * 4 / 2);
}

static void managed__stores_a_changed_session_and_keeps_members_beyond_a_lowered_limit(void **state)
{
    (void)state;
    start(0, "one", 1);
    start(1, "two", 1);
    settle();
    session_ms = 10 * SESSION_MS;
    assert_int_equal(beat(&clients[0]), KAFKA_NONE);
    assert_true(store());
    host.limits.members_max = 1;
    fail_over();
    assert_int_equal(group->state->n_members, 2);
    managed_tick(group, now + (session_ms - 1) * MS);
    assert_int_equal(group->state->n_members, 1);
    managed_tick(group, now + session_ms * MS);
    assert_int_equal(group->state->n_members, 0);
}

static_assert(CLASSIC_MEMBERS_MAX * (sizeof(struct managed_member) + 64) <= CLASSIC_GROUP_BYTES_MAX,
              "the highest limit of members can be reached");

static void mixed__keeps_partitions_through_both_changes_of_the_protocol(void **state)
{
    (void)state;
    start(0, "", 1);
    start(1, "", 1)->is_classic = true;
    start(2, "", 1)->is_classic = true;
    settle();
    assert_null(mixed_to_classic(group, &classic_host, now));
    stop(&clients[0], MANAGED_LEAVE);
    settle();
    struct classic_group *classic = mixed_to_classic(group, &classic_host, now);
    struct classic_sender sender = sender_of(&clients[2]);
    assert_int_equal(classic_may_commit(classic, &sender, now), CLASSIC_OK);
    assert_int_equal(classic_heartbeat(classic, &sender, now), CLASSIC_REBALANCING);
    managed_free(group);
    group = managed_new(&host, GROUP, group_view_find(&view, GROUP));
    assert_int_equal(mixed_from_classic(group, classic, now), KAFKA_NONE);
    classic_free(classic);
    step(start(0, "", 1));
    assert_int_equal(clients[0].owned, 0);
    fail_over();
    assert_int_equal(managed_may_commit(group, &sender, false), KAFKA_NONE);
    settle();
    assert_int_equal(__builtin_popcount(clients[0].owned), 1);
}

/* The partitions of "a" that it may commit with this epoch. */
static uint32_t held_since(const struct client *c, int32_t epoch)
{
    const struct group_topic *t = group_state_find_topic(group->state, "a");
    uint32_t held = 0;
    for (uint32_t i = 0; i < 8; i++) {
        held |= (uint32_t)managed_has_held(managed_find(group, c->id), t, i, epoch) << i;
    }
    return held;
}

static void managed__knows_since_when_a_partition_is_held(void **state)
{
    (void)state;
    struct client *a = start(0, "", 1);
    settle();
    int32_t first = a->epoch;
    start(1, "", 1);
    settle();
    uint32_t kept = a->owned;
    assert_int_equal(held_since(a, first), kept);
    stop(&clients[1], MANAGED_LEAVE);
    settle();
    for (int round = 0; round < 2; round++) {
        assert_int_equal(held_since(a, first - 1), 0);
        assert_int_equal(held_since(a, first), kept);
        assert_int_equal(held_since(a, a->epoch - 1), kept);
        assert_int_equal(held_since(a, a->epoch), 0xf);
        assert_int_equal(held_since(a, a->epoch + 1), 0);
        fail_over();
    }
}

static void mixed__ignores_the_claims_of_a_fresh_id(void **state)
{
    struct managed_answer answer;
    struct bytes metadata;
    (void)state;
    step(start(0, "", 1));
    struct client *c = start(1, "", 1);
    c->owned = 3;
    encode_subscription(c, &metadata);
    struct classic_protocol protocol = {"sticky", {metadata.data, metadata.len}};
    struct mixed_join request = {.join = {.sender = sender_of(c),
                                          .client_id = "c",
                                          .host = "h:1",
                                          .session_ms = 1000,
                                          .protocol_type = "consumer",
                                          .protocols = &protocol,
                                          .n_protocols = 1,
                                          .requires_id = true}};
    for (int round = 0; round < 2; round++) {
        assert_int_equal(mixed_join(group, &request, now, &answer), KAFKA_UNKNOWN_MEMBER_ID);
        request.join.sender.member_id = "";
        classic_make_id(&classic_host, &request.join, request.new_id);
        assert_int_equal(mixed_join(group, &request, now, &answer), KAFKA_MEMBER_ID_REQUIRED);
        request.join.sender.member_id = request.new_id;
        assert_int_equal(mixed_join(group, &request, now, &answer), KAFKA_NONE);
        assert_int_equal(answer.member->base.n_held, 0);
        now += 1000 * MS;
        managed_tick(group, now);
    }
    bytes_close(&metadata);
}

static void managed__keeps_matches_that_it_cannot_replace(void **state)
{
    struct managed_answer answer;
    (void)state;
    step(start(0, "", 0));
    struct managed_beat b = {.session_ms = session_ms,
                             .sender = sender_of(&clients[0]),
                             .rebalance_ms = -1,
                             .subscription = {.pattern = {".", 2}, .matches = {"a", 2}}};
    assert_int_equal(managed_heartbeat(group, &b, now, &answer), KAFKA_NONE);
    b.sender.generation = answer.member->epoch;
    group->bytes += CLASSIC_GROUP_BYTES_MAX;
    for (b.matched_at = 1; b.matched_at <= 2; b.matched_at++) {
        b.keeps_matches = b.matched_at == 1;
        b.subscription.matches = (struct managed_texts){b.keeps_matches ? NULL : "b\0c", 4};
        assert_int_equal(managed_heartbeat(group, &b, now, &answer), KAFKA_NONE);
        assert_string_equal(answer.member->subscription.matches.data, "a");
        assert_int_equal(answer.member->matched_at, 1); /* so it is tried again */
    }
    b.subscription.pattern.data = "b";
    assert_int_equal(managed_heartbeat(group, &b, now, &answer), KAFKA_GROUP_MAX_SIZE_REACHED);
    group->bytes -= CLASSIC_GROUP_BYTES_MAX;
}

static void managed__stays_within_the_share_of_its_user(void **state)
{
    const size_t share = (size_t)CLASSIC_HOST_BYTES_MAX / 4 * 3;
    (void)state;
    group->user = 7;
    topics[1].n_partitions = 0;
    struct client *a = start(0, "", 3);
    settle();
    assert_true(host.bytes_of_user[7] >=
                group->bytes + sizeof(struct group_topic) + 4 * sizeof(struct group_slot));
    host.bytes += share;
    host.bytes_of_user[7] += share;
    topics[0].n_partitions = topics[1].n_partitions = 5;
    topics_version++;
    for (int round = 0; round < 2; round++) {
        assert_int_equal(beat(start(1, "", 1)), KAFKA_GROUP_MAX_SIZE_REACHED);
        assert_int_equal(beat(a), KAFKA_NONE);
        assert_int_equal(a->assigned, 0xf);
        fail_over();
    }
    host.bytes_of_user[7] -= share; /* as if another user had it */
    step(a);
    assert_int_equal(a->assigned, 0x1f1f);
    host.bytes -= share;
    stop(a, MANAGED_LEAVE);
    assert_true(view.users[7].groups == 1 && view.users[0].groups == 0);
    assert_int_equal(view.users[7].bytes, view.bytes);
}

static void mixed__hands_the_user_to_the_classic_group(void **state)
{
    struct bytes record;
    (void)state;
    group->user = 7;
    start(0, "", 1);
    start(1, "", 1)->is_classic = true;
    settle();
    stop(&clients[0], MANAGED_LEAVE);
    settle();
    struct classic_group *g = mixed_to_classic(group, &classic_host, now);
    g->leader = classic_member_at(g->members.next);
    bytes_init(&record, 4096);
    classic_encode(g, &record);
    classic_free(g);
    g = classic_new(&classic_host, GROUP);
    assert_int_equal(classic_decode(g, record.data, record.len, now), 0);
    assert_int_equal(classic_host.bytes_of_user[7], g->bytes);
    classic_host.bytes = classic_host.bytes_of_user[7] = (size_t)CLASSIC_HOST_BYTES_MAX / 4 * 3;
    assert_false(classic_has_room(g, 1, 0));
    classic_host.bytes_of_user[7] = g->bytes;
    assert_true(classic_has_room(g, 1, 0));
    classic_host.bytes = g->bytes;
    classic_free(g);
    bytes_close(&record);
}

/* WEIR_MAKE_GOLDEN writes the file: once, for a new format. */
static void managed__reads_and_writes_the_golden_file(void **state)
{
    const char *path = "tests/golden/broker/groups_managed_v1.bin";
    uint8_t golden[2048];
    struct bytes batch;
    struct managed_answer answer;
    (void)state;
    struct client *a = start(0, "x", 1);
    a->assignor = ASSIGNOR_RANGE;
    step(a);
    start(1, "", 1)->is_classic = true;
    step(&clients[1]);
    struct managed_beat b = {.session_ms = session_ms,
                             .sender = sender_of(a),
                             .rack = "r",
                             .rebalance_ms = -1,
                             .subscription = {.pattern = {"b.*", 4}, .matches = {"b", 2}}};
    assert_int_equal(managed_heartbeat(group, &b, now, &answer), KAFKA_NONE);
    assert_true(store());
    for (int round = 0; round < 2; round++) {
        group->version_stored = 0;
        assert_true(encode(&batch));
        FILE *f = getenv("WEIR_MAKE_GOLDEN") != NULL && round == 0 ? fopen(path, "wb") : NULL;
        if (f != NULL) {
            assert_int_equal(fwrite(batch.data, 1, batch.len, f), batch.len);
            assert_int_equal(fclose(f), 0);
        }
        f = fopen(path, "rb");
        assert_non_null(f);
        assert_int_equal(fread(golden, 1, sizeof(golden), f), batch.len);
        assert_int_equal(fclose(f), 0);
        assert_memory_equal(golden, batch.data, batch.len);
        bytes_close(&batch);
        fail_over();
    }
}

static void act_at_random(void)
{
    static const char *const instances[CLIENTS] = {"x", "y", "", "", "", ""};
    uint32_t i = below(CLIENTS), choice = below(30);
    struct client *c = &clients[i];
    if (!c->is_live) {
        start(i, instances[i], 1 + below(7))->is_classic = i >= 4;
        c->assignor = (enum managed_assignor)below(3);
    } else if (choice == 0) {
        fail_over();
    } else if (choice == 1 && i != 2) {
        stop(c, i < 2 ? MANAGED_AWAY : MANAGED_LEAVE);
    } else if (choice == 2) {
        c->topics = 1 + below(7);
        c->is_unsure = true;
    } else if (choice == 3 && topics[i % TOPICS].n_partitions < 8) {
        topics[i % TOPICS].n_partitions++;
        topics_version++;
    } else if (choice < 12) {
        c->owned = c->assigned;
    } else {
        step(c);
    }
}

static void managed__never_gives_a_partition_two_owners(void **state)
{
    for (uint64_t run = 1; run <= 200; run++) {
        uint32_t wanted = 0, owned = 0;
        seed = run;
        has_faults = true;
        for (int i = 0; i < 400; i++) {
            act_at_random();
        }
        has_faults = false;
        settle();
        for (const struct client *c = clients; c < clients + CLIENTS; c++) {
            uint32_t subscribed = 0;
            for (uint32_t t = 0; c->is_live && t < TOPICS; t++) {
                subscribed |= (c->topics >> t & 1) * ((1U << topics[t].n_partitions) - 1) << 8 * t;
            }
            assert_int_equal(c->owned & ~subscribed, 0);
            wanted |= subscribed;
            owned |= c->owned;
        }
        assert_int_equal(owned, wanted);
        fail_over();
        assert_true(managed_is_stable(group));
        tear_down(state);
        set_up(state);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(managed__accepts_the_previous_epoch_only_with_own_partitions),
        TEST(managed__removes_a_member_that_does_not_release),
        TEST(managed__keeps_the_range_of_a_static_member),
        TEST(managed__follows_topics_but_not_a_coordinator_that_lags),
        TEST(managed__takes_thousands_of_topics_and_a_thousand_members),
        TEST(managed__stores_a_changed_session_and_keeps_members_beyond_a_lowered_limit),
        TEST(mixed__keeps_partitions_through_both_changes_of_the_protocol),
        TEST(managed__knows_since_when_a_partition_is_held),
        TEST(mixed__ignores_the_claims_of_a_fresh_id),
        TEST(managed__keeps_matches_that_it_cannot_replace),
        TEST(managed__stays_within_the_share_of_its_user),
        TEST(mixed__hands_the_user_to_the_classic_group),
        TEST(managed__reads_and_writes_the_golden_file),
        TEST(managed__never_gives_a_partition_two_owners),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
