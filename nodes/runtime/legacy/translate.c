/* The default forms of the older routes. */
#include <string.h>
#include <strings.h>

#include "net/transfer.h"
#include "nodes/runtime/calls/table.h"
#include "nodes/runtime/legacy/routes.h"

static void put_body(struct bytes *out, json_t *value)
{
    if (json_is_string(value)) {
        bytes_put(out, json_string_value(value), json_string_length(value));
    } else {
        legacy_put_json(out, json_incref(value));
    }
}

/* An object with the body as its member `name`. NULL: malformed, or out of memory. */
static json_t *read_body(const ProtobufCMessageDescriptor *type, const char *name, const void *body,
                         size_t len)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(type, name);
    if (field->type == PROTOBUF_C_TYPE_MESSAGE || field->label == PROTOBUF_C_LABEL_REPEATED) {
        return json_pack("{s:o}", name, json_loadb(body, len, 0, NULL));
    }
    return json_pack("{s:o}", name, json_stringn_nocheck(len > 0 ? body : "", len));
}

static void put_query(struct bytes *target, json_t *fields)
{
    struct bytes query = {.max = target->max};
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(fields, name, value)
    {
        if (json_string_length(value) > 0) {
            transfer_form_add(&query, name, json_string_value(value));
        } else if (json_is_integer(value) || json_is_true(value)) {
            transfer_form_add(&query, name, "");
            bytes_printf(&query, "%lld", json_is_true(value) ? 1 : json_integer_value(value));
        }
    }
    if (bytes_error(&query) != 0) {
        target->error = bytes_error(&query);
    } else if (query.len > 0) {
        bytes_printf(target, "?%.*s", (int)query.len, (const char *)query.data);
    }
    bytes_close(&query);
}

void legacy_write_request(const struct legacy_route *route, const ProtobufCMessage *request,
                          struct legacy_request *out)
{
    bytes_printf(&out->target, "%s", route->path);
    if (route->write_request != NULL) {
        route->write_request(request, out);
        return;
    }
    json_t *fields = legacy_json_of(request);
    if (fields == NULL) {
        out->target.error = WEIR_ENOMEM;
        return;
    }
    if (route->request_body != NULL) {
        put_body(&out->body, json_object_get(fields, route->request_body));
        (void)json_object_del(fields, route->request_body);
    }
    put_query(&out->target, fields);
    json_decref(fields);
}

int legacy_read_request(const struct legacy_route *route, struct http_exchange *ex,
                        struct bytes *packed)
{
    const ProtobufCMessageDescriptor *type = call_type_named(route->call)->request;
    if (route->read_request != NULL) {
        int rc = route->read_request(ex, packed);
        return rc != 0 ? rc : bytes_error(packed);
    }
    size_t len = 0;
    const uint8_t *body = http_request_body(ex, &len);
    json_t *fields = route->request_body != NULL ? read_body(type, route->request_body, body, len)
                                                 : json_object();
    for (unsigned i = 0; fields != NULL && i < type->n_fields; i++) {
        const char *name = type->fields[i].name;
        const char *value = http_query(ex, name);
        if (value != NULL && json_object_set_new(fields, name, json_string_nocheck(value)) != 0) {
            packed->error = WEIR_ENOMEM;
        }
    }
    return legacy_pack_json(type, fields, packed);
}

int legacy_write_reply(const struct legacy_route *route, const ProtobufCMessage *reply,
                       struct bytes *body)
{
    if (route->write_reply != NULL) {
        return route->write_reply(reply, body);
    }
    if (route->empty_is_204 && protobuf_c_message_get_packed_size(reply) == 0) {
        return 204;
    }
    json_t *fields = legacy_json_of(reply);
    put_body(body, route->reply_body != NULL ? json_object_get(fields, route->reply_body) : fields);
    json_decref(fields);
    return 200;
}

/* 0.1 answers an unknown path with its page. */
static bool is_page(const struct http_body *body)
{
    static const char start[] = "<!doctype html";
    return body->len >= strlen(start) &&
           strncasecmp((const char *)body->data, start, strlen(start)) == 0;
}

int legacy_read_reply(const struct legacy_route *route, int status, const struct http_body *body,
                      struct bytes *packed)
{
    const ProtobufCMessageDescriptor *type = call_type_named(route->call)->reply;
    if (is_page(body)) {
        status = 404;
    }
    if (route->read_reply != NULL) {
        int rc = route->read_reply(status, body, packed);
        return rc != 0 ? rc : bytes_error(packed);
    }
    if (status != 200 || type->n_fields == 0) {
        return call_error_of(status);
    }
    json_t *fields = route->reply_body != NULL
                         ? read_body(type, route->reply_body, body->data, body->len)
                         : json_loadb((const char *)body->data, body->len, 0, NULL);
    return legacy_pack_json(type, fields, packed);
}
