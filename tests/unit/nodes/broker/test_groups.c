/* Consumer groups without a broker: assignment, partitions held, and the fold of the records. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/broker/groups/assign.h"
#include "nodes/broker/groups/state.h"
#include "nodes/broker/groups/view.h"

#define SECOND_NS 1000000000u

/* --- Assignment --- */

static uint64_t next_random(uint64_t *seed)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return *seed >> 33;
}

static void group_assign__balances_equal_subscribers_with_the_fewest_moves(void **state)
{
    struct assign_member members[12];
    struct assign_slot slots[50] = {0}, before[50];
    uint64_t seed = 1;
    (void)state;
    for (int round = 0; round < 2000; round++) {
        uint32_t n = 1 + (uint32_t)(next_random(&seed) % 12),
                 k = (uint32_t)(next_random(&seed) % 50);
        uint32_t had[12] = {0}, moved = 0, needed = 0;
        for (uint32_t i = 0; i < n; i++) {
            members[i] = (struct assign_member){.topics = {{1}}};
        }
        for (uint32_t i = 0; i < k; i++) {
            int32_t owner = (int32_t)(next_random(&seed) % (n + 1)) - 1;
            slots[i] = (struct assign_slot){.owner = owner};
            if (owner >= 0) {
                had[owner]++;
            }
        }
        memcpy(before, slots, sizeof(slots));
        group_assign(members, n, slots, k);
        uint32_t least = k / n;
        for (uint32_t i = 0; i < n; i++) {
            assert_in_range(members[i].load, least, least + (k % n != 0));
            needed += had[i] > members[i].load ? had[i] - members[i].load : 0;
        }
        for (uint32_t i = 0; i < k; i++) {
            moved += before[i].owner >= 0 && before[i].owner != slots[i].owner;
        }
        assert_int_equal(moved, needed);
    }
}

static void group_assign__assigns_a_topic_only_to_its_subscribers(void **state)
{
    struct assign_member members[3] = {{.topics = {{1}}}, {.topics = {{2}}}, {.topics = {{3}}}};
    struct assign_slot slots[12];
    (void)state;
    for (uint32_t i = 0; i < 12; i++) {
        slots[i] = (struct assign_slot){.topic = i % 3, .owner = 2};
    }
    group_assign(members, 3, slots, 12);
    for (uint32_t i = 0; i < 12; i++) {
        if (slots[i].topic == 2) {
            assert_int_equal(slots[i].owner, -1);
        } else {
            assert_true(topic_set_has(&members[slots[i].owner].topics, slots[i].topic));
        }
    }
    for (int i = 0; i < 3; i++) {
        assert_in_range(members[i].load, 2, 3);
    }
}

/* --- Members --- */

static struct membership *poll(struct group_state *g, const char *id, uint64_t now_ns,
                               uint64_t generation, const uint32_t *owned, unsigned n)
{
    static uint64_t sequence;
    struct membership *m = NULL;
    sequence++;
    struct group_poll p = {.member = id,
                           .client = "test",
                           .peer = "here",
                           .generation = generation,
                           .sequence = sequence,
                           .session_ms = 10000};
    uint32_t bit = 0;
    assert_int_equal(group_state_topic(g, "t", 4, &bit), 0);
    topic_set_add(&p.topics, bit);
    assert_int_equal(group_poll_begin(g, &p, now_ns, &m), 0);
    for (unsigned i = 0; i < n; i++) {
        group_poll_owned(g, m, generation, group_state_slot(g, "t", owned[i]));
    }
    group_poll_end(g, m);
    (void)group_state_assign(g, now_ns);
    return m;
}

static struct group_commits commits;

/* Assigns the member its free partitions and returns all that it has, as bits. */
static unsigned assigned(struct group_state *g, struct membership *m)
{
    unsigned bits = 0;
    membership_give(m);
    for (uint32_t i = 0; i < g->n_slots; i++) {
        bits |= (unsigned)membership_may_have(m, &g->slots[i]) << i;
    }
    return bits;
}

