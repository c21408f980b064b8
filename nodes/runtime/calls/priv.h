/* What the files of this folder share.
 *
 *   call.c     one call, from its first try to its callback
 *   fanout.c   calls to each partition, or to all nodes
 *   peer.c     a try at another node: HTTP, older versions, silence
 *   serve.c    incoming calls
 *   message.c  what a request says about its target */
#ifndef NODES_RUNTIME_CALLS_PRIV_H
#define NODES_RUNTIME_CALLS_PRIV_H

#include "base/map.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/calls/table.h"
#include "proto/messages.h"

#define CALLS_PATH       "/internal/calls/"
#define CALL_REQUEST_MAX (32U << 20)

struct call_service {
    const struct node *node;
    const struct call_type *type;
    call_handler handler; /* NULL: not served */
    void *data;
};

struct calls {
    /* Probes have their own connections, so that they don't queue behind slow calls. */
    struct http_client *client, *probes;
    struct map peers;
    struct list open;
    bool is_drained;
    struct call_service services[]; /* by row */
};

/* One try of a call. While it is open, either `local` or `http` is set. */
struct attempt {
    const struct node *node;
    const struct call_type *type;
    ProtobufCMessage *request;
    uint32_t partitions;      /* call_partitions, when the call began */
    uint32_t home_partitions; /* homes_partitions, the same */
    struct incoming *local;
    struct http_call *http;
    struct peer *peer;
    struct list link; /* of the peer */
};
/* Takes ownership of `reply`. Runs no callback. */
void attempt_end(struct attempt *a, int rc, ProtobufCMessage *reply);
/* Each leads to attempt_end, now or later, unless the attempt is cancelled. */
void attempt_locally(struct attempt *a);
void attempt_remotely(struct attempt *a, const struct config_node *to);
/* This node comes first even if it is not in the first set of homes of a topic's partition. */
void call_prefer_self(struct call *call);
void incoming_abandon(struct incoming *in);
void call_peers_close(struct calls *calls);
int calls_route(const struct node *node, struct error *err);

/* Takes the bytes. NULL: they have an error, or memory is short. */
struct http_body *call_body_of(struct bytes *bytes);
size_t call_reply_max(const struct call_type *type);
uint32_t call_wait_ms(const ProtobufCMessage *request);
enum call_effect call_effect_of(const struct call_type *type, const ProtobufCMessage *request);
bool call_is_fallback(const ProtobufCMessage *reply);
bool call_is_to_homes(const struct call_type *type);
/* NULL: the key is no channel. */
const char *call_channel(const struct call_type *type, const ProtobufCMessage *request);
/* The number of partitions that the key counts. */
uint32_t call_partitions(const struct homes *homes, const ProtobufCMessage *request);
/* The n-th partition whose homes may reply. False: there are no more. */
bool call_partition_at(const struct homes *homes, const ProtobufCMessage *request, uint32_t n,
                       uint32_t *ret_partition);
bool call_is_served(const struct homes *homes, const ProtobufCMessage *request);

#endif
