/* Nodes, topics and leaders for Weir's own clients: on request, and pushed to those that watch. */
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "nodes/broker/broker_priv.h"

#define LEADERS_PER_NEWS 256 /* in one BROKER_LEADERS */
/* With more connections, pushed metadata has only the partitions whose replicas have changed. */
#define WHOLE_PUSH_CONNS_MAX 32
#define NAMED_MAX            256  /* topics in one request */
#define CATCH_UP_MS          2500 /* a client asks another broker after 3 s */

/* --- Nodes and configured topics --- */

static void fill_leader(Weir__BrokerLeader *m, const struct replica *r)
{
    weir__broker_leader__init(m);
    m->topic = message_text(r->topic->name);
    m->partition = r->partition;
    m->leader_id = replica_leader(r);
    m->term = replica_term(r);
    m->number = r->topic->number;
}

/* Empty for `meta`: every log node has a replica. */
static void fill_replicas(Weir__BrokerLeader *m, const struct replica *r)
{
    m->replicas = (uint32_t *)(uintptr_t)r->placement->replicas.at;
    m->n_replicas = r == r->broker->cluster_view.meta ? 0 : r->placement->replicas.n;
}

struct node_memory {
    Weir__BrokerNode node;
    char http[ADDRESS_TEXT_MAX], rtmp[ADDRESS_TEXT_MAX], internal[ADDRESS_TEXT_MAX];
};

/* False: the node was removed, or has no address. */
static bool fill_node(struct node_memory *m, const struct cluster_node *n,
                      const struct config_node *at)
{
    if (at == NULL) {
        return false;
    }
    weir__broker_node__init(&m->node);
    (void)address_write(m->http, at->http.host, at->http.port);
    (void)address_write(m->rtmp, at->rtmp.host, at->rtmp.port);
    m->node.id = n->node.id;
    m->node.name = message_text(n->node.name);
    m->node.host = message_text(at->broker.host);
    m->node.port = at->broker.port;
    m->node.http = m->http;
    m->node.rtmp = m->rtmp;
    if (at->internal.port != 0) {
        (void)address_write(m->internal, at->internal.host, at->internal.port);
        m->node.internal = m->internal;
    }
    m->node.no_log = n->node.no_log;
    m->node.state = n->state;
    return n->state != CLUSTER_REMOVED;
}

static bool is_placement_pushed(const struct replica *r)
{
    return cluster_ids_equal(&r->pushed, &r->placement->replicas);
}

/* --- Created topics --- */

/* Frees what fill_created has allocated. */
static void free_created(Weir__BrokerTopic *m)
{
    free(m->leader_ids);
    free(m->terms);
    free(m->replicas);
}

/* False: no memory. */
static bool fill_created(Weir__BrokerTopic *m, const struct topic *t)
{
    weir__broker_topic__init(m);
    m->name = message_text(t->name);
    m->partitions = t->partitions;
    m->number = t->number;
    m->leader_ids = calloc(t->partitions, sizeof(*m->leader_ids));
    m->terms = calloc(t->partitions, sizeof(*m->terms));
    m->replicas = calloc(t->partitions, (CLUSTER_REPLICAS_MAX + 1) * sizeof(*m->replicas));
    if (m->leader_ids == NULL || m->terms == NULL || m->replicas == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < t->partitions; i++) {
        struct partition_route route;
        replica_route(t->replicas[i], &route);
        m->leader_ids[m->n_leader_ids++] = route.leader.node_id;
        m->terms[m->n_terms++] = route.leader.term;
        memcpy(&m->replicas[m->n_replicas], route.replicas.at, route.replicas.n * sizeof(uint32_t));
        m->n_replicas += route.replicas.n + 1;
    }
    return true;
}

/* Clients take an omitted topic as missing. For one without partitions they ask another broker. */
static void fill_uncertain(Weir__BrokerTopic *m, const char *name)
{
    weir__broker_topic__init(m);
    m->name = message_text(name);
}

/* --- Replies and pushes --- */

/* `leaders` and `list` have room for the replicas of all configured topics. */
struct metadata_request {
    struct conn *to; /* NULL: all that watch */
    uint64_t correlation;
    bool only_changes, ask_again;
    Weir__BrokerTopic *created; /* those that were named */
    unsigned n_created;
    Weir__BrokerLeader *leaders, **list;
};

static void push_to_watchers(struct broker *b, enum message_type type, const ProtobufCMessage *m)
{
    LIST_FOREACH_SAFE(it, nx, &b->conns)
    {
        struct conn *c = list_entry(it, struct conn, link);
        if (c->watching) {
            broker_conn_reply(c, type, 0, m);
        }
    }
}

