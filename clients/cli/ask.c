#include "clients/cli/ask.h"

#include <string.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "clients/cli/ask_shards.h"
#include "clients/log/user.h"
#include "config/origin.h"

static bool has_answered(const struct ask_node *n)
{
    for (uint32_t k = 0; k < n->n_shards; k++) {
        if (!n->links[k].ready || n->links[k].request.active) {
            return false;
        }
    }
    return n->ready;
}

static bool most_have_answered(const struct ask *a)
{
    unsigned n = 0;
    for (unsigned i = 0; i < a->n_nodes; i++) {
        n += has_answered(&a->nodes[i]);
    }
    return n > a->n_nodes / 2;
}

static void wait_for_answers(struct ask *a)
{
    uint32_t timeout_ms = a->cluster->timeout_ms;
    a->waited_ms = 0;
    if (a->n_waiting > 0 && a->cluster->skips_silent_minority && timeout_ms > ASK_MINORITY_MS) {
        (void)blocking_wait(&a->wait, ASK_MINORITY_MS);
        a->waited_ms = ASK_MINORITY_MS;
        if (most_have_answered(a)) {
            return;
        }
    }
    if (a->n_waiting > 0) {
        (void)blocking_wait(&a->wait, timeout_ms - a->waited_ms);
        a->waited_ms = timeout_ms;
    }
}

/* --- Links --- */

static void dial(struct ask_node *n, uint32_t shard);

static void settled(struct ask_link *l)
{
    struct ask *a = l->node->ask;
    if (--a->n_waiting == 0) {
        blocking_done(&a->wait);
    }
}

static void on_ready(void *data, struct broker_link *link, const Weir__BrokerWelcome *welcome)
{
    struct ask_link *l = data;
    struct ask_node *n = l->node;
    (void)link;
    l->ready = true;
    if (l->shard == 0) {
        n->ready = true;
        n->id = welcome->node_id;
        n->n_shards = welcome->shards == 0 || welcome->shards > SHARDS_MAX ? 1 : welcome->shards;
        (void)snprintf(n->name, sizeof(n->name), "%s", welcome->node_name);
        for (uint32_t k = 1; k < n->n_shards; k++) {
            dial(n, k);
        }
    }
    settled(l);
}

static void link_failed(struct ask_link *l, const char *text)
{
    l->failed = true;
    l->link = NULL;
    (void)str_shorten(l->trouble, sizeof(l->trouble), "%s", text);
    if (l->shard == 0) {
        l->node->ready = false;
        (void)str_shorten(l->node->trouble, sizeof(l->node->trouble), "%s", text);
    }
}

static void on_closed(void *data, struct broker_link *link, const struct error *why)
{
    struct ask_link *l = data;
    bool was_ready = l->ready;
    (void)link;
    l->ready = false;
    l->node->refused = why->code == WEIR_EAUTH;
    link_failed(l, why->text);
    if (!was_ready) {
        settled(l);
    }
}

static void dial(struct ask_node *n, uint32_t shard)
{
    struct ask *a = n->ask;
    struct ask_link *l = &n->links[shard];
    struct broker_link_events events = {.data = l, .ready = on_ready, .closed = on_closed};
    struct error err = {0};
    *l = (struct ask_link){.node = n, .shard = shard, .dialled = true};
    if (broker_link_open(blocking_env(), a->sockets, n->at.host, shard_port(n->at.port, shard),
                         a->cluster->secret, "weir command", &events, &l->link, &err) == 0) {
        broker_link_log_in(l->link, a->user);
        a->n_waiting++;
    } else {
        link_failed(l, err.text);
    }
}

static struct ask_node *dial_node(struct ask *a, const struct config_address *address)
{
    struct ask_node *n = &a->nodes[a->n_nodes++];
    *n = (struct ask_node){.ask = a, .at = *address};
    (void)address_write(n->address, address->host, address->port);
    dial(n, 0);
    return n;
}

/* Fails the links that have not connected by now. */
static void fail_pending_links(struct ask_node *n)
{
    char text[ERROR_TEXT_MAX];
    (void)str_shorten(text, sizeof(text), "broker %s: no answer within %u ms" LINK_SILENT_HELP,
                      n->address, n->ask->waited_ms);
    for (uint32_t k = 0; k < SHARDS_MAX; k++) {
        struct ask_link *l = &n->links[k];
        if (l->dialled && !l->ready && !l->failed) {
            n->ask->n_waiting--;
            broker_link_close(l->link, NULL, NULL);
            link_failed(l, text);
        }
    }
}

