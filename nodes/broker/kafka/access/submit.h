/* What Kafka's requests about users, rights and quotas share. */
#ifndef NODES_BROKER_KAFKA_ACCESS_SUBMIT_H
#define NODES_BROKER_KAFKA_ACCESS_SUBMIT_H

#include "nodes/broker/kafka/request.h"

struct kafka_access_outcome {
    int16_t code;     /* enum kafka_error */
    const char *text; /* NULL: no error */
};

/* Whether the client has this right on the cluster, and the request at most `n_max` items. */
struct kafka_access_outcome kafka_access_admit(struct kafka_request *request,
                                               enum access_operation operation, size_t n_items,
                                               size_t n_max);
/* The text is copied into the request's arena. */
struct kafka_access_outcome kafka_access_refusal(struct kafka_request *request,
                                                 enum kafka_error code, const char *text);

/* Ends the request. `reply` is borrowed; NULL: nothing was submitted, or it has failed. */
typedef void (*kafka_access_finish)(struct kafka_request *request,
                                    struct kafka_access_outcome outcome,
                                    const Weir__AccessChanged *reply);
/* Stores the change, unless it is empty. `finish` runs once, at once or later. */
void kafka_access_submit(struct kafka_request *request, const Weir__AccessChange *change,
                         kafka_access_finish finish);

#endif
