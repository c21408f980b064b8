/* The right that each request of Weir's own protocol needs. They are those of the same requests in
 * Kafka. A request without a row needs the cluster secret. */

#include "nodes/broker/access/native.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/topics/change.h"

static int need(const struct conn *c, enum access_operation operation,
                enum access_resource resource, const char *name, struct error *err)
{
    if (access_allows(c->broker, &c->session, operation, resource, name)) {
        return 0;
    }
    return error_set(err, WEIR_EAUTH, "user %s lacks the right %s on %s%s%.80s", c->session.user,
                     access_operation_name(operation), access_resource_name(resource),
                     name[0] != '\0' ? " " : "", name);
}

static int check_produce(const struct conn *c, const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerProduce *m = (const Weir__BrokerProduce *)head;
    return m->in_transaction ? need(c, ACCESS_WRITE, ACCESS_PRODUCER, m->producer, err) : 0;
}

static int check_transaction(const struct conn *c, const Weir__BrokerTransactionId *id,
                             struct error *err)
{
    return need(c, ACCESS_WRITE, ACCESS_PRODUCER, id != NULL ? id->name : "", err);
}

static int check_end(const struct conn *c, const ProtobufCMessage *head, struct error *err)
{
    return check_transaction(c, ((const Weir__BrokerEndTransaction *)head)->transaction, err);
}

static int check_poll(const struct conn *c, const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupPoll *m = (const Weir__BrokerGroupPoll *)head;
    int rv = 0;
    for (size_t i = 0; rv == 0 && i < m->n_topics; i++) {
        rv = need(c, ACCESS_READ, ACCESS_TOPIC, m->topics[i], err);
        /* A member would wait forever for partitions that its metadata omits. */
        rv = rv == 0 ? need(c, ACCESS_DESCRIBE, ACCESS_TOPIC, m->topics[i], err) : rv;
    }
    return rv;
}

static int check_commit(const struct conn *c, const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupCommit *m = (const Weir__BrokerGroupCommit *)head;
    bool deletes = m->forget;
    int rv = m->transaction != NULL ? check_transaction(c, m->transaction, err) : 0;
    for (size_t i = 0; rv == 0 && i < m->n_offsets; i++) {
        const Weir__BrokerGroupTopic *t = m->offsets[i];
        rv = need(c, ACCESS_READ, ACCESS_TOPIC, t->topic, err);
        for (size_t k = 0; k < t->n_offsets; k++) {
            deletes = deletes || t->offsets[k] < 0;
        }
    }
    return rv == 0 && deletes ? need(c, ACCESS_DELETE, ACCESS_GROUP, m->group, err) : rv;
}

/* The list of all groups shows only the permitted ones. */
static int check_describe(const struct conn *c, const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupDescribeRequest *m = (const Weir__BrokerGroupDescribeRequest *)head;
    return m->group[0] == '\0' ? 0 : need(c, ACCESS_DESCRIBE, ACCESS_GROUP, m->group, err);
}

static enum access_operation operation_of(uint32_t action)
{
    switch (action) {
    case TOPIC_CREATE:
    case TOPIC_NOTE_REFUSAL:
        return ACCESS_CREATE;
    case TOPIC_ENLARGE:
        return ACCESS_ALTER;
    case TOPIC_DELETE:
        return ACCESS_DELETE;
    default:
        return ACCESS_ALTER_CONFIGS;
    }
}

static int check_topic_change(const struct conn *c, const Weir__TopicChange *m, struct error *err)
{
    enum access_operation operation = operation_of(m->action);
    if (m->action == TOPIC_MOVE) {
        return need(c, ACCESS_ALTER, ACCESS_CLUSTER, "", err);
    }
    if (topic_action_is_for_defaults(m->action)) {
        bool only_reads = m->action == TOPIC_CONFIGURE_DEFAULTS && m->n_settings == 0;
        return need(c, only_reads ? ACCESS_DESCRIBE_CONFIGS : operation, ACCESS_CLUSTER, "", err);
    }
    if (m->id.len > 0) {
        const struct topic *t =
            m->id.len == TOPIC_ID_SIZE ? broker_topic_with_id(c->broker, m->id.data) : NULL;
        if (t == NULL || !access_allows(c->broker, &c->session, operation, ACCESS_TOPIC, t->name)) {
            return error_set(err, WEIR_EAUTH, "no such topic, or user %s lacks the right %s on it",
                             c->session.user, access_operation_name(operation));
        }
        if (m->name[0] == '\0') {
            return 0;
        }
    }
    bool creates_any = operation == ACCESS_CREATE &&
                       !topic_name_is_own(c->broker->topics.names, m->name) &&
                       access_allows(c->broker, &c->session, ACCESS_CREATE, ACCESS_CLUSTER, "");
    return creates_any ? 0 : need(c, operation, ACCESS_TOPIC, m->name, err);
}

