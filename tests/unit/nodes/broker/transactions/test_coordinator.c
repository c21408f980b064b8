/* Transactions in a simulated cluster. Each test has its own id and group. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "log/transactions/stable.h"
#include "nodes/broker/append.h"
#include "nodes/broker/transactions/pause.h"
#include "stage.h"

#define PARTITIONS 4
#define WAITING    1000 /* no status yet */
#define DAY_MS     86400000LL

/* The producer of the current test. */
static struct client {
    char id[16], group[16];
    const char *topic;
    struct txn_producer producer;
    bool is_modern; /* KIP-890 */
    uint64_t connected_ns;
    int32_t sequences[PARTITIONS];
    int64_t starts[PARTITIONS];
} me;

struct call {
    int status;
    struct txn_request request;
    struct txn_partition partition;
    struct append append;
    struct groups_write write;
    struct txn_pause pause;
};

static int await(const struct call *c)
{
    RUN_UNTIL(c->status != WAITING);
    return c->status;
}

static void set_status(void *call, int status)
{
    ((struct call *)call)->status = status;
}

/* --- Commands --- */

static struct broker *coordinator(void)
{
    return stage_coordinator(me.id)->coordinator->broker;
}

static void on_answer(struct txn_request *request, int status)
{
    set_status(request->data, status);
}

static void submit(struct call *c, struct broker *b, struct txn_command command)
{
    command.producer = me.producer;
    command.raises_epoch = me.is_modern;
    command.connected_ns = me.connected_ns;
    c->request = (struct txn_request){.data = c, .command = command};
    int rv = txn_submit(b, me.id, &c->request, on_answer);
    c->status = rv == 0 ? WAITING : rv;
}

static int run(struct txn_command command)
{
    struct call c;
    submit(&c, coordinator(), command);
    if (await(&c) == 0 && c.request.producer.epoch != me.producer.epoch) {
        memset(me.sequences, 0, sizeof(me.sequences));
    }
    if (c.status == 0) {
        me.producer = c.request.producer;
    }
    return c.status;
}

static void reconnect(void)
{
    me.connected_ns = env_now_ns(coordinator()->env);
}

static int start(int32_t timeout_ms)
{
    me.producer = (struct txn_producer){-1, -1};
    reconnect();
    return run((struct txn_command){.verb = TXN_INIT, .timeout_ms = timeout_ms});
}

static struct txn_partition named(uint32_t index)
{
    return (struct txn_partition){me.topic, stage_leader(me.topic, index)->topic->number, index};
}

static int add(uint32_t index)
{
    struct txn_partition p = named(index);
    return run((struct txn_command){.verb = TXN_ADD, .partitions = &p, .n_partitions = 1});
}

static int end(enum txn_verb verb)
{
    return run((struct txn_command){.verb = verb});
}

static const struct txn *stored(void)
{
    return txn_find(stage_coordinator(me.id), me.id);
}

static void await_markers(void)
{
    RUN_UNTIL(!txn_is_unfinished(stored()));
}

/* --- Batches --- */

static void on_appended(struct append *a, int status)
{
    set_status(a->data, a->refusal != 0 ? (int)a->refusal : status);
}

static void send_batch(struct call *c, uint32_t index, const char *letter)
{
    const struct append_client client = {.peer = "", .name = ""};
    const struct batch_producer numbered = {me.producer.id, me.producer.epoch,
                                            me.sequences[index]++, 1};
    struct replica *r = stage_leader(me.topic, index);
    struct batch_builder builder;
    struct bytes batch;
    struct error err = {0};
    bytes_init(&batch, 1024);
    batch_begin(&builder, &batch, 0);
    batch_add(&builder, 0, NULL, 0, letter, 1);
    assert_true(batch_finish(&builder) > 0);
    batch.data[22] |= BATCH_ATTRIBUTE_TRANSACTIONAL;
    batch_set_producer(batch.data, &numbered);
    c->append =
        (struct append){.data = c, .transactional_id = me.id, .adds_partition = me.is_modern};
    assert_int_equal(append_check(&c->append, r, batch.data, batch.len, &client, &err), 0);
    int rv = append_start(&c->append, r, batch.data, on_appended, &err);
    c->status = rv == 0 ? WAITING : rv;
    bytes_close(&batch);
}

