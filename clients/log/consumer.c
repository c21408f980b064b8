/* Consuming: one outstanding fetch per consumer, from the first seed while it can serve, else from
 * the leader, else from any node.
 *
 * The leader reports the end of the log: a replica that has just started does not know its commit
 * index yet.
 *
 * At the end of the log a fetch follows: the broker answers it again after each commit. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/system/period.h"
#include "clients/log/by_batch.h"
#include "clients/log/client_priv.h"
#include "clients/log/copying.h"
#include "clients/log/losses_priv.h"

#define FETCH_BYTES    (1u << 20)
#define FETCH_WAIT_MS  2000u
#define IDLE_WAIT_US   10000000u /* further wait after an empty answer, at most */
#define FOLLOW_BYTES   (64u << 10)
#define SHUN_NS        1000000000u /* pause after a broker refused */
#define SHUN_LEADER_NS 100000000u  /* shorter for the leader: it, or a new one, can soon answer */
#define SHUNNED_MAX    8
#define RECORDS_CHUNK  256

struct weir_consumer {
    struct weir_client *client;
    struct weir_consumer_events events;
    consumer_batch_cb batch_cb; /* NULL: events.records */
    struct list link;
    char topic[WEIR_TOPIC_NAME_SIZE];
    uint32_t number; /* of a created topic, once it is known */
    uint32_t partition;
    uint64_t since; /* lookup.n_sent at its start */
    int64_t next;   /* next offset to deliver; negative: WEIR_OFFSET_x, not resolved yet */
    int64_t asked;  /* `next` when the bounds were requested; fetches continue */
    int64_t target; /* the leader's high watermark at the start; -1: unknown */
    bool caught_up, is_by_batch, reads_deleted;
    bool at_end;             /* the last answer was small, and reached the high watermark */
    bool is_idle;            /* the last answer was empty */
    uint32_t wait_ms;        /* of the last fetch */
    uint64_t follow_from_ns; /* no fetch follows before this time */
    uint64_t idle_from_ns;   /* no fetch has the idle wait before this time */
    bool paused, closed, in_callback;
    struct broker_request fetch, bounds;
    struct client_broker *fetching_from;
    struct shunned {
        const struct client_broker *broker;
        uint64_t until_ns;
    } shunned[SHUNNED_MAX];
    struct consumer_loss loss;
};

static void consumer_step(struct weir_consumer *c);

static void consumer_release(struct weir_consumer *c)
{
    list_remove(&c->link);
    broker_request_cancel(&c->fetch);
    broker_request_cancel(&c->bounds);
    free(c);
}

/* Calls of events.* are bracketed by enter and leave. If leave returns false, the consumer was
 * freed. */
static void enter(struct weir_consumer *c)
{
    c->in_callback = true;
}

static bool leave(struct weir_consumer *c)
{
    c->in_callback = false;
    if (c->closed) {
        consumer_release(c);
        return false;
    }
    return true;
}

/* Stops the consumer. It is freed when it is closed. */
static void consumer_fail(struct weir_consumer *c, int status, const char *text)
{
    c->paused = true;
    c->next = WEIR_OFFSET_END - 1; /* weir_consumer_resume has no effect then */
    enter(c);
    c->events.failed(c->events.data, c, status, text);
    (void)leave(c);
}

static bool failed(const struct weir_consumer *c)
{
    return c->next < WEIR_OFFSET_END;
}

/* False: the consumer was freed. */
static bool check_caught_up(struct weir_consumer *c)
{
    if (c->caught_up || c->target < 0 || c->next < c->target) {
        return true;
    }
    c->caught_up = true;
    if (c->events.caught_up == NULL) {
        return true;
    }
    enter(c);
    c->events.caught_up(c->events.data, c, c->target);
    return leave(c);
}

/* --- Start and end of the log --- */

static void on_bounds(struct broker_request *req, int status, const struct frame *reply,
                      const ProtobufCMessage *head)
{
    struct weir_consumer *c = req->data;
    const Weir__BrokerOffsets *m = (const Weir__BrokerOffsets *)head;
    (void)reply;
    if (!failed(c) && status == WEIR_EAUTH) {
        consumer_fail(c, status, ((const Weir__BrokerError *)head)->text);
        return;
    }
    if (failed(c) || status != 0 || !m->leader) {
        client_tick_within(c->client, CLIENT_SWEEP_US);
        return; /* requested again at the next kick */
    }
    const int64_t deleted = c->reads_deleted ? m->deleted_on_disk : 0;
    c->target = m->high_watermark;
    if (c->next == WEIR_OFFSET_BEGIN) {
        c->next = m->start;
    } else if (c->next == WEIR_OFFSET_END) {
        c->next = m->high_watermark;
    } else if (c->asked > m->end || c->next < m->start - deleted) {
        char text[WEIR_TOPIC_NAME_SIZE + 128];
        (void)snprintf(
            text, sizeof(text), "offset %lld of %s-%u is not in the log, which holds %lld to %lld",
            (long long)c->next, c->topic, c->partition, (long long)m->start, (long long)m->end);
        consumer_fail(c, WEIR_ERANGE, text);
        return;
    }
    if (check_caught_up(c)) {
        consumer_step(c);
    }
}

