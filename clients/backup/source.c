/* A running cluster as the source of a backup. */
#include "clients/backup/source.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/grow.h"
#include "clients/blocking/log.h"
#include "clients/blocking/network.h"
#include "clients/log/binding.h"
#include "clients/log/copying.h"
#include "clients/log/losses.h"
#include "clients/log/refusal.h"
#include "config/origin.h"
#include "config/records_only.h"
#include "store/store.h"
#include "views/backup.h"

#define CONNECT_POLL_MS   20
#define PREFETCH_PAUSE_NS 60000000000ULL
#define BOUNDS_AT_ONCE    128
#define HTTP_MAX          (2 * CONFIG_NODES_MAX)
#define REPORT_MS         2000 /* the timeout of a PUT: a node that hangs must not delay a pass */

struct prefetched {
    char *path; /* NULL: unused */
    struct blocking_call call;
};

struct cluster_source {
    struct source base;
    struct source_options options;
    struct weir_client *client;
    struct http_client *http;
    struct prefetched ahead[SOURCE_AHEAD]; /* a ring */
    unsigned next_ahead;
    uint64_t prefetch_ns;                  /* none starts before it */
    struct config_address nodes[HTTP_MAX]; /* those of the options, then the cluster's */
    unsigned n_nodes, good_node;
    char headers[96]; /* of requests to the API */
    /* The running call */
    struct blocking_wait wait;
    struct bytes *out;
    ProtobufCMessage *answer; /* of a broker */
    struct source_topic *created;
    size_t created_cap;
    int64_t read_end;
    unsigned n_waiting;
    /* They can't be cancelled, so they live as long as the client. */
    struct copying_offsets offsets[BOUNDS_AT_ONCE];
    int offsets_status[BOUNDS_AT_ONCE];
};

static struct cluster_source *cluster_of(struct source *s)
{
    return container_of(s, struct cluster_source, base);
}

/* --- Waiting --- */

int source_sleep(struct source *s, int64_t ms)
{
    int rc = blocking_wait(&cluster_of(s)->wait, ms > 0 ? (uint64_t)ms : 1);
    return rc == WEIR_ETIMEOUT ? 0 : rc;
}

void source_interrupt(struct source *s)
{
    blocking_interrupt(&cluster_of(s)->wait);
}

static int64_t now_ms(struct source *s)
{
    (void)s;
    return env_wall_ms(blocking_env());
}

/* --- The cluster --- */

static int wait_for_link(struct cluster_source *c, struct broker_link **ret_link, struct error *err)
{
    uint64_t end_ns = blocking_now_ns() + (uint64_t)c->options.timeout_ms * 1000000u;
    const struct cluster_binding *binding = client_binding(c->client);
    const uint64_t earlier_refusals = binding->n_refusals;
    for (;;) {
        const char *text = "no answer in time";
        /* This also lets the client notice the links that broke while the loop stood still. */
        if (source_sleep(&c->base, CONNECT_POLL_MS) != 0) {
            return error_set(err, WEIR_ECLOSED, "interrupted");
        }
        *ret_link = client_any_link(c->client);
        if (*ret_link != NULL) {
            return 0;
        }
        if (blocking_now_ns() < end_ns) {
            continue; /* a node that dies in a handshake looks like one that refuses it */
        }
        if (binding->n_refusals > earlier_refusals) {
            return error_set(err, WEIR_ECONFIG,
                             "the nodes are now of another cluster than %016" PRIx64
                             "; a restored or recovered one needs an empty target",
                             binding->id);
        }
        if (weir_client_trouble(c->client, &text) == WEIR_EAUTH) {
            return error_set(err, WEIR_EAUTH, "%s; compare cluster.secret with that of the nodes",
                             text);
        }
        return error_set(err, WEIR_EUNAVAILABLE, "no broker can be reached: %s", text);
    }
}

static bool is_compacted(const struct config *config, const char *topic)
{
    const struct config_topic *line = config_topic_named(config, topic);
    if (line != NULL) {
        return line->compact != 0;
    }
    return strcmp(topic, CONFIG_TOPIC_META) == 0 || strcmp(topic, CONFIG_TOPIC_GROUPS) == 0 ||
           strcmp(topic, CONFIG_TOPIC_PRIVATE) == 0;
}