static void send_metadata(struct broker *b, const struct metadata_request *request)
{
    Weir__BrokerMetadata m = WEIR__BROKER_METADATA__INIT;
    const struct cluster *cluster = &b->cluster_view.cluster;
    struct node_memory nodes[CLUSTER_NODES_MAX];
    Weir__BrokerNode *node_list[CLUSTER_NODES_MAX];
    Weir__BrokerTopic topics[CONFIG_TOPICS_MAX], *topic_list[CONFIG_TOPICS_MAX + NAMED_MAX];
    for (unsigned i = 0; i < cluster->n_nodes; i++) {
        const struct cluster_node *n = &cluster->nodes[i];
        if (fill_node(&nodes[m.n_nodes], n, own_line_addresses(b, n))) {
            node_list[m.n_nodes] = &nodes[m.n_nodes].node;
            m.n_nodes++;
        }
    }
    for (uint32_t i = 0; i < b->config->n_topics; i++) {
        const struct topic *t = b->topics.configured[i];
        if (t->served) {
            weir__broker_topic__init(&topics[m.n_topics]);
            topics[m.n_topics].name = message_text(t->name);
            topics[m.n_topics].partitions = t->partitions;
            topic_list[m.n_topics] = &topics[m.n_topics];
            m.n_topics++;
        }
    }
    for (unsigned i = 0; i < request->n_created; i++) {
        topic_list[m.n_topics++] = &request->created[i];
    }
    for (uint32_t i = 0; i < cluster->n_configured; i++) {
        const struct replica *r = b->replicas[i];
        if (!r->foreign && !(request->only_changes && is_placement_pushed(r))) {
            fill_leader(&request->leaders[i], r);
            fill_replicas(&request->leaders[i], r);
            request->list[m.n_leaders++] = &request->leaders[i];
        }
    }
    m.nodes = node_list;
    m.cluster_id = b->cluster_view.cluster_id;
    m.meta_offset = cluster->next;
    m.topics = topic_list;
    m.leaders = request->list;
    m.shards = b->n_shards;
    m.ask_again = request->ask_again;
    m.last_number = cluster->created.last_number;
    if (request->to != NULL) {
        broker_conn_reply(request->to, BROKER_METADATA, request->correlation, &m.base);
    } else {
        push_to_watchers(b, BROKER_METADATA, &m.base);
    }
}

static int metadata(struct broker *b, struct metadata_request request)
{
    uint32_t n = b->cluster_view.cluster.n_configured + 1;
    request.leaders = calloc(n, sizeof(*request.leaders));
    request.list = calloc(n, sizeof(Weir__BrokerLeader *));
    int rv = request.leaders != NULL && request.list != NULL ? 0 : WEIR_ENOMEM;
    if (rv == 0) {
        send_metadata(b, &request);
    }
    free(request.leaders);
    free(request.list);
    return rv;
}

/* A request that names topics. It keeps the connection's memory while the view catches up. */
struct lookup {
    bool may_lack_topics; /* no controller has confirmed the view */
    struct conn *conn;
    uint64_t correlation;
    struct meta_request catch_up;
    struct turn turn;
    unsigned n_names;
    char names[][TOPIC_NAME_MAX];
};

static void answer_lookup(const struct lookup *lookup)
{
    struct conn *c = lookup->conn;
    Weir__BrokerTopic created[NAMED_MAX];
    struct metadata_request request = {
        .to = c, .correlation = lookup->correlation, .created = created};
    bool is_whole = true;
    for (unsigned i = 0; is_whole && i < lookup->n_names; i++) {
        const struct topic *t = broker_topic(c->broker, lookup->names[i]);
        if (t != NULL && t->line == NULL) {
            is_whole = fill_created(&created[request.n_created++], t);
        } else if (t == NULL && lookup->may_lack_topics) {
            fill_uncertain(&created[request.n_created++], lookup->names[i]);
        }
    }
    if (!is_whole || metadata(c->broker, request) != 0) {
        broker_conn_reply_error(c, lookup->correlation, WEIR_ENOMEM, "out of memory", NULL);
    }
    for (unsigned i = 0; i < request.n_created; i++) {
        free_created(&created[i]);
    }
}

static void end_lookup(struct turn *turn)
{
    struct lookup *lookup = container_of(turn, struct lookup, turn);
    struct conn *c = lookup->conn;
    if (!c->broker->stopping && c->state != CONN_CLOSED) {
        answer_lookup(lookup);
    }
    free(lookup);
    c->n_reads--;
    broker_conn_settle(c);
}

