/* The HTTP routes that nodes before 0.4 have instead of calls. This node serves them all, and uses
 * them towards such nodes. Pure.
 *
 * By default, the request's fields are the query, and the reply's fields are a JSON object. Both
 * use the fields' names. A fixed64 is 16 hexadecimal digits. Unset messages and members of a oneof
 * are left out. The query also leaves out "" and false. Readers ignore unknown names.
 * Repeated messages with just the fields `key` and `value` are one object. */
#ifndef NODES_RUNTIME_LEGACY_ROUTES_H
#define NODES_RUNTIME_LEGACY_ROUTES_H

#include <jansson.h>

#include "net/http.h"
#include "proto/messages.h"

struct legacy_request {
    struct bytes target, body;
};

struct legacy_route {
    const char *call, *method, *path; /* a path that ends in a slash is a prefix */
    /* The field that is the whole body: a string or bytes as they are, others as JSON. */
    const char *request_body, *reply_body;
    bool needs_table;  /* members.h */
    bool empty_is_204; /* a reply with no field set */

    /* Each replaces a default. Readers append the packed message, and return 0 or an error. */
    void (*write_request)(const void *request, struct legacy_request *out); /* after the path */
    int (*read_request)(struct http_exchange *ex, struct bytes *packed);
    int (*write_reply)(const void *reply, struct bytes *body); /* returns the HTTP status */
    int (*read_reply)(int status, const struct http_body *body, struct bytes *packed);
};

/* NULL: no older node has this call. */
const struct legacy_route *legacy_route_of(const char *call);

/* Errors of the output stick in it. */
void legacy_write_request(const struct legacy_route *route, const ProtobufCMessage *request,
                          struct legacy_request *out);
int legacy_read_request(const struct legacy_route *route, struct http_exchange *ex,
                        struct bytes *packed);
int legacy_write_reply(const struct legacy_route *route, const ProtobufCMessage *reply,
                       struct bytes *body);
int legacy_read_reply(const struct legacy_route *route, int status, const struct http_body *body,
                      struct bytes *packed);

/* --- Steps of the API (api_step.c) --- */

#define LEGACY_STEPS_PATH "/internal/api/"
void legacy_step_write_request(const void *request, struct legacy_request *out);
int legacy_step_read_request(struct http_exchange *ex, struct bytes *packed);
int legacy_step_write_reply(const void *reply, struct bytes *body);
int legacy_step_read_reply(int status, const struct http_body *body, struct bytes *packed);

/* --- Replies about media (media.c) --- */

/* Only a status. */
int legacy_write_standby(const void *reply, struct bytes *body);
int legacy_read_standby(int status, const struct http_body *body, struct bytes *packed);

/* A JSON array. Each recording is an array of its fields. */
int legacy_write_sizes(const void *reply, struct bytes *body);
int legacy_read_sizes(int status, const struct http_body *body, struct bytes *packed);

/* --- Messages as JSON (message_json.c) --- */

/* NULL: out of memory. */
json_t *legacy_json_of(const ProtobufCMessage *message);
/* Both take ownership of `json`, and fail for NULL. WEIR_EPROTO: it does not fit the type. */
int legacy_pack_json(const ProtobufCMessageDescriptor *type, json_t *json, struct bytes *packed);
void legacy_put_json(struct bytes *out, json_t *json);

#endif
