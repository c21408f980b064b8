/* Brokers, metadata, and the start and end of a client. */
#include "base/system/period.h"
#include "clients/log/client_priv.h"
#include "clients/log/controller.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/backoff.h"
#include "base/logging.h"
#include "base/text/strbuf.h"
#include "clients/log/copying.h"
#include "clients/log/user.h"
#include "log/producers.h"

#define TIMEOUT_MS_DEFAULT       30000
#define INFLIGHT_BYTES_DEFAULT   (64u << 20)
#define BATCH_BYTES_DEFAULT      (256u << 10)
#define INFLIGHT_BATCHES_DEFAULT 4
#define MANY_BACKOFF_MAX_US      1000000u
#define NODE_DRAINING            2 /* MetaNodeState */

static void dial(struct client_broker *b);

void client_kick(struct weir_client *c)
{
    consumers_kick(c);
    offsets_kick(c);
    groups_kick(c);
    transaction_kick(c);
}

/* --- Brokers --- */

struct client_broker *client_broker_of(struct weir_client *c, uint32_t node_id, uint32_t shard)
{
    for (unsigned i = 0; i < c->n_brokers && node_id != 0; i++) {
        struct client_broker *b = c->brokers[i];
        if (b->node_id == node_id && b->shard == shard && !b->retired) {
            return b;
        }
    }
    return NULL;
}

struct client_broker *client_leader_of(struct weir_client *c, const struct client_partition *p)
{
    client_use(c, p);
    struct client_broker *leader = client_broker_of(c, p->leader_id, p->shard);
    if (leader == NULL || !leader->ready) {
        (void)client_topic_doubt(p->topic);
    }
    return leader;
}

/* A new slot, or that of a retired broker; NULL: none. */
static struct client_broker *broker_place(struct weir_client *c)
{
    for (unsigned i = 0; i < c->n_brokers; i++) {
        struct client_broker *b = c->brokers[i];
        if (b->retired && b->link == NULL && !b->metadata.active) {
            return b;
        }
    }
    struct client_broker *b = c->n_brokers < CLIENT_BROKERS_MAX ? calloc(1, sizeof(*b)) : NULL;
    if (b == NULL || env_timer_init(c->env, &b->redial) != 0) {
        free(b);
        return NULL;
    }
    b->client = c;
    b->redial.data = b;
    c->brokers[c->n_brokers++] = b;
    return b;
}

static int broker_add(struct weir_client *c, const char *host, uint16_t port, uint32_t node_id,
                      uint32_t shard)
{
    for (unsigned i = 0; i < c->n_brokers; i++) {
        struct client_broker *b = c->brokers[i];
        if (strcmp(b->host, host) == 0 && b->port == port) {
            bool again = b->retired;
            b->retired = false;
            if (again && b->link == NULL) {
                dial(b);
            }
            return 0;
        }
    }
    struct client_broker *b = broker_place(c);
    if (b == NULL) {
        return c->n_brokers == CLIENT_BROKERS_MAX ? WEIR_ETOOBIG : WEIR_ENOMEM;
    }
    b->retired = b->is_stray = false;
    b->trouble[0] = '\0';
    b->trouble_code = 0;
    (void)snprintf(b->host, sizeof(b->host), "%s", host);
    b->port = port;
    b->node_id = node_id;
    b->shard = shard;
    b->failures = 0;
    dial(b);
    return 0;
}

static void on_redial(struct env_timer *timer)
{
    dial(timer->data);
}

static void redial_later(struct client_broker *b)
{
    if (b->retired) {
        return;
    }
    uint64_t max_us = b->client->is_one_of_many ? MANY_BACKOFF_MAX_US : CLIENT_BACKOFF_MAX_US;
    uint64_t pause_us = backoff(CLIENT_BACKOFF_MIN_US, b->failures++, max_us);
    env_timer_start(&b->redial, pause_us, on_redial);
}