static void take_topics(struct cluster_source *c, struct source_cluster *cluster,
                        const Weir__BrokerMetadata *m)
{
    cluster->last_number = m->last_number;
    for (size_t i = 0; i < m->n_topics && cluster->n_topics < CONFIG_TOPICS_MAX; i++) {
        struct source_topic *topic = &cluster->topics[cluster->n_topics++];
        (void)snprintf(topic->name, sizeof(topic->name), "%s", m->topics[i]->name);
        topic->partitions = m->topics[i]->partitions;
        topic->compacted = is_compacted(c->options.config, topic->name);
    }
}

static void take_status(struct source_cluster *cluster, const Weir__BrokerStatus *m)
{
    cluster->id = m->cluster_id;
    cluster->time_ms = m->time_ms;
    if (m->time_ms != 0 && m->clock_known) {
        cluster->time_ms -= m->clock_skew_ms;
    }
}

static int take_reply(void *answer, const struct frame *reply)
{
    return message_unpack(reply, answer, NULL);
}

/* Sets c->answer. */
static int ask_broker(struct cluster_source *c, enum message_type type,
                      const ProtobufCMessage *question, enum message_type expected,
                      struct error *err)
{
    struct blocking_request request = {.type = type,
                                       .expected = expected,
                                       .head = question,
                                       .timeout_ms = c->options.timeout_ms,
                                       .take = take_reply,
                                       .data = (void *)&c->answer,
                                       .wait = &c->wait};
    struct broker_link *link = NULL;
    message_free(c->answer);
    c->answer = NULL;
    int rc = wait_for_link(c, &link, err);
    if (rc != 0) {
        return rc;
    }
    rc = blocking_request(link, &request);
    return rc == 0 ? 0 : error_set(err, rc, "the cluster's topics: %s", error_name(rc));
}

static const char *setting_of(const Weir__TopicDescription *m, const char *name)
{
    for (size_t i = 0; i < m->n_settings; i++) {
        if (strcmp(m->settings[i]->name, name) == 0) {
            return m->settings[i]->value;
        }
    }
    return "";
}

static int add_created(struct cluster_source *c, struct source_cluster *cluster,
                       const Weir__TopicDescription *m, struct error *err)
{
    struct source_topic *all = grow(c->created, cluster->n_created, &c->created_cap, sizeof(*all));
    if (all == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the topics");
    }
    cluster->created = c->created = all;
    struct source_topic *topic = &all[cluster->n_created++];
    (void)backup_topic_join(m->name, m->number, topic->name);
    topic->partitions = (uint32_t)m->n_partitions;
    topic->compacted = strstr(setting_of(m, "cleanup.policy"), "compact") != NULL;
    topic->keeps_versions = strtoll(setting_of(m, "min.compaction.lag.ms"), NULL, 10) > 0;
    return 0;
}

/* Pages may come from different brokers. A topic counts as deleted only if each has seen it. */
static int list_created(struct cluster_source *c, struct source_cluster *cluster, struct error *err)
{
    char after[WEIR_TOPIC_NAME_SIZE] = "";
    Weir__BrokerTopicDescribe question = WEIR__BROKER_TOPIC_DESCRIBE__INIT;
    question.after = after;
    int rc = 0;
    for (bool more = true; rc == 0 && more;) {
        rc = ask_broker(c, BROKER_TOPIC_DESCRIBE, &question.base, BROKER_TOPICS, err);
        if (rc != 0) {
            return rc;
        }
        const Weir__BrokerTopics *page = (const Weir__BrokerTopics *)c->answer;
        for (size_t i = 0; rc == 0 && i < page->n_topics; i++) {
            (void)snprintf(after, sizeof(after), "%s", page->topics[i]->name);
            rc = page->topics[i]->number != 0 ? add_created(c, cluster, page->topics[i], err) : 0;
        }
        cluster->last_number = MIN(cluster->last_number, page->last_number);
        more = page->more && page->n_topics > 0;
    }
    return rc;
}

/* From the first description on, neither brokers nor the API of another cluster are used. */
static int bind_to(struct cluster_source *c, uint64_t id, struct error *err)
{
    struct cluster_binding *binding = client_binding(c->client);
    if (binding->id != 0 && binding->id != id) {
        return error_set(err, WEIR_ECONFIG,
                         "a node is of another cluster (%016" PRIx64 ", not %016" PRIx64 ")", id,
                         binding->id);
    }
    binding->id = id;
    (void)snprintf(
        c->headers, sizeof(c->headers),
        "Content-Type: application/json\r\n" BACKUP_CLUSTER_HEADER ": %016" PRIx64 "\r\n", id);
    return 0;
}

