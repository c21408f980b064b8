/* Transactions in a simulated cluster. Each test has its own id and group. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/broker/kafka/transactions/errors.h"
#include "nodes/broker/transactions/pause.h"
#include "producer.h"

#define DAY_MS 86400000LL

/* Of consensus/group_impl.h, whose names clash with those of the broker. */
void retain_reset(struct group *g);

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
    OK(finish(TXN_COMMIT));
    OK(produce(0, "x"));
    OK(finish(TXN_ABORT));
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
    OK(finish(TXN_COMMIT));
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
    OK(finish(TXN_ABORT));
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
    OK(finish(TXN_ABORT));
    heal();
}

static int end_as(struct client earlier, enum txn_verb verb)
{
    struct client now = me;
    me = earlier;
    int rv = finish(verb);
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
        OK(finish(TXN_COMMIT));
        OK(add(0));
        OK(produce(0, "x"));
        assert_int_equal(end_as(earlier, TXN_COMMIT), refusal);
        OK(finish(TXN_ABORT));
        await_markers();
    }
    assert_string_equal(committed(0), "aa");
}

static void failover__never_commits_only_the_second_half(void **state)
{
    (void)state;
    OK(produce(0, "a"));
    stage_isolate(coordinator()->self->id);
    OK(produce(1, "b"));
    OK(finish(TXN_COMMIT));
    heal();
    OK(start(100)); /* it times out during the election */
    OK(produce(0, "x"));
    stage_isolate(coordinator()->self->id);
    assert_int_equal(produce(2, "y"), TXN_TIMED_OUT);
    assert_int_equal(finish(TXN_COMMIT), TXN_TIMED_OUT);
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
        OK(finish(TXN_COMMIT));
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
    OK(finish(TXN_COMMIT));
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
    OK(finish(TXN_COMMIT));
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
    OK(finish(TXN_COMMIT));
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
    OK(finish(TXN_COMMIT));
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
    *n_own += 3 * sim.config[1].log_transaction_ids_max;
    assert_int_equal(start(1000), TXN_NO_ROOM);
    OK(run((struct txn_command){.verb = TXN_INIT, .timeout_ms = 1000, .user = 1}));
    *n_own -= 3 * sim.config[1].log_transaction_ids_max;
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
    OK(finish(TXN_COMMIT));
    await_markers();
    assert_int_equal(partition_end_offset(log_of(0)).v, 0);
    assert_int_equal(stable_offset(), -1);
    me.topic = "orders";
    assert_string_equal(committed(1), "a");
}