static void on_link_closed(void *data, struct broker_link *link, const struct error *why)
{
    struct client_broker *b = data;
    b->received_ns = b->ready ? broker_link_received_ns(link) : b->received_ns;
    if (why->code == -ECONNREFUSED) {
        b->refused_ns = env_now_ns(b->client->env); /* its machine is reachable */
    }
    b->link = NULL;
    b->ready = false;
    b->trouble_code = why->code;
    if (strcmp(b->trouble, why->text) != 0) {
        (void)snprintf(b->trouble, sizeof(b->trouble), "%s", why->text);
        log_warn("broker_link_closed", "client=%s reason=\"%s\"", b->client->name, why->text);
    }
    client_refusal_update(b->client);
    redial_later(b);
    /* Requests that waited for this broker try another one. */
    if (!b->client->is_one_of_many) {
        client_refresh(b->client);
    }
    client_kick(b->client);
}

static void ask_metadata(struct client_broker *b);
static void metadata_learn(struct weir_client *c, uint32_t shard, const Weir__BrokerMetadata *m);

static void on_link_ready(void *data, struct broker_link *link, const Weir__BrokerWelcome *welcome)
{
    struct client_broker *b = data;
    (void)link;
    struct weir_client *c = b->client;
    b->ready = true;
    b->is_stray = false;
    b->node_id = welcome->node_id;
    if (c->broker_bytes_max == 0 || welcome->batch_bytes_max < c->broker_bytes_max) {
        c->broker_bytes_max = welcome->batch_bytes_max;
    }
    b->shard = welcome->shard < SHARDS_MAX ? welcome->shard : 0;
    b->failures = 0;
    b->trouble[0] = '\0';
    b->trouble_code = 0;
    client_refusal_update(c);
    ask_metadata(b);
    client_topics_doubt(c); /* their news may have been missed */
    producer_pump_all(c);
    client_kick(b->client);
}

static void on_pushed(void *data, struct broker_link *link, const struct frame *frame,
                      const ProtobufCMessage *head)
{
    struct client_broker *b = data;
    (void)link;
    if (frame->type == BROKER_METADATA) {
        metadata_learn(b->client, b->shard, (const Weir__BrokerMetadata *)head);
    }
    if (frame->type != BROKER_LEADERS) {
        return;
    }
    const Weir__BrokerLeaders *m = (const Weir__BrokerLeaders *)head;
    for (size_t i = 0; i < m->n_leaders; i++) {
        client_topics_learn_leader(b->client, m->leaders[i]);
    }
}

static void dial(struct client_broker *b)
{
    struct weir_client *c = b->client;
    struct broker_link_events events = {
        .data = b, .ready = on_link_ready, .pushed = on_pushed, .closed = on_link_closed};
    struct error err = {0};
    if (broker_link_open(c->env, c->sockets, b->host, b->port, c->secret, c->name, &events,
                         &b->link, &err) != 0) {
        log_warn("broker_dial_failed", "client=%s broker=%s reason=\"%s\"", c->name,
                 ADDRESS_TEXT(b->host, b->port), err.text);
        b->link = NULL;
        redial_later(b);
        return;
    }
    broker_link_log_in(b->link, c->user);
    broker_link_bind(b->link, &c->binding);
}

struct cluster_binding *client_binding(struct weir_client *client)
{
    return &client->binding;
}

bool client_is_connected(const struct weir_client *client)
{
    return client_any_link(client) != NULL;
}

/* A node that has never answered counts from the client's start. */
static uint64_t heard_ns(struct weir_client *c, uint32_t node_id, bool counts_refusals)
{
    const struct client_broker *b = client_broker_of(c, node_id, 0);
    if (b == NULL) {
        return c->created_ns;
    }
    uint64_t at = b->ready ? broker_link_received_ns(b->link) : b->received_ns;
    if (counts_refusals && b->refused_ns > at) {
        at = b->refused_ns;
    }
    return at > c->created_ns ? at : c->created_ns;
}