static struct group_state *new_group(void)
{
    struct group_state *g = NULL;
    assert_int_equal(group_state_new("g", &commits, 1u << 20, 0, GROUP_SETTLE_NS, &g), 0);
    return g;
}

static void group_state__waits_for_members_and_assigns_evenly(void **state)
{
    (void)state;
    struct group_state *g = new_group();
    struct membership *a = poll(g, "a", 0, 0, NULL, 0);
    assert_false(membership_news(a));
    struct membership *b = poll(g, "b", GROUP_SETTLE_NS - 1, 0, NULL, 0);
    assert_false(membership_news(b));
    assert_true(group_state_assign(g, GROUP_SETTLE_NS));
    assert_true(membership_news(a) && membership_news(b));
    unsigned of_a = assigned(g, a), of_b = assigned(g, b);
    assert_int_equal(of_a & of_b, 0);
    assert_int_equal(of_a | of_b, 15);
    assert_int_equal(a->n_held, 2);
    assert_false(membership_news(a) || membership_news(b));
    group_state_free(g);
}

static void group_state__reassigns_a_partition_once_its_holder_released_it(void **state)
{
    (void)state;
    struct group_state *g = new_group();
    struct membership *a = poll(g, "a", SECOND_NS, 0, NULL, 0);
    assert_int_equal(assigned(g, a), 15);
    uint64_t first = g->generation;
    struct membership *b = poll(g, "b", SECOND_NS, 0, NULL, 0);
    assert_false(membership_news(b));
    assert_true(membership_news(a));
    unsigned kept = assigned(g, a);
    assert_int_equal(__builtin_popcount(kept), 2);
    /* It may still commit partitions that it must release, in the old generation. */
    for (uint32_t i = 0; i < 4; i++) {
        assert_true(membership_holds(a, &g->slots[i], first));
        assert_false(membership_holds(a, &g->slots[i], first - 1));
    }
    uint32_t owned[2];
    unsigned n = 0;
    for (uint32_t i = 0; i < 4; i++) {
        if ((kept >> i & 1) != 0) {
            owned[n++] = i;
        }
    }
    (void)poll(g, "a", SECOND_NS, g->generation, owned, n);
    assert_true(membership_news(b));
    assert_int_equal(assigned(g, b), 15u & ~kept);
    for (uint32_t i = 0; i < 4; i++) {
        bool of_a = (kept >> i & 1) != 0;
        assert_int_equal(membership_holds(a, &g->slots[i], g->generation), of_a);
        assert_false(membership_holds(b, &g->slots[i], first));
    }
    group_state_free(g);
}

static void group_state__assigns_added_partitions_and_moves_no_others(void **state)
{
    (void)state;
    struct group_state *g = new_group();
    uint32_t bit = 0;
    struct membership *a = poll(g, "a", SECOND_NS, 0, NULL, 0);
    assert_int_equal(assigned(g, a), 15);
    assert_int_equal(group_state_topic(g, "u", 2, &bit), 0);
    assert_int_equal(group_state_topic(g, "t", 6, &bit), 0);
    assert_int_equal(a->n_held, 4);
    assert_true(group_state_assign(g, SECOND_NS));
    assert_int_equal(assigned(g, a), 63);
    assert_ptr_equal(group_state_slot(g, "u", 1), &g->slots[7]);
    assert_true(g->slots[7].topic == 1 && g->slots[7].partition == 1);
    assert_int_equal(group_state_topic(g, "t", GROUP_SLOTS_MAX, &bit), WEIR_ETOOBIG);
    group_state_free(g);
}

/* Its position in the old topic means nothing in the new one. */
static void group_state__revokes_the_partitions_of_a_recreated_topic_first(void **state)
{
    (void)state;
    const uint32_t all[] = {0, 1, 2, 3};
    struct group_state *g = new_group();
    struct membership *a = poll(g, "a", SECOND_NS, 0, NULL, 0);
    assert_int_equal(assigned(g, a), 15);
    uint64_t before = g->generation;
    group_state_replace_topic(g, 0, 4);
    assert_false(membership_holds(a, &g->slots[0], before));
    assert_true(group_state_assign(g, SECOND_NS) && membership_news(a));
    assert_int_equal(assigned(g, a), 0);
    assert_int_equal(assigned(g, poll(g, "a", SECOND_NS, before, all, 4)), 0);
    assert_int_equal(assigned(g, poll(g, "a", SECOND_NS, g->generation, NULL, 0)), 15);
    group_state_free(g);
}

