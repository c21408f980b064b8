/* GET /api/asyncapi.json. AsyncAPI takes the server's view: it receives requests, and sends events.
 * Each message has the name of its schema. */
#include "nodes/api/openapi/asyncapi.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/api/openapi/descriptions.h"
#include "nodes/api/openapi/shape.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/socket_protocol.h"

#define CHANNEL   "chat"
#define NAME_SIZE 64

struct document {
    const struct socket_protocol *protocol;
    json_t *root;
    json_t *schemas, *messages, *operations; /* parts of `root` */
    bool failed;
};

/* Takes `value`. */
static void put(struct document *d, json_t *object, const char *name, json_t *value)
{
    d->failed = json_object_set_new(object, name, value) != 0 || d->failed;
}

static json_t *reference(const char *folder, const char *name)
{
    return JSON_OBJECT(JSON_TAKE("$ref", json_sprintf("#/%s/%s", folder, name)));
}

/* Returns a reference to the message of a schema, and adds that message at its first use. */
static json_t *use_message(struct document *d, const char *name)
{
    const json_t *schema = json_object_get(d->schemas, name);
    if (json_object_get(d->messages, name) == NULL) {
        put(d, d->messages, name,
            JSON_OBJECT(JSON_TEXT("name", name),
                        JSON_SHARE("summary", json_object_get(schema, "description")),
                        JSON_TAKE("payload", reference("components/schemas", name))));
    }
    return reference("channels/" CHANNEL "/messages", name);
}

/* --- Requests --- */

/* For a request or a response, which share their nonce. */
static json_t *use_paired_message(struct document *d, const char *name)
{
    json_t *ref = use_message(d, name);
    put(d, json_object_get(d->messages, name), "correlationId",
        JSON_OBJECT(JSON_TEXT("location", "$message.payload#/nonce")));
    return ref;
}

static void put_fields(struct document *d, const struct field *fields, json_t *schema)
{
    FIELD_FOREACH(f, fields)
    {
        if (!f->is_hidden) {
            put(d, json_object_get(schema, "properties"), f->name, field_schema(f));
        }
        if (f->is_required &&
            json_array_append_new(json_object_get(schema, "required"), json_string(f->name)) != 0) {
            d->failed = true;
        }
    }
}

static json_t *request_schema(struct document *d, const struct socket_request *request)
{
    json_t *schema =
        JSON_OBJECT(JSON_TEXT("type", "object"), JSON_TEXT("description", request->about),
                    JSON_TAKE("properties", json_object()), JSON_TAKE("required", json_array()));
    put_fields(d, TAKES(REQUIRED("type", STRING, ONE_OF(request->name))), schema);
    put_fields(d, request->takes, schema);
    put_fields(d, d->protocol->always_takes, schema);
    return schema;
}

/* "ban_list" as "BanListRequest". */
static void name_request(const char *type, char ret_name[NAME_SIZE])
{
    struct strbuf out = strbuf_over(ret_name, NAME_SIZE);
    for (const char *at = type; *at != '\0'; at++) {
        const bool begins_word = at == type || at[-1] == '_';
        if (*at != '_') {
            strbuf_printf(&out, "%c", begins_word ? toupper((unsigned char)*at) : *at);
        }
    }
    strbuf_put(&out, "Request");
}

static void put_request(struct document *d, const struct socket_request *request)
{
    char name[NAME_SIZE];
    name_request(request->name, name);
    put(d, d->schemas, name, request_schema(d, request));
    json_t *messages = JSON_LIST(JSON_TAKE(NULL, use_paired_message(d, name)));
    json_t *responses = json_with_element(json_array(), use_paired_message(d, request->returns));
    responses = json_with_element(responses, use_paired_message(d, "ErrorResponse"));
    json_t *reply = JSON_OBJECT(JSON_TAKE("channel", reference("channels", CHANNEL)),
                                JSON_TAKE("messages", responses));
    put(d, d->operations, request->name,
        JSON_OBJECT(JSON_TEXT("action", "receive"), JSON_TEXT("summary", request->about),
                    JSON_TEXT("x-right", api_right_name(request->right)),
                    JSON_TAKE("channel", reference("channels", CHANNEL)),
                    JSON_TAKE("messages", messages), JSON_TAKE("reply", reply)));
}

/* --- Messages that no request has asked for --- */

static void put_union(struct document *d, const char *operation, const char *name)
{
    const json_t *schema = json_object_get(d->schemas, name);
    const json_t *members = json_object_get(schema, "anyOf");
    json_t *messages = json_array();
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *ref = json_string_value(json_object_get(json_array_get(members, i), "$ref"));
        const char *slash = ref != NULL ? strrchr(ref, '/') : NULL;
        messages = json_with_element(messages, slash != NULL ? use_message(d, slash + 1) : NULL);
    }
    put(d, d->operations, operation,
        JSON_OBJECT(JSON_TEXT("action", "send"),
                    JSON_SHARE("summary", json_object_get(schema, "description")),
                    JSON_TAKE("channel", reference("channels", CHANNEL)),
                    JSON_TAKE("messages", messages)));
}

