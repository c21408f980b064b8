/* Creates, configures, enlarges and deletes topics, from any shard (cluster/meta_request.h), and
 * deletes the oldest records of a partition. Callers check the rights. Loop thread. */
#ifndef NODES_BROKER_TOPICS_CHANGE_H
#define NODES_BROKER_TOPICS_CHANGE_H

#include "consensus/group.h"
#include "nodes/broker/topics/settings.h"
#include "proto/topics.pb-c.h"

#define TOPIC_CHANGES_MAX 4096 /* in one request */
/* The controller plans a request in one piece, so a user's reaches it in parts of this size. */
#define TOPIC_USER_CHANGES_MAX 64
#define TOPIC_NAMED_TWICE      "The request names this topic twice"
#define TOPIC_FIXED_REPLICAS   "Every partition of this cluster has %u replicas: ask for that many"

struct broker;
struct replica;
struct topic_request;

/* The numbers are those of proto/topics.proto. */
enum topic_action {
    TOPIC_CREATE = 1,
    TOPIC_CONFIGURE = 2,
    TOPIC_REPLACE_SETTINGS = 3, /* resets those that are not named */
    TOPIC_ENLARGE = 4,
    TOPIC_DELETE = 5,
    TOPIC_MOVE = 6,
    TOPIC_CONFIGURE_DEFAULTS = 7, /* with the name ""; without settings, it only reads them */
    TOPIC_REPLACE_DEFAULTS = 8,
    TOPIC_NOTE_REFUSAL = 9, /* a creation has failed before it reached the controller */
};

static inline bool topic_action_is_for_defaults(uint32_t action)
{
    return action == TOPIC_CONFIGURE_DEFAULTS || action == TOPIC_REPLACE_DEFAULTS;
}

struct topic_change {
    enum topic_action action;
    const char *name; /* NULL: the topic with `id`; not for a creation */
    uint8_t id[TOPIC_ID_SIZE];
    int32_t partitions; /* in total; -1 creates one */
    /* Of a creation; 0 or -1: the cluster's. A topic never gets fewer than that, and can't get
     * more. */
    int32_t replicas;
    /* For each new partition, the ids of `replicas` nodes. Empty: the controller chooses. */
    uint32_t *assignment;
    size_t n_assignment;
    /* Of a move: the assignment is for these partitions. */
    uint32_t *moved;
    size_t n_moved;
    const struct topic_setting_change *settings;
    unsigned n_settings;
};

/* The numbers are Kafka's error codes. */
enum topic_outcome {
    TOPIC_DONE = 0,
    TOPIC_UNKNOWN = 3,
    TOPIC_TIMED_OUT = 7, /* it may still happen */
    TOPIC_BAD_NAME = 17,
    TOPIC_IS_OWN = 29,
    TOPIC_EXISTS = 36,
    TOPIC_BAD_PARTITIONS = 37,
    TOPIC_BAD_REPLICAS = 38,
    TOPIC_BAD_ASSIGNMENT = 39,
    TOPIC_BAD_SETTING = 40,
    TOPIC_BAD_REQUEST = 42,
    TOPIC_FORBIDDEN = 44, /* a limit, a log.topic line, or a node that is not upgraded */
    TOPIC_IS_MOVING = 60,
    TOPIC_UNKNOWN_ID = 100,
};

struct topic_result {
    enum topic_outcome outcome;
    const char *text; /* why not; "" when done */
    /* When done, also if only validated: the topic after the change, or before its deletion. */
    const char *name;
    uint8_t id[TOPIC_ID_SIZE];
    uint32_t partitions, replicas;
    struct topic_settings settings;
};

struct topic_request_options {
    bool validate_only;
    bool first_use;      /* the creations are implicit (refusals.h) */
    bool as_weir;        /* may change the topics whose names start with TOPIC_OWN_PREFIX */
    uint32_t timeout_ms; /* 0: 30 s */
};

/* One result for each change, in their order; borrowed. This shard's view has the changes. New
 * partitions have leaders, unless that took more than a few seconds. */
typedef void (*topic_request_cb)(void *data, const struct topic_result *results, unsigned n);

/* Copies the changes. Each succeeds or fails by itself. Calls cb once, later, also when the broker
 * closes. `ret_request` may be NULL. Errors, without cb: WEIR_ETOOBIG, WEIR_EINVAL (no changes),
 * WEIR_EBUSY, WEIR_ENOMEM, WEIR_ECLOSED. */
int topic_request_start(struct broker *b, const struct topic_change *changes, unsigned n,
                        const struct topic_request_options *options,
                        struct topic_request **ret_request, topic_request_cb cb, void *data);
/* The same for a message. */
int topic_request_send(struct broker *b, const Weir__BrokerTopicChange *m,
                       struct topic_request **ret_request, topic_request_cb cb, void *data);
/* Before its callback, which is then not called. The changes may still happen. */
void topic_request_cancel(struct topic_request *request);
/* Sends changes with TOPIC_NOTE_REFUSAL. They outlast their client, and wait for a controller. */
void topic_refusals_send(struct broker *b, const struct topic_change *changes, unsigned n);
/* While stopping, after meta_requests_close. */
void topic_requests_close(struct broker *b);

/* plan.c. The name of its topic, also if it gives an id; "" for an unknown id. */
const char *topic_change_name(const struct broker *b, const Weir__TopicChange *m);

/* On the leader: proposes that the partition starts at `offset`; -1: at its high watermark. After
 * cb with status 0, read partition_start_offset. Errors, without cb: WEIR_EAUTH (Weir's own topic),
 * WEIR_EINVAL (compacted, without the policy `delete`), WEIR_ERANGE, and those of
 * group_propose_control. */
int replica_delete_records(struct replica *r, int64_t offset, struct group_propose *req,
                           group_propose_cb cb, struct error *err);

#endif