static int produce(uint32_t index, const char *letter)
{
    struct call c;
    send_batch(&c, index, letter);
    me.sequences[index] -= await(&c) != 0;
    return c.status;
}

static struct partition *log_of(uint32_t index)
{
    return group_partition(stage_leader(me.topic, index)->group);
}

/* The committed letters of this test. No transaction may be open. */
static const char *committed(uint32_t index)
{
    static char letters[512];
    struct partition *p = log_of(index);
    struct log_offset at = LOG_OFFSET(me.starts[index]);
    struct batch_iter it;
    struct batch_record r;
    struct bytes in;
    size_t n = 0;
    assert_int_equal(partition_stable_offset(p).v, partition_end_offset(p).v);
    bytes_init(&in, 1U << 20U);
    while (at.v < partition_end_offset(p).v) {
        assert_int_equal(partition_fetch_committed(p, FETCH_BATCHES, at, 65536, &in, &at, NULL), 0);
    }
    for (size_t used = 0; used < in.len; used += it.info.size) {
        assert_int_equal(batch_iter_init(&it, in.data + used, in.len - used, NULL), 0);
        while (batch_iter_next(&it, &r, NULL) == 1) {
            letters[n++] = (char)r.value[0];
        }
    }
    bytes_close(&in);
    letters[n] = '\0';
    return letters;
}

/* --- Offsets --- */

static struct groups_part *build_commit(struct groups_batch *batch, int64_t offset)
{
    const struct view_offset o = {.offset = offset, .topic_number = named(0).number};
    struct groups_part *part = stage_coordinator(me.group);
    groups_batch_begin(batch, part);
    group_put_commit(&batch->builder, batch->now_ms, me.group, me.topic, 0, &o);
    return part;
}

static bool is_member(void *data)
{
    return data != NULL;
}

static int send_offsets(struct groups_part *part, struct groups_batch *batch)
{
    struct call c = {.status = WAITING};
    const struct txn_offsets offsets = {.data = &c,
                                        .claim = {me.id, me.producer, me.is_modern},
                                        .may_write = is_member,
                                        .done = set_status};
    int rv = txn_commit_offsets(part, batch, &offsets);
    return rv != 0 ? rv : await(&c);
}

static int send_offset(int64_t offset)
{
    struct groups_batch batch;
    return send_offsets(build_commit(&batch, offset), &batch);
}

static void on_written(struct groups_write *write, int status)
{
    container_of(write, struct call, write)->status = status;
}

static void write_plainly(struct groups_part *part, struct groups_batch *batch)
{
    struct call c = {.status = WAITING};
    assert_int_equal(part_write(part, &c.write, batch, on_written), 0);
    assert_int_equal(await(&c), 0);
}

static void commit_plainly(int64_t offset)
{
    struct groups_batch batch;
    write_plainly(build_commit(&batch, offset), &batch);
}

static bool is_pending(void)
{
    return txn_has_pending_offset(stage_coordinator(me.group), me.group, me.topic, 0);
}

static int64_t stable_offset(void)
{
    assert_false(is_pending());
    return group_view_offset(&stage_coordinator(me.group)->view, me.group, me.topic, 0);
}

/* --- Tests --- */

#define OK(call) assert_int_equal(call, 0)

static int next_client(void **state)
{
    static unsigned n;
    (void)state;
    if (n++ == 0) {
        stage_change_topic(TOPIC_CREATE, "orders", PARTITIONS);
    }
    me = (struct client){.topic = "orders", .is_modern = true};
    (void)snprintf(me.id, sizeof(me.id), "id-%u", n);
    (void)snprintf(me.group, sizeof(me.group), "group/%u", n);
    for (uint32_t i = 0; i < PARTITIONS; i++) {
        me.starts[i] = partition_end_offset(log_of(i)).v;
    }
    return start(60000);
}

static void heal(void)
{
    stage_isolate(0);
    stage_run_ms(3000);
}

