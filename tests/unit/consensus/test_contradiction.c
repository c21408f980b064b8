/* Well-formed messages that no correct server sends, such as those of a server that runs from a
 * copy of its data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/metrics.h"
#include "cluster.h"
#include "consensus/group_impl.h"

#define GROUP_ID 7

static struct cluster c;
static uint32_t leader, follower, third;
static int64_t expected;

static int64_t contradictions(void)
{
    return metric_value(metric_counter("weir_raft_contradictions_total", "", ""));
}

static int setup(void **state)
{
    (void)state;
    cluster_init(&c);
    cluster_start_all(&c);
    cluster_await_leader(&c);
    cluster_propose_many(&c, 10, 1, 10);
    cluster_await_equal(&c);
    leader = cluster_leader(&c);
    follower = leader % CLUSTER_NODES + 1;
    third = follower % CLUSTER_NODES + 1;
    expected = contradictions();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cluster_close(&c);
    return 0;
}

/* An append has at most one entry, in static memory. */
static int send_as(uint32_t from, uint32_t to, enum peer_message type, const struct raft_message *m)
{
    struct bytes body;
    struct iovec payload;
    bytes_init(&body, 1 << 16);
    message_encode(&body, m);
    struct transport_message out = {.peer_id = to,
                                    .group_id = GROUP_ID,
                                    .type = (uint16_t)type,
                                    .body = body.data,
                                    .len = body.len};
    if (m->type == RAFT_IO_APPEND_ENTRIES && m->append_entries.n_entries > 0) {
        const struct raft_buffer *buf = &m->append_entries.entries[0].buf;
        payload = (struct iovec){.iov_base = buf->base, .iov_len = buf->len};
        out.attachment = &payload;
        out.n_attachment = 1;
    }
    int rv = transport_send(c.nodes[from].transport, &out);
    bytes_close(&body);
    return rv;
}

static bool is_dropped(struct cluster *cl)
{
    (void)cl;
    return contradictions() == expected;
}

static void assert_dropped(uint32_t to, enum peer_message type, const struct raft_message *m)
{
    expected++;
    assert_int_equal(send_as(third, to, type, m), 0);
    assert_true(cluster_run_until(&c, is_dropped));
}

static void assert_unharmed(void)
{
    unsigned acked = c.acked;
    cluster_propose_many(&c, 5, 1, 10);
    assert_int_equal(c.acked, acked + 5);
    cluster_await_equal(&c);
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        assert_int_equal(c.nodes[id].failures, 0);
    }
}

static struct raft_message install(uint32_t at, raft_term term, raft_index index, raft_term last)
{
    return (struct raft_message){
        .type = RAFT_IO_INSTALL_SNAPSHOT,
        .install_snapshot = {.term = term,
                             .last_index = index,
                             .last_term = last,
                             .conf = c.nodes[at].group->raft.configuration}};
}

static void second_leader_of_a_term__leaves_the_first_one_intact(void **state)
{
    (void)state;
    struct group *g = c.nodes[leader].group;
    raft_term term = g->raft.current_term;
    const struct raft_message heartbeat = {.type = RAFT_IO_APPEND_ENTRIES,
                                           .append_entries = {.term = term}};
    assert_dropped(leader, PEER_APPEND, &heartbeat);
    const struct raft_message snapshot = install(leader, term, 1, 1);
    assert_dropped(leader, PEER_INSTALL, &snapshot);
    assert_null(g->raft.leader_state.change);
    assert_unharmed();
}

static void leader_with_another_history__truncates_no_committed_entry(void **state)
{
    static uint64_t zero;
    (void)state;
    raft_term term = c.nodes[leader].group->raft.current_term + 5;
    struct raft_entry entry = {.term = term, .type = RAFT_BARRIER, .buf = {&zero, sizeof(zero)}};
    struct raft_message m = {.type = RAFT_IO_APPEND_ENTRIES,
                             .append_entries = {.term = term,
                                                .prev_log_index = 1,
                                                .prev_log_term = 1,
                                                .entries = &entry,
                                                .n_entries = 1}};
    assert_dropped(follower, PEER_APPEND, &m);
    assert_dropped(leader, PEER_APPEND, &m);
    m.append_entries =
        (struct raft_append_entries){.term = term, .prev_log_index = 5, .prev_log_term = term};
    assert_dropped(follower, PEER_APPEND, &m);
    m = install(follower, term, 5, term);
    assert_dropped(follower, PEER_INSTALL, &m);
    assert_unharmed();
}

static bool has_refused(struct cluster *cl)
{
    return cl->nodes[follower].group->refused_ns != 0;
}