uint64_t client_node_silent_ns(struct weir_client *c, uint32_t node_id)
{
    return env_now_ns(c->env) - heard_ns(c, node_id, false);
}

bool client_reaches_replicas(struct weir_client *c, const char *topic, uint32_t partition,
                             uint64_t within_ns)
{
    const struct client_topic *t = client_topic_get(c, topic);
    if (t == NULL || partition >= t->n_partitions) {
        return false;
    }
    const struct client_partition *p = t->partitions[partition];
    if (p->n_replicas == 0) {
        return weir_client_silent_ns(c) < within_ns;
    }
    unsigned n_reached = 0;
    unsigned n_answering = 0;
    bool is_leader_silent = false;
    for (unsigned i = 0; i < p->n_replicas; i++) {
        const bool is_reached = env_now_ns(c->env) - heard_ns(c, p->replicas[i], true) < within_ns;
        n_reached += is_reached;
        n_answering += client_node_silent_ns(c, p->replicas[i]) < within_ns;
        is_leader_silent |= !is_reached && p->replicas[i] == p->leader_id;
    }
    /* A running majority that elects no other leader may still reach this one. */
    if (is_leader_silent && n_answering > p->n_replicas / 2) {
        return false;
    }
    return n_reached > p->n_replicas / 2;
}

static uint64_t since_majority_ns(struct weir_client *c, bool counts_refusals)
{
    uint64_t newest[CONFIG_NODES_MAX];
    for (unsigned n = 0; n < c->n_nodes; n++) {
        uint64_t at = heard_ns(c, c->nodes[n].id, counts_refusals);
        unsigned k = n;
        for (; k > 0 && newest[k - 1] < at; k--) {
            newest[k] = newest[k - 1];
        }
        newest[k] = at;
    }
    return c->n_nodes > 0 ? env_now_ns(c->env) - newest[c->n_nodes / 2] : 0;
}

uint64_t weir_client_silent_ns(struct weir_client *c)
{
    return since_majority_ns(c, true);
}

uint64_t weir_client_no_majority_ns(struct weir_client *c)
{
    return since_majority_ns(c, false);
}

int weir_client_trouble(const struct weir_client *c, const char **ret_text)
{
    const struct client_broker *worst = NULL;
    for (unsigned i = 0; i < c->n_brokers; i++) {
        const struct client_broker *b = c->brokers[i];
        if (b->trouble_code == 0) {
            return 0;
        }
        worst = worst == NULL || b->trouble_code == WEIR_EAUTH ? b : worst;
    }
    if (worst == NULL) {
        return 0;
    }
    *ret_text = worst->trouble;
    return worst->trouble_code;
}

/* --- Metadata --- */

/* Dials a node that moved at its new address, once the old connection is closed. */
static void dial_node(struct weir_client *c, const struct client_node *n, uint32_t shard)
{
    struct client_broker *b = client_broker_of(c, n->id, shard);
    uint16_t port = shard_port(n->port, shard);
    if (port == 0 ||
        (b != NULL && (b->link != NULL || (strcmp(b->host, n->host) == 0 && b->port == port)))) {
        return;
    }
    int rv = broker_add(c, n->host, port, n->id, shard);
    if (rv != 0) {
        log_warn("broker_ignored", "client=%s broker=%s reason=\"%s\"", c->name,
                 ADDRESS_TEXT(n->host, port), error_name(rv));
    }
}

static void dial_shard(struct weir_client *c, uint32_t shard)
{
    for (unsigned i = 0; i < c->n_nodes; i++) {
        dial_node(c, &c->nodes[i], shard);
    }
}

void client_use(struct weir_client *c, const struct client_partition *p)
{
    if (p->shard > 0 && !c->shards_used[p->shard] && !c->closing) {
        c->shards_used[p->shard] = true;
        dial_shard(c, p->shard);
    }
}