/* A partition that another node than the coordinator leads. */
static uint32_t remote_partition(void)
{
    uint32_t id = coordinator()->self->id, index = PARTITIONS - 1;
    struct replica *r = stage_leader(me.topic, index);
    if (r->broker->self->id == id) {
        reconcile_hand_over(r, id % STAGE_NODES + 1);
    }
    RUN_UNTIL(stage_leader(me.topic, index)->broker->self->id != id);
    return index;
}

static void transaction__keeps_the_order_of_waiting_batches_and_shares_writes(void **state)
{
    const struct groups_part *part = stage_coordinator(me.id);
    uint64_t n_writes = part->commits.proposed;
    struct call calls[3 * PARTITIONS];
    (void)state;
    for (uint32_t i = 0; i < 3 * PARTITIONS; i++) {
        send_batch(&calls[i], i % PARTITIONS, &"abc"[i / PARTITIONS]);
    }
    for (uint32_t i = 0; i < 3 * PARTITIONS; i++) {
        OK(await(&calls[i]));
    }
    assert_in_range(part->commits.proposed - n_writes, 1, PARTITIONS - 1);
    n_writes = part->commits.proposed;
    OK(end(TXN_COMMIT));
    OK(produce(0, "x"));
    OK(end(TXN_ABORT));
    assert_int_equal(part->commits.proposed - n_writes, 3);
    await_markers();
    for (uint32_t i = 0; i < PARTITIONS; i++) {
        assert_string_equal(committed(i), "abc");
        assert_int_equal(stage_leader(me.topic, i)->broker->inflight_bytes, 0);
    }
    assert_int_equal(metric_value(part->coordinator->txns.committed), 1);
    assert_int_equal(metric_value(part->coordinator->txns.aborted), 1);
    RUN_UNTIL(!part_txn_is_active(part, me.id));
    assert_int_equal(stored()->phase, TXN_ABORTED);
}

static void write__needs_its_partition_in_an_open_transaction(void **state)
{
    (void)state;
    me.is_modern = false;
    OK(add(0));
    assert_int_equal(produce(1, "x"), TXN_WRONG_PHASE);
    assert_int_equal(send_offset(5), TXN_WRONG_PHASE);
    OK(produce(0, "a"));
    OK(end(TXN_COMMIT));
    await_markers();
    assert_int_equal(produce(0, "x"), TXN_WRONG_PHASE);
    me.sequences[0]--;
    OK(produce(0, "a"));
    assert_string_equal(committed(0), "a");
    assert_string_equal(committed(1), "");
}

/* The marker overtakes an answer that says "open". */
static void verification__is_void_after_a_marker(void **state)
{
    struct call c;
    uint8_t open[] = {8 << 3, 1}; /* TransactionCall.serial */
    (void)state;
    me.is_modern = false;
    stage_run_ms(1000); /* all shards know the coordinator */
    uint32_t index = remote_partition();
    OK(add(index));
    uint32_t coordinator_id = coordinator()->self->id;
    send_batch(&c, index, "x");
    struct broker *b = stage_leader(me.topic, index)->broker;
    struct meta_request *question =
        list_entry(b->meta_requests.due.prev, struct meta_request, link);
    const struct meta_caller caller = {b->self->id, b->shard, question->token};
    question->sent_to = coordinator_id; /* so only this test answers it */
    question->resend_ns = UINT64_MAX;
    OK(end(TXN_ABORT));
    await_markers();
    meta_request_answer(b, &caller, &(struct error){0}, 0, open, sizeof(open));
    assert_int_equal(await(&c), TXN_WRONG_PHASE);
    assert_string_equal(committed(index), "");
}

static void deposed_coordinator__does_not_verify(void **state)
{
    struct call c = {.partition = named(0)};
    (void)state;
    OK(add(0));
    struct broker *b = coordinator();
    stage_isolate(b->self->id);
    submit(&c, b,
           (struct txn_command){.verb = TXN_VERIFY, .partitions = &c.partition, .n_partitions = 1});
    assert_int_equal(await(&c), WEIR_ENOTLEADER);
    OK(end(TXN_ABORT));
    heal();
}

static int end_as(struct client earlier, enum txn_verb verb)
{
    struct client now = me;
    me = earlier;
    int rv = end(verb);
    me = now;
    return rv;
}

