/* HTTP server (1.1 and 2) and client (1.1) on env sockets. Loop thread only.
 *
 * Server: a connection that begins with the preface of HTTP/2 speaks that (RFC 9113 section 3.4).
 * Keep-alive and pipelining; requests bounded (line 8 KiB, headers 16 KiB and 64 fields,
 * body by route); timeouts close slow or silent clients. A handler answers at once, or keeps the
 * exchange and answers later (blocking playlist reload). A waiting exchange costs only its own
 * struct. Bad requests get 400/405/413/431/505 and a line of text with the reason. */
#ifndef NET_HTTP_H
#define NET_HTTP_H

#include "base/bytes.h"
#include "base/env.h"

struct http_server;
struct http_exchange;

#define HTTP_BODY_SERVERS 2 /* a node has a public and an internal one */

/* The responses of one server that are sending a body (net/http/memory.c). */
struct http_body_use {
    const struct http_server *server;
    unsigned n_sending; /* 0: free for any server */
};

/* Refcounted immutable bytes: one body in memory served to any number of clients. The count is not
 * atomic: one loop. */
struct http_body {
    unsigned refs;
    size_t len;
    uint8_t *data;                           /* malloc'd, freed with the body */
    void (*free_cb)(struct http_body *body); /* NULL: free(data), free(body) */
    /* Results of http_respond_entity, shared by all receivers. */
    uint64_t tag;           /* 0: not computed yet */
    struct http_body *gzip; /* NULL: none */
    bool gzip_asked;
    struct http_body *whole; /* for a slice: the body that owns the bytes */
    struct http_body_use uses[HTTP_BODY_SERVERS];
    unsigned n_sent;        /* net/http/file.h */
    struct http_file *file; /* NULL: none */
};
/* Takes ownership of data; refs = 1. NULL: out of memory, and data is freed. */
struct http_body *http_body_new(uint8_t *data, size_t len);
struct http_body *http_body_copy(const void *data, size_t len);
struct http_body *http_body_ref(struct http_body *body);
void http_body_unref(struct http_body *body); /* may be NULL */
/* A number for its bytes, the same on every node; computed once. */
uint64_t http_body_tag(struct http_body *body);
/* Its gzip form, borrowed; made once. NULL: it would not be smaller, or takes too long to make
 * here. `small_too`: even when it is not smaller. */
struct http_body *http_body_gzip(struct http_body *body, bool small_too);
/* Sets a gzip form that was made elsewhere; takes ownership of it. */
void http_body_set_gzip(struct http_body *body, struct http_body *gzip);

/* Gzip of n bytes; NULL: out of memory. */
struct http_body *http_gzip(const void *data, size_t n);
/* The same for a body that grows at its end: pieces of it are compressed once, and joined for every
 * state. `data` is malloc'd. WEIR_ENOMEM; NULL. */
struct http_gzip_piece {
    uint8_t *data;
    size_t len, n; /* n: bytes before compression */
    uint32_t crc32;
};
int http_gzip_piece(const void *data, size_t n, struct http_gzip_piece *ret_piece);
struct http_body *http_gzip_join(const struct http_gzip_piece *pieces, unsigned n);

typedef void (*http_handler)(void *data, struct http_exchange *ex);

#define HTTP_PIECE_BYTES (2u << 20)

struct http_route {
    const char *method; /* "GET" (also answers HEAD), "POST", "PUT", "DELETE" */
    bool
        websocket; /* matches only WebSocket requests, and wins against a path of the same length */
    /* Exact ('*' between slashes stands for any one name), or a prefix when it ends in '/' and
     * `prefix` is set; the longest match wins. */
    const char *path;
    bool prefix;
    size_t body_max; /* bytes; more is 413 */
    http_handler handler;
    void *data;
    /* Called after the head, before memory is allocated for a body; may be NULL. False: it has
     * answered, or will. */
    bool (*admit)(void *data, struct http_exchange *ex);
    /* Its time is charged to the budget of the client's address (http_server_set_budget). */
    bool metered;
    /* Open to pages of other origins: their browsers' preflight requests (OPTIONS) are answered. */
    bool open;
    /* A body with an Upload-Offset may have any size. The handler gets it as a series of requests
     * of up to HTTP_PIECE_BYTES (net/http/pieces.h). */
    bool in_pieces;
};

/* Header line for answers of open routes: scripts of other origins may read them, with all
 * headers. */
#define HTTP_OPEN "Access-Control-Allow-Origin: *\r\nAccess-Control-Expose-Headers: *\r\n"