static void nodes_learn(struct weir_client *c, const Weir__BrokerMetadata *m)
{
    c->n_nodes = 0;
    for (size_t i = 0; i < m->n_nodes && c->n_nodes < CONFIG_NODES_MAX; i++) {
        const Weir__BrokerNode *from = m->nodes[i];
        struct client_node *n = &c->nodes[c->n_nodes];
        if (from->no_log || from->port == 0 || from->port > UINT16_MAX) {
            continue;
        }
        *n = (struct client_node){.id = from->id, .port = (uint16_t)from->port};
        if (str_copy(n->host, sizeof(n->host), from->host)) {
            c->n_nodes++;
        }
    }
    for (uint32_t k = 0; k < SHARDS_MAX; k++) {
        if (k == 0 || c->shards_used[k]) {
            dial_shard(c, k);
        }
    }
}

/* Stops dialling former members that are not connected. Seeds are always dialled, so that an empty
 * list of nodes can't cut the client off. */
static void retire_brokers(struct weir_client *c, const Weir__BrokerMetadata *m)
{
    for (unsigned i = c->n_seeds; i < c->n_brokers; i++) {
        struct client_broker *b = c->brokers[i];
        bool member = b->ready || b->node_id == 0;
        for (size_t k = 0; k < m->n_nodes && !member; k++) {
            member = m->nodes[k]->id == b->node_id &&
                     shard_port(m->nodes[k]->port, b->shard) == b->port &&
                     strcmp(m->nodes[k]->host, b->host) == 0;
        }
        b->retired = !member;
        if (b->retired && b->link == NULL) {
            env_timer_stop(&b->redial);
        }
    }
}

static void notify_nodes(struct weir_client *c, const Weir__BrokerMetadata *m)
{
    struct weir_node nodes[CONFIG_NODES_MAX];
    unsigned n = 0;
    for (size_t i = 0; i < m->n_nodes && n < CONFIG_NODES_MAX; i++) {
        const Weir__BrokerNode *from = m->nodes[i];
        nodes[n++] = (struct weir_node){.id = from->id,
                                        .name = from->name,
                                        .host = from->host,
                                        .port = (uint16_t)from->port,
                                        .http = from->http,
                                        .rtmp = from->rtmp,
                                        .internal = from->internal,
                                        .no_log = from->no_log != 0,
                                        .draining = from->state == NODE_DRAINING};
    }
    if (c->options.nodes != NULL && n > 0 && !c->closing) {
        c->options.nodes(c->options.nodes_data, nodes, n);
    }
}

static void metadata_learn(struct weir_client *c, uint32_t shard, const Weir__BrokerMetadata *m)
{
    bool placed = m->meta_offset >= c->placed_offset[shard];
    c->placed_offset[shard] = placed ? m->meta_offset : c->placed_offset[shard];
    if (c->n_shards == 0) {
        c->n_shards = m->shards == 0 || m->shards > SHARDS_MAX ? 1 : m->shards;
    }
    if (m->meta_offset >= c->meta_offset) {
        c->meta_offset = m->meta_offset;
        nodes_learn(c, m);
        retire_brokers(c, m);
        notify_nodes(c, m);
    }
    client_topics_learn(c, m, placed);
    c->informed = true;
    client_topics_settle(c);
    named_ask(c);
    client_kick(c);
}

static void on_metadata(struct broker_request *req, int status, const struct frame *reply,
                        const ProtobufCMessage *head)
{
    struct client_broker *b = req->data;
    (void)reply;
    if (status == 0 && !b->client->closing) {
        metadata_learn(b->client, b->shard, (const Weir__BrokerMetadata *)head);
    }
}