static void delayed_end__never_ends_a_later_transaction(void **state)
{
    (void)state;
    for (int is_modern = 0; is_modern < 2; is_modern++) {
        int refusal = is_modern ? TXN_FENCED : TXN_OLD_CONNECTION;
        me.is_modern = is_modern;
        OK(add(0));
        OK(produce(0, "a"));
        struct client earlier = me;
        reconnect();
        OK(end(TXN_COMMIT));
        OK(add(0));
        OK(produce(0, "x"));
        assert_int_equal(end_as(earlier, TXN_COMMIT), refusal);
        stage_isolate(coordinator()->self->id);
        assert_int_equal(end_as(earlier, TXN_COMMIT), refusal);
        reconnect();
        OK(end(TXN_ABORT));
        heal();
    }
    assert_string_equal(committed(0), "aa");
}

static void failover__never_commits_only_the_second_half(void **state)
{
    (void)state;
    OK(produce(0, "a"));
    stage_isolate(coordinator()->self->id);
    OK(produce(1, "b"));
    OK(end(TXN_COMMIT));
    heal();
    OK(start(100)); /* it times out during the election */
    OK(produce(0, "x"));
    stage_isolate(coordinator()->self->id);
    assert_int_equal(produce(2, "y"), TXN_TIMED_OUT);
    assert_int_equal(end(TXN_COMMIT), TXN_TIMED_OUT);
    heal();
    assert_string_equal(committed(0), "a");
    assert_string_equal(committed(1), "b");
    assert_string_equal(committed(2), "");
}

static void decided_transaction__finishes_without_its_producer(void **state)
{
    struct call c, next;
    (void)state;
    for (int restarts = 0; restarts < 2; restarts++) {
        uint32_t index = remote_partition();
        me.starts[index] = partition_end_offset(log_of(index)).v;
        OK(start(60000));
        OK(produce(index, "a"));
        OK(send_offset(7 + restarts));
        struct broker *b = coordinator();
        unsigned *n_calls = &b->meta_requests.n_calls;
        *n_calls += META_CALLS_MAX; /* it can't send markers */
        submit(&c, b, (struct txn_command){.verb = TXN_COMMIT});
        submit(&next, b, (struct txn_command){.verb = TXN_INIT, .timeout_ms = 1});
        OK(await(&c));
        if (restarts) {
            stage_restart();
        } else {
            stage_isolate(b->self->id);
            RUN_UNTIL(next.status != WAITING);
            *n_calls -= META_CALLS_MAX;
        }
        assert_int_equal(next.status, WEIR_ENOTLEADER);
        await_markers();
        assert_string_equal(committed(index), "a");
        assert_int_equal(stable_offset(), 7 + restarts);
        heal();
    }
}

static void pending_offsets__end_with_the_timeout_of_a_dead_producer(void **state)
{
    (void)state;
    commit_plainly(3);
    OK(start(5000));
    OK(send_offset(9));
    const struct txn_shard *shard = &coordinator()->coordinator->txns;
    RUN_UNTIL(metric_value(shard->open) == 1 && metric_value(shard->oldest) == 1);
    stage_isolate(stage_coordinator(me.group)->coordinator->broker->self->id);
    assert_true(is_pending());
    await_markers();
    assert_int_equal(stable_offset(), 3);
    assert_int_equal(send_offset(10), TXN_TIMED_OUT);
    heal();
}

static void pending_offsets__yield_to_a_later_commit(void **state)
{
    (void)state;
    for (int64_t i = 0; i < 40; i++) { /* at each step of the marker */
        OK(send_offset(1));
        OK(end(TXN_COMMIT));
        uint64_t until_ns = sim.now_ns + (uint64_t)i * 40 * SIM_US;
        RUN_UNTIL(sim.now_ns >= until_ns);
        commit_plainly(100 + i);
        await_markers();
        assert_int_equal(stable_offset(), 100 + i);
    }
    OK(send_offset(2));
    struct client first = me;
    (void)snprintf(me.id, sizeof(me.id), "second");
    OK(start(60000));
    OK(send_offset(3));
    OK(end_as(first, TXN_COMMIT));
    stage_run_ms(500);
    assert_true(is_pending());
    OK(end(TXN_COMMIT));
    await_markers();
    assert_int_equal(stable_offset(), 3);
}