static void full_disks__take_decisions_and_markers(void **state)
{
    (void)state;
    OK(produce(0, "a"));
    OK(send_offset(6));
    set_free_bytes(32U << 20U);
    assert_int_equal(add(1), WEIR_ENOSPC);
    OK(finish(TXN_COMMIT));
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
        TWICE(finish(TXN_COMMIT));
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
    RUN_UNTIL(finish(TXN_COMMIT) == 0);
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
    OK(finish(TXN_ABORT));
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

static void pause__of_compaction_lasts_while_it_is_extended(void **state)
{
    const struct group_options eager = {.compact = true, .compact_within_ms = 1, .decide_ms = 100};
    struct replica *r = part_replica(stage_coordinator(me.id));
    (void)state;
    group_set_limits(r->group, &eager);
    stage_run_ms(1000);
    const uint64_t first = ask_pause(STEP(PAUSE_COMPACTION)).progress;
    OK(start(60000));
    for (unsigned i = 0; i < 2; i++) {
        stage_run_ms(GROUP_PAUSE_MS * 2 / 3);
        group_extend_pause(r->group);
    }
    assert_int_equal(ask_pause(STEP(RESUME_COMPACTION)).progress, first);
    group_extend_pause(r->group);
    stage_run_ms(1000);
    assert_true(ask_pause(STEP(RESUME_COMPACTION)).progress > first);
    replica_set_limits(r);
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

/* --- Shortages and outages --- */

static void full_disks__take_one_abort_of_nothing(void **state)
{
    (void)state;
    for (int round = 0; round < 2; round++) {
        set_free_bytes(32U << 20U);
        int first = finish(TXN_ABORT);
        RUN_UNTIL(!part_txn_is_active(stage_coordinator(me.id), me.id));
        int second = finish(TXN_ABORT);
        set_free_bytes(STAGE_DISK_BYTES);
        OK(first);
        assert_int_equal(second, WEIR_ENOSPC);
        OK(finish(TXN_ABORT));
    }
}

static void waiting_batches__leave_room_for_other_producers(void **state)
{
    struct call calls[41];
    const size_t plain = 40;
    (void)state;
    struct broker *b = stage_leader(me.topic, 0)->broker;
    const uint64_t budget = b->inflight_bytes_max;
    const int64_t id = me.producer.id;
    for (int round = 0; round < 2; round++) { /* the room returns */
        b->inflight_bytes_max = 2000;
        for (size_t i = 0; i <= plain; i++) {
            me.producer.id = i == plain ? -1 : id;
            send_batch(&calls[i], 0, "a");
        }
        me.producer.id = id;
        b->inflight_bytes_max = budget;
        for (size_t i = 0; i <= plain; i++) {
            (void)await(&calls[i]);
        }
        OK(finish(TXN_ABORT));
        await_markers();
        OK(calls[5].status);
        assert_int_equal(calls[plain - 1].status, WEIR_EBUSY);
        OK(calls[plain].status);
    }
    assert_string_equal(committed(0), "aa");
}

static int16_t kafka_error_of(int16_t key, int16_t version, int status)
{
    return kafka_txn_error(&(struct kafka_header){.api_key = key, .api_version = version}, status);
}

static void full_share__gives_errors_that_producers_survive(void **state)
{
    const size_t full = (size_t)3 * GROUP_VIEW_BYTES_MAX;
    (void)state;
    OK(send_offset(1));
    const struct client running = me;
    struct groups_part *parts[] = {stage_coordinator(me.id), stage_coordinator(me.group),
                                   stage_coordinator("one more")};
    for (size_t i = 0; i < 3; i++) {
        parts[i]->view.users[0].bytes += full;
    }
    int of_batch = produce(0, "x");
    int of_offset = send_offset(2);
    (void)snprintf(me.id, sizeof(me.id), "one more");
    int of_id = start(1000);
    for (size_t i = 0; i < 3; i++) {
        parts[i]->view.users[0].bytes -= full;
    }
    me = running;
    OK(produce(0, "a"));
    OK(finish(TXN_COMMIT));
    await_markers();
    assert_int_equal(kafka_error_of(KAFKA_API_PRODUCE, 12, of_batch), KAFKA_TRANSACTION_ABORTABLE);
    assert_int_equal(kafka_error_of(KAFKA_API_ADD_OFFSETS_TO_TXN, 3, of_batch),
                     KAFKA_COORDINATOR_NOT_AVAILABLE);
    assert_int_equal(kafka_error_of(KAFKA_API_TXN_OFFSET_COMMIT, 3, of_offset),
                     KAFKA_COORDINATOR_NOT_AVAILABLE);
    assert_int_equal(kafka_error_of(KAFKA_API_INIT_PRODUCER_ID, 4, of_id),
                     KAFKA_COORDINATOR_NOT_AVAILABLE);
}

static void unavailable_partitions__keep_no_marker_from_the_others(void **state)
{
    struct txn_partition unknown[300];
    (void)state;
    stage_change_topic(TOPIC_CREATE, "earlier", 1);
    uint32_t number = stage_leader("earlier", 0)->topic->number + 1;
    for (uint32_t i = 0; i < 300; i++) {
        unknown[i] = (struct txn_partition){"later", number, 3 * i + 1};
    }
    OK(run((struct txn_command){.verb = TXN_ADD, .partitions = unknown, .n_partitions = 300}));
    OK(produce(0, "a"));
    OK(send_offset(8));
    OK(finish(TXN_COMMIT));
    stage_run_ms(1000);
    bool has_markers = partition_transactions(log_of(0))->n == 0 && !is_pending();
    assert_int_equal(stored()->phase, TXN_COMMITTING);
    stage_change_topic(TOPIC_CREATE, "later", 1);
    stage_change_topic(TOPIC_DELETE, "later", 0);
    await_markers();
    assert_true(has_markers);
    assert_string_equal(committed(0), "a");
}

static void unanswered_marker__is_sent_in_the_next_pass(void **state)
{
    const unsigned too_many = 1000000;
    (void)state;
    OK(produce(0, "a"));
    unsigned *n_served = &stage_leader(me.topic, 0)->broker->coordinator->txns.n_calls;
    *n_served += too_many;
    OK(finish(TXN_COMMIT));
    stage_run_ms(3 * TXN_WAIT_MS);
    *n_served -= too_many;
    assert_int_equal(stored()->phase, TXN_COMMITTING);
    await_markers();
    assert_string_equal(committed(0), "a");
}

static void delayed_end__is_refused_after_a_reload_within_the_term(void **state)
{
    (void)state;
    me.is_modern = false;
    OK(add(0));
    const struct client earlier = me;
    reconnect();
    OK(finish(TXN_COMMIT));
    OK(add(0));
    part_txns_drop(stage_coordinator(me.id)); /* as after a failed round */
    assert_int_equal(end_as(earlier, TXN_COMMIT), TXN_OLD_CONNECTION);
    reconnect();
    OK(finish(TXN_ABORT));
}

static void old_connection__may_end_what_it_has_added_to(void **state)
{
    (void)state;
    me.is_modern = false;
    OK(add(0));
    const struct client oldest = me;
    OK(finish(TXN_COMMIT));
    part_txns_drop(stage_coordinator(me.id));
    OK(add(0));
    me.connected_ns++;
    assert_int_equal(finish(TXN_ABORT), TXN_OLD_CONNECTION);
    OK(add(1));
    assert_int_equal(end_as(oldest, TXN_ABORT), TXN_OLD_CONNECTION);
    OK(finish(TXN_COMMIT));
}

static void delayed_end__spares_a_transaction_that_a_batch_opened(void **state)
{
    (void)state;
    for (unsigned idle_ms = 0; idle_ms <= 3000; idle_ms += 3000) {
        OK(produce(0, "a"));
        me.is_modern = false;
        const struct client earlier = me;
        reconnect();
        const struct client later = me;
        OK(finish(TXN_COMMIT));
        await_markers();
        stage_run_ms(idle_ms);
        me.is_modern = true;
        OK(produce(0, "x"));
        assert_int_equal(end_as(earlier, TXN_COMMIT), TXN_OLD_CONNECTION);
        OK(end_as(later, TXN_ABORT));
        await_markers();
    }
    assert_string_equal(committed(0), "aa");
}

/* A follower that has folded a pending offset, but will never see its tombstone. */
static struct groups_part *follower_with_a_stale_view(void)
{
    const struct broker *leader = stage_coordinator(me.group)->coordinator->broker;
    struct broker *b =
        sim.machines[leader->self->id % STAGE_NODES + 1].process->shards[leader->shard];
    struct groups_part *part = part_of(b->coordinator, me.group);
    OK(send_offset(5));
    RUN_UNTIL(txn_has_pending_offsets(part, me.group));
    part->next = INT64_MAX;
    OK(finish(TXN_COMMIT));
    stage_run_ms(3000);
    part->next = stage_coordinator(me.group)->next;
    assert_true(txn_has_pending_offsets(part, me.group));
    return part;
}

static void expect_fresh_view(struct groups_part *part)
{
    stage_run_ms(10000);
    assert_false(txn_has_pending_offsets(part, me.group));
    assert_int_equal(group_view_offset(&part->view, me.group, me.topic, 0), 5);
}

static void returning_replica__folds_its_log_again(void **state)
{
    (void)state;
    struct groups_part *part = follower_with_a_stale_view();
    struct replica *r = part_replica(part);
    r->wanted = false;
    replica_settle(r);
    RUN_UNTIL(!r->closing);
    r->wanted = true;
    replica_settle(r);
    expect_fresh_view(part);
}

static void reset_replica__folds_its_log_again(void **state)
{
    (void)state;
    struct groups_part *part = follower_with_a_stale_view();
    retain_reset(part_replica(part)->group);
    expect_fresh_view(part);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(transaction__keeps_the_order_of_waiting_batches_and_shares_writes,
                               next_client),
        cmocka_unit_test_setup(pending_offsets__delay_the_next_native_member, next_client),
        cmocka_unit_test_setup(pause__of_compaction_lasts_while_it_is_extended, next_client),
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
        cmocka_unit_test_setup(full_disks__take_one_abort_of_nothing, next_client),
        cmocka_unit_test_setup(old_connection__may_end_what_it_has_added_to, next_client),
        cmocka_unit_test_setup(delayed_end__spares_a_transaction_that_a_batch_opened, next_client),
        cmocka_unit_test_setup(waiting_batches__leave_room_for_other_producers, next_client),
        cmocka_unit_test_setup(full_share__gives_errors_that_producers_survive, next_client),
        cmocka_unit_test_setup(unavailable_partitions__keep_no_marker_from_the_others, next_client),
        cmocka_unit_test_setup(unanswered_marker__is_sent_in_the_next_pass, next_client),
        cmocka_unit_test_setup(delayed_end__is_refused_after_a_reload_within_the_term, next_client),
        cmocka_unit_test_setup(returning_replica__folds_its_log_again, next_client),
        cmocka_unit_test_setup(reset_replica__folds_its_log_again, next_client),
        cmocka_unit_test_setup(transaction__survives_each_failed_allocation, next_client),
        cmocka_unit_test_setup(failed_disk__of_the_coordinator_tears_nothing, next_client),
        cmocka_unit_test_setup(name__fences_a_transaction_and_outlives_its_id, next_client),
        cmocka_unit_test_setup(pause__delays_only_commits_and_covers_those_in_flight, next_client),
        cmocka_unit_test_setup(pause__ends_without_its_backup, next_client),
        cmocka_unit_test_setup(pause__shows_a_change_of_coordinator, next_client),
    };
    return cmocka_run_group_tests(tests, stage_open, stage_close);
}