/* A holder releases the partition without waiting for the answer to its last commit. If the next
 * holder got it before that commit counts, it would start, and commit, at an older offset. */
static void group_state__reassigns_a_partition_after_its_last_holders_commits(void **state)
{
    (void)state;
    struct group_state *g = new_group();
    struct membership *a = poll(g, "a", SECOND_NS, 0, NULL, 0);
    assert_int_equal(assigned(g, a), 15);
    commits.proposed++;
    a = poll(g, "a", SECOND_NS, g->generation, NULL, 0);
    assert_int_equal(a->n_held, 0);
    assert_false(membership_news(a));
    assert_int_equal(assigned(g, a), 0);
    commits.proposed++; /* another member's, later */
    commits.ended++;
    assert_true(membership_news(a));
    assert_int_equal(assigned(g, a), 15);
    group_state_free(g);
    g = new_group(); /* a new group waits for them as well */
    a = poll(g, "a", SECOND_NS, 0, NULL, 0);
    assert_int_equal(assigned(g, a), 0);
    commits.ended++;
    assert_int_equal(assigned(g, a), 15);
    group_state_free(g);
}

/* Otherwise the member would believe it kept the partition, and commit progress from before others
 * had it. */
static void group_state__omits_rejected_claims_from_the_answer(void **state)
{
    (void)state;
    struct group_state *g = new_group();
    const uint32_t all[] = {0, 1, 2, 3};
    struct membership *a = poll(g, "a", SECOND_NS, 0, NULL, 0);
    assert_int_equal(assigned(g, a), 15);
    uint64_t before = g->generation - 1;
    membership_leave(a, SECOND_NS);
    struct membership *b = poll(g, "b", 2 * SECOND_NS, before, all, 4); /* was cut off */
    assert_true(membership_news(b));
    assert_int_equal(assigned(g, b), 0);
    (void)poll(g, "b", 2 * SECOND_NS, g->generation, NULL, 0);
    assert_true(membership_news(b));
    assert_int_equal(assigned(g, b), 15);
    group_state_free(g);
}

static void group_state__accepts_each_claim_once_after_a_failover(void **state)
{
    static const uint32_t low[] = {0, 1}, high[] = {1, 2, 3};
    (void)state;
    struct group_state *g = new_group();
    struct membership *a = poll(g, "a", 0, 77, low, 2);
    struct membership *b = poll(g, "b", 0, 78, high, 3);
    assert_int_equal(assigned(g, a), 3);
    assert_true(membership_news(b)); /* 1 was a's already */
    assert_int_equal(assigned(g, b), 12);
    assert_true(membership_holds(a, &g->slots[0], 77));
    assert_false(membership_news(a) || membership_news(b));
    assert_true(group_state_assign(g, SECOND_NS));
    assert_false(membership_news(a) || membership_news(b)); /* balanced: nothing moves */
    group_state_free(g);
}

static void group_state__rejects_a_claim_older_than_the_newest_commit(void **state)
{
    static const uint32_t all[] = {0, 1, 2, 3};
    (void)state;
    struct group_state *g = new_group();
    uint32_t t = 0;
    assert_int_equal(group_state_topic(g, "t", 4, &t), 0);
    group_state_committed(g, t, 2, 78);
    group_state_committed(g, t, 2, 70);
    struct membership *a = poll(g, "a", 0, 77, all, 4); /* had timed out */
    assert_int_equal(assigned(g, a), 11);
    struct membership *b = poll(g, "b", 0, 78, &all[2], 1);
    assert_int_equal(assigned(g, b), 4);
    group_state_free(g);
}