static int check_topic_changes(const struct conn *c, const ProtobufCMessage *head,
                               struct error *err)
{
    const Weir__BrokerTopicChange *m = (const Weir__BrokerTopicChange *)head;
    int rv = 0;
    for (size_t i = 0; rv == 0 && i < m->n_changes; i++) {
        rv = check_topic_change(c, m->changes[i], err);
    }
    return rv;
}

static int check_fetch(const struct conn *c, const ProtobufCMessage *head, struct error *err)
{
    (void)c;
    if (((const Weir__BrokerFetch *)head)->deleted) {
        return error_set(err, WEIR_EAUTH, "reading deleted records needs the cluster secret");
    }
    return 0;
}

static int check_offsets(const struct conn *c, const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerOffsetsRequest *m = (const Weir__BrokerOffsetsRequest *)head;
    (void)c;
    if (m->pause != 0 || m->hold != 0) {
        return error_set(err, WEIR_EAUTH, "a pause for a backup needs the cluster secret");
    }
    return 0;
}

static const struct need {
    bool is_for_users;
    enum access_operation operation; /* 0: none */
    enum access_resource resource;
    const char *field; /* of the request, with the resource's name */
    int (*check_more)(const struct conn *c, const ProtobufCMessage *head, struct error *err);
} needs[MESSAGE_TYPES] = {
    [BROKER_PING] = {.is_for_users = true},
    [BROKER_METADATA_REQUEST] = {.is_for_users = true},
    [BROKER_PRODUCE] = {true, ACCESS_WRITE, ACCESS_TOPIC, "topic", check_produce},
    [BROKER_FETCH] = {true, ACCESS_READ, ACCESS_TOPIC, "topic", check_fetch},
    [BROKER_OFFSETS_REQUEST] = {true, ACCESS_DESCRIBE, ACCESS_TOPIC, "topic", check_offsets},
    [BROKER_HASH_REQUEST] = {true, ACCESS_READ, ACCESS_TOPIC, "topic", NULL},
    [BROKER_STATUS_REQUEST] = {true, ACCESS_DESCRIBE, ACCESS_CLUSTER, NULL, NULL},
    [BROKER_INIT_PRODUCER] = {true, ACCESS_WRITE, ACCESS_PRODUCER, "name", NULL},
    [BROKER_END_TRANSACTION] = {.is_for_users = true, .check_more = check_end},
    [BROKER_GROUP_POLL] = {true, ACCESS_READ, ACCESS_GROUP, "group", check_poll},
    [BROKER_GROUP_LEAVE] = {true, ACCESS_READ, ACCESS_GROUP, "group", NULL},
    [BROKER_GROUP_COMMIT] = {true, ACCESS_READ, ACCESS_GROUP, "group", check_commit},
    [BROKER_GROUP_OFFSETS_REQUEST] = {true, ACCESS_DESCRIBE, ACCESS_GROUP, "group", NULL},
    [BROKER_GROUP_DESCRIBE_REQUEST] = {.is_for_users = true, .check_more = check_describe},
    [BROKER_TOPIC_CHANGE] = {.is_for_users = true, .check_more = check_topic_changes},
    [BROKER_TOPIC_DESCRIBE] = {.is_for_users = true}, /* its handler selects the topics */
    [BROKER_DELETE_RECORDS] = {true, ACCESS_DELETE, ACCESS_TOPIC, "topic", NULL},
    [BROKER_ACCESS_CHANGE] = {true, ACCESS_ALTER, ACCESS_CLUSTER, NULL, NULL},
    [BROKER_ACCESS_DESCRIBE] = {true, ACCESS_DESCRIBE, ACCESS_CLUSTER, NULL, NULL},
};

int access_check_request(const struct conn *c, enum message_type type, const ProtobufCMessage *head,
                         struct error *err)
{
    const struct need *row = &needs[type];
    if (c->session.kind == ACCESS_CLUSTER_SECRET) {
        return 0;
    }
    if (!row->is_for_users) {
        return error_set(err, WEIR_EAUTH, "the request %s needs the cluster secret",
                         message_name(type));
    }
    const char *name = row->field != NULL ? message_get_text(head, row->field) : "";
    int rv = row->operation != 0 ? need(c, row->operation, row->resource, name, err) : 0;
    return rv == 0 && row->check_more != NULL ? row->check_more(c, head, err) : rv;
}
