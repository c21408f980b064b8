/* Requests of Weir's own protocol for topics. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/topics/settings_check.h"

#define PAGE_BYTES (32U << 10U) /* of a description, before its last topic */

/* A request whose reply comes later. It keeps the connection's memory. */
struct waiting {
    struct conn *conn;
    uint64_t correlation;
    struct replica *replica;
    struct group_propose propose;
};

static struct waiting *waiting_new(struct conn *c, const struct frame *frame)
{
    struct waiting *w = c->n_reads < BROKER_READS_MAX ? calloc(1, sizeof(*w)) : NULL;
    if (w == NULL) {
        broker_conn_reply_error(c, frame->correlation, WEIR_EBUSY, error_name(WEIR_EBUSY), NULL);
        return NULL;
    }
    w->conn = c;
    w->correlation = frame->correlation;
    w->propose.data = w;
    return w;
}

static void waiting_end(struct waiting *w)
{
    struct conn *c = w->conn;
    free(w);
    c->n_reads--;
    broker_conn_settle(c);
}

/* A reply whose head is several packed messages, which read as one. */
static void reply_packed(struct conn *c, enum message_type type, uint64_t correlation,
                         const struct bytes *head)
{
    Weir__BrokerPing empty = WEIR__BROKER_PING__INIT;
    if (bytes_error(head) != 0) {
        broker_conn_reply_error(c, correlation, bytes_error(head), "the reply does not fit", NULL);
        return;
    }
    if (c->state == CONN_CLOSED) {
        return;
    }
    struct bytes *out = broker_conn_out(c);
    size_t start = message_begin(out, &empty.base);
    bytes_put(out, head->data, head->len);
    message_end(out, start, type, correlation, head->len);
    broker_conn_wrote(c);
}

static ProtobufCBinaryData binary_id(const uint8_t *id)
{
    return (ProtobufCBinaryData){.len = TOPIC_ID_SIZE, .data = (uint8_t *)(uintptr_t)id};
}

/* --- Changes --- */

static void pack_result(struct bytes *out, const struct topic_result *result)
{
    Weir__BrokerTopicChanged outer = WEIR__BROKER_TOPIC_CHANGED__INIT;
    Weir__TopicResult m = WEIR__TOPIC_RESULT__INIT, *list[] = {&m};
    struct settings_message settings;
    m.outcome = result->outcome;
    m.text = message_text(result->text);
    if (result->outcome == TOPIC_DONE) {
        m.name = message_text(result->name);
        m.id = binary_id(result->id);
        m.partitions = result->partitions;
        m.replicas = result->replicas;
        m.n_settings = settings_to_message(&result->settings, true, &settings);
        m.settings = settings.list;
    }
    outer.results = list;
    outer.n_results = 1;
    message_pack(out, &outer.base);
}

/* One request to the controller. */
struct part {
    struct changes *all;
    size_t from, to;               /* of the entries */
    struct topic_request *request; /* NULL: none was sent */
    struct bytes results;          /* packed */
};

struct changes {
    struct waiting *waiting;
    size_t n_parts, n_running;
    struct part parts[TOPIC_CHANGES_MAX / TOPIC_USER_CHANGES_MAX];
    bool is_repeated[]; /* by entry; such a one is not sent */
};

/* `results` are those of the entries that were sent. */
static void pack_part(struct part *part, const struct topic_result *results)
{
    static const struct topic_result repeated = {.outcome = TOPIC_BAD_REQUEST,
                                                 .text = TOPIC_NAMED_TWICE};
    for (size_t i = part->from; i < part->to; i++) {
        bool was_sent = results != NULL && !part->all->is_repeated[i];
        pack_result(&part->results, was_sent ? results++ : &repeated);
    }
}

static void answer_changes(struct changes *all)
{
    struct waiting *w = all->waiting;
    struct bytes head;
    bytes_init(&head, MESSAGE_HEAD_MAX);
    for (size_t i = 0; i < all->n_parts; i++) {
        struct bytes *results = &all->parts[i].results;
        if (bytes_error(results) != 0) {
            head.error = bytes_error(results);
        }
        bytes_put(&head, results->data, results->len);
        bytes_close(results);
    }
    reply_packed(w->conn, BROKER_TOPIC_CHANGED, w->correlation, &head);
    bytes_close(&head);
    free(all);
    waiting_end(w);
}

static void on_changed(void *data, const struct topic_result *results, unsigned n)
{
    struct part *part = data;
    (void)n;
    pack_part(part, results);
    if (--part->all->n_running == 0) {
        answer_changes(part->all);
    }
}

struct entry_name {
    const char *name;
    size_t entry;
};

static int by_entry_name(const void *a, const void *b)
{
    return strcmp(((const struct entry_name *)a)->name, ((const struct entry_name *)b)->name);
}