static void ask_metadata(struct client_broker *b)
{
    Weir__BrokerMetadataRequest m = WEIR__BROKER_METADATA_REQUEST__INIT;
    m.watch = true;
    if (b->link == NULL || !b->ready || b->metadata.active) {
        return;
    }
    b->metadata.data = b;
    if (broker_link_request(b->link, BROKER_METADATA_REQUEST, &m.base, NULL, 0, BROKER_METADATA,
                            &b->metadata, on_metadata) != 0) {
        client_tick_within(b->client, CLIENT_BACKOFF_MAX_US);
    }
}

void client_refresh(struct weir_client *c)
{
    for (unsigned i = 0; i < c->n_brokers; i++) {
        ask_metadata(c->brokers[i]);
    }
}

struct broker_link *client_any_link(const struct weir_client *client)
{
    struct broker_link *best = NULL;
    for (unsigned i = 0; i < client->n_brokers; i++) {
        struct broker_link *link = client->brokers[i]->link;
        if (link != NULL && client->brokers[i]->ready &&
            (best == NULL || broker_link_received_ns(link) > broker_link_received_ns(best))) {
            best = link;
        }
    }
    return best;
}

/* --- Timer --- */

static void on_tick(struct env_timer *timer)
{
    struct weir_client *c = timer->data;
    uint64_t now = env_now_ns(c->env);
    c->tick_due_ns = 0;
    if (!c->informed) {
        client_refresh(c);
    }
    named_ask(c);
    const struct error *refusal = client_refusal(c);
    if (refusal != NULL) {
        producer_end_all(c, refusal->code);
    }
    producer_sweep(c, now);
    bool waiting = client_topics_sweep(c, now);
    client_kick(c);
    bool is_busy = waiting || !list_empty(&c->busy) || !list_empty(&c->offsets_reqs);
    bool is_starting = !c->informed || (c->named.name != NULL && c->named.wanted);
    if (is_busy || !list_empty(&c->consumers)) {
        /* A consumer that has to try again requests an earlier tick. */
        uint64_t period_us = is_busy || is_starting ? CLIENT_SWEEP_US : CLIENT_IDLE_SWEEP_US;
        client_tick_within(c, period_left_us(env_now_ns(c->env), period_us));
    }
}

void client_tick_within(struct weir_client *c, uint64_t delay_us)
{
    uint64_t due = env_now_ns(c->env) + delay_us * 1000u;
    if (!c->closing && (c->tick_due_ns == 0 || due < c->tick_due_ns)) {
        c->tick_due_ns = due;
        env_timer_start(&c->tick, delay_us, on_tick);
    }
}

static void on_flush(struct env_defer *defer)
{
    struct weir_client *c = defer->data;
    client_topics_settle(c);
    producer_flush(c);
    client_kick(c);
}

void client_flush_soon(struct weir_client *c)
{
    c->flush.data = c;
    if (!c->closing) {
        env_defer(c->env, &c->flush, on_flush);
    }
}

/* --- Start and end --- */

static int seed_add(struct weir_client *c, const char *seed, struct error *err)
{
    struct config_address address;
    int rv = config_address_parse(seed, &address, err);
    if (rv == 0) {
        rv = broker_add(c, address.host, address.port, 0, 0);
        if (rv != 0) {
            (void)error_set(err, rv, "broker %s: %s", seed, error_name(rv));
        }
    }
    return rv;
}

static void client_release(struct weir_client *c)
{
    void (*cb)(void *data) = c->free_cb;
    void *data = c->free_data;
    for (unsigned i = 0; i < c->n_brokers; i++) {
        free(c->brokers[i]);
    }
    client_topics_free(c);
    free(c->secret);
    link_user_free(c->user);
    free(c->name);
    free(c->named.name);
    free(c);
    if (cb != NULL) {
        cb(data);
    }
}

static void on_closed_link(void *data)
{
    struct weir_client *c = data;
    if (--c->links_open == 0) {
        client_release(c);
    }
}

