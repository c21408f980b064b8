/* The kinds of steps, and the client's connections. */
#ifndef TESTS_FUZZ_NODE_SPEAK_PROTOCOL_H
#define TESTS_FUZZ_NODE_SPEAK_PROTOCOL_H

#include "proto/frame.h"
#include "proto/messages.h"
#include "site.h"
#include "value.h"

#define HANDSHAKE_MS 200

struct client {
    struct list link;
    json_t *key; /* steps with equal keys share it */
    const struct protocol *protocol;
    struct site_port port;
    struct env_stream *stream; /* NULL: closed */
    bool is_connected, is_websocket;
    bool is_distorted; /* answers may no longer match the steps */
    struct bytes in, out;
    json_t *asked;   /* the protocol's notes on its requests, in order */
    json_t *answers; /* that no step has taken yet */
    void *state;     /* the protocol's */
};

struct protocol {
    const char *name; /* a step's first member */
    /* For steps without a connection. Returns an answer, or NULL. */
    json_t *(*act)(json_t *step);

    /* Connects, and logs in. */
    void (*open)(struct client *c, json_t *step);
    /* Appends the step's message to c->out. */
    void (*put)(struct client *c, json_t *step);
    /* Removes one message from c->in. NULL: none is complete. */
    json_t *(*take)(struct client *c);
    uint64_t wait_ms;  /* for an answer */
    bool answers_many; /* to one message */

    /* The others are optional. */
    const char *success; /* a part of every good answer */
    void (*check)(const struct client *c, json_t *step, json_t *answers);
    void (*release)(struct client *c);
    /* A random step, from the tables of the code under test. */
    json_t *(*invent)(void);
    unsigned weight; /* of such steps */
    void (*site_begins)(void), (*site_ends)(void);
};

extern const struct protocol protocol_http, protocol_http2, protocol_chat, protocol_irc,
    protocol_instant, protocol_kafka, protocol_log, protocol_control, protocol_commands,
    protocol_feed, protocol_encoder, protocol_outside, protocol_parent;

/* --- protocol.c --- */

/* NULL: it is no step. */
const struct protocol *protocol_of(json_t *step);
/* The value of the step's first member. */
json_t *step_subject(json_t *step);
json_t *protocols_invent(void);
void protocols_begin(void);
void protocols_end(void);

/* --- client.c. On a closed connection, all is without effect. --- */

/* The step's connection, which is opened if necessary. */
struct client *client_for(const struct protocol *protocol, json_t *step);
/* Makes an accepted stream the connection of such steps. */
struct client *client_adopt(const struct protocol *protocol, json_t *step,
                            struct env_stream *stream);
void client_dial(struct client *c, enum site_service service, json_t *step);
/* Applies the step's `damage`, `cut`, `raw` and `stall`. */
void client_distort(struct client *c, json_t *step);
/* Sends c->out, and waits for answers. Returns them as an array; NULL: there is none. */
json_t *client_exchange(struct client *c, uint64_t wait_ms);
/* A step of a handshake, which it frees. Returns the first answer, or NULL. */
json_t *client_ask(struct client *c, json_t *step);
/* As `take`, for frames of proto/frame.h. */
json_t *client_take_frame(struct client *c, json_t *(*describe)(const struct frame *frame));
void client_close(struct client *c);
/* Closes and frees all. */
void clients_hang_up(void);
/* Sends the bytes, and leaves `data` empty. */
void stream_send(struct env_stream *stream, struct bytes *data);

/* --- Shared by protocols --- */

/* http.c: the request of a step as {method, target, headers, body}. */
json_t *http_request_of(const struct client *c, json_t *step);
json_t *http_answer_of(int status, const void *head, size_t head_len, const struct bytes *body);
void http_put_headers(struct bytes *out, json_t *headers);
/* Ends the head, and appends the body, in chunks if the step says so. */
void http_put_body(struct bytes *out, json_t *step, json_t *body);
void http_check(const struct client *c, json_t *step, json_t *answers);
/* Connects, and upgrades with these further headers, which it frees. */
void http_upgrade_for(struct client *c, json_t *step, const char *path, json_t *headers);
/* log.c: a message from its fields as JSON; random fields. */
void protobuf_put(struct bytes *out, const ProtobufCMessageDescriptor *type, json_t *value);
json_t *protobuf_invent(const ProtobufCMessageDescriptor *type, unsigned depth);
/* routes.c. The step's body as a new string: for a call between nodes, its message. */
json_t *routes_body_of(json_t *step);
json_t *routes_invent(const char *protocol);
/* An object with values for "name, title?". */
json_t *invent_members(const char *names);
struct field;
json_t *invent_fields(const struct field *fields);
/* "GET /api/me" is a row of the endpoint table that needs a log-in. */
bool routes_need_right(const char *request);
/* outside.c: a list of steps that are answers. The newest one that matches a request counts. */
void answers_add(json_t *answers, json_t *step);
json_t *answers_find(json_t *answers, const char *request);
/* batch.c: a record batch, from its description or as the text is. */
void batch_put_described(struct bytes *out, json_t *description);
/* login.c: SCRAM. `ask` sends the client's message, and returns the server's or NULL. */
void login_by_scram(struct client *c, const char *user,
                    json_t *(*ask)(struct client *c, json_t *text));
void login_set_variables(void);

#endif
