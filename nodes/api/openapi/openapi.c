/* GET /api/openapi.json: the table of endpoints as an OpenAPI 3.1 description. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "nodes/api/openapi/descriptions.h"
#include "nodes/api/openapi/headers.h"
#include "nodes/api/openapi/ignored_fields.h"
#include "nodes/api/openapi/operations.h"
#include "nodes/api/openapi/responses.h"
#include "nodes/api/openapi/security.h"
#include "nodes/api/openapi/shape.h"
#include "nodes/api/request.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/json/build.h"

struct description {
    const struct role *const *roles;
    json_t *root;
    struct shape_reader definitions;
    size_t n_done; /* rows */
    bool failed;
};

static json_t *put_parameter(json_t *parameters, const struct field *f, const char *place)
{
    parameters = json_with_element(parameters,
                                   JSON_OBJECT(JSON_TEXT("name", f->name), JSON_TEXT("in", place),
                                               JSON_FLAG("required", f->is_required),
                                               JSON_TAKE("schema", field_schema(f))));
    return parameters;
}

/* "/api/channels/NAME" as "/api/channels/{name}", with its parameters. */
static json_t *put_path(const char *path, struct bytes *out, json_t *parameters)
{
    while (*path != '\0') {
        char word[16] = "";
        for (size_t n = 0; isupper((unsigned char)*path) && n + 1 < sizeof(word); n++) {
            word[n] = (char)tolower((unsigned char)*path++);
        }
        if (word[0] == '\0') {
            bytes_put_u8(out, (uint8_t)*path++);
            continue;
        }
        bytes_printf(out, "{%s}", word);
        struct field part = REQUIRED(word, STRING);
        if (strcmp(word, "seconds") == 0) { /* the one numeric placeholder of paths */
            part.type = FIELD_INTEGER;
        }
        parameters = put_parameter(parameters, &part, "path");
    }
    return parameters;
}

static json_t *body_schema(const struct field *fields)
{
    json_t *properties = json_object(), *required = json_array();
    struct field f;
    for (size_t i = 0; field_at(fields, i, &f); i++) {
        if (!f.is_hidden) {
            properties = json_with_field(properties, f.name, field_schema(&f));
        }
        if (f.is_required) {
            required = json_with_element(required, json_string(f.name));
        }
    }
    return JSON_OBJECT(JSON_TEXT("type", "object"), JSON_TAKE("properties", properties),
                       JSON_TAKE("required", required));
}

static json_t *request_body(const char *type, json_t *media, bool is_required)
{
    return JSON_OBJECT(JSON_FLAG("required", is_required),
                       JSON_TAKE("content", JSON_OBJECT(JSON_TAKE(type, media))));
}

static json_t *put_request(const struct endpoint *e, json_t *operation, json_t **parameters)
{
    if (endpoint_takes_json(e)) {
        json_t *schema = body_schema(e->takes);
        const bool is_required = json_array_size(json_object_get(schema, "required")) > 0;
        json_t *media = JSON_OBJECT(JSON_TAKE("schema", schema));
        return json_with_field(operation, "requestBody",
                               request_body(JSON_TYPE, media, is_required));
    }
    FIELD_FOREACH(f, e->takes)
    {
        if (f->type == FIELD_FILE) {
            json_t *media = media_of_file(f->media_type, strlen(f->media_type));
            operation =
                json_with_field(operation, "requestBody", request_body(f->media_type, media, true));
        } else if (!f->is_hidden) {
            *parameters = put_parameter(*parameters, f, "query");
        }
    }
    return operation;
}

/* Takes over `parameters`. A row that operations.c lacks gets no id and no tag, which tools/docs
 * and a test report. */
static json_t *operation_json(const struct endpoint *e, json_t *parameters, struct description *d)
{
    static const struct operation unlisted = {0};
    const struct subject *subject = NULL;
    const struct operation *listed = operation_find(e, &subject);
    const struct operation *o = listed != NULL ? listed : &unlisted;
    json_t *operation = JSON_OBJECT(
        JSON_TEXT_IF_ANY("operationId", o->id),
        JSON_WHEN(subject != NULL, JSON_TAKE("tags", JSON_LIST(JSON_TEXT(NULL, subject->tag)))),
        JSON_TEXT("summary", e->about));
    operation = json_with_fields(operation, security_of(e, o->callers));
    operation = put_request(e, operation, &parameters);
    parameters = json_with_elements(parameters, headers_of_request(e, o));
    operation = json_with_field(operation, "parameters", parameters);

    struct shape_reader r = {.at = e->returns, .schemas = d->definitions.schemas};
    operation = json_with_field(operation, "responses", responses_of(e, o, &r));
    d->failed = d->failed || r.failed || *r.at != '\0';
    return operation;
}

