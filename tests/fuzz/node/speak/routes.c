/* Invents requests from the endpoint tables, and from the other routes that programs add. */
#include <ctype.h>
#include <string.h>

#include "dice.h"
#include "nodes/runtime/calls/table.h"
#include "nodes/runtime/endpoint.h"
#include "speak/protocol.h"
#include "words.h"
#include "wrap.h"

#define CALL_LINE "PUT /internal/calls/"
#define CAPITALS  "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

static const struct role *const roles[] = {&role_api, &role_edge, &role_chat};
static json_t *added_routes; /* "METHOD path" as keys */

WRAP(int, http_server_route, (struct http_server * server, const struct http_route *route))
{
    if (added_routes == NULL) {
        added_routes = json_object();
    }
    if (strchr(route->path, '*') == NULL) { /* the others are rows */
        json_t *line =
            json_sprintf("%s %s%s", route->method, route->path, route->prefix ? "ID" : "");
        (void)json_object_set_new(added_routes, json_string_value(line), line);
    }
    return __real_http_server_route(server, route);
}

static bool matches(const char *pattern, const char *path)
{
    while (*pattern != '\0') {
        size_t n = strspn(pattern, CAPITALS);
        if (n > 0) {
            pattern += n;
            path += strspn(path, "abcdefghijklmnopqrstuvwxyz0123456789_");
        } else if (*pattern++ != *path++) {
            return false;
        }
    }
    return *path == '\0';
}

bool routes_need_right(const char *request)
{
    ENDPOINT_FOREACH(e, role_api.endpoints)
    {
        size_t n = strlen(e->method);
        if (strncmp(request, e->method, n) == 0 && request[n] == ' ' &&
            matches(e->path, request + n + 1)) {
            return e->right != API_ANYONE;
        }
    }
    return false;
}

static const struct endpoint *any_endpoint(void)
{
    const struct endpoint *chosen = role_api.endpoints[0];
    size_t n = 0;
    for (size_t i = 0; i < COUNT(roles); i++) {
        ENDPOINT_FOREACH(e, roles[i]->endpoints)
        {
            chosen = one_in(++n) ? e : chosen;
        }
    }
    return chosen;
}

/* A parameter takes the words of "clips/ID", and else those of "ID". */
static json_t *request_line(const char *method, size_t method_len, const char *path)
{
    struct bytes line = value_buffer();
    const char *previous = path, *present = path;
    bytes_printf(&line, "%.*s ", (int)method_len, method);
    for (const char *at = path; *at != '\0';) {
        size_t n = strspn(at, CAPITALS);
        if (*at == '/') {
            previous = present;
            present = at + 1;
        }
        if (n == 0) {
            bytes_put_u8(&line, (uint8_t)*at++);
            continue;
        }
        json_t *name = json_stringn(previous, (size_t)(at + n - previous));
        const char *full = json_string_value(name);
        json_t *word = words_for(words_know(full) ? full : full + (at - previous));
        value_put_text(&line, word);
        json_decref(word);
        json_decref(name);
        at += n;
    }
    json_t *text = value_of_bytes(line.data, line.len);
    bytes_close(&line);
    return text;
}

json_t *invent_members(const char *names)
{
    json_t *members = json_object();
    for (const char *at = names + strspn(names, ", "); *at != '\0'; at += strspn(at, "?, ")) {
        json_t *word = json_stringn(at, strcspn(at, "?, "));
        const char *name = json_string_value(word);
        at += json_string_length(word);
        if (*at != '?' || one_in(2)) {
            (void)json_object_set_new(members, name, words_for(name));
        }
        json_decref(word);
    }
    return members;
}

json_t *invent_fields(const struct field *fields)
{
    json_t *members = json_object();
    struct field f;
    for (size_t i = 0; fields != NULL && field_at(fields, i, &f); i++) {
        bool is_group = fields->type == FIELD_GROUP;
        if (f.type == FIELD_FILE || !(f.is_required || one_in(is_group ? i + 1 : 2))) {
            continue;
        }
        if (is_group) {
            (void)json_object_clear(members); /* one setting at a time */
        }
        (void)json_object_set_new(members, f.name, words_for(f.name));
    }
    return members;
}

static json_t *step_of_row(const char *protocol, const struct endpoint *e)
{
    json_t *step =
        json_pack("{s:o}", protocol, request_line(e->method, strlen(e->method), e->path));
    bool is_query = endpoint_takes_file(e) || strcmp(e->method, "GET") == 0;
    if (e->right != API_ANYONE) {
        (void)json_object_set_new(step, "as", json_string(api_right_name(e->right)));
    }
    if (endpoint_takes_file(e)) {
        (void)json_object_set_new(step, "body", words_for("FILE"));
    }
    (void)json_object_set_new(step, is_query ? "query" : "body", invent_fields(e->takes));
    return step;
}

json_t *routes_body_of(json_t *step)
{
    const char *line = json_string_value(step_subject(step));
    bool is_call = line != NULL && strncmp(line, CALL_LINE, strlen(CALL_LINE)) == 0;
    const struct call_type *type = is_call ? call_type_named(line + strlen(CALL_LINE)) : NULL;
    struct bytes body = value_buffer();
    protobuf_put(&body, type != NULL ? type->request : NULL, json_object_get(step, "body"));
    json_t *text = value_of_bytes(body.data, body.len);
    bytes_close(&body);
    return text;
}

static json_t *step_of_call(const char *protocol)
{
    const struct call_type *type = call_types;
    for (unsigned i = 0; i < n_call_types; i++) {
        type = one_in(i + 1) ? &call_types[i] : type;
    }
    return json_pack("{s:o, s:o}", protocol, json_sprintf(CALL_LINE "%s", type->name), "body",
                     protobuf_invent(type->request, 0));
}

static json_t *step_of_route(const char *protocol)
{
    if (one_in(3)) {
        return step_of_call(protocol);
    }
    const char *line = any_key(added_routes), *path = strchr(line, ' ') + 1;
    return json_pack("{s:o}", protocol, request_line(line, (size_t)(path - 1 - line), path));
}

json_t *routes_invent(const char *protocol)
{
    json_t *step = one_in(6) ? step_of_route(protocol) : step_of_row(protocol, any_endpoint());
    if (strstr(get_text(step, protocol, ""), " /internal/") != NULL) {
        (void)json_object_update_new(step, json_pack("{s:s, s:s}", "as", "node", "at", "internal"));
    }
    return step;
}