/* -EADDRINUSE: the text names the address. */
int http_server_new(struct env *env, const char *host, uint16_t port,
                    struct http_server **ret_server, struct error *err);
/* The same over the sockets of another env, such as net/tls.h. */
int http_server_new_over(struct env *env, struct env *sockets, const char *host, uint16_t port,
                         struct http_server **ret_server, struct error *err);
/* One more port for the same routes. `secure`: its sockets are encrypted. */
int http_server_listen(struct http_server *server, struct env *sockets, const char *host,
                       uint16_t port, bool secure, struct error *err);
/* Runs before every handler. False: it has answered. */
void http_server_set_filter(struct http_server *server,
                            bool (*filter)(void *data, struct http_exchange *ex), void *data);
/* Header lines for every answer over TLS; the text must stay valid. */
void http_server_set_secure_headers(struct http_server *server, const char *headers);
/* Networks of proxies, "127.0.0.1 10.0.0.0/8 ::1", whose X-Forwarded-For and X-Forwarded-Proto are
 * believed. WEIR_ECONFIG. */
int http_server_trust(struct http_server *server, const char *networks, struct error *err);
struct http_limits {
    const char *port;         /* "http", for log and metrics; static */
    uint32_t per_address_max; /* connections; 0: no limit (base/admission.h) */
    uint64_t bytes_max;       /* of requests and responses in flight */
    uint32_t patience_s;      /* a connection receiving for this long is slow */
};
#define HTTP_PATIENCE_S 10
/* Default: no limit per address, and 256 MiB. Call it before the loop runs. */
void http_server_limit(struct http_server *server, const struct http_limits *limits);
uint16_t http_server_port(const struct http_server *server);
/* Routes may be added until the loop runs. Strings are copied. WEIR_EEXISTS, WEIR_ENOMEM. */
int http_server_route(struct http_server *server, const struct http_route *route);
/* Time that metered requests of one address may use, ms per second; 0 (the default): no limit.
 * Above it they get 429. */
void http_server_set_budget(struct http_server *server, uint32_t ms_per_s);
/* Answers every new request with 503 and runs no more handlers, so the routes' data may be freed.
 * Requests that handlers have already still need their answers. */
void http_server_drain(struct http_server *server);
/* That answer. Its header Weir-Stopping tells the web app to use another server at once. */
void http_respond_stopping(struct http_exchange *ex);
void http_server_close(struct http_server *server, void (*cb)(void *data), void *data);

/* --- The request; pointers live as long as the exchange --- */
const char *http_method(const struct http_exchange *ex);
/* Percent-decoded, normalised, starts with '/', no "..". */
const char *http_path(const struct http_exchange *ex);
/* Writes path and query as they would be in a URL. Returns the length, or WEIR_ETOOBIG and "". */
int http_target(const struct http_exchange *ex, char *out, size_t size);
/* Decoded value of a query parameter; NULL when absent, "" when empty. */
const char *http_query(struct http_exchange *ex, const char *name);
/* A query parameter as a whole number in this base, up to `max`. WEIR_ENOTFOUND: absent;
 * WEIR_EINVAL: anything else. */
int http_query_number(struct http_exchange *ex, const char *name, int base, uint64_t max,
                      uint64_t *ret_number);
/* Case-insensitive; NULL when absent. */
const char *http_header(const struct http_exchange *ex, const char *name);
const uint8_t *http_request_body(const struct http_exchange *ex, size_t *ret_len);
/* The same for the caller to keep, without a copy where possible. The request's body must not be
 * used afterwards. NULL: out of memory. */
struct http_body *http_request_take_body(struct http_exchange *ex);
/* The client's address, behind trusted proxies too. */
const char *http_peer(const struct http_exchange *ex);
/* True when the client uses https. */
bool http_is_secure(const struct http_exchange *ex);
/* A trusted proxy has forwarded the request. */
bool http_is_proxied(const struct http_exchange *ex);
/* "https://host:port" as the client has asked for it. False: its Host is absent, malformed or too
 * long. */
bool http_origin(const struct http_exchange *ex, char *ret_origin, size_t size);

/* For a request that continues after its handler has returned: charges the time to the client's
 * address. */
void http_charge(const struct http_exchange *ex, uint64_t took_ns);
/* False: the address is over its budget, and the request was answered with 429. */
bool http_within_budget(struct http_exchange *ex);

