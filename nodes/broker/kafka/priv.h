/* Internals of the port: server.c, conn.c, input.c, slices.c and table.c. */
#ifndef NODES_BROKER_KAFKA_PRIV_H
#define NODES_BROKER_KAFKA_PRIV_H

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/request.h"
#include "nodes/broker/kafka/shares.h"

#define KAFKA_CONNECTIONS_MAX 4096u
/* A whole group of 1,000 members connects to its coordinator as one user. */
#define KAFKA_USER_CONNECTIONS_MAX 1024u
/* Such a frame is read also when memory is short (shares.h). */
#define KAFKA_SMALL_FRAME_MAX (64u << 10)
#define KAFKA_LOGIN_FRAME_MAX (16u << 10)
/* Of one connection: above these, it is not read. */
#define KAFKA_REQUESTS_MAX    1024u
#define KAFKA_CONN_MEMORY_MAX (32u << 20)
/* A connection that holds less is never closed for the memory of others. */
#define KAFKA_CONN_SMALL_BYTES (2 * (size_t)KAFKA_SMALL_FRAME_MAX)
/* With more unsent bytes, no request starts. */
#define KAFKA_UNSENT_MAX (64u << 10)

#define KAFKA_LOGIN_NS 10000000000u
#define KAFKA_STUCK_NS 60000000000u  /* for receiving one frame, or sending one piece of output */
#define KAFKA_IDLE_NS  600000000000u /* as Kafka's connections.max.idle.ms */
/* For a connection's first Produce to wait for the quota: the request.timeout.ms of clients. */
#define KAFKA_QUOTA_WAIT_NS 30000000000u

struct kafka_server {
    struct broker *broker;
    struct env_listener *listener;
    struct list conns; /* struct kafka_conn.link */
    unsigned n_conns;
    struct kafka_shares shares;
    struct admission admission;        /* connections that have not logged in */
    uint64_t awaits_elections_from_ns; /* elections.c */
    struct log_throttle complaints, handshake_complaints, transaction_complaints;
    struct {
        struct metric *connections, *requests, *closed, *memory_bytes;
    } metrics;
};

enum kafka_conn_state {
    KAFKA_CONN_OPEN,
    KAFKA_CONN_LEFT,   /* by the client; the batches that it has sent are still stored */
    KAFKA_CONN_CLOSED, /* waits for its stream and its running requests */
};

struct kafka_input {
    uint8_t size_bytes[4];
    unsigned n_size_bytes;
    struct kafka_request *filling; /* NULL: the next frame is not admitted yet */
    uint64_t filling_since_ns;
    struct bytes unread; /* received behind a frame that is not admitted */
    bool is_paused;
};

struct kafka_conn {
    struct kafka_server *server;
    struct list link;
    struct env_stream *stream; /* NULL: it has closed */
    enum kafka_conn_state state;
    struct kafka_session session;
    struct admission_entry admission_entry;
    uint64_t opened_ns, active_ns, paused_until_ns;
    struct kafka_input input;
    struct list started, queued; /* struct kafka_request.link, in their order */
    unsigned n_requests, n_holding;
    struct kafka_share *share;
    size_t memory_bytes;        /* frames, arenas and unsent replies */
    uint64_t transferred_bytes; /* received, or handed to the stream */
    struct {
        int64_t bytes;   /* transferred at its last progress */
        unsigned sweeps; /* since then */
    } progress;
    bool has_met_quota[ACCESS_QUOTAS]; /* its first Produce, or Fetch, has been due */
    uint64_t first_produce_ns;         /* since when that one waits; 0: it doesn't */
    bool is_ending;                    /* a request closes it: no further one starts */
    struct env_defer advance;
    struct turn_share *turn_share;
    struct turn turn; /* starts its next request */
    struct bytes unsent, sending;
    struct env_send send;
    uint64_t sending_since_ns; /* 0: nothing is being sent */
    bool closes_when_sent;
};

/* conn.c */
void kafka_conn_open(struct kafka_conn *c);
/* NULL: out of memory. */
struct kafka_request *kafka_request_new(struct kafka_conn *c, size_t frame_size);
void kafka_request_free(struct kafka_request *request);
/* Updates the memory that it counts with. */
void kafka_request_count(struct kafka_request *request);
/* Its frame is complete. */
void kafka_conn_enqueue(struct kafka_conn *c, struct kafka_request *request);
/* Starts the requests that may start, and sends replies, at the end of this turn. */
void kafka_conn_wake(struct kafka_conn *c);
void kafka_conn_leave(struct kafka_conn *c);
/* `reason` NULL: it is not logged. */
void kafka_conn_close(struct kafka_conn *c, const char *reason);

/* input.c */
void kafka_input_start(struct kafka_conn *c);
/* Reads again, if the next frame can be admitted now. */
void kafka_input_resume(struct kafka_conn *c);
void kafka_input_close(struct kafka_conn *c);

/* server.c */
void kafka_server_complain(struct kafka_conn *c, const char *reason);
void kafka_server_forget(struct kafka_conn *c);

/* table.c */
bool kafka_is_pipelined(const struct kafka_request *request);
/* It still starts after the client has closed, which may not wait for this answer. */
bool kafka_outlives_client(const struct kafka_request *r);
/* The quota that the request counts against. False: none. */
bool kafka_quota_of(const struct kafka_request *request, enum access_quota *ret_quota);
/* Decodes the frame and calls its handler, or ends the request. */
void kafka_dispatch(struct kafka_request *request);

#endif
