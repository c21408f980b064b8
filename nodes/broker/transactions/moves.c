#include "nodes/broker/transactions/moves.h"

#include <assert.h>

#include "nodes/broker/groups/coordinator_priv.h"
#include "proto/groups.pb-c.h"

#define MS_NS    UINT64_C(1000000)
#define POLL_US  5000U
#define MOVE_NS  (3000 * MS_NS) /* the longest wait for a move */
#define GRACE_NS (250 * MS_NS)  /* for commands of clients that have just looked up this shard */

static void complete(struct txn_submission *s, int status)
{
    struct txn_shard *shard = &s->broker->coordinator->txns;
    assert(shard->n_submissions > 0);
    shard->n_submissions--;
    env_timer_close(&s->retry);
    s->cb(&s->request, status);
}

/* --- Forwarding --- */

static bool is_end(const struct txn_command *c)
{
    return c->verb == TXN_COMMIT || c->verb == TXN_ABORT;
}

/* The end has arrived here, so the guard need not expect it any more. */
static void note_forwarded_end(const struct txn_submission *s)
{
    struct view_txn *known = view_txn_find(&part_of(s->broker->coordinator, s->id)->view, s->id);
    if (known != NULL && known->txn.notes.guard.left_serial == s->request.serial) {
        end_guard_end(&known->txn.notes.guard, s->request.command.connected_ns);
        known->txn.notes.guard.left_serial = 0;
    }
}

/* After any failure, the client asks the new coordinator itself. */
static void on_forwarded(struct meta_request *call, const struct error *err, const uint8_t *reply,
                         size_t len)
{
    struct txn_submission *s = container_of(call, struct txn_submission, call);
    Weir__TransactionCall *m =
        err->code == 0 ? weir__transaction_call__unpack(NULL, len, reply) : NULL;
    if (m == NULL) {
        complete(s, WEIR_EUNKNOWN);
        return;
    }
    bool is_done = m->refusal == 0 && (m->ends != 0) == is_end(&s->request.command);
    s->request.producer = s->request.command.producer;
    s->request.serial = m->serial;
    weir__transaction_call__free_unpacked(m, NULL);
    if (is_done && is_end(&s->request.command)) {
        note_forwarded_end(s);
    }
    complete(s, is_done ? 0 : WEIR_ENOTLEADER);
}

/* The transaction that this shard has just handed over, if the command may follow it; else 0. */
static uint64_t serial_to_forward(const struct txn_submission *s, const struct groups_part *part)
{
    const struct txn_command *c = &s->request.command;
    const struct view_txn *known = view_txn_find(&part->view, s->id);
    /* Clients repeat all other commands. A group is added as one partition. */
    bool is_single_attempt =
        (is_end(c) && !c->raises_epoch) || (c->verb == TXN_ADD && c->n_partitions == 1);
    if (known == NULL || !is_single_attempt) {
        return 0;
    }
    const struct end_guard *guard = &known->txn.notes.guard;
    bool is_recent = guard->was_planned && env_now_ns(s->broker->env) < guard->left_ns + MOVE_NS;
    return is_recent && end_guard_admits(guard, c->connected_ns) ? guard->left_serial : 0;
}

static bool forward(struct txn_submission *s, const struct groups_part *part)
{
    const struct txn_command *c = &s->request.command;
    Weir__TransactionCall m = WEIR__TRANSACTION_CALL__INIT;
    m.serial = serial_to_forward(s, part);
    if (m.serial == 0) {
        return false;
    }
    /* Every call must name a partition. */
    const struct txn_partition p =
        is_end(c) ? txn_partition_of_group(s->broker, s->id) : c->partitions[0];
    m.topic = unconst(p.topic);
    m.number = p.number;
    m.partition = p.index;
    m.id = unconst(s->id);
    m.producer_id = c->producer.id;
    m.epoch = (uint32_t)c->producer.epoch;
    m.adds = c->verb == TXN_ADD;
    m.ends = is_end(c);
    m.commits = c->verb == TXN_COMMIT;
    return txn_call(part_replica(part), &s->call, META_TXN_VERIFY, &m, on_forwarded) == 0;
}

/* --- Waiting --- */

