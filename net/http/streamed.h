/* What a proxy needs beyond net/http.h: whole heads, and bodies in pieces with back pressure. Loop
 * thread only. */
#ifndef NET_HTTP_STREAMED_H
#define NET_HTTP_STREAMED_H

#include "net/http.h"
#include "net/http/parse.h"

/* GET, HEAD or OPTIONS: the request changes nothing, and may be repeated (RFC 9110, 9.2.1). */
bool http_method_is_safe(const char *method);

/* --- Client --- */

/* Connections per host and port. Calls beyond `conns` wait. */
struct http_client_limits {
    unsigned conns, opening, idle;
};
void http_client_limit(struct http_client *client, const struct http_client_limits *limits);
/* A client over the same sockets, with connections and a queue of its own. WEIR_ENOMEM. */
int http_client_new_like(const struct http_client *model, struct http_client **ret_client);
/* Closes the idle connections to a host that has failed. A machine that vanishes closes none. */
void http_client_drop_idle(struct http_client *client, const char *host, uint16_t port);

/* Arguments are valid during the callback only. `head` and `body` may cancel or pause the call. */
struct http_call_events {
    void (*head)(void *data, const struct http_head *head);
    void (*body)(void *data, const uint8_t *bytes, size_t n);
    /* Runs last; the call is gone. status: as of http_call_cb. `is_sent` false: the server has not
     * received the request. */
    void (*done)(void *data, int status, bool is_sent);
    /* Instead of `done`, after a head with status 101. NULL: such an answer is an error. */
    http_dial_cb upgraded;
};
/* `timeout_ms` limits each wait for bytes, and `response_max` does not apply. `events` is borrowed.
 * Only a safe request is sent again when a kept connection turns out to be closed.
 *
 * Calls of different `kind` avoid each other's connections; other calls have kind 0. After a loss,
 * BBR takes the rate of small answers for that of the line. A large answer on the same connection
 * would then take seconds. */
int http_call_streamed(struct http_client *client, const struct http_call_options *options,
                       uint32_t kind, const struct http_call_events *events, void *data,
                       struct http_call **ret_call);
/* From `head` on: stops reading and the timeout. Bytes that were read already still follow, and
 * possibly `done`. */
void http_call_pause(struct http_call *call);
void http_call_resume(struct http_call *call);
bool http_call_is_sent(const struct http_call *call);

/* --- Server --- */

const struct http_head *http_request_head(const struct http_exchange *ex);

/* Like http_respond_flow, but the head is sent as given: no condition or range is applied. */
struct http_streamed_answer {
    int status;
    const char *content_type, *headers; /* "" for none */
    uint64_t length;
};
bool http_respond_streamed(struct http_exchange *ex, const struct http_streamed_answer *answer,
                           const struct http_flow_events *events);

/* The bytes of one gzip member. NULL: damaged, more than `max` bytes, or out of memory. */
struct http_body *http_gunzip(const uint8_t *data, size_t n, size_t max);

#endif
