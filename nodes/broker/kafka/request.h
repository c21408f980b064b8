/* One request of a Kafka client, as its handler sees it (docs/reference/kafka.md).
 *
 * A handler reads `body`, fills in `response`, and ends the request exactly once, at once or later:
 * with kafka_reply, kafka_reply_none, kafka_reply_token or kafka_fail. After that the request is
 * gone. Until then it stays valid with its frame, arena and session, also when the client has left.
 *
 * Replies leave in the order of the requests. A request starts when all earlier ones of its
 * connection have ended and their replies are sent. Only Produce starts behind a running Produce.
 * No function here calls a handler. The broker's loop. */
#ifndef NODES_BROKER_KAFKA_REQUEST_H
#define NODES_BROKER_KAFKA_REQUEST_H

#include "base/list.h"
#include "nodes/broker/access/access.h"
#include "nodes/broker/turns.h"
#include "proto/kafka/codec.h"

#define KAFKA_FRAME_MAX    (32u << 20) /* of a request */
#define KAFKA_ARENA_MAX    (64u << 20)
#define KAFKA_RESPONSE_MAX (64u << 20)

struct broker;
struct kafka_conn;

/* State of a handler that lasts as long as the connection. */
struct kafka_attachment {
    void *data;
    void (*free)(void *data); /* may be NULL */
};

struct kafka_session {
    struct access_session access; /* ACCESS_NOBODY: only the requests of a log-in are accepted */
    char peer[64];                /* host:port */
    bool is_tls;
    bool expects_token; /* the next frame is a SASL token without a header */
    struct kafka_attachment sasl, produce;
};

struct kafka_request;
typedef void (*kafka_handler)(struct kafka_request *request);
typedef void (*kafka_visit)(struct kafka_request *request, size_t entry);
/* Handles a part of an entry. Parts count from 0. True: that was its last one. */
typedef bool (*kafka_step)(struct kafka_request *request, size_t entry, size_t part);

/* slices.c */
struct kafka_slices {
    struct turn turn;
    bool is_waiting;
    bool is_long; /* it has more entries or text than one piece of work may handle */
    kafka_handler resume;
    kafka_handler compute; /* not NULL: another thread may be using the request's memory */
    kafka_step step;
    kafka_visit visit;
    size_t entry, part, n_entries;
    kafka_handler after_steps;
};

struct kafka_request {
    struct broker *broker;
    struct kafka_session *session;
    struct kafka_header header; /* client_id is not NULL */
    struct kafka_arena arena;
    const void *body;     /* struct kafka_<api>_request; NULL for a token */
    void *response;       /* struct kafka_<api>_response, with its defaults */
    struct bytes frame;   /* without its size */
    struct bytes records; /* that the response points to */
    uint64_t n_breaks;    /* between its slices so far */
    uint64_t received_ns;
    bool may_lack_topics; /* kafka_catch_up has failed */
    void *data;           /* the handler's */
    /* Set by a handler that waits: the client has left, or the broker closes. It is called once,
     * and must make the request end soon. NULL: the request ends by itself. */
    void (*cancel)(struct kafka_request *request);

    /* conn.c */
    struct kafka_conn *conn;
    struct list link;
    enum { KAFKA_QUEUED, KAFKA_RUNNING, KAFKA_ENDED } state;
    struct bytes reply;
    size_t body_at; /* in the frame */
    size_t counted_bytes;
    bool is_pipelined, holds, closes;
    bool is_sliced; /* see slices.h */
    struct kafka_slices slices;
    struct error error; /* of decoding or encoding */
};

/* Encodes `response`: at once, unless the handler is sliced. If the arena was full, it closes the
 * connection instead. */
void kafka_reply(struct kafka_request *request);
void kafka_reply_none(struct kafka_request *request);
/* A frame without a header. */
void kafka_reply_token(struct kafka_request *request, const void *token, size_t len);
/* Closes the connection behind the earlier replies, and logs the reason. */
void kafka_fail(struct kafka_request *request, const char *reason);
/* Call it before the request ends: the connection closes behind its reply. */
void kafka_close_after(struct kafka_request *request);

/* No later request of the connection starts until kafka_resume, or until this one ends. */
void kafka_hold(struct kafka_request *request);
void kafka_resume(struct kafka_request *request);
/* No further request of the connection starts for this long. */
void kafka_pause(struct kafka_request *request, uint32_t ms);
/* Counts the connection for the user that has just logged in. On failure, fail the request. */
int kafka_count_login(struct kafka_request *request, struct error *err);
/* Nobody will read the reply. */
bool kafka_client_left(const struct kafka_request *request);
/* Its user or shard holds much memory: a reply should be as small as it may be. */
bool kafka_memory_is_short(const struct kafka_request *request);

static inline bool kafka_allows(const struct kafka_request *request,
                                enum access_operation operation, enum access_resource resource,
                                const char *name)
{
    return access_allows(request->broker, &request->session->access, operation, resource, name);
}

#endif