static void teardown(struct env_defer *defer)
{
    struct weir_client *c = defer->data;
    env_timer_close(&c->tick);
    groups_close(c);
    consumers_close(c);
    offsets_close(c);
    producer_close(c);
    transaction_close(c);
    client_topics_close(c);
    c->links_open = 1; /* this function's own */
    for (unsigned i = 0; i < c->n_brokers; i++) {
        struct client_broker *b = c->brokers[i];
        env_timer_close(&b->redial);
        if (b->link != NULL) {
            c->links_open++;
            broker_link_close(b->link, on_closed_link, c);
            b->link = NULL;
        }
    }
    on_closed_link(c);
}

void weir_client_free(struct weir_client *c, void (*cb)(void *data), void *data)
{
    assert(!c->closing);
    c->closing = true;
    c->free_cb = cb;
    c->free_data = data;
    env_defer_cancel(&c->flush);
    env_defer_cancel(&c->flush_dirty);
    c->teardown.data = c;
    env_defer(c->env, &c->teardown, teardown);
}

static void set_options(struct weir_client *c, const struct weir_client_options *options)
{
    c->options = *options;
    c->options.seeds = NULL;
    c->options.secret = c->options.name = c->options.producer_name = NULL;
    c->options.timeout_ms = options->timeout_ms != 0 ? options->timeout_ms : TIMEOUT_MS_DEFAULT;
    c->options.inflight_bytes_max =
        options->inflight_bytes_max != 0 ? options->inflight_bytes_max : INFLIGHT_BYTES_DEFAULT;
    c->batch_bytes_given = options->batch_bytes_max != 0;
    c->options.batch_bytes_max =
        options->batch_bytes_max != 0 ? options->batch_bytes_max : BATCH_BYTES_DEFAULT;
    c->options.inflight_batches_max = options->inflight_batches_max != 0
                                          ? options->inflight_batches_max
                                          : INFLIGHT_BATCHES_DEFAULT;
    if (c->options.inflight_batches_max > PRODUCER_BATCHES) {
        c->options.inflight_batches_max = PRODUCER_BATCHES; /* the log remembers only this many */
    }
}

int weir_client_new(struct env *env, const struct weir_client_options *options,
                    struct weir_client **ret_client, struct error *err)
{
    if (options->n_seeds == 0 || options->n_seeds > CONFIG_NODES_MAX) {
        return error_set(err, WEIR_EINVAL, "a log client needs 1 to %d brokers, given %u",
                         CONFIG_NODES_MAX, options->n_seeds);
    }
    struct weir_client *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for a log client");
    }
    c->env = env;
    c->created_ns = env_now_ns(env);
    c->sockets = options->sockets;
    set_options(c, options);
    list_init(&c->busy);
    list_init(&c->dirty);
    list_init(&c->idle);
    list_init(&c->consumers);
    list_init(&c->groups);
    list_init(&c->offsets_reqs);
    list_init(&c->impossible);
    list_init(&c->lookup.due);
    list_init(&c->lookup.asked);
    c->secret = strdup(options->secret);
    c->name = strdup(options->name != NULL ? options->name : "client");
    c->named = (struct named){.id = -1, .wanted = true};
    while (c->named.owner == 0) {
        c->named.owner = env_random_u64(env);
    }
    if (options->producer_name != NULL) {
        c->named.name = strdup(options->producer_name);
    }
    if (c->secret == NULL || c->name == NULL ||
        (options->producer_name != NULL && c->named.name == NULL) ||
        env_timer_init(env, &c->tick) != 0) {
        client_release(c);
        return error_set(err, WEIR_ENOMEM, "no memory for a log client");
    }
    c->tick.data = c;
    for (unsigned i = 0; i < options->n_seeds; i++) {
        int rv = seed_add(c, options->seeds[i], err);
        if (rv != 0) {
            weir_client_free(c, NULL, NULL);
            return rv;
        }
    }
    c->n_seeds = c->n_brokers;
    *ret_client = c;
    return 0;
}
