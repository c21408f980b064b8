#include "clients/log/transaction.h"

#include <assert.h>

#include "clients/log/client_priv.h"

#define TIMEOUT_MS_DEFAULT 60000U
#define RETRY_US           20000U

static void step(struct env_defer *defer);

void transaction_kick(struct weir_client *c)
{
    struct transaction *t = &c->transaction;
    if (t->state != TRANSACTION_NONE && !c->closing) {
        t->step.data = c;
        env_defer(c->env, &t->step, step);
    }
}

Weir__BrokerTransactionId transaction_id(const struct weir_client *c)
{
    Weir__BrokerTransactionId id = WEIR__BROKER_TRANSACTION_ID__INIT;
    id.name = c->named.name;
    id.id = c->named.id;
    id.epoch = c->named.epoch;
    return id;
}

static bool has_records(const struct weir_client *c)
{
    return c->inflight_bytes > 0 || !list_empty(&c->busy);
}

static const char *text_of(int status, const ProtobufCMessage *head)
{
    return head != NULL ? ((const Weir__BrokerError *)head)->text : error_name(status);
}

/* --- Failures --- */

void transaction_fail(struct weir_client *c, int status, const char *text)
{
    struct transaction *t = &c->transaction;
    bool is_undecided = t->state != TRANSACTION_NONE && t->state <= TRANSACTION_FLUSHING;
    if (is_undecided && t->failure.code == 0) {
        /* Whatever has become of a record, the transaction's outcome is known. */
        (void)error_set(&t->failure, status == WEIR_EUNKNOWN ? WEIR_ETIMEOUT : status, "%s", text);
        transaction_kick(c);
    }
}

int transaction_check_record(struct weir_client *c)
{
    const struct transaction *t = &c->transaction;
    if (t->state == TRANSACTION_OPEN) {
        return t->failure.code;
    }
    if (t->state == TRANSACTION_FLUSHING) { /* the offsets may cover this record's input */
        transaction_fail(c, WEIR_EINVAL, "a record was produced after weir_transaction_commit");
    }
    return t->state == TRANSACTION_NONE && !t->is_required ? 0 : WEIR_EINVAL;
}

void transaction_note_result(struct weir_client *c, const char *topic, int status)
{
    struct transaction *t = &c->transaction;
    if (t->state != TRANSACTION_OPEN && t->state != TRANSACTION_FLUSHING) {
        return;
    }
    if (status != 0 && t->failure.code == 0) {
        struct error why;
        (void)error_set(&why, status, "a record for %.80s failed: %s", topic,
                        status == WEIR_EUNKNOWN ? "it was not acknowledged" : error_name(status));
        t->has_fenced_records = status == WEIR_EFENCED;
        transaction_fail(c, status, why.text);
    }
    transaction_kick(c);
}

/* --- Answers to the caller --- */

static void answer(struct weir_client *c, enum transaction_state next, int status, const char *text)
{
    struct transaction *t = &c->transaction;
    struct error result; /* the callback may begin the next transaction */
    (void)error_set(&result, status, "%s", text);
    t->state = next;
    groups_follow_transaction(c);
    t->cb(t->data, status, result.text);
}

static void finish(struct weir_client *c, int status, const char *text)
{
    struct transaction *t = &c->transaction;
    broker_request_cancel(&t->end);
    groups_end_transaction(c, t->state == TRANSACTION_COMMITTING && status == 0);
    if (t->state == TRANSACTION_ABORTING && t->wants_commit) {
        assert(t->failure.code != 0);
        answer(c, TRANSACTION_NONE, t->failure.code, t->failure.text);
    } else {
        answer(c, TRANSACTION_NONE, status, text);
    }
}

/* The next begin takes a new epoch, which ends this transaction if it is still open. */
static void give_up(struct weir_client *c, int status, const char *text)
{
    struct transaction *t = &c->transaction;
    bool is_unknown = t->state == TRANSACTION_COMMITTING && (t->may_be_committed || t->end.active);
    t->granted_ms = 0;
    finish(c, is_unknown ? WEIR_EUNKNOWN : status, text);
}

/* --- Beginning --- */

