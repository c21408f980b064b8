#include "producer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct client me;

int await(const struct call *c)
{
    RUN_UNTIL(c->status != WAITING);
    return c->status;
}

static void set_status(void *call, int status)
{
    ((struct call *)call)->status = status;
}

/* --- Commands --- */

struct broker *coordinator(void)
{
    return stage_coordinator(me.id)->coordinator->broker;
}

static void on_answer(struct txn_request *request, int status)
{
    set_status(request->data, status);
}

void submit(struct call *c, struct broker *b, struct txn_command command)
{
    command.producer = me.producer;
    command.raises_epoch = me.is_modern;
    command.connected_ns = me.connected_ns;
    c->request = (struct txn_request){.data = c, .command = command};
    int rv = txn_submit(b, me.id, &c->request, on_answer);
    c->status = rv == 0 ? WAITING : rv;
}

int run(struct txn_command command)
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

void reconnect(void)
{
    me.connected_ns = env_now_ns(coordinator()->env);
}

int start(int32_t timeout_ms)
{
    me.producer = (struct txn_producer){-1, -1};
    reconnect();
    return run((struct txn_command){.verb = TXN_INIT, .timeout_ms = timeout_ms});
}

struct txn_partition named(uint32_t index)
{
    return (struct txn_partition){me.topic, stage_leader(me.topic, index)->topic->number, index};
}

int add(uint32_t index)
{
    struct txn_partition p = named(index);
    return run((struct txn_command){.verb = TXN_ADD, .partitions = &p, .n_partitions = 1});
}

int finish(enum txn_verb verb)
{
    return run((struct txn_command){.verb = verb});
}

const struct txn *stored(void)
{
    return txn_find(stage_coordinator(me.id), me.id);
}

void await_markers(void)
{
    RUN_UNTIL(!txn_is_unfinished(stored()));
}

/* --- Batches --- */

static void on_appended(struct append *a, int status)
{
    set_status(a->data, a->refusal != 0 ? (int)a->refusal : status);
}

void send_batch(struct call *c, uint32_t index, const char *letter)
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
    if (numbered.id >= 0) {
        batch.data[22] |= BATCH_ATTRIBUTE_TRANSACTIONAL;
        batch_set_producer(batch.data, &numbered);
    }
    c->append =
        (struct append){.data = c, .transactional_id = me.id, .adds_partition = me.is_modern};
    assert_int_equal(append_check(&c->append, r, batch.data, batch.len, &client, &err), 0);
    int rv = append_start(&c->append, r, batch.data, on_appended, &err);
    c->status = rv == 0 ? WAITING : rv;
    bytes_close(&batch);
}

int produce(uint32_t index, const char *letter)
{
    struct call c;
    send_batch(&c, index, letter);
    me.sequences[index] -= await(&c) != 0;
    return c.status;
}

struct partition *log_of(uint32_t index)
{
    return group_partition(stage_leader(me.topic, index)->group);
}

const char *committed(uint32_t index)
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

struct groups_part *build_commit(struct groups_batch *batch, int64_t offset)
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

int send_offsets(struct groups_part *part, struct groups_batch *batch)
{
    struct call c = {.status = WAITING};
    const struct txn_offsets offsets = {.data = &c,
                                        .claim = {me.id, me.producer, me.is_modern},
                                        .may_write = is_member,
                                        .done = set_status};
    int rv = txn_commit_offsets(part, batch, &offsets);
    return rv != 0 ? rv : await(&c);
}

int send_offset(int64_t offset)
{
    struct groups_batch batch;
    return send_offsets(build_commit(&batch, offset), &batch);
}

static void on_written(struct groups_write *write, int status)
{
    container_of(write, struct call, write)->status = status;
}

void write_plainly(struct groups_part *part, struct groups_batch *batch)
{
    struct call c = {.status = WAITING};
    assert_int_equal(part_write(part, &c.write, batch, on_written), 0);
    assert_int_equal(await(&c), 0);
}

void commit_plainly(int64_t offset)
{
    struct groups_batch batch;
    write_plainly(build_commit(&batch, offset), &batch);
}

bool is_pending(void)
{
    return txn_has_pending_offset(stage_coordinator(me.group), me.group, me.topic, 0);
}

int64_t stable_offset(void)
{
    assert_false(is_pending());
    return group_view_offset(&stage_coordinator(me.group)->view, me.group, me.topic, 0);
}

/* --- The cluster --- */

int next_client(void **state)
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

void heal(void)
{
    stage_isolate(0);
    stage_run_ms(3000);
}

uint32_t remote_partition(void)
{
    uint32_t id = coordinator()->self->id, index = PARTITIONS - 1;
    struct replica *r = stage_leader(me.topic, index);
    if (r->broker->self->id == id) {
        reconcile_hand_over(r, id % STAGE_NODES + 1);
    }
    RUN_UNTIL(stage_leader(me.topic, index)->broker->self->id != id);
    return index;
}

void set_free_bytes(uint64_t n)
{
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.machines[id].disk.capacity = disk_used(&sim.machines[id].disk) + n;
    }
    stage_run_ms(2000);
}
