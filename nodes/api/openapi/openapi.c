/* GET /api/openapi.json: the table of endpoints as an OpenAPI 3.1 description. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "nodes/api/openapi/descriptions.h"
#include "nodes/api/openapi/ignored_fields.h"
#include "nodes/api/openapi/shape.h"
#include "nodes/api/request.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/json/build.h"

#define JSON_TYPE "application/json"
#define RESPONSES "#/components/responses/"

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

static json_t *put_request(const struct endpoint *e, json_t *operation, json_t **parameters)
{
    if (endpoint_takes_json(e)) {
        operation = json_with_field(
            operation, "requestBody",
            JSON_OBJECT(JSON_TAKE(
                "content",
                JSON_OBJECT(JSON_TAKE(JSON_TYPE,
                                      JSON_OBJECT(JSON_TAKE("schema", body_schema(e->takes))))))));
        return operation;
    }
    FIELD_FOREACH(f, e->takes)
    {
        if (f->type == FIELD_FILE) {
            operation = json_with_field(
                operation, "requestBody",
                JSON_OBJECT(
                    JSON_TAKE("content", JSON_OBJECT(JSON_TAKE(f->media_type, json_object())))));
        } else if (!f->is_hidden) {
            *parameters = put_parameter(*parameters, f, "query");
        }
    }
    return operation;
}

/* One of the answers of `returns`. */
static json_t *put_response(struct shape_reader *r, json_t *responses)
{
    char status[] = "200";
    if (strspn(r->at, "0123456789") == strlen(status)) {
        memcpy(status, r->at, sizeof(status) - 1);
        r->at += strspn(r->at, "0123456789 ");
    }
    responses = json_unless_failed(
        responses,
        json_object_update_missing_new(
            responses,
            JSON_OBJECT(JSON_TAKE(
                status, JSON_OBJECT(JSON_TAKE("description", json_sprintf("status %s", status)),
                                    JSON_TAKE("content", json_object()))))));
    json_t *content = json_object_get(json_object_get(responses, status), "content");
    size_t len = strcspn(r->at, ";");
    if (memchr(r->at, '/', len) != NULL) {
        responses =
            json_unless_failed(responses, json_object_setn_new(content, r->at, len, json_object()));
        r->at += len;
    } else if (len > 0) {
        responses = json_unless_failed(
            responses, json_object_set_new(content, JSON_TYPE,
                                           JSON_OBJECT(JSON_TAKE("schema", shape_read(r)))));
    }
    return responses;
}

static json_t *responses_of(const struct endpoint *e, struct description *d)
{
    struct shape_reader r = {.at = e->returns, .schemas = d->definitions.schemas};
    json_t *responses = json_object();
    do {
        responses = put_response(&r, responses);
    } while (shape_accept(&r, "; "));
    d->failed = d->failed || r.failed || *r.at != '\0';
    if (strcmp(e->method, "GET") == 0) {
        responses = json_with_fields(
            responses,
            JSON_OBJECT(JSON_TAKE("206", JSON_OBJECT(JSON_TEXT("$ref", RESPONSES "Range"))),
                        JSON_TAKE("304", JSON_OBJECT(JSON_TEXT("$ref", RESPONSES "Unchanged")))));
    }
    responses = json_with_fields(
        responses,
        JSON_OBJECT(JSON_TAKE("308", JSON_OBJECT(JSON_TEXT("$ref", RESPONSES "Https"))),
                    JSON_TAKE("default", JSON_OBJECT(JSON_TEXT("$ref", RESPONSES "Error")))));
    return responses;
}

static void put_endpoint(const struct endpoint *e, struct description *d)
{
    json_t *paths = json_object_get(d->root, "paths");
    char method[8] = "";
    struct bytes path;
    json_t *parameters = json_array();
    for (size_t i = 0; e->method[i] != '\0' && i < sizeof(method) - 1; i++) {
        method[i] = (char)tolower((unsigned char)e->method[i]);
    }
    bytes_init(&path, 256);
    parameters = put_path(e->path, &path, parameters);
    json_t *operation =
        JSON_OBJECT(JSON_TEXT("summary", e->about), JSON_TEXT("x-right", api_right_name(e->right)),
                    JSON_TAKE("responses", responses_of(e, d)));
    if (e->right != API_ANYONE) {
        operation = json_with_field(operation, "x-pass", json_boolean(endpoint_takes_pass(e)));
    }
    operation = put_request(e, operation, &parameters);
    operation = json_with_field(operation, "parameters", parameters);
    operation = json_with_field(
        operation, "security",
        e->right == API_ANYONE
            ? json_array()
            : JSON_LIST(JSON_TAKE(NULL, JSON_OBJECT(JSON_TAKE("session", json_array()))),
                        JSON_TAKE(NULL, JSON_OBJECT(JSON_TAKE("token", json_array()))),
                        JSON_TAKE(NULL, JSON_OBJECT(JSON_TAKE("secret", json_array())))));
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

static json_t *common_responses(void)
{
    json_t *error = JSON_OBJECT(
        JSON_TEXT("description", "the reason, for programs and for people"),
        JSON_TAKE(
            "content",
            JSON_OBJECT(JSON_TAKE("text/plain", json_object()),
                        JSON_TAKE(JSON_TYPE,
                                  JSON_OBJECT(JSON_TAKE(
                                      "schema", JSON_OBJECT(JSON_TEXT(
                                                    "$ref", "#/components/schemas/Failure"))))))));
    json_t *range = JSON_OBJECT(JSON_TEXT("description", "the bytes that Range names"),
                                JSON_TAKE("content", JSON_OBJECT(JSON_TAKE("*/*", json_object()))));
    return JSON_OBJECT(
        JSON_TAKE("Error", error), JSON_TAKE("Range", range),
        JSON_TAKE("Unchanged",
                  JSON_OBJECT(JSON_TEXT("description", "If-None-Match names this answer"))),
        JSON_TAKE("Https", JSON_OBJECT(JSON_TEXT("description", "the same address with HTTPS"))));
}

/* The caller frees `root`. */
static struct description description_begin(const struct role *const *roles)
{
    json_t *schemas = json_object();
    json_t *schemes = JSON_OBJECT(
        JSON_TAKE("secret", JSON_OBJECT(JSON_TEXT("type", "apiKey"), JSON_TEXT("in", "header"),
                                        JSON_TEXT("name", "X-Weir-Secret"))),
        JSON_TAKE("session", JSON_OBJECT(JSON_TEXT("type", "apiKey"), JSON_TEXT("in", "cookie"),
                                         JSON_TEXT("name", NODE_COOKIE))),
        JSON_TAKE("token", JSON_OBJECT(JSON_TEXT("type", "http"), JSON_TEXT("scheme", "bearer"))));
    json_t *root = JSON_OBJECT(
        JSON_TEXT("openapi", "3.1.0"),
        JSON_TAKE("info", JSON_OBJECT(JSON_TEXT("title", "Weir"), JSON_TEXT("version", "1"))),
        JSON_TAKE("paths", json_object()),
        JSON_TAKE("components", JSON_OBJECT(JSON_TAKE("securitySchemes", schemes),
                                            JSON_TAKE("responses", common_responses()),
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
        api_reply_large(req, d.failed ? NULL : json_incref(d.root), "");
    }
}

const struct endpoint api_openapi[] = {
    API_ROW("GET", "/api/openapi.json", API_ANYONE, AT_ANY, UNCACHED, get_openapi, NULL, "object",
            "all routes as OpenAPI 3.1", .guard = GUARD_NONE),
    {0},
};
