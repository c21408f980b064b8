/* The table of calls between nodes. These fields of a request, if it has them, adjust its row:
 *
 * | uint32 wait_ms          | is added to `timeout`, for a long poll or slow work              |
 * | bool at_most_once       | makes this call CALL_ONCE                                        |
 * | uint32 topic_partitions | not 0: the key counts a topic's partitions, and any of its homes |
 * |                         | may reply                                                        |
 *
 * A reply with `bool is_fallback` counts only if no other home does anything. */
#ifndef NODES_RUNTIME_CALLS_TABLE_H
#define NODES_RUNTIME_CALLS_TABLE_H

#include "base/timing/timing.h"
#include "proto/messages.h"

/* As `topic_partitions` of an older node, which sends none: the handler checks the partition. */
#define CALL_ANY_HOME UINT32_MAX

enum call_target {
    CALL_NODE,           /* call_node */
    CALL_ALL_NODES,      /* fanout_start, or call_node */
    CALL_HOME,           /* call_home */
    CALL_EACH_PARTITION, /* fanout_start, which sets the key, or call_home */
};

/* After a failure, the first two go on to the next home. */
enum call_effect {
    CALL_READ,
    CALL_IDEMPOTENT, /* a change that may arrive twice */
    CALL_ONCE,
};

struct call_type {
    const char *name;
    const ProtobufCMessageDescriptor *request, *reply;
    enum call_target target;
    enum call_effect effect;
    /* The request's field that selects the homes: a channel (string) or a partition (uint32).
     * NULL: the homes of the directory. */
    const char *key;
    enum timing timeout;  /* of a try at one node */
    bool is_long_locally; /* a try at this node has TIMING_CALL_LOCAL_STEP instead */
    uint32_t total_ms;    /* no try begins later; 0: each home is tried once */
    uint32_t reply_mib;   /* the limit; 0: 1 MiB */
};

extern const struct call_type call_types[];
extern const unsigned n_call_types;

/* The request must have a row. */
const struct call_type *call_type_of(const ProtobufCMessageDescriptor *request);
/* NULL: unknown. */
const struct call_type *call_type_named(const char *name);

/* The HTTP status of a failed call, and the error of a status; 0 for a success. */
int call_status_of(int rc);
int call_error_of(int status);

#endif