static void ask_bounds(struct weir_consumer *c, const struct client_partition *p)
{
    struct client_broker *leader = client_leader_of(c->client, p);
    Weir__BrokerOffsetsRequest m = WEIR__BROKER_OFFSETS_REQUEST__INIT;
    if (leader == NULL || !leader->ready) {
        client_tick_within(c->client, CLIENT_SWEEP_US);
        return;
    }
    m.topic = c->topic;
    m.partition = c->partition;
    m.linearizable = true; /* a deposed leader may lack records that were already read */
    c->bounds.data = c;
    c->asked = c->next;
    if (broker_link_request(leader->link, BROKER_OFFSETS_REQUEST, &m.base, NULL, 0, BROKER_OFFSETS,
                            &c->bounds, on_bounds) != 0) {
        client_tick_within(c->client, CLIENT_SWEEP_US);
    }
}

/* --- Fetching --- */

/* False: the consumer was freed. */
static bool deliver_chunk(struct weir_consumer *c, const struct delivery *chunk,
                          int64_t high_watermark)
{
    c->next = chunk->records[chunk->n - 1].offset.v + 1;
    c->client->delivery = *chunk;
    enter(c);
    c->events.records(c->events.data, c, chunk->records, chunk->n, high_watermark);
    c->client->delivery = (struct delivery){0};
    return leave(c);
}

/* Delivers the records of one batch from c->next on. 0: all; 1: the consumer paused; 2: it was
 * freed; negative: corrupt. */
static int deliver_records(struct weir_consumer *c, struct batch_iter *it, int64_t high_watermark,
                           struct error *err)
{
    struct batch_record records[RECORDS_CHUNK];
    struct batch_headers headers[RECORDS_CHUNK];
    int64_t end = it->info.base_offset.v + batch_offsets(&it->info);
    for (int rv = 1; rv == 1;) {
        unsigned k = 0;
        while (k < RECORDS_CHUNK &&
               (rv = batch_iter_next_with_headers(it, &records[k], &headers[k], err)) == 1) {
            k += records[k].offset.v >= c->next;
        }
        if (rv < 0) {
            return rv;
        }
        if (k > 0 && !deliver_chunk(c, &(struct delivery){records, headers, k}, high_watermark)) {
            return 2;
        }
        if (c->paused) {
            return 1;
        }
    }
    if (c->next < end) {
        c->next = end;
    }
    return 0;
}

static int deliver_batch(struct weir_consumer *c, const uint8_t *data, size_t n,
                         int64_t high_watermark, struct error *err)
{
    struct batch_iter it;
    struct bytes plain;
    bytes_init(&plain, BATCH_PLAIN_MAX);
    int rv = batch_iter_expand(&it, data, n, &plain, err);
    rv = rv == 0 ? deliver_records(c, &it, high_watermark, err) : rv;
    bytes_close(&plain);
    return rv;
}

/* The same for a consumer of whole batches. */
static int deliver_whole(struct weir_consumer *c, const uint8_t *data,
                         const struct entry_info *info)
{
    int64_t end = entry_end(info);
    if (end <= c->next) {
        return 0;
    }
    c->next = end;
    enter(c);
    c->batch_cb(c->events.data, c, data, info);
    if (!leave(c)) {
        return 2;
    }
    return c->paused ? 1 : 0;
}

/* False: the consumer was freed or has failed. */
static bool deliver(struct weir_consumer *c, const struct frame *reply, int64_t high_watermark)
{
    const uint8_t *at = reply->attachment;
    size_t left = reply->attachment_len;
    struct error err = {0};
    while (left > 0) {
        struct entry_info info;
        int rv = entry_parse(at, left, &info, &err);
        if (rv == 0 && c->batch_cb != NULL) {
            rv = deliver_whole(c, at, &info);
        } else if (rv == 0) {
            rv = deliver_batch(c, at, info.size, high_watermark, &err);
        }
        if (rv == 2) {
            return false;
        }
        if (rv == 1) {
            return true;
        }
        if (rv < 0) {
            consumer_fail(c, rv, err.text);
            return false;
        }
        at += info.size;
        left -= info.size;
    }
    return true;
}

