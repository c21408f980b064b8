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

/* Some items of a request. A change is built and applied in one piece, so a long request becomes
 * several changes. */
struct kafka_access_part {
    size_t from, to;
    void *data; /* the handler's */
    Weir__AccessChange change;
    struct kafka_access_outcome outcome;
    const Weir__AccessChanged *reply; /* NULL: there is none */
};
typedef void (*kafka_access_cb)(struct kafka_request *r, struct kafka_access_part *part);

struct kafka_access_plan {
    size_t n_items, part_size;
    struct kafka_access_outcome refusal; /* of all items; only `finish` is called then */
    kafka_access_cb build;               /* fills the change */
    kafka_access_cb finish;              /* writes the outcome into the response */
    void *data;
};
#define KAFKA_ACCESS_PART_SIZE 256

/* Stores one part after the other, and replies. A failure also applies to all later parts. */
void kafka_access_submit(struct kafka_request *r, struct kafka_access_plan plan);

#endif