static void group_state__rejects_stale_partition_claim(void **state)
{
    static const uint32_t all[] = {0, 1, 2, 3};
    (void)state;
    struct group_state *g = new_group();
    struct membership *a = poll(g, "a", SECOND_NS, 0, NULL, 0);
    assert_int_equal(assigned(g, a), 15);
    uint64_t old = g->generation;
    membership_leave(a, SECOND_NS); /* it timed out */
    struct membership *b = poll(g, "b", 2ull * SECOND_NS, 0, NULL, 0);
    assert_int_equal(assigned(g, b), 15);
    assert_int_equal(g->n_members, 1);
    membership_leave(b, 2ull * SECOND_NS);
    a = poll(g, "a", 2ull * SECOND_NS, old, all, 4);
    assert_int_equal(a->n_held, 0);
    assert_true(group_state_assign(g, 3ull * SECOND_NS));
    assert_int_equal(assigned(g, a), 0);
    (void)poll(g, "a", 3ull * SECOND_NS, g->generation, NULL, 0);
    assert_int_equal(assigned(g, a), 15);
    assert_false(membership_holds(a, &g->slots[0], old));
    group_state_free(g);
}

static void group_state__rejects_outdated_polls_and_too_many_members(void **state)
{
    char id[16];
    struct membership *m = NULL;
    (void)state;
    struct group_state *g = new_group();
    struct group_poll p = {.client = "", .peer = "", .session_ms = 1000, .member = id};
    for (unsigned i = 0; i < GROUP_MEMBERS_MAX; i++) {
        (void)snprintf(id, sizeof(id), "m%u", i);
        p.sequence = 2;
        assert_int_equal(group_poll_begin(g, &p, 0, &m), 0);
    }
    p.sequence = 1;
    assert_int_equal(group_poll_begin(g, &p, 0, &m), WEIR_EFENCED);
    (void)snprintf(id, sizeof(id), "one more");
    assert_int_equal(group_poll_begin(g, &p, 0, &m), WEIR_EBUSY);
    uint32_t bit = 0;
    assert_int_equal(group_state_topic(g, "wide", GROUP_SLOTS_MAX, &bit), 0);
    assert_int_equal(group_state_topic(g, "more", 1, &bit), WEIR_ETOOBIG);
    group_state_free(g);
}

/* Members join, leave, die silently and release partitions, in any order. No partition ever has two
 * holders that may commit in their own generation, and in the end every partition is held. */
static void group_state__never_has_two_holders_and_assigns_everything(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct group_state *g = new_group();
        struct {
            struct membership *m;
            unsigned owned;
            uint64_t generation;
        } c[5] = {0};
        static const char *const ids[] = {"a", "b", "c", "d", "e"};
        uint64_t random = seed, now = SECOND_NS;
        for (int step = 0; step < 400; step++) {
            unsigned i = (unsigned)(next_random(&random) % 5);
            unsigned what = step < 300 ? (unsigned)(next_random(&random) % 10) : 9;
            now += SECOND_NS / 10;
            if (what == 0 && c[i].m != NULL) {
                membership_leave(c[i].m, now);
                c[i].m = NULL;
                c[i].owned =
                    next_random(&random) % 2 == 0 ? 0 : c[i].owned; /* a zombie, or a new process */
                continue;
            }
            uint32_t owned[4];
            unsigned n = 0;
            for (uint32_t k = 0; k < 4; k++) {
                if ((c[i].owned >> k & 1) != 0) {
                    owned[n++] = k;
                }
            }
            c[i].m = poll(g, ids[i], now, c[i].generation, owned, n);
            if (membership_news(c[i].m) || what > 5) {
                c[i].owned = assigned(g, c[i].m);
                c[i].generation = g->generation;
            }
        }
        unsigned all = 0;
        for (unsigned i = 0; i < 5; i++) {
            if (c[i].m != NULL) {
                assert_int_equal(all & c[i].owned, 0);
                all |= c[i].owned;
            }
        }
        assert_int_equal(all, 15);
        group_state_free(g);
    }
}

/* --- Records --- */