static void on_caught_up(struct meta_request *req, const struct error *err, const uint8_t *reply,
                         size_t len)
{
    struct lookup *lookup = req->data;
    lookup->may_lack_topics = err->code != 0 && err->code != WEIR_EVERSION;
    (void)reply;
    (void)len;
    turn_init(&lookup->turn);
    turn_run(lookup->conn->share, &lookup->turn, end_lookup);
}

static bool has_name(const struct lookup *lookup, const char *name)
{
    for (unsigned i = 0; i < lookup->n_names; i++) {
        if (strcmp(lookup->names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static int start_lookup(struct conn *c, uint64_t correlation, const Weir__BrokerMetadataRequest *m)
{
    struct broker *b = c->broker;
    if (m->n_topics > NAMED_MAX || c->n_reads >= BROKER_READS_MAX) {
        return m->n_topics > NAMED_MAX ? WEIR_ETOOBIG : WEIR_EBUSY;
    }
    struct lookup *lookup = calloc(1, sizeof(*lookup) + m->n_topics * TOPIC_NAME_MAX);
    if (lookup == NULL) {
        return WEIR_ENOMEM;
    }
    lookup->conn = c;
    lookup->correlation = correlation;
    lookup->catch_up.data = lookup;
    for (size_t i = 0; i < m->n_topics; i++) {
        if (topic_name_check(m->topics[i], NULL) == 0 && !has_name(lookup, m->topics[i])) {
            memcpy(lookup->names[lookup->n_names++], m->topics[i], strlen(m->topics[i]) + 1);
        }
    }
    if (b->cluster_view.cluster.level > 0 && report_controller(b) != 0 &&
        meta_request_start(b, &lookup->catch_up, META_CATCH_UP, NULL, 0, CATCH_UP_MS,
                           on_caught_up) == 0) {
        c->n_reads++;
        return 0;
    }
    lookup->may_lack_topics = b->cluster_view.cluster.level > 0;
    answer_lookup(lookup);
    free(lookup);
    return 0;
}

int broker_handle_metadata(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                           struct error *err)
{
    const Weir__BrokerMetadataRequest *m = (const Weir__BrokerMetadataRequest *)head;
    c->watching |= m->watch;
    if (m->n_topics > 0) {
        int refusal = start_lookup(c, frame->correlation, m);
        if (refusal != 0) {
            broker_conn_reply_error(c, frame->correlation, refusal, error_name(refusal), NULL);
        }
        return 0;
    }
    int rv =
        metadata(c->broker, (struct metadata_request){.to = c, .correlation = frame->correlation});
    return rv == 0 ? 0 : error_set(err, rv, "out of memory");
}

int broker_conn_send_metadata(struct conn *c)
{
    return metadata(c->broker, (struct metadata_request){.to = c});
}

/* Clients keep the partitions that a push omits. With a new topic, they need all of its leaders. */
static void on_send_metadata(struct env_defer *defer)
{
    struct broker *b = defer->data;
    const struct cluster *cluster = &b->cluster_view.cluster;
    bool only_changes = b->n_conns > WHOLE_PUSH_CONNS_MAX && cluster->n_topics == b->pushed_topics;
    struct metadata_request request = {.only_changes = only_changes,
                                       .ask_again = cluster->created.changes != b->pushed_created};
    if (metadata(b, request) != 0) {
        env_defer(b->env, &b->send_metadata, on_send_metadata);
        return;
    }
    b->pushed_topics = cluster->n_topics;
    b->pushed_created = cluster->created.changes;
    for (uint32_t i = 0; i < cluster->n_configured; i++) {
        b->replicas[i]->pushed = b->replicas[i]->placement->replicas;
    }
}

void broker_send_metadata(struct broker *b)
{
    b->send_metadata.data = b;
    env_defer(b->env, &b->send_metadata, on_send_metadata);
}

void broker_notify_leaders(struct env_defer *defer)
{
    struct broker *b = defer->data;
    Weir__BrokerLeader leaders[LEADERS_PER_NEWS], *list[LEADERS_PER_NEWS];
    size_t n = 0;
    leaders_announce(b);
    for (struct list *el = list_pop(&b->news); el != NULL; el = list_pop(&b->news)) {
        fill_leader(&leaders[n], list_entry(el, struct replica, news_link));
        list[n] = &leaders[n];
        if (++n == LEADERS_PER_NEWS || list_empty(&b->news)) {
            Weir__BrokerLeaders m = WEIR__BROKER_LEADERS__INIT;
            m.leaders = list;
            m.n_leaders = n;
            push_to_watchers(b, BROKER_LEADERS, &m.base);
            n = 0;
        }
    }
}