/* The controller finds only the repetitions within a part. */
static int find_repeated(struct changes *all, const Weir__BrokerTopicChange *m)
{
    struct entry_name *names = calloc(m->n_changes, sizeof(*names));
    if (names == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < m->n_changes; i++) {
        names[i] =
            (struct entry_name){topic_change_name(all->waiting->conn->broker, m->changes[i]), i};
    }
    qsort(names, m->n_changes, sizeof(*names), by_entry_name);
    for (size_t i = 1; i < m->n_changes; i++) {
        if (names[i].name[0] != '\0' && strcmp(names[i - 1].name, names[i].name) == 0) {
            all->is_repeated[names[i - 1].entry] = true;
            all->is_repeated[names[i].entry] = true;
        }
    }
    free(names);
    return 0;
}

static int send_part(struct changes *all, const Weir__BrokerTopicChange *m, size_t from, size_t to)
{
    Weir__TopicChange *list[TOPIC_CHANGES_MAX];
    Weir__BrokerTopicChange some = WEIR__BROKER_TOPIC_CHANGE__INIT;
    struct part *part = &all->parts[all->n_parts++];
    *part = (struct part){.all = all, .from = from, .to = to};
    bytes_init(&part->results, MESSAGE_HEAD_MAX);
    some.validate_only = m->validate_only;
    some.as_weir = m->as_weir;
    some.timeout_ms = m->timeout_ms;
    some.changes = list;
    for (size_t i = from; i < to; i++) {
        if (!all->is_repeated[i]) {
            list[some.n_changes++] = m->changes[i];
        }
    }
    if (some.n_changes == 0) {
        pack_part(part, NULL);
        return 0;
    }
    all->n_running++;
    return topic_request_send(all->waiting->conn->broker, &some, &part->request, on_changed, part);
}

/* In the turn that has started its parts, so none has left this shard. */
static void drop_changes(struct changes *all)
{
    for (size_t i = 0; i < all->n_parts; i++) {
        if (all->parts[i].request != NULL) {
            topic_request_cancel(all->parts[i].request);
        }
        bytes_close(&all->parts[i].results);
    }
    free(all);
}

/* 0: it has taken over `w`. */
static int start_changes(struct waiting *w, const Weir__BrokerTopicChange *m)
{
    size_t n = m->n_changes;
    if (n == 0 || n > TOPIC_CHANGES_MAX) {
        return n == 0 ? WEIR_EINVAL : WEIR_ETOOBIG;
    }
    struct changes *all = calloc(1, sizeof(*all) + n * sizeof(all->is_repeated[0]));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    all->waiting = w;
    size_t part_size = w->conn->session.kind == ACCESS_USER ? TOPIC_USER_CHANGES_MAX : n;
    int rv = n > part_size ? find_repeated(all, m) : 0;
    for (size_t from = 0; rv == 0 && from < n; from += part_size) {
        rv = send_part(all, m, from, MIN(n, from + part_size));
    }
    if (rv != 0) {
        drop_changes(all);
        return rv;
    }
    w->conn->n_reads++;
    if (all->n_running == 0) {
        answer_changes(all);
    }
    return 0;
}

int broker_handle_topic_change(struct conn *c, const struct frame *frame,
                               const ProtobufCMessage *head, struct error *err)
{
    struct waiting *w = waiting_new(c, frame);
    (void)err;
    if (w == NULL) {
        return 0;
    }
    int rv = start_changes(w, (const Weir__BrokerTopicChange *)head);
    if (rv != 0) {
        free(w);
        broker_conn_reply_error(c, frame->correlation, rv, error_name(rv), NULL);
    }
    return 0;
}

/* --- Descriptions --- */

struct description {
    Weir__TopicPartition items[TOPIC_PARTITIONS_MAX], *list[TOPIC_PARTITIONS_MAX];
    struct partition_route routes[TOPIC_PARTITIONS_MAX];
    struct settings_message settings, defaults;
    struct bytes head;
    const struct topic *topics[]; /* to describe */
};

static void pack_topic(struct description *d, const struct cluster *cluster, const struct topic *t,
                       bool with_settings, bool with_defaults)
{
    Weir__BrokerTopics outer = WEIR__BROKER_TOPICS__INIT;
    Weir__TopicDescription m = WEIR__TOPIC_DESCRIPTION__INIT, *list[] = {&m};
    for (uint32_t i = 0; i < t->partitions; i++) {
        struct partition_route *route = &d->routes[i];
        replica_route(t->replicas[i], route);
        weir__topic_partition__init(&d->items[i]);
        d->items[i].leader_id = route->leader.node_id;
        d->items[i].term = route->leader.term;
        d->items[i].replicas = route->replicas.at;
        d->items[i].n_replicas = route->replicas.n;
        d->list[i] = &d->items[i];
    }
    m.name = message_text(t->name);
    m.id = binary_id(t->id);
    m.number = t->number;
    m.own = t->own;
    m.partitions = d->list;
    m.n_partitions = t->partitions;
    const struct topic_settings shown = topic_settings_in_effect(cluster, &t->settings);
    m.n_settings = with_settings ? settings_to_message(&shown, true, &d->settings) : 0;
    m.settings = d->settings.list;
    m.n_defaults = with_defaults ? settings_to_message(&t->settings, false, &d->defaults) : 0;
    m.defaults = d->defaults.list;
    outer.topics = list;
    outer.n_topics = 1;
    message_pack(&d->head, &outer.base);
}