static int describe(struct source *s, struct source_cluster *ret_cluster, struct error *err)
{
    struct cluster_source *c = cluster_of(s);
    Weir__BrokerStatusRequest status = WEIR__BROKER_STATUS_REQUEST__INIT;
    Weir__BrokerMetadataRequest metadata = WEIR__BROKER_METADATA_REQUEST__INIT;
    *ret_cluster = (struct source_cluster){0};
    client_drop_deleted_topics(c->client);
    char *names[] = {CONFIG_TOPIC_META}; /* any name makes the broker catch up */
    metadata.topics = names;
    metadata.n_topics = 1;
    int rc = ask_broker(c, BROKER_STATUS_REQUEST, &status.base, BROKER_STATUS, err);
    if (rc == 0) {
        take_status(ret_cluster, (const Weir__BrokerStatus *)c->answer);
        rc = ask_broker(c, BROKER_METADATA_REQUEST, &metadata.base, BROKER_METADATA, err);
    }
    if (rc == 0) {
        take_topics(c, ret_cluster, (const Weir__BrokerMetadata *)c->answer);
        rc = ret_cluster->last_number != 0 ? list_created(c, ret_cluster, err) : 0;
    }
    if (rc == 0 && (ret_cluster->id == 0 || ret_cluster->n_topics == 0)) {
        return error_set(err, WEIR_EUNAVAILABLE, "the cluster has no id yet; it is still starting");
    }
    return rc == 0 ? bind_to(c, ret_cluster->id, err) : rc;
}

/* --- The log --- */

static bool has_number(const Weir__BrokerMetadata *m, uint32_t number)
{
    for (size_t i = 0; i < m->n_topics; i++) {
        if (m->topics[i]->number == number) {
            return true;
        }
    }
    return false;
}

/* Requests name a topic without its number. They have meant these ranges, if their topics still
 * exist afterwards. The others get a status. At most BOUNDS_AT_ONCE. */
static int confirm_topics(struct cluster_source *c, struct source_range *ranges, size_t n,
                          struct error *err)
{
    Weir__BrokerMetadataRequest question = WEIR__BROKER_METADATA_REQUEST__INIT;
    char names[BOUNDS_AT_ONCE][WEIR_TOPIC_NAME_SIZE];
    char *list[BOUNDS_AT_ONCE];
    size_t k = 0;
    for (size_t i = 0; i < n; i++) {
        list[k] = names[k];
        k += backup_topic_split(ranges[i].topic, names[k]) != 0;
    }
    if (k == 0) {
        return 0;
    }
    question.topics = list;
    question.n_topics = k;
    int rc = ask_broker(c, BROKER_METADATA_REQUEST, &question.base, BROKER_METADATA, err);
    const Weir__BrokerMetadata *m = (const Weir__BrokerMetadata *)c->answer;
    for (size_t i = 0; rc == 0 && i < n; i++) {
        uint32_t number = backup_topic_split(ranges[i].topic, NULL);
        if (number != 0 && !has_number(m, number)) {
            ranges[i].status = number <= m->last_number ? WEIR_ERANGE : WEIR_EUNAVAILABLE;
        }
    }
    return rc;
}

/* The same for one range, with its status as the error. */
static int confirm_topic(struct cluster_source *c, struct source_range range, struct error *err)
{
    range.status = 0;
    int rc = confirm_topics(c, &range, 1, err);
    if (rc != 0 || range.status == 0) {
        return rc;
    }
    return error_set(err, range.status, "the cluster no longer lists the topic %.100s",
                     range.topic);
}

static void on_offsets(struct weir_offsets_req *req, int status)
{
    struct cluster_source *c = req->data;
    c->offsets_status[container_of(req, struct copying_offsets, req) - c->offsets] = status;
    if (--c->n_waiting == 0) {
        blocking_done(&c->wait);
    }
}