static void put_endpoint(const struct endpoint *e, struct description *d)
{
    json_t *paths = json_object_get(d->root, "paths");
    char method[8] = "";
    struct bytes path;
    for (size_t i = 0; e->method[i] != '\0' && i < sizeof(method) - 1; i++) {
        method[i] = (char)tolower((unsigned char)e->method[i]);
    }
    bytes_init(&path, 256);
    json_t *operation = operation_json(e, put_path(e->path, &path, json_array()), d);
    json_t *known = json_object_getn(paths, (const char *)path.data, path.len);
    json_t *item =
        json_with_field(known != NULL ? json_incref(known) : json_object(), method, operation);
    if (json_object_setn_new(paths, (const char *)path.data, path.len, item) != 0 ||
        bytes_error(&path) != 0) {
        d->failed = true;
    }
    bytes_close(&path);
}

/* The rows of all roles are numbered from 0. NULL: behind the last. */
static const struct endpoint *row_at(const struct role *const *roles, size_t number)
{
    for (const struct role *const *role = roles; *role != NULL; role++) {
        ENDPOINT_FOREACH(e, (*role)->endpoints)
        {
            if (number-- == 0) {
                return e;
            }
        }
    }
    return NULL;
}

static json_t *tags_json(void)
{
    json_t *tags = json_array();
    for (const struct subject *s = openapi_subjects; s->tag != NULL; s++) {
        tags = json_with_element(tags, JSON_OBJECT(JSON_TEXT("name", s->tag),
                                                   JSON_TEXT("x-displayName", s->title),
                                                   JSON_TEXT("description", s->about)));
    }
    return tags;
}

static json_t *info_json(void)
{
    return JSON_OBJECT(JSON_TEXT("title", "Weir"), JSON_TEXT("version", "1"),
                       JSON_TEXT("description",
                                 "The HTTP API of a Weir site. People can browse it at `/-/api`. "
                                 "`/api/asyncapi.json` describes the WebSocket of its chat."),
                       JSON_TAKE("license", JSON_OBJECT(JSON_TEXT("name", "Apache License 2.0"),
                                                        JSON_TEXT("identifier", "Apache-2.0"))));
}

/* The caller frees `root`. */
static struct description description_begin(const struct role *const *roles)
{
    json_t *schemas = json_object();
    json_t *server = JSON_OBJECT(JSON_TEXT("url", "/"), JSON_TEXT("description", "This site."));
    json_t *root = JSON_OBJECT(
        JSON_TEXT("openapi", "3.1.0"), JSON_TAKE("info", info_json()),
        JSON_TAKE("servers", JSON_LIST(JSON_TAKE(NULL, server))), JSON_TAKE("tags", tags_json()),
        JSON_TAKE("paths", json_object()),
        JSON_TAKE("components", JSON_OBJECT(JSON_TAKE("securitySchemes", security_schemes()),
                                            JSON_TAKE("responses", responses_shared()),
                                            JSON_TAKE("schemas", schemas))));
    return (struct description){.roles = roles,
                                .root = root,
                                .definitions = {.at = answer_shapes, .schemas = schemas},
                                .failed = root == NULL};
}

/* Adds a schema, or else a row. False: it is complete, or has failed. */
static bool description_extend(struct description *d)
{
    if (d->failed) {
        return false;
    }
    if (shape_define(&d->definitions)) {
        return true;
    }
    d->failed = d->definitions.failed;
    const struct endpoint *e = row_at(d->roles, d->n_done++);
    if (e != NULL && strncmp(e->path, "/internal/", strlen("/internal/")) != 0) {
        put_endpoint(e, d);
    }
    return e != NULL;
}

bool openapi_print(const struct role *const *roles)
{
    struct description d = description_begin(roles);
    while (description_extend(&d)) {}
    if (d.failed && d.root != NULL) {
        (void)fprintf(stderr, "can't read the shape at: %.60s\n",
                      d.definitions.failed ? d.definitions.at
                                           : row_at(roles, d.n_done - 1)->returns);
    }
    bool is_printed = !d.failed && descriptions_add(d.root, api_glossary, NULL) &&
                      openapi_describe_ignored_fields(d.root) &&
                      json_dumpf(d.root, stdout, JSON_INDENT(2)) == 0;
    json_decref(d.root);
    return is_printed;
}

static void get_openapi(struct api_request *req)
{
    if (!api_begin_slices(req)) {
        return;
    }
    struct description d = description_begin(req->node->described);
    (void)api_own_json(req, d.root);
    while (!req->answered && description_extend(&d)) {
        api_yield(req);
    }
    d.failed = d.failed || req->answered || !descriptions_add(d.root, api_glossary, req) ||
               !openapi_describe_ignored_fields(d.root);
    if (!req->answered) {
        api_reply_document(req, d.failed ? NULL : json_incref(d.root));
    }
}

const struct endpoint api_openapi[] = {
    API_ROW("GET", "/api/openapi.json", API_ANYONE, AT_ANY, UNCACHED, get_openapi, NULL, "object",
            "all routes as OpenAPI 3.1", .guard = GUARD_NONE),
    {0},
};
