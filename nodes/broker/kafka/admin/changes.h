/* The part that all requests which change topics share. A handler refuses an entry of its request,
 * or adds a change for it. admin_changes_run sends the changes to the controller, writes their
 * outcomes into the response, and replies. All memory is in the request's arena. */
#ifndef NODES_BROKER_KAFKA_ADMIN_CHANGES_H
#define NODES_BROKER_KAFKA_ADMIN_CHANGES_H

#include "nodes/broker/kafka/request.h"
#include "nodes/broker/topics/change.h"

/* Kafka's numbers for the owners of settings. */
enum admin_resource {
    ADMIN_RESOURCE_TOPIC = 2,
    ADMIN_RESOURCE_BROKER = 4,
    ADMIN_RESOURCE_BROKER_LOGGER = 8,
};
#define ADMIN_NO_SETTINGS "only topics and brokers have settings"

/* Kafka's numbers for where a setting's value comes from. */
enum admin_source {
    ADMIN_SOURCE_TOPIC = 1,
    ADMIN_SOURCE_STATIC_BROKER = 4,
    ADMIN_SOURCE_DEFAULT = 5,
};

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

struct admin_changes {
    struct kafka_request *request;
    struct topic_change *changes;
    struct admin_entry *entries; /* one for each change */
    unsigned n;
    admin_done_cb done; /* may be NULL */
    struct topic_request *running;
};

/* With room for `count` changes. NULL: the arena is full, and the request has ended. */
struct admin_changes *admin_changes_new(struct kafka_request *request, size_t count,
                                        admin_done_cb done);
void admin_changes_add(struct admin_changes *c, struct admin_entry entry,
                       const struct topic_change *change);
/* Ends the request, at once or later. A timeout of 0 or less is the default. */
void admin_changes_run(struct admin_changes *c, bool validate_only, int32_t timeout_ms);

#endif