/* --- The answer: exactly one of these per exchange, which is freed by it --- */
/* No cache may keep the answer, whatever its `headers` say. */
void http_keep_private(struct http_exchange *ex);
/* `headers` is "" or complete lines "Name: value\r\n..." without Content-Length, Date and
 * Connection. Takes the reference to the body (may be NULL: empty). */
void http_respond(struct http_exchange *ex, int status, const char *content_type,
                  const char *headers, struct http_body *body);
/* The current state of a resource. Answers with status 200, or as the request asks: 304 when the
 * client has it, 206 with ranges, 412, 416, gzip when the client accepts it. `body` as above, not
 * NULL. */
struct http_entity {
    struct http_body *body;
    const char *content_type, *headers;
    /* Identifies this state of the resource; 0: computed from the bytes. */
    uint64_t tag;
    bool compress; /* text */
};
void http_respond_entity(struct http_exchange *ex, const struct http_entity *entity);
/* The same for a resource that is too large for memory: `entity` has a tag, but no body.
 *
 * False: the request needs no bytes, and has been answered. True: `more` runs whenever the next
 * piece is due, with its position in the resource. Answer each call with http_flow_write, or end
 * the answer with http_flow_break. `done` runs last in any case; the exchange is gone then. */
struct http_flow_events {
    void *data;
    void (*more)(void *data, uint64_t position);
    void (*done)(void *data);
};
bool http_respond_flow(struct http_exchange *ex, const struct http_entity *entity, uint64_t size,
                       const struct http_flow_events *events);
/* Sends the body from `from` < len on, or as much of it as was requested. Takes a reference. */
void http_flow_write(struct http_exchange *ex, struct http_body *body, size_t from);
void http_flow_break(struct http_exchange *ex);
/* text/plain from a format; for errors too. */
void http_respond_text(struct http_exchange *ex, int status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* application/json from a string, copied. */
void http_respond_json(struct http_exchange *ex, int status, const char *json);
/* 101: hands over the connection with bytes already read behind the request (valid during the call
 * only). `headers` as above. */
typedef void (*http_upgrade_cb)(void *data, struct env_stream *stream, const uint8_t *early,
                                size_t n_early);
void http_upgrade(struct http_exchange *ex, const char *headers, http_upgrade_cb cb, void *data);
/* Hands over the connection with the raw bytes of the request head in front, without an answer: for
 * libwebsockets. */
void http_hand_over(struct http_exchange *ex, http_upgrade_cb cb, void *data);

/* While waiting: called when the client disconnects. The exchange is freed after it and must not be
 * answered. */
void http_on_abort(struct http_exchange *ex, void (*cb)(void *data, struct http_exchange *ex),
                   void *data);

/* --- Client --- */
struct http_client; /* keeps idle connections per host:port, bounded */
int http_client_new(struct env *env, struct http_client **ret_client, struct error *err);
/* The same over the sockets of another env, such as net/tls.h. */
int http_client_new_over(struct env *env, struct env *sockets, struct http_client **ret_client,
                         struct error *err);
struct env *http_client_env(const struct http_client *client);
void http_client_free(struct http_client *client); /* open calls complete with WEIR_ECLOSED */

struct http_call;
/* status: negative (WEIR_ETIMEOUT, -ECONNREFUSED, WEIR_EPROTO...) or the HTTP status. The body is
 * borrowed: take a reference to keep it. */
typedef void (*http_call_cb)(void *data, int status, struct http_body *body);
struct http_call_options {
    const char *method, *host;
    uint16_t port;
    const char *path;       /* with query, percent-encoded */
    const char *secret;     /* the cluster's, for the header X-Weir-Secret; may be NULL */
    const char *headers;    /* complete lines; may be NULL */
    struct http_body *body; /* takes a reference; may be NULL */
    uint32_t timeout_ms;
    size_t response_max; /* bytes */
};
int http_call(struct http_client *client, const struct http_call_options *options, http_call_cb cb,
              void *data, struct http_call **ret_call, struct error *err);
void http_call_cancel(struct http_call *call); /* cb does not run; the request may still arrive */
/* A GET with `Upgrade: protocol`: on 101 cb gets the stream (status 101), else the status or an
 * error and NULL. */
typedef void (*http_dial_cb)(void *data, int status, struct env_stream *stream,
                             const uint8_t *early, size_t n_early);
int http_dial_upgrade(struct http_client *client, const struct http_call_options *options,
                      const char *protocol, http_dial_cb cb, void *data,
                      struct http_call **ret_call, struct error *err);

#endif
