/* Requests for the start and end of a partition. Each goes to one broker at a time, and is repeated
 * until it times out: it changes nothing. */
#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "clients/log/client_priv.h"
#include "clients/log/copying.h"
#include "clients/log/overload.h"

#define RETRY_FIRST_US 20000u
#define RETRY_MAX_US   320000u

struct query {
    struct weir_client *client;
    struct client_topic *topic;
    struct broker_request request;
    uint64_t deadline_ns, retry_ns;
    uint64_t since; /* lookup.n_sent at its start */
    uint32_t partition;
    uint64_t term;     /* of the partition at the last attempt */
    unsigned failures; /* in that term */
    bool linearizable;
    struct copying_offsets *copying; /* or NULL */
};
static_assert(sizeof(struct query) <= sizeof(((struct weir_offsets_req *)0)->priv), "grow priv");

static struct query *query_of(struct weir_offsets_req *req)
{
    return (struct query *)(void *)req->priv;
}

static void complete(struct weir_offsets_req *req, int status)
{
    struct query *q = query_of(req);
    list_remove(&req->link);
    broker_request_cancel(&q->request);
    req->cb(req, status);
}

static void on_offsets(struct broker_request *request, int status, const struct frame *reply,
                       const ProtobufCMessage *head)
{
    struct weir_offsets_req *req = request->data;
    struct query *q = query_of(req);
    const Weir__BrokerOffsets *m = (const Weir__BrokerOffsets *)head;
    (void)reply;
    if (status == 0) {
        req->start = m->start;
        req->high_watermark = m->high_watermark;
        req->end = m->end;
        if (q->copying != NULL) {
            q->copying->has_transactions = m->has_transactions;
            q->copying->term = m->term;
            q->copying->progress = m->progress;
            q->copying->tombstones_ms = m->tombstones_ms;
        }
        complete(req, 0);
    } else if (status == WEIR_EAUTH ||
               (status == WEIR_ENOTFOUND && !client_topic_doubt(q->topic))) {
        complete(req, status);
    } else {
        uint64_t pause_us = backoff(RETRY_FIRST_US, q->failures++, RETRY_MAX_US);
        q->retry_ns = env_now_ns(q->client->env) + pause_us * 1000u;
        client_refresh(q->client);
        client_tick_within(q->client, pause_us);
    }
}

static struct client_broker *choose(const struct query *q)
{
    struct weir_client *c = q->client;
    const struct client_partition *p = q->topic->partitions[q->partition];
    struct client_broker *leader = client_leader_of(c, p);
    if (leader != NULL && leader->ready) {
        return leader;
    }
    for (unsigned i = 0; i < c->n_brokers && !q->linearizable; i++) {
        if (c->brokers[i]->ready && c->brokers[i]->shard == p->shard) {
            return c->brokers[i];
        }
    }
    return NULL;
}

static void ask(struct weir_offsets_req *req)
{
    struct query *q = query_of(req);
    struct client_broker *broker = choose(q);
    Weir__BrokerOffsetsRequest m = WEIR__BROKER_OFFSETS_REQUEST__INIT;
    m.topic = q->topic->name;
    m.partition = q->partition;
    m.linearizable = q->linearizable;
    if (q->copying != NULL) {
        m.uncommitted = true;
        m.pause = (Weir__BrokerOffsetsRequest__Pause)q->copying->pause;
        m.hold = (Weir__BrokerOffsetsRequest__Hold)q->copying->hold;
        m.hold_from = q->copying->hold_from;
    }
    q->request.data = req;
    if (broker == NULL || broker_link_request(broker->link, BROKER_OFFSETS_REQUEST, &m.base, NULL,
                                              0, BROKER_OFFSETS, &q->request, on_offsets) != 0) {
        client_tick_within(q->client, CLIENT_SWEEP_US);
    }
}

/* A new leader is asked at once: the old one may never answer. */
static void follow_leader(struct query *q)
{
    const struct client_topic *t = q->topic;
    if (q->partition >= t->n_partitions || t->partitions[q->partition]->term == q->term) {
        return;
    }
    broker_request_cancel(&q->request);
    q->term = t->partitions[q->partition]->term;
    q->failures = 0;
    q->retry_ns = 0;
}

static void query_step(struct weir_offsets_req *req)
{
    struct query *q = query_of(req);
    uint64_t now_ns = env_now_ns(q->client->env);
    struct client_topic *t = q->topic;
    const struct error *refusal = client_refusal(q->client);
    follow_leader(q);
    if (refusal != NULL) {
        complete(req, refusal->code);
    } else if (client_partition_is_missing(t, q->partition, q->since)) {
        complete(req, WEIR_ENOTFOUND);
    } else if (now_ns >= q->deadline_ns) {
        complete(req, WEIR_ETIMEOUT);
    } else if (!q->request.active && q->partition < t->n_partitions && now_ns >= q->retry_ns) {
        ask(req);
    } else {
        client_tick_within(q->client, CLIENT_SWEEP_US);
    }
}

int weir_offsets(struct weir_client *client, const char *topic, uint32_t partition,
                 bool linearizable, struct weir_offsets_req *req, weir_offsets_cb cb)
{
    struct query *q = query_of(req);
    if (strlen(topic) >= WEIR_TOPIC_NAME_SIZE) {
        return WEIR_EINVAL;
    }
    struct client_topic *t = client_topic_get(client, topic);
    if (t == NULL) {
        return WEIR_ENOMEM;
    }
    *q = (struct query){
        .client = client,
        .topic = t,
        .since = client->lookup.n_sent,
        .partition = partition,
        .linearizable = linearizable,
        .deadline_ns = env_now_ns(client->env) + (uint64_t)client->options.timeout_ms * 1000000u,
    };
    req->cb = cb;
    list_push_back(&client->offsets_reqs, &req->link);
    client_flush_soon(client);
    return 0;
}

void offsets_set_deadline(struct weir_offsets_req *req, uint64_t deadline_ns)
{
    struct query *q = query_of(req);
    q->deadline_ns = MIN(q->deadline_ns, deadline_ns);
}

int client_copying_offsets(struct weir_client *client, const char *topic, uint32_t partition,
                           struct copying_offsets *offsets, weir_offsets_cb cb)
{
    int rv = weir_offsets(client, topic, partition, true, &offsets->req, cb);
    query_of(&offsets->req)->copying = offsets;
    return rv;
}

/* A callback may start or free requests, so the loop uses a detached list. */
void offsets_kick(struct weir_client *c)
{
    struct list todo;
    list_init(&todo);
    list_move_all(&todo, &c->offsets_reqs);
    for (struct list *el = list_pop(&todo); el != NULL; el = list_pop(&todo)) {
        list_push_back(&c->offsets_reqs, el);
        if (!c->closing) {
            query_step(list_entry(el, struct weir_offsets_req, link));
        }
    }
}

void offsets_close(struct weir_client *c)
{
    while (!list_empty(&c->offsets_reqs)) {
        complete(list_entry(c->offsets_reqs.next, struct weir_offsets_req, link), WEIR_ECLOSED);
    }
}