static void apply_all(struct group_view *v, struct batch_builder *b)
{
    struct batch_iter it;
    struct batch_record r;
    assert_true(batch_finish(b) > 0);
    assert_int_equal(batch_iter_init(&it, b->out->data, b->out->len, NULL), 0);
    while (batch_iter_next(&it, &r, NULL) == 1) {
        assert_int_equal(group_view_apply(v, &r), 0);
    }
}

static void group_view__holds_the_newest_offset_of_each_partition_until_it_is_removed(void **state)
{
    struct group_view v;
    struct batch_builder b;
    struct bytes out;
    (void)state;
    group_view_init(&v);
    bytes_init(&out, 1u << 20);
    batch_begin(&b, &out, 1000);
    group_put_offset(&b, 1000, "g", "chat", 3, 10, 5);
    group_put_offset(&b, 1001, "g", "chat", 3, 20, 6);
    group_put_offset(&b, 1002, "g", "ledger", 0, 7, 6);
    group_put_offset(&b, 1003, "other.group", "chat", 900, 1, 0);
    batch_add(&b, 1004, "junk", 4, "\xff\xff", 2);
    apply_all(&v, &b);
    assert_int_equal(group_view_offset(&v, "g", "chat", 3), 20);
    assert_int_equal(group_view_offset(&v, "g", "chat", 2), -1);
    assert_int_equal(group_view_offset(&v, "g", "chat", 4000), -1);
    assert_int_equal(group_view_offset(&v, "g", "ledger", 0), 7);
    assert_int_equal(group_view_offset(&v, "other.group", "chat", 900), 1);
    assert_int_equal(group_view_offset(&v, "nobody", "chat", 0), -1);
    assert_int_equal(group_view_generation(&v, "nobody", "chat", 0), 0);
    assert_int_equal(group_view_generation(&v, "g", "chat", 2), 0);
    assert_int_equal(group_view_find(&v, "g")->generation_max, 6);
    assert_int_equal(v.groups.n, 2);
    assert_int_equal(v.n_offsets, 3);
    assert_int_equal(v.n_ignored, 1);
    bytes_reset(&out);
    batch_begin(&b, &out, 2000);
    group_put_offset(&b, 2000, "g", "chat", 3, -1, 0);
    group_put_offset(&b, 2000, "g", "ledger", 0, -1, 0);
    group_put_offset(&b, 2000, "nobody", "ledger", 0, -1, 0);
    apply_all(&v, &b);
    assert_null(group_view_find(&v, "g"));
    assert_int_equal(v.n_offsets, 1);
    bytes_close(&out);
    group_view_close(&v);
}

static void group_view__when_full_accepts_only_known_partitions(void **state)
{
    struct group_view v;
    struct batch_builder b;
    struct bytes out;
    struct error why = {0};
    char g[] = "g", other[] = "other", chat[] = "chat";
    uint32_t partitions[] = {3, 4};
    int64_t offsets[] = {11, 12};
    Weir__BrokerGroupTopic t = WEIR__BROKER_GROUP_TOPIC__INIT, *list[] = {&t};
    Weir__BrokerGroupCommit m = WEIR__BROKER_GROUP_COMMIT__INIT;
    (void)state;
    group_view_init(&v);
    bytes_init(&out, 1u << 20);
    batch_begin(&b, &out, 1000);
    group_put_offset(&b, 1000, g, chat, 3, 10, 5);
    apply_all(&v, &b);
    m.group = g;
    m.offsets = list;
    m.n_offsets = 1;
    t.topic = chat;
    t.partitions = partitions;
    t.offsets = offsets;
    t.n_partitions = t.n_offsets = 1;
    v.n_offsets = GROUP_VIEW_OFFSETS_MAX;
    v.groups.n = GROUP_VIEW_GROUPS_MAX;
    assert_int_equal(group_view_check_limits(&v, 0, &m, &why), 0);
    t.n_partitions = t.n_offsets = 2;
    assert_int_equal(group_view_check_limits(&v, 0, &m, &why), WEIR_EBUSY);
    offsets[1] = -1; /* a tombstone adds nothing */
    assert_int_equal(group_view_check_limits(&v, 0, &m, &why), 0);
    v.n_offsets = 1;
    offsets[1] = 12;
    assert_int_equal(group_view_check_limits(&v, 0, &m, &why), 0);
    m.group = other;
    assert_int_equal(group_view_check_limits(&v, 0, &m, &why), WEIR_EBUSY);
    v.groups.n = 1;
    assert_int_equal(group_view_check_limits(&v, 0, &m, &why), 0);
    bytes_close(&out);
    group_view_close(&v);
}