void transaction_note_epoch(struct weir_client *c, int status, const ProtobufCMessage *head)
{
    if (status == 0 && ((const Weir__BrokerProducer *)head)->has_transactions) {
        c->transaction.granted_ms = c->named.asked_ms;
    } else if (status == 0) {
        transaction_fail(c, WEIR_EVERSION, "transactions need 0.4 on all nodes of the log");
    } else if (status == WEIR_EVERSION || status == WEIR_EINVAL || status == WEIR_ERANGE ||
               status == WEIR_ENOSPC || status == WEIR_EFENCED || status == WEIR_EAUTH) {
        transaction_fail(c, status, text_of(status, head));
    }
}

static void step_beginning(struct weir_client *c, uint64_t now_ns)
{
    struct transaction *t = &c->transaction;
    if (c->named.fenced) {
        transaction_fail(c, named_refusal(c), error_name(named_refusal(c)));
    } else if (t->granted_ms == t->timeout_ms && client_refusal(c) == NULL) {
        t->is_required = true;
        answer(c, TRANSACTION_OPEN, 0, "");
        return;
    } else if (now_ns >= t->deadline_ns) {
        transaction_fail(c, WEIR_ETIMEOUT, "the producer's coordinator did not answer");
    }
    t->granted_ms = 0;
    if (t->failure.code == 0) {
        c->named.wanted = true;
        named_ask(c);
        return;
    }
    /* After its first begin has failed, a client may continue without transactions. */
    broker_request_cancel(&c->named.request);
    c->named.wanted = !t->is_required;
    t->timeout_ms = 0;
    answer(c, TRANSACTION_NONE, t->failure.code, t->failure.text);
}

/* --- Ending --- */

static void take_next_epoch(struct weir_client *c, const Weir__BrokerProducer *m)
{
    struct transaction *t = &c->transaction;
    c->named.id = m->id;
    c->named.epoch = m->epoch;
    if (t->has_fenced_records) { /* but the name is still ours */
        (void)error_set(&t->failure, WEIR_ETIMEOUT,
                        "the transaction was aborted after its timeout");
    }
}

static void on_ended(struct broker_request *req, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    struct weir_client *c = req->data;
    struct transaction *t = &c->transaction;
    (void)reply;
    if (status == 0) {
        take_next_epoch(c, (const Weir__BrokerProducer *)head);
        finish(c, 0, "");
    } else if (status == WEIR_ETIMEOUT) {
        t->may_be_committed = false;
        give_up(c, status, text_of(status, head));
    } else if (status == WEIR_EFENCED || status == WEIR_EAUTH || status == WEIR_EINVAL ||
               (status == WEIR_ENOSPC && t->state == TRANSACTION_ABORTING)) {
        give_up(c, status, text_of(status, head));
    } else {
        t->may_be_committed |= status != WEIR_ENOTLEADER;
        t->retry_at_ns = env_now_ns(c->env) + RETRY_US * UINT64_C(1000);
        client_refresh(c);
    }
}

static void send_end(struct weir_client *c, uint64_t now_ns)
{
    struct transaction *t = &c->transaction;
    const struct client_partition *p = client_groups_partition(c, c->named.name);
    struct client_broker *b = p != NULL ? client_leader_of(c, p) : NULL;
    if (b == NULL || !b->ready || now_ns < t->retry_at_ns) {
        return;
    }
    if (t->end.active && t->end.link == b->link) {
        return;
    }
    t->may_be_committed |= t->end.active; /* by the former coordinator */
    broker_request_cancel(&t->end);
    Weir__BrokerEndTransaction m = WEIR__BROKER_END_TRANSACTION__INIT;
    Weir__BrokerTransactionId id = transaction_id(c);
    m.transaction = &id;
    m.commits = t->state == TRANSACTION_COMMITTING;
    t->end.data = c;
    (void)broker_link_request(b->link, BROKER_END_TRANSACTION, &m.base, NULL, 0, BROKER_PRODUCER,
                              &t->end, on_ended); /* refused: tried again at the next tick */
}

