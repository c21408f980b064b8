/* GET /api/openapi.json: the table of endpoints as an OpenAPI 3.1 description. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "nodes/api/endpoint.h"

/* Members that are no strings. */
static const struct {
    const char *names, *type; /* names: separated by spaces */
} types[] = {
    {" days seconds limit tier months partition ", "integer"},
    {" from_ms to_ms since_ms retain_days retain_mib quota_mib ", "integer"},
    {" everywhere gift force channels clips ", "boolean"},
    {" tags scopes ", "array"},
};

static json_t *schema_of(const char *name)
{
    char word[40];
    (void)snprintf(word, sizeof(word), " %s ", name);
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (strstr(types[i].names, word) == NULL) {
            continue;
        }
        return strcmp(types[i].type, "array") == 0
                   ? json_pack("{s:s, s:{s:s}}", "type", "array", "items", "type", "string")
                   : json_pack("{s:s}", "type", types[i].type);
    }
    return json_pack("{s:s}", "type", "string");
}

/* "/api/channels/NAME" as "/api/channels/{name}", with its parameters. */
static void put_path(const char *path, char *out, size_t size, json_t *parameters)
{
    size_t n = 0;
    while (*path != '\0' && n + 8 < size) {
        const char *word = strncmp(path, "NAME", 4) == 0 ? "name"
                           : strncmp(path, "ID", 2) == 0 ? "id"
                                                         : NULL;
        if (word == NULL) {
            out[n++] = *path++;
            continue;
        }
        n += (size_t)snprintf(out + n, size - n, "{%s}", word);
        path += strlen(word);
        (void)json_array_append_new(parameters,
                                    json_pack("{s:s, s:s, s:b, s:o}", "name", word, "in", "path",
                                              "required", 1, "schema", schema_of(word)));
    }
    out[n] = '\0';
}

/* "name, title?": members of the body, or of the query of a GET. */
static void put_members(const struct api_endpoint *e, json_t *operation, json_t *parameters)
{
    bool query = strcmp(e->method, "GET") == 0;
    if (e->takes[0] == '(') {
        (void)json_object_set_new(operation, "requestBody",
                                  json_pack("{s:{s:{}}}", "content", "image/*"));
        return;
    }
    json_t *properties = json_object(), *required = json_array();
    for (const char *at = e->takes; *at != '\0'; at += strspn(at, ", ")) {
        char name[32];
        size_t n = strcspn(at, ", ?");
        (void)snprintf(name, sizeof(name), "%.*s", (int)n, at);
        at += n;
        bool optional = *at == '?';
        at += optional;
        if (query) {
            (void)json_array_append_new(parameters, json_pack("{s:s, s:s, s:b, s:o}", "name", name,
                                                              "in", "query", "required", !optional,
                                                              "schema", schema_of(name)));
            continue;
        }
        (void)json_object_set_new(properties, name, schema_of(name));
        if (!optional) {
            (void)json_array_append_new(required, json_string(name));
        }
    }
    if (json_object_size(properties) > 0) {
        json_t *schema = json_pack("{s:s, s:O}", "type", "object", "properties", properties);
        if (json_array_size(required) > 0) {
            (void)json_object_set(schema, "required", required);
        }
        (void)json_object_set_new(
            operation, "requestBody",
            json_pack("{s:{s:{s:o}}}", "content", "application/json", "schema", schema));
    }
    json_decref(properties);
    json_decref(required);
}

static void put_endpoint(const struct api_endpoint *e, json_t *paths)
{
    char path[96], method[8] = "";
    json_t *parameters = json_array();
    for (size_t i = 0; e->method[i] != '\0' && i < sizeof(method) - 1; i++) {
        method[i] = (char)tolower((unsigned char)e->method[i]);
    }
    put_path(e->path, path, sizeof(path), parameters);
    json_t *operation =
        json_pack("{s:s, s:s, s:{s:{s:s}, s:{s:s}}}", "summary", e->about, "x-right",
                  api_right_name(e->right), "responses", "2XX", "description", "done", "default",
                  "$ref", "#/components/responses/Error");
    put_members(e, operation, parameters);
    (void)json_object_set_new(operation, "parameters", parameters);
    (void)json_object_set_new(
        operation, "security",
        e->right == API_ANYONE ? json_array() : json_pack("[{s:[]}, {s:[]}]", "session", "token"));
    json_t *item = json_object_get(paths, path);
    if (item == NULL) {
        item = json_object();
        (void)json_object_set_new(paths, path, item);
    }
    (void)json_object_set_new(item, method, operation);
}

static void put_public(void *paths, const char *method, const char *path, const char *takes,
                       const char *about)
{
    const struct api_endpoint e = {method, path, API_ANYONE, NULL, takes, about};
    put_endpoint(&e, paths);
}

static void get_openapi(const struct api_call *call)
{
    json_t *paths = json_object();
    for (const struct api_endpoint *e = api_endpoint_first(); e != NULL; e = api_endpoint_next(e)) {
        if (strncmp(e->path, "/internal/", 10) != 0) {
            put_endpoint(e, paths);
        }
    }
    if (call->api->node->public_endpoints != NULL) {
        call->api->node->public_endpoints(put_public, paths);
    }
    json_t *error = json_pack("{s:s, s:{s:{s:{s:s, s:{s:{s:s}, s:{s:s}}}}}}", "description",
                              "the reason, for programs and for people", "content",
                              "application/json", "schema", "type", "object", "properties", "error",
                              "type", "string", "message", "type", "string");
    json_t *schemes =
        json_pack("{s:{s:s, s:s, s:s}, s:{s:s, s:s}}", "session", "type", "apiKey", "in", "cookie",
                  "name", NODE_COOKIE, "token", "type", "http", "scheme", "bearer");
    api_reply(call->ex, 200,
              json_pack("{s:s, s:{s:s, s:s}, s:o, s:{s:o, s:{s:o}}}", "openapi", "3.1.0", "info",
                        "title", "Weir", "version", "1", "paths", paths, "components",
                        "securitySchemes", schemes, "responses", "Error", error));
}

const struct api_endpoint api_openapi[] = {
    {"GET", "/api/openapi.json", API_ANYONE, get_openapi, "", "this table as OpenAPI 3.1"},
    {0},
};