static void commit_as(struct group_view *v, uint16_t user, unsigned number, int64_t offset)
{
    const struct view_offset o = {.offset = offset, .user = user};
    char group[32];
    struct bytes out;
    struct batch_builder b;
    (void)snprintf(group, sizeof(group), "run-%u", number);
    bytes_init(&out, 4096);
    batch_begin(&b, &out, 1000);
    group_put_commit(&b, 1000, group, "jobs", 0, &o);
    apply_all(v, &b);
    bytes_close(&out);
}

static void group_view__leaves_room_for_other_users(void **state)
{
    struct group_view v;
    unsigned n = 0;
    (void)state;
    group_view_init(&v);
    assert_int_equal(group_view_check_room(&v, 7, "new", GROUP_VIEW_OFFSETS_MAX - 9, 0, NULL),
                     WEIR_EBUSY);
    assert_int_equal(group_view_check_room(&v, 7, "new", 0, GROUP_VIEW_BYTES_MAX - 9, NULL),
                     WEIR_EBUSY);
    while (group_view_check_room(&v, 7, "new", 1, 0, NULL) == 0) {
        commit_as(&v, 7, n++, 1);
    }
    assert_int_equal(n, GROUP_VIEW_GROUPS_MAX / 4 * 3);
    assert_int_equal(v.users[7].bytes, v.bytes);
    assert_int_equal(group_view_check_room(&v, 7, "run-0", 1, 0, NULL), 0);
    assert_int_equal(group_view_check_room(&v, 8, "new", 1, 0, NULL), 0);
    commit_as(&v, 8, 0, 2);
    while (n > 1) {
        commit_as(&v, 0, --n, -1);
    }
    assert_int_equal(v.users[7].groups + v.users[7].offsets + v.users[7].bytes, 0);
    assert_int_equal(v.users[8].groups, 1);
    assert_int_equal(v.users[8].bytes, v.bytes);
    group_view_close(&v);
}

/* WEIR_MAKE_GOLDEN writes the file: once, for a new format. */
static void group_view__reads_and_writes_the_golden_file(void **state)
{
    static const char path[] = "tests/golden/broker/groups_v1.bin";
    struct group_view v;
    struct batch_builder b;
    struct batch_iter it;
    struct batch_record r;
    struct bytes out;
    uint8_t golden[1024];
    (void)state;
    bytes_init(&out, 1u << 20);
    batch_begin(&b, &out, 1700000000000);
    group_put_offset(&b, 1700000000000, "billing", "chat", 7, 123456789012, (3u << 20) + 5);
    group_put_offset(&b, 1700000000001, "audit.v2", "ledger", 0, 0, 0);
    group_put_offset(&b, 1700000000002, "gone", "chat", 1, -1, 0);
    assert_true(batch_finish(&b) > 0);
    if (getenv("WEIR_MAKE_GOLDEN") != NULL) {
        FILE *made = fopen(path, "wb");
        assert_non_null(made);
        assert_int_equal(fwrite(out.data, 1, out.len, made), out.len);
        assert_int_equal(fclose(made), 0);
    }
    FILE *f = fopen(path, "rb");
    assert_non_null(f);
    size_t n = fread(golden, 1, sizeof(golden), f);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(n, out.len);
    assert_memory_equal(golden, out.data, n);
    group_view_init(&v);
    assert_int_equal(batch_iter_init(&it, golden, n, NULL), 0);
    while (batch_iter_next(&it, &r, NULL) == 1) {
        assert_int_equal(group_view_apply(&v, &r), 0);
    }
    assert_int_equal(group_view_offset(&v, "billing", "chat", 7), 123456789012);
    assert_int_equal(group_view_find(&v, "billing")->generation_max, (3u << 20) + 5);
    assert_int_equal(group_view_offset(&v, "audit.v2", "ledger", 0), 0);
    assert_null(group_view_find(&v, "gone"));
    group_view_close(&v);
    bytes_close(&out);
}