static void shun(struct weir_consumer *c, const struct client_broker *broker)
{
    const struct client_topic *t = client_topic_get(c->client, c->topic);
    bool leader = t != NULL && c->partition < t->n_partitions &&
                  t->partitions[c->partition]->leader_id == broker->node_id;
    struct shunned *place = &c->shunned[0]; /* its own, or the one that ends first */
    for (unsigned i = 1; i < SHUNNED_MAX && place->broker != broker; i++) {
        bool better = c->shunned[i].broker == broker || c->shunned[i].until_ns < place->until_ns;
        place = better ? &c->shunned[i] : place;
    }
    place->broker = broker;
    place->until_ns = env_now_ns(c->client->env) + (leader ? SHUN_LEADER_NS : SHUN_NS);
}

static bool is_shunned(const struct weir_consumer *c, const struct client_broker *b,
                       uint64_t now_ns)
{
    for (unsigned i = 0; i < SHUNNED_MAX; i++) {
        if (c->shunned[i].broker == b) {
            return now_ns < c->shunned[i].until_ns;
        }
    }
    return false;
}

/* A paused consumer drops records, so further answers to its fetch would leave a gap. The broker
 * still sends them until the fetch ends, and frequent pauses must not multiply such fetches. So
 * none follows for one short wait, and all are short until this one has ended. That leaves at most
 * two, and the consumer soon follows again even if this one had the long wait of an idle one. */
static void stop_following(struct weir_consumer *c)
{
    if (!c->fetch.active) {
        return;
    }
    uint64_t now_ns = env_now_ns(c->client->env);
    broker_request_cancel(&c->fetch);
    c->follow_from_ns = now_ns + FETCH_WAIT_MS * 1000000ULL;
    c->idle_from_ns = MAX(c->idle_from_ns, now_ns + c->wait_ms * 1000000ULL);
}

static bool wants_to_follow(const struct weir_consumer *c)
{
    return c->caught_up && c->at_end && env_now_ns(c->client->env) >= c->follow_from_ns;
}

/* The broker may not know a new topic yet. */
static bool is_in_doubt(const struct weir_consumer *c)
{
    struct client_topic *t = client_topic_get(c->client, c->topic);
    return t != NULL && client_topic_doubt(t);
}

/* True once all replicas have reported the loss of the next record. */
static bool confirm_loss(struct weir_consumer *c, const Weir__BrokerError *m)
{
    const struct client_topic *t = client_topic_get(c->client, c->topic);
    struct consumer_loss *loss = &c->loss;
    if (m->is_only_replica) {
        loss->end = m->lost_to;
        loss->is_certain = true;
        return true;
    }
    if (m->lost_to <= c->next || t == NULL || c->partition >= t->n_partitions) {
        return false;
    }
    if (loss->offset != c->next || loss->reporters == 0) {
        *loss =
            (struct consumer_loss){.policy = loss->policy, .offset = c->next, .end = m->lost_to};
    }
    const struct client_partition *p = t->partitions[c->partition];
    for (unsigned i = 0; i < p->n_replicas; i++) {
        loss->reporters |= (uint32_t)(p->replicas[i] == c->fetching_from->node_id) << i;
    }
    loss->end = MIN(loss->end, m->lost_to);
    loss->is_certain = p->n_replicas > 0 && loss->reporters == (1U << p->n_replicas) - 1;
    return loss->is_certain;
}

/* False: the refusal is like any other. */
static bool handle_loss(struct weir_consumer *c, const Weir__BrokerError *m)
{
    if (c->loss.policy == AT_LOSS_RETRY || !confirm_loss(c, m)) {
        return false;
    }
    if (c->loss.policy == AT_LOSS_FAIL) {
        consumer_fail(c, WEIR_ECORRUPT, m->text);
        return true;
    }
    if (c->loss.end <= c->next) {
        return false;
    }
    c->next = c->loss.end;
    if (check_caught_up(c)) {
        consumer_step(c);
    }
    return true;
}

