#include "nodes/api/openapi/ignored_fields.h"

#include <string.h>

#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"

static json_t *member_schema(void)
{
    return JSON_OBJECT(
        JSON_TEXT("type", "array"), JSON_TAKE("items", JSON_OBJECT(JSON_TEXT("type", "string"))),
        JSON_INT("maxItems", IGNORED_FIELDS_MAX),
        JSON_TEXT("description", "Only in the response to a change that had unknown fields: their "
                                 "names. They had no effect."));
}

static json_t *header_description(void)
{
    return JSON_OBJECT(JSON_TEXT("description",
                                 "The unknown fields of the request, percent-encoded "
                                 "and between commas. They had no effect."),
                       JSON_TAKE("schema", JSON_OBJECT(JSON_TEXT("type", "string"))));
}

/* It is made if it is absent. NULL: out of memory. */
static json_t *object_at(json_t *parent, const char *name)
{
    if (json_object_get(parent, name) == NULL &&
        json_object_set_new(parent, name, json_object()) != 0) {
        return NULL;
    }
    return json_object_get(parent, name);
}

/* An object without `properties` allows any member already. */
static bool describe_member(const json_t *schemas, json_t *schema)
{
    const char *reference = json_string_value(json_object_get(schema, "$ref"));
    if (reference != NULL) {
        schema = json_object_get(schemas, strrchr(reference, '/') + 1);
    }
    json_t *properties = json_object_get(schema, "properties");
    return properties == NULL ||
           json_object_set_new(properties, "ignored_fields", member_schema()) == 0;
}

static bool describe_responses(const json_t *schemas, json_t *responses)
{
    bool is_done = true;
    const char *status = NULL;
    json_t *response = NULL;
    json_object_foreach(responses, status, response)
    {
        if (status[0] != '2' || json_object_get(response, "$ref") != NULL) {
            continue;
        }
        json_t *json = json_object_get(json_object_get(response, "content"), "application/json");
        is_done &= describe_member(schemas, json_object_get(json, "schema")) &&
                   json_object_set_new(object_at(response, "headers"), IGNORED_FIELDS_HEADER,
                                       header_description()) == 0;
    }
    return is_done;
}

static bool describe_operations(const json_t *schemas, json_t *operations)
{
    bool is_done = true;
    const char *method = NULL;
    json_t *operation = NULL;
    json_object_foreach(operations, method, operation)
    {
        if (strcmp(method, "get") != 0 && strcmp(method, "head") != 0) {
            is_done &= describe_responses(schemas, json_object_get(operation, "responses"));
        }
    }
    return is_done;
}

bool openapi_describe_ignored_fields(json_t *document)
{
    const json_t *schemas = json_object_get(json_object_get(document, "components"), "schemas");
    json_t *paths = json_object_get(document, "paths");
    bool is_done = true;
    const char *path = NULL;
    json_t *operations = NULL;
    json_object_foreach(paths, path, operations)
    {
        is_done &= describe_operations(schemas, operations);
    }
    return is_done;
}