static void pending_offsets__end_with_their_group(void **state)
{
    struct groups_batch batch;
    (void)state;
    OK(send_offset(4));
    struct groups_part *part = stage_coordinator(me.group);
    groups_batch_begin(&batch, part);
    groups_batch_forget(&batch, part, me.group);
    write_plainly(part, &batch);
    OK(end(TXN_COMMIT));
    await_markers();
    assert_int_equal(stable_offset(), -1);
}

static void pending_offsets__may_need_several_batches(void **state)
{
    struct groups_batch batch;
    (void)state;
    struct groups_part *part = build_commit(&batch, 1);
    for (uint32_t i = 0; i < 4200; i++) {
        group_put_offset(&batch.builder, batch.now_ms, me.group, "fixed", i, 1, 0);
    }
    OK(send_offsets(part, &batch));
    OK(end(TXN_COMMIT));
    await_markers();
    part = stage_coordinator(me.group);
    assert_false(txn_has_pending_offsets(part, me.group));
    assert_int_equal(group_view_find(&part->view, me.group)->n_offsets, 4201);
}

static void pending_offsets__delay_the_next_native_member(void **state)
{
    struct group_poll poll = {.member = "m", .client = "", .peer = "", .session_ms = 60000};
    struct group_state *g = NULL;
    struct membership *m = NULL;
    uint32_t topic = 0;
    (void)state;
    OK(send_offset(4));
    struct groups_part *part = stage_coordinator(me.group);
    OK(part_state_make(part, me.group, &g));
    OK(group_state_topic(g, me.topic, PARTITIONS, &topic));
    topic_set_add(&poll.topics, topic);
    OK(group_poll_begin(g, &poll, env_now_ns(part->coordinator->broker->env), &m));
    group_poll_end(g, m);
    RUN_UNTIL(membership_news(m));
    membership_give(m);
    assert_int_equal(m->n_held, PARTITIONS - 1);
    OK(end(TXN_COMMIT));
    RUN_UNTIL(membership_news(m));
    assert_int_equal(stable_offset(), 4);
    part_member_leave(part, m);
}

static void new_id__needs_upgraded_nodes_and_room_in_its_users_share(void **state)
{
    (void)state;
    (void)snprintf(me.id, sizeof(me.id), "new");
    struct cluster *cluster = &coordinator()->cluster_view.cluster;
    cluster->level = 1;
    assert_int_equal(start(1000), WEIR_EVERSION);
    cluster->level = CLUSTER_LEVEL;
    uint32_t *n_own = &stage_coordinator(me.id)->view.txns.n_of_user[0];
    *n_own += 3 * TXN_IDS_MAX;
    assert_int_equal(start(1000), TXN_TOO_LARGE);
    OK(run((struct txn_command){.verb = TXN_INIT, .timeout_ms = 1000, .user = 1}));
    *n_own -= 3 * TXN_IDS_MAX;
}

static void deleted_topic__gets_no_marker_and_blocks_nothing(void **state)
{
    (void)state;
    OK(produce(1, "a"));
    me.topic = "brief";
    stage_change_topic(TOPIC_CREATE, me.topic, 1);
    OK(produce(0, "x"));
    OK(send_offset(1));
    stage_change_topic(TOPIC_DELETE, me.topic, 0);
    stage_change_topic(TOPIC_CREATE, me.topic, 1);
    OK(end(TXN_COMMIT));
    await_markers();
    assert_int_equal(partition_end_offset(log_of(0)).v, 0);
    assert_int_equal(stable_offset(), -1);
    me.topic = "orders";
    assert_string_equal(committed(1), "a");
}

static void set_free_bytes(uint64_t n)
{
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.machines[id].disk.capacity = disk_used(&sim.machines[id].disk) + n;
    }
    stage_run_ms(2000);
}

static void full_disks__take_decisions_and_markers(void **state)
{
    (void)state;
    OK(produce(0, "a"));
    OK(send_offset(6));
    set_free_bytes(32U << 20U);
    assert_int_equal(add(1), WEIR_ENOSPC);
    OK(end(TXN_COMMIT));
    await_markers();
    assert_string_equal(committed(0), "a");
    assert_int_equal(stable_offset(), 6);
    set_free_bytes(STAGE_DISK_BYTES);
}