static int some_bounds(struct cluster_source *c, struct source_range *ranges, size_t n,
                       struct error *err)
{
    for (size_t i = 0; i < n && !c->wait.is_interrupted; i++) {
        char name[WEIR_TOPIC_NAME_SIZE];
        (void)backup_topic_split(ranges[i].topic, name);
        c->offsets[i].req.data = c;
        c->offsets[i].pause = ranges[i].pause;
        c->offsets[i].hold = ranges[i].hold;
        c->offsets[i].hold_from = ranges[i].start;
        c->offsets_status[i] = client_copying_offsets(c->client, name, ranges[i].partition,
                                                      &c->offsets[i], on_offsets);
        c->n_waiting += c->offsets_status[i] == 0;
    }
    if (c->wait.is_interrupted ||
        (c->n_waiting > 0 && blocking_wait(&c->wait, BLOCKING_FOREVER) != 0)) {
        return error_set(err, WEIR_ECLOSED, "interrupted");
    }
    for (size_t i = 0; i < n; i++) {
        const struct copying_offsets *answer = &c->offsets[i];
        ranges[i].status = c->offsets_status[i];
        ranges[i].start = answer->req.start;
        ranges[i].end = answer->req.high_watermark;
        ranges[i].has_transactions = answer->has_transactions;
        ranges[i].stamp = (struct pause_stamp){answer->term, answer->progress};
        ranges[i].tombstones_ms = answer->tombstones_ms;
    }
    return confirm_topics(c, ranges, n, err);
}

static int bounds(struct source *s, struct source_range *ranges, size_t n, struct error *err)
{
    int rc = 0;
    for (size_t at = 0; rc == 0 && at < n; at += BOUNDS_AT_ONCE) {
        size_t some = n - at < BOUNDS_AT_ONCE ? n - at : BOUNDS_AT_ONCE;
        rc = some_bounds(cluster_of(s), ranges + at, some, err);
    }
    return rc;
}

static void on_batch(void *data, struct weir_consumer *consumer, const uint8_t *batch,
                     const struct entry_info *info)
{
    struct cluster_source *c = data;
    bytes_put(c->out, batch, info->size);
    if (bytes_error(c->out) != 0 || c->out->len >= SOURCE_READ_BYTES ||
        entry_end(info) >= c->read_end) {
        weir_consumer_pause(consumer);
        blocking_end(&c->wait, bytes_error(c->out), NULL);
    }
}

static void on_consumer_failed(void *data, struct weir_consumer *consumer, int status,
                               const char *text)
{
    struct cluster_source *c = data;
    int64_t lost_to = 0;
    if (consumer_has_met_loss(consumer, &lost_to)) {
        if (c->out->len > 0) {
            status = 0; /* the next read begins with the loss */
        } else if (lost_to == 0) {
            status = WEIR_EUNAVAILABLE;
        } else {
            c->base.lost_to = lost_to;
        }
    }
    blocking_end(&c->wait, status, text);
}

static int read_batches(struct source *s, const struct source_range *range, struct bytes *out,
                        struct error *err)
{
    struct cluster_source *c = cluster_of(s);
    const struct weir_consumer_events events = {.data = c, .failed = on_consumer_failed};
    struct weir_consumer *consumer = NULL;
    char name[WEIR_TOPIC_NAME_SIZE];
    (void)backup_topic_split(range->topic, name);
    bytes_reset(out);
    c->out = out;
    c->read_end = range->end;
    s->lost_to = 0;
    int rc = weir_consume(c->client, name, range->partition, range->start, &events, &consumer, err);
    if (rc != 0) {
        return rc;
    }
    consumer_pass_batches(consumer, on_batch);
    consumer_fail_at_losses(consumer);
    if (range->reads_deleted) {
        consumer_pass_deleted(consumer);
    }
    rc = blocking_wait(&c->wait, c->options.timeout_ms);
    weir_consumer_close(consumer);
    if (rc == 0 || (rc == WEIR_ETIMEOUT && out->len > 0)) {
        return confirm_topic(c, *range, err);
    }
    bool is_deleted = rc == WEIR_ENOTFOUND && backup_topic_split(range->topic, NULL) != 0;
    return error_set(err, is_deleted ? WEIR_ERANGE : rc, "%s-%u: %s", range->topic,
                     range->partition, c->wait.error.text);
}

/* --- The API --- */

static int take_response(struct cluster_source *c, struct blocking_call *call, struct bytes *out,
                         struct error *err)
{
    int status = blocking_call_wait(call, &c->wait);
    bytes_reset(out);
    if (c->wait.is_interrupted) {
        return error_set(err, WEIR_ECLOSED, "interrupted");
    }
    if (status < 0) {
        return error_set(err, WEIR_EUNAVAILABLE, "%s", error_name(status));
    }
    if (status == 200) {
        bytes_put(out, call->body->data, call->body->len);
        int rc = bytes_error(out);
        return rc == 0 ? 0 : error_set(err, rc, "%s", error_name(rc));
    }
    json_t *answer = json_loadb((const char *)call->body->data, call->body->len, 0, NULL);
    const char *message = json_string_value(json_object_get(answer, "message"));
    int rc = error_set(err, WEIR_EUNAVAILABLE, "%s",
                       message != NULL ? message : "it has no API of this version");
    json_decref(answer);
    return rc;
}

