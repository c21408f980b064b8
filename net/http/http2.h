/* HTTP/2 connections of the HTTP server (RFC 9113), with nghttp2. Routes, limits and answers are
 * those of HTTP/1.1: each stream has an exchange. Internal to net/. */
#ifndef NET_HTTP_HTTP2_H
#define NET_HTTP_HTTP2_H

#include "net/http/internal.h"

/* Whether a connection's first bytes are the client's preface. */
enum http2_preface { HTTP2_NO, HTTP2_YES, HTTP2_INCOMPLETE };
enum http2_preface http2_preface(const uint8_t *data, size_t n);
/* Takes over the connection; on failure it is closed. */
void http2_begin(struct http_conn *conn);
/* Consumes a part of the connection's input. False: there is nothing to do. */
bool http2_step(struct http2 *h);
/* Sends what nghttp2 has to say. Not from its callbacks. */
void http2_flush(struct http2 *h);
/* Before the connection is closed: sends GOAWAY, if the socket accepts it at once. Not from a
 * handler. */
void http2_leave(struct http2 *h);
/* The connection is closed: tells the handlers of open requests. */
void http2_abort(struct http2 *h);
/* After http2_abort, outside of http2_step. May be NULL. */
void http2_free(struct http2 *h);
/* Before an early answer: the rest of the request's body is discarded. */
void http2_stop_receiving(struct http_exchange *ex);
/* Owns the exchange and the reference to the body. */
void http2_answer(struct http_exchange *ex, const struct http_answer *a);
/* The next piece of an answer; owns the reply. NULL resets the stream. */
void http2_flow(struct http_exchange *ex, struct http_reply *reply);

enum conn_wait http2_wait(const struct http2 *h);
/* Bytes that the socket has accepted. */
size_t http2_sent(const struct http2 *h);
/* Memory of incomplete requests. */
size_t http2_input_bytes(const struct http2 *h);

#endif