/* --- The document --- */

static json_t *servers(void)
{
    json_t *host = JSON_OBJECT(JSON_TEXT("default", "localhost"),
                               JSON_TEXT("description", "The host of the site, or of any node."));
    return JSON_OBJECT(JSON_TAKE(
        "site", JSON_OBJECT(JSON_TEXT("host", "{host}"), JSON_TEXT("protocol", "wss"),
                            JSON_TAKE("variables", JSON_OBJECT(JSON_TAKE("host", host))))));
}

static json_t *handshake(const struct socket_protocol *protocol)
{
    const struct field header = REQUIRED("Sec-WebSocket-Protocol", STRING, ONE_OF(protocol->name));
    json_t *schema = json_with_field(field_schema(&header), "description",
                                     json_string("The WebSocket subprotocol."));
    json_t *headers =
        JSON_OBJECT(JSON_TEXT("type", "object"),
                    JSON_TAKE("properties", JSON_OBJECT(JSON_TAKE(header.name, schema))));
    return JSON_OBJECT(
        JSON_TAKE("ws", JSON_OBJECT(JSON_TEXT("method", "GET"), JSON_TAKE("headers", headers))));
}

/* The caller frees `root`. */
static struct document document_begin(const struct endpoint *e)
{
    struct document d = {.protocol = e->socket,
                         .schemas = json_object(),
                         .messages = json_object(),
                         .operations = json_object()};
    json_t *channel =
        JSON_OBJECT(JSON_TEXT("address", e->path), JSON_TAKE("bindings", handshake(e->socket)),
                    JSON_TAKE("messages", d.messages));
    d.root = JSON_OBJECT(JSON_TEXT("asyncapi", "3.1.0"),
                         JSON_TAKE("info", JSON_OBJECT(JSON_TEXT("title", e->socket->title),
                                                       JSON_TEXT("version", "1"),
                                                       JSON_TEXT("description", e->socket->about))),
                         JSON_TEXT("defaultContentType", "application/json"),
                         JSON_TAKE("servers", servers()),
                         JSON_TAKE("channels", JSON_OBJECT(JSON_TAKE(CHANNEL, channel))),
                         JSON_TAKE("operations", d.operations),
                         JSON_TAKE("components", JSON_OBJECT(JSON_TAKE("schemas", d.schemas))));
    d.failed = d.root == NULL;
    return d;
}

static bool may_continue(const struct document *d, struct api_request *req)
{
    return !d->failed && (req == NULL || api_yield(req));
}

static bool document_fill(struct document *d, struct api_request *req)
{
    struct shape_reader shapes = {.at = d->protocol->shapes, .schemas = d->schemas};
    while (shape_define(&shapes)) {
        if (!may_continue(d, req)) {
            return false;
        }
    }
    if (shapes.failed) {
        return false;
    }
    struct socket_request request;
    for (size_t i = 0; d->protocol->request_at(i, &request); i++) {
        put_request(d, &request);
        if (!may_continue(d, req)) {
            return false;
        }
    }
    put_union(d, "events", "RoomEvent");
    put_union(d, "notifications", "Notification");
    return !d->failed && descriptions_add(d->root, d->protocol->glossary, req);
}

static const struct endpoint *find_socket(const struct role *const *roles)
{
    for (const struct role *const *role = roles; *role != NULL; role++) {
        ENDPOINT_FOREACH(e, (*role)->endpoints)
        {
            if (e->socket != NULL) {
                return e;
            }
        }
    }
    return NULL;
}

/* With `req`, it works in slices. NULL: it has failed, or the request was answered. */
static json_t *make_document(const struct role *const *roles, struct api_request *req)
{
    const struct endpoint *e = find_socket(roles);
    if (e == NULL) {
        return NULL;
    }
    struct document d = document_begin(e);
    if (d.failed || !document_fill(&d, req)) {
        json_decref(d.root);
        return NULL;
    }
    return d.root;
}

bool asyncapi_print(const struct role *const *roles)
{
    json_t *root = make_document(roles, NULL);
    if (root == NULL) {
        (void)fprintf(stderr, "a shape of the chat is wrong, or a message has no description\n");
        return false;
    }
    const bool is_printed = json_dumpf(root, stdout, JSON_INDENT(2)) == 0;
    json_decref(root);
    return is_printed;
}

static void get_asyncapi(struct api_request *req)
{
    if (!api_begin_slices(req)) {
        return;
    }
    json_t *root = make_document(req->node->described, req);
    if (req->answered) {
        json_decref(root);
        return;
    }
    api_reply_document(req, root);
}

const struct endpoint api_asyncapi[] = {
    API_ROW("GET", "/api/asyncapi.json", API_ANYONE, AT_ANY, UNCACHED, get_asyncapi, NULL, "object",
            "the messages of the chat's WebSocket as AsyncAPI 3", .guard = GUARD_NONE),
    {0},
};