static void group_name_valid__accepts_utf8_that_fits_into_a_key(void **state)
{
    char name[GROUP_NAME_MAX + 2];
    (void)state;
    assert_true(group_name_valid("billing-2.eu_west"));
    assert_false(group_name_valid(""));
    assert_true(group_name_valid("a/b \xc3\xa9"));
    assert_false(group_name_valid("a\xc3"));
    assert_true(group_name_is_plain("billing-2.eu_west"));
    assert_false(group_name_is_plain("a/b"));
    assert_false(group_name_is_plain("a b"));
    memset(name, 'x', sizeof(name));
    name[GROUP_NAME_MAX + 1] = '\0';
    assert_false(group_name_valid(name));
    name[GROUP_NAME_MAX] = '\0';
    assert_true(group_name_valid(name));
}

static void group_view__searches_the_newest_offset_once_for_a_run(void **state)
{
    struct group_view v;
    struct batch_builder b;
    struct bytes out;
    (void)state;
    group_view_init(&v);
    bytes_init(&out, 1u << 20);
    batch_begin(&b, &out, 1000);
    group_put_offset(&b, 1000, "g", "chat", 0, 10, 5);
    group_put_offset(&b, 1001, "g", "chat", 1, 10, 6);
    group_put_offset(&b, 1001, "gone", "chat", 1, 10, 6);
    group_put_offset(&b, 1002, "g", "chat", 1, -1, 0);
    group_put_offset(&b, 1002, "gone", "chat", 1, -1, 0);
    group_view_begin_run(&v);
    apply_all(&v, &b);
    assert_int_equal(group_view_find(&v, "g")->generation_max, 6);
    group_view_end_run(&v);
    assert_int_equal(group_view_find(&v, "g")->generation_max, 5);
    assert_int_equal(group_view_find(&v, "g")->committed_ms, 1000);
    bytes_close(&out);
    group_view_close(&v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(group_view__searches_the_newest_offset_once_for_a_run),
        cmocka_unit_test(group_assign__balances_equal_subscribers_with_the_fewest_moves),
        cmocka_unit_test(group_assign__assigns_a_topic_only_to_its_subscribers),
        cmocka_unit_test(group_state__waits_for_members_and_assigns_evenly),
        cmocka_unit_test(group_state__reassigns_a_partition_once_its_holder_released_it),
        cmocka_unit_test(group_state__reassigns_a_partition_after_its_last_holders_commits),
        cmocka_unit_test(group_state__assigns_added_partitions_and_moves_no_others),
        cmocka_unit_test(group_state__revokes_the_partitions_of_a_recreated_topic_first),
        cmocka_unit_test(group_state__omits_rejected_claims_from_the_answer),
        cmocka_unit_test(group_state__accepts_each_claim_once_after_a_failover),
        cmocka_unit_test(group_state__rejects_a_claim_older_than_the_newest_commit),
        cmocka_unit_test(group_state__rejects_stale_partition_claim),
        cmocka_unit_test(group_state__rejects_outdated_polls_and_too_many_members),
        cmocka_unit_test(group_state__never_has_two_holders_and_assigns_everything),
        cmocka_unit_test(group_view__holds_the_newest_offset_of_each_partition_until_it_is_removed),
        cmocka_unit_test(group_view__leaves_room_for_other_users),
        cmocka_unit_test(group_view__when_full_accepts_only_known_partitions),
        cmocka_unit_test(group_view__reads_and_writes_the_golden_file),
        cmocka_unit_test(group_name_valid__accepts_utf8_that_fits_into_a_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