/* Only one allocation fails, so the second attempt succeeds. */
#define TWICE(call) assert_true((call) == 0 || (stage_run_ms(200), (call) == 0))

static void transaction__survives_each_failed_allocation(void **state)
{
    unsigned n = 0;
    (void)state;
    while (stage_countdown == 0) {
        stage_countdown = ++n;
        TWICE(start(60000));
        TWICE(produce(0, "a"));
        TWICE(send_offset(n));
        TWICE(end(TXN_COMMIT));
        await_markers();
        assert_int_equal(strlen(committed(0)), n);
        assert_int_equal(stable_offset(), n);
    }
    stage_countdown = 0;
    assert_true(n > 40);
}

static void failed_disk__of_the_coordinator_tears_nothing(void **state)
{
    (void)state;
    OK(produce(0, "a"));
    OK(produce(1, "b"));
    struct disk *disk = &sim.machines[coordinator()->self->id].disk;
    disk->eio_one_in = 1;
    RUN_UNTIL(end(TXN_COMMIT) == 0);
    await_markers();
    assert_string_equal(committed(0), "a");
    assert_string_equal(committed(1), "b");
    disk->eio_one_in = 0;
    stage_restart();
    heal();
}

static void pass_days(int n)
{
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.machines[id].wall_ms += n * DAY_MS;
    }
    stage_restart();
    heal();
}

static void name__fences_a_transaction_and_outlives_its_id(void **state)
{
    (void)state;
    OK(produce(0, "x"));
    struct client earlier = me;
    OK(run((struct txn_command){.verb = TXN_NAME, .owner = 1}));
    assert_int_equal(end_as(earlier, TXN_COMMIT), TXN_FENCED);
    assert_string_equal(committed(0), "");
    pass_days(6);
    assert_non_null(stored());
    pass_days(2);
    RUN_UNTIL(stored() == NULL);
    assert_int_equal(add(0), TXN_UNKNOWN_PRODUCER);
    OK(start(60000));
    assert_int_equal(me.producer.id, earlier.producer.id);
    assert_int_equal(stored()->serial, 1);
    assert_int_equal(run((struct txn_command){.verb = TXN_NAME, .owner = 1, .again = true}),
                     TXN_FENCED);
}

/* --- Pauses for backups --- */

#define STEP(name) WEIR__BROKER_OFFSETS_REQUEST__PAUSE__##name

static void on_paused(struct txn_pause *pause, int status)
{
    container_of(pause, struct call, pause)->status = status;
}

static struct txn_pause ask_pause(Weir__BrokerOffsetsRequest__Pause step)
{
    struct call c = {.status = WAITING};
    OK(txn_pause(part_replica(stage_coordinator(me.id)), step, &c.pause, on_paused));
    OK(await(&c));
    return c.pause;
}

static void pause__delays_only_commits_and_covers_those_in_flight(void **state)
{
    const struct groups_part *part = stage_coordinator(me.id);
    struct call c;
    (void)state;
    OK(produce(0, "a"));
    const uint64_t n_commits = part->txns.n_commits;
    me.is_modern = false;
    submit(&c, coordinator(), (struct txn_command){.verb = TXN_COMMIT});
    RUN_UNTIL(part->txns.n_commits > n_commits);
    const struct txn_pause first = ask_pause(STEP(PAUSE_COMMITS));
    OK(c.status);
    me.is_modern = true;
    OK(produce(0, "b"));
    OK(end(TXN_ABORT));
    OK(produce(0, "c"));
    submit(&c, coordinator(), (struct txn_command){.verb = TXN_COMMIT});
    stage_run_ms(100);
    assert_int_equal(c.status, WAITING);
    const struct txn_pause second = ask_pause(STEP(RESUME_COMMITS));
    assert_true(second.term == first.term && second.progress == first.progress);
    assert_int_equal(part->txns.n_commits, n_commits + 2);
    OK(await(&c));
    await_markers();
    assert_string_equal(committed(0), "ac");
}