static void on_fetched(struct broker_request *req, int status, const struct frame *reply,
                       const ProtobufCMessage *head)
{
    struct weir_consumer *c = req->data;
    if (failed(c)) {
        return;
    }
    if (status == WEIR_ERANGE) {
        /* This broker may be a deposed leader. The current leader decides (on_bounds). */
        shun(c, c->fetching_from);
        c->target = -1;
        client_tick_within(c->client, CLIENT_SWEEP_US);
        client_flush_soon(c->client);
        return;
    }
    if (status == WEIR_ENOTFOUND && is_in_doubt(c)) {
        status = WEIR_EUNAVAILABLE;
    }
    if (status == WEIR_ENOTFOUND || status == WEIR_EAUTH) {
        consumer_fail(c, status, ((const Weir__BrokerError *)head)->text);
        return;
    }
    if (status == WEIR_EUNAVAILABLE && head != NULL &&
        handle_loss(c, (const Weir__BrokerError *)head)) {
        return;
    }
    if (status != 0) {
        if (head != NULL) {
            shun(c, c->fetching_from);
        }
        client_tick_within(c->client, CLIENT_SWEEP_US);
        client_flush_soon(c->client); /* fetches elsewhere, at the end of this turn */
        return;
    }
    if (c->paused) {
        stop_following(c);
        return; /* fetched again when it resumes */
    }
    const Weir__BrokerFetched *m = (const Weir__BrokerFetched *)head;
    if (!deliver(c, reply, m->high_watermark)) {
        return;
    }
    if (c->paused) {
        stop_following(c);
    }
    c->is_idle = reply->attachment_len == 0;
    c->at_end = c->next >= m->high_watermark && reply->attachment_len < FOLLOW_BYTES;
    if (check_caught_up(c)) {
        consumer_step(c);
    }
}

static bool holds(const struct client_partition *p, uint32_t node_id)
{
    for (unsigned i = 0; i < p->n_replicas; i++) {
        if (p->replicas[i] == node_id) {
            return true;
        }
    }
    return p->n_replicas == 0;
}

static bool usable(const struct weir_consumer *c, const struct client_partition *p,
                   const struct client_broker *b, uint64_t now_ns)
{
    return b->ready && b->shard == p->shard && !is_shunned(c, b, now_ns) && holds(p, b->node_id);
}

/* The first seed's node, else the leader, else any node. */
static struct client_broker *choose(struct weir_consumer *c, const struct client_partition *p)
{
    struct weir_client *client = c->client;
    const struct client_broker *first = client->brokers[0];
    uint64_t now = env_now_ns(client->env);
    struct client_broker *any = NULL;
    client_use(client, p);
    for (unsigned i = 0; i < client->n_brokers; i++) {
        struct client_broker *b = client->brokers[i];
        if (!usable(c, p, b, now)) {
            continue;
        }
        if (b == first || b->node_id == first->node_id) {
            return b;
        }
        any = any == NULL || b->node_id == p->leader_id ? b : any;
    }
    return any;
}

/* The fetches of idle consumers end together. No failure waits for that: the link has its pings,
 * and a replica that loses its leader ends its fetches. A consumer that had to leave the first
 * seed's node returns with its next fetch, so it does not wait long. */
static uint32_t fetch_wait_ms(const struct weir_consumer *c, const struct client_partition *p,
                              const struct client_broker *from)
{
    uint32_t first_id = c->client->brokers[0]->node_id;
    uint64_t now_ns = env_now_ns(c->client->env);
    if (!c->is_idle || now_ns < c->idle_from_ns) {
        return FETCH_WAIT_MS;
    }
    if (from == NULL || (from->node_id != first_id && holds(p, first_id))) {
        return FETCH_WAIT_MS;
    }
    uint64_t left_us = period_left_us(now_ns, IDLE_WAIT_US);
    return FETCH_WAIT_MS + (uint32_t)(left_us / 1000);
}