static struct http_call_options call_options(const struct cluster_source *c, const char *method,
                                             const char *path)
{
    return (struct http_call_options){.method = method,
                                      .path = path,
                                      .headers = c->headers,
                                      .secret = c->options.secret,
                                      .timeout_ms = c->options.timeout_ms,
                                      .response_max = STORE_OBJECT_MAX};
}

static void drop_prefetched(struct prefetched *first, size_t n)
{
    for (struct prefetched *p = first; p < first + n; p++) {
        blocking_call_close(&p->call);
        free(p->path);
        p->path = NULL;
    }
}

static void prefetch(struct source *s, const char *path)
{
    struct cluster_source *c = cluster_of(s);
    if (c->good_node >= c->n_nodes || blocking_now_ns() < c->prefetch_ns) {
        return;
    }
    struct http_call_options options = call_options(c, "GET", path);
    const struct config_address *at =
        s->preferred.port != 0 ? &s->preferred : &c->nodes[c->good_node];
    options.host = at->host;
    options.port = at->port;
    struct prefetched *oldest = &c->ahead[c->next_ahead++ % SOURCE_AHEAD];
    drop_prefetched(oldest, 1);
    oldest->path = strdup(path);
    blocking_call_start(&oldest->call, c->http, &options);
}

/* False: there is no good answer. A line that is too slow for parallel requests then gets none. */
static bool take_prefetched(struct cluster_source *c, const char *path, struct bytes *out)
{
    for (struct prefetched *p = c->ahead; p < c->ahead + SOURCE_AHEAD; p++) {
        if (p->path == NULL || strcmp(p->path, path) != 0) {
            continue;
        }
        if (take_response(c, &p->call, out, NULL) == 0) {
            drop_prefetched(p, 1);
            return true;
        }
        drop_prefetched(c->ahead, SOURCE_AHEAD);
        c->prefetch_ns = blocking_now_ns() + PREFETCH_PAUSE_NS;
    }
    return false;
}

static int ask_node(struct cluster_source *c, const struct config_address *at,
                    struct http_call_options options, struct bytes *out, struct error *err)
{
    struct blocking_call call;
    options.host = at->host;
    options.port = at->port;
    blocking_call_start(&call, c->http, &options);
    int rc = take_response(c, &call, out, err);
    blocking_call_close(&call);
    return rc;
}

void source_prefer(struct source *s, const struct config_address *at)
{
    s->preferred = *at;
}

static int ask(struct source *s, const char *method, const char *path, const char *json,
               struct bytes *out, struct error *err)
{
    struct cluster_source *c = cluster_of(s);
    struct http_call_options options = call_options(c, method, path);
    if (take_prefetched(c, path, out)) {
        return 0;
    }
    if (json != NULL) {
        options.timeout_ms = REPORT_MS;
        options.body = http_body_copy(json, strlen(json));
        if (options.body == NULL) {
            return error_set(err, WEIR_ENOMEM, "out of memory");
        }
    }
    int rc = error_set(err, WEIR_EUNAVAILABLE, "no HTTP address of a node is known");
    if (s->preferred.port != 0) {
        rc = ask_node(c, &s->preferred, options, out, err);
    }
    if (rc != 0) {
        s->preferred.port = 0;
    }
    for (unsigned i = 0; i < c->n_nodes && rc != 0 && rc != WEIR_ECLOSED; i++) {
        unsigned node = (c->good_node + i) % c->n_nodes;
        const struct config_address at = c->nodes[node];
        struct error why;
        rc = ask_node(c, &at, options, out, &why);
        if (rc == 0) {
            c->good_node = node;
        } else if (i == 0 || rc == WEIR_ECLOSED) {
            (void)error_set(err, rc, "%s: %s", ADDRESS_TEXT(at.host, at.port), why.text);
        }
    }
    http_body_unref(options.body);
    return rc;
}

