/* A request to the next hop, which is repeated at another hop when that one fails.
 *
 * A hop has failed when it refuses or breaks the connection, is silent, or answers 503; a node,
 * only if another one does not. A blocking reload may wait for seconds, so silence is measured for
 * the hop, not for the request. Loop thread. */
#ifndef NODES_UPSTREAM_FORWARD_OUTBOUND_H
#define NODES_UPSTREAM_FORWARD_OUTBOUND_H

#include "net/http/streamed.h"
#include "nodes/upstream/upstream.h"

/* On a 503 that a relay only passes on. That relay has not failed, and has tried its other hops. */
#define OUTBOUND_PASSED_ON_HEADER "X-Weir-Passed-On"
/* Age has whole seconds, and a live playlist is fresh for one. Each level would add up to that. */
#define OUTBOUND_AGE_HEADER "X-Weir-Age-Ms"

struct outbounds;
struct outbound;

/* NULL: out of memory. */
struct outbounds *outbounds_new(struct env *env, struct upstream *upstream);
/* No request may be open. May be NULL. */
void outbounds_free(struct outbounds *all);

struct outbound_request {
    const char *key; /* of upstream_choose; may be NULL */
    const char *method, *target, *headers;
    struct http_body *body; /* may be NULL */
    uint32_t timeout_ms;    /* of each wait for bytes */
    uint32_t kind;          /* see http_call_streamed */
    bool is_fetch;          /* for the cache */
    bool is_live;           /* live video, whose wait leads to a progress_check */
    bool has_token;         /* of another relay: the hop's own headers are left out */
};
/* `cb` runs for each answer, before the request's own events. It must not cancel the request. */
typedef void (*outbound_answer_cb)(void *data, const struct outbound_request *request);
void outbounds_on_answer(struct outbounds *all, outbound_answer_cb cb, void *data);

/* Callbacks never run from inside outbound_start. They may cancel the request. */
struct outbound_events {
    /* Runs again when another hop answers after a failure: earlier bytes are void then. */
    void (*head)(void *data, const struct http_head *head);
    void (*body)(void *data, const uint8_t *bytes, size_t n);
    /* The request is gone. status: the HTTP status, or negative. WEIR_EUNKNOWN: a change was sent
     * to a hop that stays silent. */
    void (*done)(void *data, int status);
    /* As of http_call_events. The request is gone. */
    http_dial_cb upgraded;
};
/* Copies the request, and borrows `events`. NULL: out of memory. */
struct outbound *outbound_start(struct outbounds *all, const struct outbound_request *request,
                                const struct outbound_events *events, void *data);
void outbound_cancel(struct outbound *o);
/* In `head`: another relay has answered. Only a request with a channel as its key goes there. */
bool outbound_is_at_parent(const struct outbound *o);
/* A part of the answer has been passed on, so the request can't be repeated. */
void outbound_commit(struct outbound *o);
/* After outbound_commit: back pressure, as of http_call_pause. */
void outbound_pause(struct outbound *o);
void outbound_resume(struct outbound *o);

#endif