static void step_flushing(struct weir_client *c, uint64_t now_ns)
{
    struct transaction *t = &c->transaction;
    if (now_ns >= t->deadline_ns) {
        transaction_fail(c, WEIR_ETIMEOUT, "its records and offsets were not stored in time");
    }
    if (t->failure.code != 0) {
        t->state = TRANSACTION_ABORTING;
    } else if (groups_flush_offsets(c) && !has_records(c)) {
        t->state = TRANSACTION_COMMITTING;
    }
}

static void step_ending(struct weir_client *c, uint64_t now_ns)
{
    struct transaction *t = &c->transaction;
    if (has_records(c)) {
        assert(t->state == TRANSACTION_ABORTING);
        producer_end_all(c, WEIR_ECLOSED);
    }
    if (!t->has_writes) {
        finish(c, 0, "");
        return;
    }
    const struct error *refusal = client_refusal(c);
    if (refusal != NULL) {
        give_up(c, refusal->code, refusal->text);
        return;
    }
    send_end(c, now_ns); /* also at the deadline: consumers wait for it */
    if (now_ns >= t->deadline_ns) {
        give_up(c, WEIR_ETIMEOUT, "the producer's coordinator did not answer");
    }
}

static void step(struct env_defer *defer)
{
    struct weir_client *c = defer->data;
    struct transaction *t = &c->transaction;
    uint64_t now_ns = env_now_ns(c->env);
    if (c->closing || t->state == TRANSACTION_NONE) {
        return;
    }
    const struct error *refusal = client_refusal(c);
    if (refusal != NULL) {
        transaction_fail(c, refusal->code, refusal->text);
    }
    if (t->state == TRANSACTION_OPEN) {
        if (t->failure.code != 0 && has_records(c)) {
            producer_end_all(c, t->failure.code);
        }
        return;
    }
    client_tick_within(c, RETRY_US);
    if (t->state == TRANSACTION_FLUSHING) {
        step_flushing(c, now_ns);
    }
    if (t->state == TRANSACTION_BEGINNING) {
        step_beginning(c, now_ns);
    } else if (t->state != TRANSACTION_FLUSHING) {
        step_ending(c, now_ns);
    }
}

void transaction_close(struct weir_client *c)
{
    struct transaction *t = &c->transaction;
    env_defer_cancel(&t->step);
    if (t->state != TRANSACTION_NONE && t->state != TRANSACTION_OPEN) {
        give_up(c, WEIR_ECLOSED, "the client was closed");
    }
}

/* --- Public functions --- */

static void enter(struct weir_client *c, enum transaction_state state, weir_transaction_cb cb,
                  void *data)
{
    struct transaction *t = &c->transaction;
    t->state = state;
    t->cb = cb;
    t->data = data;
    t->deadline_ns = env_now_ns(c->env) + c->options.timeout_ms * UINT64_C(1000000);
    groups_follow_transaction(c);
    transaction_kick(c);
}

int weir_transaction_begin(struct weir_client *client, uint32_t timeout_ms, weir_transaction_cb cb,
                           void *data)
{
    struct transaction *t = &client->transaction;
    if (client->closing) {
        return WEIR_ECLOSED;
    }
    if (client->named.name == NULL || t->state != TRANSACTION_NONE) {
        return WEIR_EINVAL;
    }
    if (has_records(client)) {
        return WEIR_EBUSY;
    }
    t->timeout_ms = timeout_ms != 0 ? timeout_ms : TIMEOUT_MS_DEFAULT;
    t->has_writes = t->may_be_committed = t->has_fenced_records = false;
    t->failure.code = 0;
    enter(client, TRANSACTION_BEGINNING, cb, data);
    return 0;
}

static int end(struct weir_client *c, bool commits, weir_transaction_cb cb, void *data)
{
    if (c->closing) {
        return WEIR_ECLOSED;
    }
    if (c->transaction.state != TRANSACTION_OPEN) {
        return WEIR_EINVAL;
    }
    c->transaction.wants_commit = commits;
    enter(c, commits ? TRANSACTION_FLUSHING : TRANSACTION_ABORTING, cb, data);
    return 0;
}

int weir_transaction_commit(struct weir_client *client, weir_transaction_cb cb, void *data)
{
    return end(client, true, cb, data);
}

int weir_transaction_abort(struct weir_client *client, weir_transaction_cb cb, void *data)
{
    return end(client, false, cb, data);
}