static bool is_or_becomes_led(const struct groups_part *part)
{
    const struct replica *r = part_replica(part);
    return part_is_led(part) || (r != NULL && r->group != NULL && group_is_taking_over(r->group));
}

static void on_retry(struct env_timer *timer);

/* False: the status is final. */
static bool wait_or_forward(struct txn_submission *s, int status)
{
    struct groups_part *part = part_of(s->broker->coordinator, s->id);
    bool is_temporary =
        status == WEIR_ENOTLEADER || status == WEIR_EBUSY || status == WEIR_EUNAVAILABLE;
    if (!is_temporary || s->broker->stopping || env_now_ns(s->broker->env) >= s->deadline_ns) {
        return false;
    }
    if (is_or_becomes_led(part)) {
        env_timer_start(&s->retry, POLL_US, on_retry);
        return true;
    }
    part_check_leadership(part);
    return forward(s, part);
}

static void on_result(struct txn_request *request, int status)
{
    struct txn_submission *s = container_of(request, struct txn_submission, request);
    if (!wait_or_forward(s, status)) {
        complete(s, status);
    }
}

static void on_retry(struct env_timer *timer)
{
    struct txn_submission *s = container_of(timer, struct txn_submission, retry);
    int rv = txn_submit(s->broker, s->id, &s->request, on_result);
    if (rv != 0) {
        on_result(&s->request, rv);
    }
}

int txn_submit_across_moves(struct broker *b, const char *id, struct txn_submission *s,
                            txn_request_cb cb)
{
    s->broker = b;
    s->id = id;
    s->cb = cb;
    s->deadline_ns = env_now_ns(b->env) + MOVE_NS;
    if (env_timer_init(b->env, &s->retry) != 0) {
        return WEIR_ENOMEM;
    }
    int rv = txn_submit(b, id, &s->request, on_result);
    if (rv != 0 && !wait_or_forward(s, rv)) {
        env_timer_close(&s->retry);
        return rv;
    }
    b->coordinator->txns.n_submissions++;
    return 0;
}

/* --- Stopping --- */

void txn_note_request(struct broker *b)
{
    b->coordinator->txns.requested_ns = env_now_ns(b->env);
}

static bool expects_commands(const struct broker *b)
{
    const struct coordinator *co = b->coordinator;
    for (uint32_t i = 0; b->kafka != NULL && i < co->n_parts; i++) {
        if (co->parts[i].txns.n_unfinished > 0) {
            return true;
        }
    }
    return co->txns.requested_ns != 0 && env_now_ns(b->env) < co->txns.requested_ns + MOVE_NS;
}

/* True: a leadership is moving. The controller may also move one back to this node. */
static bool hand_over_all(struct coordinator *co)
{
    bool is_moving = false;
    for (uint32_t i = 0; i < co->n_parts; i++) {
        struct replica *r = part_replica(&co->parts[i]);
        if (r != NULL && r->group != NULL) {
            reconcile_hand_over(r, 0);
            is_moving = is_moving || r->transferring || group_is_taking_over(r->group);
        }
    }
    return is_moving;
}

static void on_drain_poll(struct env_timer *timer)
{
    struct txn_drain *drain = container_of(timer, struct txn_drain, timer);
    struct coordinator *co = drain->broker->coordinator;
    uint64_t now_ns = env_now_ns(drain->broker->env);
    if (hand_over_all(co)) {
        drain->moving_ns = now_ns;
    }
    bool is_busy = now_ns < drain->moving_ns + GRACE_NS || co->txns.n_submissions > 0;
    if (is_busy && now_ns < drain->deadline_ns) {
        env_timer_start(timer, POLL_US, on_drain_poll);
        return;
    }
    env_timer_close(timer);
    drain->done(drain);
}

bool txn_drain_start(struct broker *b, struct txn_drain *drain,
                     void (*done)(struct txn_drain *drain))
{
    uint64_t now_ns = env_now_ns(b->env);
    *drain = (struct txn_drain){
        .broker = b, .deadline_ns = now_ns + MOVE_NS, .moving_ns = now_ns, .done = done};
    if (!expects_commands(b) || env_timer_init(b->env, &drain->timer) != 0) {
        return false;
    }
    env_timer_start(&drain->timer, 1, on_drain_poll);
    return true;
}