static void wait_for_links(struct ask *a)
{
    wait_for_answers(a);
    for (unsigned i = 0; i < a->n_nodes; i++) {
        fail_pending_links(&a->nodes[i]);
    }
}

static void node_close(struct ask_node *n)
{
    for (uint32_t k = 0; k < SHARDS_MAX; k++) {
        struct ask_link *l = &n->links[k];
        if (l->link != NULL) {
            broker_link_close(l->link, NULL, NULL);
            l->link = NULL;
        }
        message_free(l->answer);
        l->answer = NULL;
    }
    message_free(n->answer);
    n->answer = NULL;
}

struct ask_node *ask_add(struct ask *a, const struct config_address *address)
{
    const char *text = ADDRESS_TEXT(address->host, address->port);
    for (unsigned i = 0; i < a->n_nodes; i++) {
        if (strcmp(a->nodes[i].address, text) == 0) {
            return &a->nodes[i];
        }
    }
    if (a->n_nodes == ASK_NODES_MAX) {
        return NULL;
    }
    struct ask_node *n = dial_node(a, address);
    wait_for_links(a);
    return n;
}

static enum cli_exit open_all(struct ask *a, const struct cli_cluster *cluster,
                              const struct config_address *brokers, unsigned n_brokers)
{
    struct error err = {0};
    *a = (struct ask){.cluster = cluster};
    enum cli_exit rv = cli_cluster_sockets(cluster, &a->sockets);
    if (rv != CLI_OK) {
        return rv;
    }
    if (cluster->login != NULL &&
        link_user_new(cluster->login, cluster->password, &a->user, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    for (unsigned i = 0; i < n_brokers; i++) {
        (void)dial_node(a, &brokers[i]);
    }
    wait_for_links(a);
    for (unsigned i = 0; i < a->n_nodes; i++) {
        if (a->nodes[i].ready) {
            return CLI_OK;
        }
    }
    bool refused = false;
    for (unsigned i = 0; i < a->n_nodes; i++) {
        refused = refused || a->nodes[i].refused;
        cli_fail(CLI_UNAVAILABLE, "%s", a->nodes[i].trouble);
    }
    ask_close(a);
    if (refused && cluster->login != NULL) {
        return cli_fail(CLI_FAILED, "the log-in of %s was refused", cluster->login);
    }
    return refused ? cli_fail(CLI_FAILED, "the cluster secret was refused" CLI_SECRET_HELP)
                   : cli_fail(CLI_UNAVAILABLE, "no broker can be reached");
}

enum cli_exit ask_start(struct ask *a, struct cli_cluster *cluster)
{
    enum cli_exit rv = cli_cluster_resolve(cluster);
    return rv == CLI_OK ? ask_open(a, cluster) : rv;
}

void ask_close(struct ask *a)
{
    for (unsigned i = 0; i < a->n_nodes; i++) {
        node_close(&a->nodes[i]);
    }
    link_user_free(a->user);
    a->user = NULL;
}

int ask_run(const struct cli_call *call)
{
    const struct ask_command *command = call->command->data;
    struct ask a;
    enum cli_exit rv = ask_start(&a, (void *)((char *)call->args + command->cluster_offset));
    if (rv == CLI_OK) {
        rv = command->run(&a, call->args);
        ask_close(&a);
    }
    return (int)rv;
}

/* The members that have a broker; 0: no node listed them. */
static unsigned members(struct ask *a, struct config_node ret_members[CONFIG_NODES_MAX])
{
    Weir__BrokerMetadataRequest q = WEIR__BROKER_METADATA_REQUEST__INIT;
    const ProtobufCMessage *answer = NULL;
    unsigned n = 0;
    for (unsigned i = 0; i < a->n_nodes && answer == NULL; i++) {
        (void)ask_node(a, i, BROKER_METADATA_REQUEST, &q.base, BROKER_METADATA, &answer);
    }
    const Weir__BrokerMetadata *m = (const Weir__BrokerMetadata *)answer;
    for (size_t i = 0; m != NULL && i < m->n_nodes && n < CONFIG_NODES_MAX; i++) {
        if (!m->nodes[i]->no_log) {
            struct config_node *out = &ret_members[n++];
            out->id = m->nodes[i]->id;
            (void)snprintf(out->name, sizeof(out->name), "%s", m->nodes[i]->name);
            out->broker.port = (uint16_t)m->nodes[i]->port;
            (void)snprintf(out->broker.host, sizeof(out->broker.host), "%s", m->nodes[i]->host);
        }
    }
    a->groups_partitions = m != NULL ? m->coordinators : 0;
    for (size_t i = 0; m != NULL && i < m->n_topics; i++) {
        if (strcmp(m->topics[i]->name, CONFIG_TOPIC_GROUPS) == 0) {
            a->groups_partitions = m->topics[i]->partitions;
        }
    }
    return n;
}

static bool same(const struct config_node *a, unsigned n_a, const struct config_address *b,
                 unsigned n_b)
{
    unsigned found = 0;
    for (unsigned i = 0; i < n_a; i++) {
        for (unsigned k = 0; k < n_b; k++) {
            found += config_address_equals(&a[i].broker, &b[k]);
        }
    }
    return n_a == n_b && found == n_a;
}

/* An unreachable node can't report its name; the member list has it. */
static void name_unreachable(struct ask *a, const struct config_node *members, unsigned n)
{
    for (unsigned i = 0; i < a->n_nodes; i++) {
        struct ask_node *node = &a->nodes[i];
        for (unsigned k = 0; k < n && node->name[0] == '\0'; k++) {
            if (config_address_equals(&members[k].broker, &node->at)) {
                memcpy(node->name, members[k].name, sizeof(node->name));
            }
        }
    }
}

/* A node that knows of its removal does not. */
static bool lists_itself(struct ask *a, unsigned i)
{
    Weir__BrokerMetadataRequest q = WEIR__BROKER_METADATA_REQUEST__INIT;
    const ProtobufCMessage *answer = NULL;
    (void)ask_node(a, i, BROKER_METADATA_REQUEST, &q.base, BROKER_METADATA, &answer);
    const Weir__BrokerMetadata *m = (const Weir__BrokerMetadata *)answer;
    for (size_t k = 0; m != NULL && k < m->n_nodes; k++) {
        if (m->nodes[k]->id == a->nodes[i].id) {
            return true;
        }
    }
    return false;
}

static void find_strangers(struct ask *a, const struct config_node *members, unsigned n,
                           struct ask_strangers *ret)
{
    for (unsigned i = 0; i < a->n_nodes && ret->n < CONFIG_NODES_MAX; i++) {
        const struct ask_node *node = &a->nodes[i];
        bool member = false;
        for (unsigned k = 0; k < n; k++) {
            member = member || members[k].id == node->id;
        }
        if (node->ready && !member && lists_itself(a, i)) {
            memcpy(ret->at[ret->n].name, node->name, sizeof(node->name));
            memcpy(ret->at[ret->n].address, node->address, sizeof(node->address));
            ret->n++;
        }
    }
}

/* The cluster changed after the configuration was written: connects to its members instead. */
static enum cli_exit open_members(struct ask *a, const struct cli_cluster *cluster,
                                  const struct config_node *members, unsigned n)
{
    struct config_address brokers[CONFIG_NODES_MAX];
    for (unsigned i = 0; i < n; i++) {
        brokers[i] = members[i].broker;
    }
    struct ask_strangers strangers = {0};
    find_strangers(a, members, n, &strangers);
    ask_close(a);
    enum cli_exit rv = open_all(a, cluster, brokers, n);
    a->strangers = strangers;
    return rv;
}

/* Brokers named on the command line keep the addresses given there. */
static void add_members(struct ask *a, const struct config_node *members, unsigned n)
{
    for (unsigned i = 0; i < n && a->n_nodes < CONFIG_NODES_MAX; i++) {
        if (ask_find(a, members[i].id) == NULL) {
            (void)dial_node(a, &members[i].broker);
        }
    }
    wait_for_links(a);
}

enum cli_exit ask_open(struct ask *a, const struct cli_cluster *cluster)
{
    struct config_node list[CONFIG_NODES_MAX];
    enum cli_exit rv = open_all(a, cluster, cluster->brokers, cluster->n_brokers);
    unsigned n = rv == CLI_OK ? members(a, list) : 0;
    if (n > 0 && cluster->brokers_text != NULL) {
        add_members(a, list, n);
    } else if (n > 0 && !same(list, n, cluster->brokers, cluster->n_brokers)) {
        rv = open_members(a, cluster, list, n);
    }
    if (rv == CLI_OK) {
        name_unreachable(a, list, n);
    }
    return rv;
}

struct ask_node *ask_find(struct ask *a, uint32_t id)
{
    for (unsigned i = 0; i < a->n_nodes; i++) {
        if (a->nodes[i].id == id) {
            return &a->nodes[i];
        }
    }
    return NULL;
}

/* --- Requests --- */

static void on_reply(struct broker_request *req, int status, const struct frame *reply,
                     const ProtobufCMessage *head);

/* The head is borrowed. Unpacks it again, for an answer that outlives the callback. */
static int keep_answer(struct ask_link *l, const struct frame *reply, struct error *err)
{
    ProtobufCMessage *page = NULL;
    if (l->answer == NULL) {
        return message_unpack(reply, &l->answer, err);
    }
    int rv = message_unpack(reply, &page, err);
    return rv == 0 ? ask_add_page(l->answer, page) : rv;
}

/* False: the answer is complete, or has failed. */
static bool ask_next_page(struct ask_link *l)
{
    Weir__BrokerStatusRequest m = WEIR__BROKER_STATUS_REQUEST__INIT;
    if (l->status != 0 || l->answer->descriptor != &weir__broker_status__descriptor) {
        return false;
    }
    m.all = true;
    m.from = ((const Weir__BrokerStatus *)l->answer)->next;
    if (m.from == 0) {
        return false;
    }
    l->status = broker_link_request(l->link, BROKER_STATUS_REQUEST, &m.base, NULL, 0, BROKER_STATUS,
                                    &l->request, on_reply);
    return l->status == 0;
}

static void on_reply(struct broker_request *req, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    struct ask_link *l = req->data;
    struct error err = {0};
    l->status = status;
    if (status == 0) {
        l->status = keep_answer(l, reply, &err);
        (void)str_shorten(l->text, sizeof(l->text), "%s", err.text);
    } else {
        (void)str_shorten(l->text, sizeof(l->text), "%s",
                          head != NULL ? ((const Weir__BrokerError *)head)->text
                                       : error_name(status));
    }
    if (!ask_next_page(l)) {
        settled(l);
    }
}

static void send_to(struct ask_link *l, enum message_type type, const ProtobufCMessage *question,
                    enum message_type expected)
{
    l->asked = true;
    l->status = WEIR_EUNAVAILABLE;
    (void)str_shorten(l->text, sizeof(l->text), "%s", l->trouble);
    if (!l->ready) {
        return;
    }
    l->request.data = l;
    l->status =
        broker_link_request(l->link, type, question, NULL, 0, expected, &l->request, on_reply);
    if (l->status == 0) {
        l->node->ask->n_waiting++;
    } else {
        (void)str_shorten(l->text, sizeof(l->text), "%s", error_name(l->status));
    }
}

static void send(struct ask_node *n, enum message_type type, const ProtobufCMessage *question,
                 enum message_type expected)
{
    uint32_t n_shards = n->n_shards > 0 ? n->n_shards : 1, shard;
    bool all = ask_is_for_all(type, question, n_shards, n->ask->groups_partitions, &shard);
    message_free(n->answer);
    n->answer = NULL;
    for (uint32_t k = 0; k < n_shards; k++) {
        if (all || k == shard) {
            send_to(&n->links[k], type, question, expected);
        }
    }
}

/* Merges the answers of the shards that were asked; the first error replaces them. */
static void take(struct ask_node *n)
{
    n->status = 0;
    n->text[0] = '\0';
    for (uint32_t k = 0; k < SHARDS_MAX; k++) {
        struct ask_link *l = &n->links[k];
        if (!l->asked) {
            continue;
        }
        l->asked = false;
        if (l->request.active) {
            broker_request_cancel(&l->request);
            n->ask->n_waiting--;
            l->status = WEIR_ETIMEOUT;
            (void)str_shorten(l->text, sizeof(l->text), "no answer within %u ms",
                              n->ask->waited_ms);
        }
        ProtobufCMessage *answer = l->answer;
        l->answer = NULL;
        if (n->status == 0 && l->status == 0 && n->answer != NULL) {
            n->status = ask_merge(n->answer, answer);
        } else if (n->status == 0 && l->status == 0) {
            n->answer = answer;
        } else {
            message_free(answer);
        }
        if (n->status == 0 && l->status != 0) {
            n->status = l->status;
            (void)snprintf(n->text, sizeof(n->text), "%s", l->text);
        }
    }
    if (n->status != 0) {
        message_free(n->answer);
        n->answer = NULL;
    } else {
        ask_merged(n->answer, n->n_shards);
    }
}

int ask_node(struct ask *a, unsigned i, enum message_type type, const ProtobufCMessage *question,
             enum message_type expected, const ProtobufCMessage **ret_answer)
{
    struct ask_node *n = &a->nodes[i];
    send(n, type, question, expected);
    wait_for_answers(a);
    take(n);
    if (n->status == 0) {
        *ret_answer = n->answer;
    }
    return n->status;
}

enum cli_exit ask_first(struct ask *a, enum message_type type, const ProtobufCMessage *question,
                        enum message_type expected, const char *listing,
                        const ProtobufCMessage **ret_answer)
{
    const struct ask_node *failed = NULL;
    for (unsigned i = 0; i < a->n_nodes; i++) {
        if (!a->nodes[i].ready) {
            continue;
        }
        if (ask_node(a, i, type, question, expected, ret_answer) == 0) {
            return CLI_OK;
        }
        failed = &a->nodes[i];
        if (listing != NULL || cli_exit_of(failed->status) != CLI_UNAVAILABLE) {
            break;
        }
    }
    if (failed == NULL) {
        return cli_fail(CLI_UNAVAILABLE, "no node answered");
    }
    enum cli_exit status = cli_exit_of(failed->status);
    if (listing == NULL || status != CLI_UNAVAILABLE) {
        return cli_fail(status, "%s: %s", failed->address, failed->text);
    }
    return cli_fail(status, "%s: %s; `%s` shows whether the change has happened", failed->address,
                    failed->text, listing);
}

void ask_all(struct ask *a, enum message_type type, const ProtobufCMessage *question,
             enum message_type expected)
{
    for (unsigned i = 0; i < a->n_nodes; i++) {
        send(&a->nodes[i], type, question, expected);
    }
    wait_for_answers(a);
    for (unsigned i = 0; i < a->n_nodes; i++) {
        take(&a->nodes[i]);
    }
}

const Weir__BrokerOffsets *ask_offsets(struct ask *a, const Weir__BrokerOffsetsRequest *question,
                                       uint32_t patience_ms)
{
    Weir__BrokerOffsetsRequest m = *question;
    uint64_t end_ns = blocking_now_ns() + (uint64_t)patience_ms * 1000000u;
    m.linearizable = true; /* a new leader does not know yet what is committed */
    for (;;) {
        ask_all(a, BROKER_OFFSETS_REQUEST, &m.base, BROKER_OFFSETS);
        for (unsigned i = 0; i < a->n_nodes; i++) {
            if (a->nodes[i].status == 0 || a->nodes[i].status == WEIR_EAUTH) {
                return (const Weir__BrokerOffsets *)a->nodes[i].answer;
            }
        }
        if (blocking_now_ns() >= end_ns) {
            return NULL;
        }
        blocking_sleep(ASK_RETRY_MS);
    }
}

const Weir__BrokerOffsets *ask_bounds(struct ask *a, const char *topic, uint32_t partition,
                                      const int64_t *time_ms)
{
    Weir__BrokerOffsetsRequest m = WEIR__BROKER_OFFSETS_REQUEST__INIT;
    m.topic = message_text(topic);
    m.partition = partition;
    m.by_time = m.by_record_time = time_ms != NULL;
    m.time_ms = time_ms != NULL ? *time_ms : 0;
    const Weir__BrokerOffsets *bounds = ask_offsets(a, &m, a->cluster->timeout_ms);
    if (bounds == NULL) {
        (void)cli_fail(CLI_UNAVAILABLE, "no leader of %s-%u answers", topic, partition);
    }
    return bounds;
}