static void consumer_step(struct weir_consumer *c)
{
    struct weir_client *client = c->client;
    if (c->paused || c->closed || c->in_callback || client->closing) {
        return;
    }
    const struct error *refusal = client_refusal(client);
    if (refusal != NULL) {
        consumer_fail(c, refusal->code, refusal->text);
        return;
    }
    if (c->number == 0 && c->fetch.active && c->target >= 0) {
        return;
    }
    struct client_topic *t = client_topic_get(client, c->topic);
    if (c->number != 0 && t->number != c->number) {
        consumer_fail(c, WEIR_ENOTFOUND, "the topic was deleted");
        return;
    }
    if (t == NULL || client_partition_is_missing(t, c->partition, c->since)) {
        consumer_fail(c, WEIR_ENOTFOUND, "no such topic or partition");
        return;
    }
    if (c->partition >= t->n_partitions) {
        return; /* kicked when the metadata arrives */
    }
    const struct client_partition *p = t->partitions[c->partition];
    c->number = t->number;
    if (c->target < 0 && !c->bounds.active) {
        ask_bounds(c, p);
    }
    if (c->next < 0 || c->fetch.active) {
        return;
    }
    struct client_broker *broker = choose(c, p);
    Weir__BrokerFetch m = WEIR__BROKER_FETCH__INIT;
    m.topic = c->topic;
    m.partition = c->partition;
    m.offset = c->next;
    m.bytes_max = c->is_by_batch ? 1 : FETCH_BYTES; /* an answer has at least one batch */
    m.wait_ms_max = c->wait_ms = fetch_wait_ms(c, p, broker);
    m.form =
        c->batch_cb != NULL ? WEIR__BROKER_FETCH__FORM__ENTRIES : WEIR__BROKER_FETCH__FORM__BATCHES;
    m.uncommitted = c->batch_cb != NULL;
    m.deleted = c->reads_deleted;
    m.follow_bytes = wants_to_follow(c) ? FOLLOW_BYTES : 0;
    c->fetch.data = c;
    c->fetching_from = broker;
    if (broker == NULL || broker_link_request(broker->link, BROKER_FETCH, &m.base, NULL, 0,
                                              BROKER_FETCHED, &c->fetch, on_fetched) != 0) {
        client_tick_within(client, CLIENT_SWEEP_US);
    }
}

/* --- Public functions --- */

int weir_consume(struct weir_client *client, const char *topic, uint32_t partition, int64_t from,
                 const struct weir_consumer_events *events, struct weir_consumer **ret_consumer,
                 struct error *err)
{
    struct weir_consumer *c = NULL;
    if (from < WEIR_OFFSET_END || strlen(topic) >= sizeof(c->topic)) {
        return error_set(err, WEIR_EINVAL, "consume %s-%u from %lld", topic, partition,
                         (long long)from);
    }
    c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for a consumer");
    }
    c->client = client;
    c->events = *events;
    (void)snprintf(c->topic, sizeof(c->topic), "%s", topic);
    c->partition = partition;
    c->since = client->lookup.n_sent;
    c->next = from;
    c->target = -1;
    list_push_back(&client->consumers, &c->link);
    client_flush_soon(client);
    *ret_consumer = c;
    return 0;
}

int consume_by_batch(struct weir_client *client, const char *topic, uint32_t partition,
                     int64_t from, const struct weir_consumer_events *events,
                     struct weir_consumer **ret_consumer)
{
    int rc = weir_consume(client, topic, partition, from, events, ret_consumer, NULL);
    if (rc == 0) {
        (*ret_consumer)->is_by_batch = true;
    }
    return rc;
}

void consumer_pass_batches(struct weir_consumer *c, consumer_batch_cb cb)
{
    c->batch_cb = cb;
}

void consumer_pass_deleted(struct weir_consumer *c)
{
    c->reads_deleted = true;
}

struct consumer_loss *consumer_loss_of(struct weir_consumer *c)
{
    return &c->loss;
}

struct batch_headers weir_record_headers(const struct weir_client *client,
                                         const struct batch_record *record)
{
    const struct delivery *d = &client->delivery;
    size_t i = ((uintptr_t)record - (uintptr_t)d->records) / sizeof(*record);
    return i < d->n ? d->headers[i] : (struct batch_headers){0};
}

void weir_consumer_pause(struct weir_consumer *c)
{
    c->paused = true;
}

void weir_consumer_resume(struct weir_consumer *c)
{
    if (!failed(c)) {
        c->paused = false;
        client_flush_soon(c->client);
    }
}

void weir_consumer_close(struct weir_consumer *c)
{
    c->closed = true;
    if (!c->in_callback) {
        consumer_release(c);
    }
}

/* A step may close any consumer, so the loop uses a detached list. Each consumer is put back before
 * its step. */
void consumers_kick(struct weir_client *client)
{
    struct list todo;
    list_init(&todo);
    list_move_all(&todo, &client->consumers);
    for (struct list *el = list_pop(&todo); el != NULL; el = list_pop(&todo)) {
        list_push_back(&client->consumers, el);
        consumer_step(list_entry(el, struct weir_consumer, link));
    }
}

void consumers_close(struct weir_client *client)
{
    for (struct list *el = list_pop(&client->consumers); el != NULL;
         el = list_pop(&client->consumers)) {
        consumer_release(list_entry(el, struct weir_consumer, link));
    }
}