static int tell_all(struct source *s, const char *path, const char *json, struct error *err)
{
    struct cluster_source *c = cluster_of(s);
    struct http_call_options options = call_options(c, "PUT", path);
    struct blocking_call calls[HTTP_MAX];
    struct bytes answer;
    const unsigned n = c->n_nodes;
    options.timeout_ms = REPORT_MS;
    options.body = http_body_copy(json, strlen(json));
    if (options.body == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    for (unsigned i = 0; i < n; i++) {
        options.host = c->nodes[i].host;
        options.port = c->nodes[i].port;
        blocking_call_start(&calls[i], c->http, &options);
    }
    int rc = error_set(err, WEIR_EUNAVAILABLE, "no HTTP address of a node is known");
    bytes_init(&answer, STORE_OBJECT_MAX);
    for (unsigned i = 0; i < n; i++) {
        int status = take_response(c, &calls[i], &answer, err);
        rc = rc == 0 ? 0 : status;
        blocking_call_close(&calls[i]);
    }
    bytes_close(&answer);
    http_body_unref(options.body);
    return rc;
}

static bool http_address(const struct cluster_source *c, const struct weir_node *node,
                         struct config_address *ret_address)
{
    if (c->options.sockets == NULL) {
        return config_address_parse(node->http, ret_address, NULL) == 0;
    }
    if (node->internal[0] != '\0') {
        return config_address_parse(node->internal, ret_address, NULL) == 0;
    }
    struct config_node line = {.broker.port = node->port};
    (void)snprintf(line.broker.host, sizeof(line.broker.host), "%s", node->host);
    config_default_internal(&line);
    *ret_address = line.internal;
    return true;
}

/* Nodes may have joined since the configuration was written. */
static void on_nodes(void *data, const struct weir_node *nodes, unsigned n)
{
    struct cluster_source *c = data;
    c->n_nodes = c->options.n_http;
    for (unsigned i = 0; i < n && c->n_nodes < HTTP_MAX; i++) {
        struct config_address *at = &c->nodes[c->n_nodes];
        bool is_new = http_address(c, &nodes[i], at);
        for (unsigned k = 0; is_new && k < c->n_nodes; k++) {
            is_new = !config_address_equals(&c->nodes[k], at);
        }
        c->n_nodes += is_new;
    }
}

/* --- Start and end --- */

static const struct source_ops cluster_ops = {.now_ms = now_ms,
                                              .describe = describe,
                                              .bounds = bounds,
                                              .read = read_batches,
                                              .ask = ask,
                                              .tell_all = tell_all,
                                              .prefetch = prefetch};

static int connect_clients(struct cluster_source *c, struct error *err)
{
    const struct source_options *o = &c->options;
    char texts[CONFIG_NODES_MAX][ADDRESS_TEXT_MAX];
    const char *seeds[CONFIG_NODES_MAX];
    for (unsigned i = 0; i < o->n_brokers; i++) {
        seeds[i] = address_write(texts[i], o->brokers[i].host, o->brokers[i].port);
    }
    const struct weir_client_options client = {.sockets = o->sockets,
                                               .seeds = seeds,
                                               .n_seeds = o->n_brokers,
                                               .secret = o->secret,
                                               .name = "weir backup",
                                               .timeout_ms = o->timeout_ms,
                                               .nodes = on_nodes,
                                               .nodes_data = c};
    int rc = weir_client_new(blocking_env(), &client, &c->client, err);
    if (rc != 0) {
        return rc;
    }
    client_ignore_refusals(c->client); /* wait_for_link reports them */
    return http_client_new_over(blocking_env(), o->sockets != NULL ? o->sockets : blocking_env(),
                                &c->http, err);
}

int source_open(const struct source_options *options, struct source **ret_source, struct error *err)
{
    struct cluster_source *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    c->base.ops = &cluster_ops;
    c->base.is_records_only = config_is_records_only(options->config);
    c->options = *options;
    c->n_nodes = options->n_http;
    memcpy(c->nodes, options->http, options->n_http * sizeof(*options->http));
    int rc = connect_clients(c, err);
    if (rc != 0) {
        source_close(&c->base);
        return rc;
    }
    *ret_source = &c->base;
    return 0;
}

void source_close(struct source *s)
{
    if (s == NULL) {
        return;
    }
    struct cluster_source *c = cluster_of(s);
    if (c->http != NULL) {
        drop_prefetched(c->ahead, SOURCE_AHEAD);
        http_client_free(c->http);
    }
    blocking_log_close(c->client);
    message_free(c->answer);
    free(c->created);
    free(c);
}