static int by_name(const void *a, const void *b)
{
    return strcmp((*(const struct topic *const *)a)->name, (*(const struct topic *const *)b)->name);
}

static bool may(const struct conn *c, enum access_operation operation, const struct topic *t)
{
    return access_allows(c->broker, &c->session, operation, ACCESS_TOPIC, t->name);
}

static size_t select_topics(const struct conn *c, const Weir__BrokerTopicDescribe *m,
                            const struct topic **ret_topics)
{
    uint32_t cursor = 0;
    size_t n = 0;
    if (m->name[0] != '\0') {
        ret_topics[0] = broker_topic(c->broker, m->name);
        return ret_topics[0] != NULL && may(c, ACCESS_DESCRIBE, ret_topics[0]);
    }
    for (const struct topic *t = broker_next_topic(c->broker, &cursor); t != NULL;
         t = broker_next_topic(c->broker, &cursor)) {
        if (strcmp(t->name, m->after) > 0) {
            ret_topics[n++] = t;
        }
    }
    qsort((void *)ret_topics, n, sizeof(struct topic *), by_name);
    return n;
}

int broker_handle_topic_describe(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerTopicDescribe *m = (const Weir__BrokerTopicDescribe *)head;
    const struct created *created = &c->broker->cluster_view.cluster.created;
    Weir__BrokerTopics end = WEIR__BROKER_TOPICS__INIT;
    bool is_named = m->name[0] != '\0';
    struct description *d =
        malloc(sizeof(*d) + (CONFIG_TOPICS_MAX + created->n_topics) * sizeof(struct topic *));
    if (d == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    size_t n = select_topics(c, m, d->topics), at = 0;
    bytes_init(&d->head, MESSAGE_HEAD_MAX);
    for (; at < n && d->head.len < PAGE_BYTES; at++) {
        if (!may(c, ACCESS_DESCRIBE, d->topics[at])) {
            continue;
        }
        bool with_settings = may(c, ACCESS_DESCRIBE_CONFIGS, d->topics[at]);
        pack_topic(d, &c->broker->cluster_view.cluster, d->topics[at], with_settings,
                   with_settings && is_named);
    }
    end.more = at < n;
    end.last_number = created->last_number;
    message_pack(&d->head, &end.base);
    if (is_named && n == 0) {
        broker_conn_reply_error(c, frame->correlation, WEIR_ENOTFOUND, "no such topic", NULL);
    } else {
        reply_packed(c, BROKER_TOPICS, frame->correlation, &d->head);
    }
    bytes_close(&d->head);
    free(d);
    return 0;
}

/* --- Deleting records --- */

static void on_records_deleted(struct group_propose *req, int status)
{
    struct waiting *w = req->data;
    Weir__BrokerTrimmed reply = WEIR__BROKER_TRIMMED__INIT;
    if (status == 0 && w->replica->group == NULL) {
        status = WEIR_EUNKNOWN; /* it is being closed */
    }
    if (status == 0) {
        reply.start = partition_start_offset(group_partition(w->replica->group)).v;
        broker_conn_reply(w->conn, BROKER_RECORDS_DELETED, w->correlation, &reply.base);
    } else {
        broker_conn_reply_error(w->conn, w->correlation, status, error_name(status), w->replica);
    }
    waiting_end(w);
}

int broker_handle_delete_records(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerDeleteRecords *m = (const Weir__BrokerDeleteRecords *)head;
    struct replica *r = broker_replica(c->broker, m->topic, m->partition);
    struct error why = {0};
    (void)err;
    if (r == NULL) {
        broker_conn_reply_error(c, frame->correlation, WEIR_ENOTFOUND, "no such topic or partition",
                                NULL);
        return 0;
    }
    struct waiting *w = waiting_new(c, frame);
    if (w == NULL) {
        return 0;
    }
    w->replica = r;
    int rv = replica_delete_records(r, m->offset, &w->propose, on_records_deleted, &why);
    if (rv != 0) {
        free(w);
        broker_conn_reply_error(c, frame->correlation, rv, why.text, r);
        return 0;
    }
    c->n_reads++;
    return 0;
}
