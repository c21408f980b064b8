/* The part that all requests which change topics share. A handler's step refuses an entry of its
 * request, or adds a change for it. The changes go to the controller in parts. Their outcomes are
 * written into the response. All memory is in the request's arena. */
#ifndef NODES_BROKER_KAFKA_ADMIN_CHANGES_H
#define NODES_BROKER_KAFKA_ADMIN_CHANGES_H

#include "nodes/broker/kafka/request.h"
#include "nodes/broker/topics/change.h"

/* Kafka's numbers for the owners of settings. */
enum admin_resource {
    ADMIN_RESOURCE_TOPIC = 2,
    ADMIN_RESOURCE_BROKER = 4,
    ADMIN_RESOURCE_BROKER_LOGGER = 8,
    ADMIN_RESOURCE_CLIENT_METRICS = 16,
    ADMIN_RESOURCE_GROUP = 32,
};
#define ADMIN_NO_SETTINGS "only topics, brokers and groups have settings"

/* Kafka's numbers for where a setting's value comes from. */
enum admin_source {
    ADMIN_SOURCE_TOPIC = 1,
    ADMIN_SOURCE_ALL_BROKERS = 3,
    ADMIN_SOURCE_STATIC_BROKER = 4,
    ADMIN_SOURCE_DEFAULT = 5,
    ADMIN_SOURCE_GROUP = 8,
};

enum admin_source admin_source_of(const struct topic_settings *s, unsigned id);

/* One entry of a response, and its two error fields. */
struct admin_entry {
    struct kafka_request *request;
    void *item;
    int16_t *error_code;
    const char **error_message;
};
#define ADMIN_ENTRY(request, item)                                                                 \
    ((struct admin_entry){request, item, &(item)->error_code, &(item)->error_message})

void admin_refuse(struct admin_entry entry, enum kafka_error code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* If the client lacks the right, it refuses the entry and is false. */
bool admin_may(struct admin_entry entry, enum access_operation operation, const char *topic);

/* Fills the further fields of an entry whose change has succeeded. */
typedef void (*admin_done_cb)(struct admin_entry entry, const struct topic_result *result);

/* `topic` is its name, in the arena. */
void admin_changes_add(struct admin_entry entry, const char *topic,
                       const struct topic_change *change);

struct admin_plan {
    size_t n_entries;
    kafka_visit add;     /* for each entry of the request */
    admin_done_cb done;  /* may be NULL */
    kafka_handler reply; /* when all outcomes are written; NULL: kafka_reply */
    bool validate_only;
    int32_t timeout_ms; /* 0 or less: the default */
};
/* Ends the request, at once or later. */
void admin_changes_run(struct kafka_request *request, struct admin_plan plan);

#endif