static void pause__ends_without_its_backup(void **state)
{
    struct call c;
    (void)state;
    OK(produce(0, "a"));
    const struct txn_pause first = ask_pause(STEP(PAUSE_COMMITS));
    submit(&c, coordinator(), (struct txn_command){.verb = TXN_COMMIT});
    stage_run_ms(TXN_PAUSE_MS * 2 / 3);
    (void)ask_pause(STEP(PAUSE_COMMITS));
    stage_run_ms(TXN_PAUSE_MS * 2 / 3);
    OK(c.status);
    assert_int_not_equal(ask_pause(STEP(RESUME_COMMITS)).progress, first.progress);
    await_markers();
}

static void pause__shows_a_change_of_coordinator(void **state)
{
    const struct txn_pause first = ask_pause(STEP(PAUSE_COMMITS));
    struct call c = {.status = WAITING};
    (void)state;
    assert_int_equal(txn_pause(stage_leader(me.topic, 0), STEP(PAUSE_COMMITS), &c.pause, on_paused),
                     WEIR_EINVAL);
    stage_isolate(coordinator()->self->id);
    OK(txn_pause(first.replica, STEP(RESUME_COMMITS), &c.pause, on_paused));
    assert_true(await(&c) < 0);
    assert_int_not_equal(ask_pause(STEP(RESUME_COMMITS)).term, first.term);
    heal();
}

static void pause__postpones_compaction_only_for_a_while(void **state)
{
    const struct group_options eager = {.compact = true, .compact_within_ms = 1, .decide_ms = 100};
    (void)state;
    group_set_limits(part_replica(stage_coordinator(me.id))->group, &eager);
    stage_run_ms(1000);
    const uint64_t first = ask_pause(STEP(PAUSE_COMPACTION)).progress;
    OK(start(60000));
    stage_run_ms(GROUP_PAUSE_MS * 2 / 3);
    assert_int_equal(ask_pause(STEP(PAUSE_COMPACTION)).progress, first);
    stage_run_ms(GROUP_PAUSE_MS * 2 / 3);
    assert_true(ask_pause(STEP(RESUME_COMPACTION)).progress > first);
    replica_set_limits(part_replica(stage_coordinator(me.id)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(transaction__keeps_the_order_of_waiting_batches_and_shares_writes,
                               next_client),
        cmocka_unit_test_setup(pending_offsets__delay_the_next_native_member, next_client),
        cmocka_unit_test_setup(pause__postpones_compaction_only_for_a_while, next_client),
        cmocka_unit_test_setup(write__needs_its_partition_in_an_open_transaction, next_client),
        cmocka_unit_test_setup(verification__is_void_after_a_marker, next_client),
        cmocka_unit_test_setup(deposed_coordinator__does_not_verify, next_client),
        cmocka_unit_test_setup(delayed_end__never_ends_a_later_transaction, next_client),
        cmocka_unit_test_setup(failover__never_commits_only_the_second_half, next_client),
        cmocka_unit_test_setup(decided_transaction__finishes_without_its_producer, next_client),
        cmocka_unit_test_setup(pending_offsets__end_with_the_timeout_of_a_dead_producer,
                               next_client),
        cmocka_unit_test_setup(pending_offsets__yield_to_a_later_commit, next_client),
        cmocka_unit_test_setup(pending_offsets__end_with_their_group, next_client),
        cmocka_unit_test_setup(pending_offsets__may_need_several_batches, next_client),
        cmocka_unit_test_setup(new_id__needs_upgraded_nodes_and_room_in_its_users_share,
                               next_client),
        cmocka_unit_test_setup(deleted_topic__gets_no_marker_and_blocks_nothing, next_client),
        cmocka_unit_test_setup(full_disks__take_decisions_and_markers, next_client),
        cmocka_unit_test_setup(transaction__survives_each_failed_allocation, next_client),
        cmocka_unit_test_setup(failed_disk__of_the_coordinator_tears_nothing, next_client),
        cmocka_unit_test_setup(name__fences_a_transaction_and_outlives_its_id, next_client),
        cmocka_unit_test_setup(pause__delays_only_commits_and_covers_those_in_flight, next_client),
        cmocka_unit_test_setup(pause__ends_without_its_backup, next_client),
        cmocka_unit_test_setup(pause__shows_a_change_of_coordinator, next_client),
    };
    return cmocka_run_group_tests(tests, stage_open, stage_close);
}
