/* Calls between nodes (docs/internals/calls.md). The type of a request selects its row of table.c,
 * which has the reply's type, the target and the deadlines. A node calls itself without HTTP.
 * Front loop. */
#ifndef NODES_RUNTIME_CALLS_CALLS_H
#define NODES_RUNTIME_CALLS_CALLS_H

#include "nodes/runtime/role.h"
#include "proto/messages.h"

/* The node lacks the call's role, version or partition. It has done nothing. */
#define CALL_NOT_SERVED WEIR_ENOTLEADER

/* Sets node->calls, and adds the routes. A failure needs calls_stop too. */
int calls_start(struct node *node, struct error *err);
/* No handler of a call or of any route starts after this. */
void calls_drain(struct node *node);
/* After calls_drain. Cancels the open calls. */
void calls_stop(struct node *node);

/* --- Calling ---
 *
 * These functions copy the request, and fail only with WEIR_ENOMEM. Callbacks run in a later turn
 * of the loop. `*handle` is set while the call is open, and is cleared before its last callback, so
 * it must not move. For a single call, `handle` and `cb` may be NULL. */

struct call;
/* `reply` is borrowed, and is NULL unless `rc` is 0. WEIR_EUNKNOWN: a change may have been made. */
typedef void (*call_cb)(void *data, int rc, const void *reply);

/* With `to` NULL, it is call_home. */
int call_node(const struct node *node, const struct config_node *to,
              const ProtobufCMessage *request, call_cb cb, void *data, struct call **handle);
/* Tries this node if it serves the request's partition, and then the other homes in their order. */
int call_home(const struct node *node, const ProtobufCMessage *request, call_cb cb, void *data,
              struct call **handle);
/* No callback runs after this. The request may still arrive. `*handle` may be NULL. */
void call_cancel(struct call **handle);
/* For a reply that must outlive its callback. The caller frees it. NULL: out of memory. */
ProtobufCMessage *call_message_copy(const ProtobufCMessage *message);

/* Calls a home of each partition, or all nodes including this one, a few at a time. `target` is the
 * partition, or the node's id. Only `done` may free the handle; `each` must not cancel. */
struct fanout;
struct fanout_events {
    void *data;
    bool (*wants)(void *data, uint32_t target); /* NULL: all */
    void (*each)(void *data, uint32_t target, int rc, const void *reply);
    void (*done)(void *data); /* may be NULL */
};
int fanout_start(const struct node *node, const ProtobufCMessage *request,
                 const struct fanout_events *events, struct fanout **handle);
void fanout_cancel(struct fanout **handle);
/* A member or front node. NULL: there is none. */
const struct config_node *node_with_id(const struct node *node, uint32_t id);
/* That node is among the homes_holders of the partition. */
bool node_is_holder(const struct node *node, uint32_t partition, uint32_t id);

/* --- Serving --- */

/* The secret is checked. For a call to a home, this node serves the partition, and a channel in the
 * row's `key` is a valid name. The handler ends the call exactly once, now or later, even if the
 * caller has gone. That frees `in` and `request`. */
struct incoming;
typedef void (*call_handler)(void *data, struct incoming *in, const void *request);
/* Does nothing on a relay. */
void call_serve(const struct node *node, const ProtobufCMessageDescriptor *request,
                call_handler handler, void *data);

/* NULL: a reply without fields. */
void call_reply(struct incoming *in, const ProtobufCMessage *reply);
/* The caller gets WEIR_EINVAL and CALL_NOT_SERVED as they are, and WEIR_EUNAVAILABLE for any other
 * code. Other outcomes belong in the reply. */
void call_fail(struct incoming *in, int rc);

/* Zeroed memory that is freed with the call; at most once. NULL: this has ended the call. */
void *call_state(struct incoming *in, size_t size);
/* For a long poll. `cb` runs in a later turn: after the request's `wait_ms`, after call_wake, or
 * when the caller has gone. It does not run after the call's end. */
void call_hold(struct incoming *in, void (*cb)(void *data), void *data);
void call_wake(struct incoming *in);
bool call_is_local(const struct incoming *in);
bool call_is_abandoned(const struct incoming *in);

#endif