/* Both messages arrive in one read, before the partition reports its refusal. */
static void conflict_with_a_refused_entry__truncates_nothing(void **state)
{
    static uint64_t no_batch;
    (void)state;
    struct group *g = c.nodes[follower].group;
    raft_term term = g->raft.current_term + 1;
    struct raft_entry entry = {
        .term = term, .type = RAFT_COMMAND, .buf = {&no_batch, sizeof(no_batch)}};
    struct raft_message m = {.type = RAFT_IO_APPEND_ENTRIES,
                             .append_entries = {.term = term,
                                                .prev_log_index = storage_last(g),
                                                .prev_log_term = storage_term(g, storage_last(g)),
                                                .entries = &entry,
                                                .n_entries = 1}};
    assert_int_equal(send_as(third, follower, PEER_APPEND, &m), 0);
    m.append_entries.term = entry.term = term + 1;
    assert_int_equal(send_as(third, follower, PEER_APPEND, &m), 0);
    assert_true(cluster_run_until(&c, has_refused));
    assert_int_equal(c.nodes[follower].failures, 0);
}

static void entry_with_a_malformed_configuration__is_refused(void **state)
{
    static uint8_t servers[] = {1, 0xff, 0xff, 0, 0, 0, 0, 0, 0};
    struct raft_entry entry = {.term = 1, .type = RAFT_CHANGE, .buf = {servers, sizeof(servers)}};
    const struct raft_append_entries a = {.term = 1, .entries = &entry, .n_entries = 1};
    struct bytes body;
    struct message m;
    (void)state;
    bytes_init(&body, 1024);
    message_encode_append(&body, &a, 0);
    assert_int_equal(
        message_decode(PEER_APPEND, body.data, body.len, servers, sizeof(servers), &m, NULL),
        WEIR_EPROTO);
    bytes_close(&body);
}

/* --- Random messages, with numbers close to the receiver's --- */

static uint64_t seed;

static uint64_t below(uint64_t n)
{
    seed = seed * 6364136223846793005ull + 1442695040888963407ull;
    return (seed >> 33) % n;
}

static uint64_t near(uint64_t value)
{
    uint64_t step = below(3);
    switch (below(8)) {
    case 0:
        return value + step;
    case 1:
        return value > step ? value - step : 1;
    case 2:
        return below(value + 1);
    default:
        return value;
    }
}

static void send_random(void)
{
    static uint64_t zero;
    uint32_t to = 1 + (uint32_t)below(CLUSTER_NODES);
    uint32_t from = (to + (uint32_t)below(CLUSTER_NODES - 1)) % CLUSTER_NODES + 1;
    struct group *g = c.nodes[to].group;
    raft_term term = near(g->term);
    raft_index index = near(storage_last(g));
    raft_term index_term = near(storage_term(g, index));
    struct raft_entry entry = {.term = term, .type = RAFT_BARRIER, .buf = {&zero, sizeof(zero)}};
    struct raft_message m = {0};
    enum peer_message type = (enum peer_message)(PEER_APPEND + below(6));
    if (type == PEER_APPEND) {
        m.type = RAFT_IO_APPEND_ENTRIES;
        m.append_entries = (struct raft_append_entries){term,        index,  index_term,
                                                        near(index), &entry, (unsigned)below(2)};
    } else if (type == PEER_APPEND_RESULT) {
        m.type = RAFT_IO_APPEND_ENTRIES_RESULT;
        m.append_entries_result =
            (struct raft_append_entries_result){term, below(2) * near(index), index};
    } else if (type == PEER_VOTE) {
        m.type = RAFT_IO_REQUEST_VOTE;
        m.request_vote =
            (struct raft_request_vote){term, near(from), index, index_term, below(2), below(2)};
    } else if (type == PEER_VOTE_RESULT) {
        m.type = RAFT_IO_REQUEST_VOTE_RESULT;
        m.request_vote_result =
            (struct raft_request_vote_result){term, true, (raft_tribool)below(3)};
    } else if (type == PEER_TIMEOUT_NOW) {
        m.type = RAFT_IO_TIMEOUT_NOW;
        m.timeout_now = (struct raft_timeout_now){term, index, index_term};
    } else if (g->raft_started && index_term > 0 && index_term <= term && index > 0) {
        m = install(to, term, index, index_term);
    }
    if (m.type != 0 && term > 0) {
        (void)send_as(from, to, type, &m);
    }
}

static unsigned turns_left;

static bool sends_and_is_done(struct cluster *cl)
{
    (void)cl;
    send_random();
    (void)cluster_propose(&c, 1, 10);
    return --turns_left == 0;
}

/* The replicas may diverge, but no process ends and no replica fails. */
static void random_messages__crash_no_node(void **state)
{
    const char *given = getenv("WEIR_TEST_SEED");
    (void)state;
    seed = given != NULL ? strtoull(given, NULL, 10) : 1;
    turns_left = 3000;
    c.messages_are_forged = true;
    assert_true(cluster_run_until(&c, sends_and_is_done));
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        assert_int_equal(c.nodes[id].failures, 0);
        cluster_stop(&c, id);
    }
    assert_int_equal(c.outstanding, 0);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(second_leader_of_a_term__leaves_the_first_one_intact),
        T(leader_with_another_history__truncates_no_committed_entry),
        T(conflict_with_a_refused_entry__truncates_nothing),
        cmocka_unit_test(entry_with_a_malformed_configuration__is_refused),
        T(random_messages__crash_no_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
