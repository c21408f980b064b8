#include "nodes/api/openapi/shape.h"

#include <ctype.h>
#include <string.h>

#include "nodes/runtime/json/build.h"

#define SCHEMAS "#/components/schemas/"

struct word {
    const char *text;
    size_t len;
};

static void require(struct shape_reader *r, bool condition)
{
    r->failed = r->failed || !condition;
}

static void skip_blanks(struct shape_reader *r)
{
    while (isspace((unsigned char)*r->at) || *r->at == '#') {
        r->at += *r->at == '#' ? strcspn(r->at, "\n") : 1;
    }
}

bool shape_accept(struct shape_reader *r, const char *token)
{
    skip_blanks(r);
    if (r->failed || strncmp(r->at, token, strlen(token)) != 0) {
        return false;
    }
    r->at += strlen(token);
    return true;
}

static struct word read_until(struct shape_reader *r, const char *ends)
{
    const struct word word = {r->at, strcspn(r->at, ends)};
    r->at += word.len;
    return word;
}

static struct word read_name(struct shape_reader *r)
{
    skip_blanks(r);
    const struct word name = read_until(r, " \n,:;?[>}");
    require(r, name.len > 0);
    return name;
}

/* Takes `value`. */
static void add_unique(struct shape_reader *r, json_t *object, struct word name, json_t *value)
{
    require(r, json_object_getn(object, name.text, name.len) == NULL);
    require(r, json_object_setn_new(object, name.text, name.len, value) == 0);
}

static json_t *object_schema(void)
{
    return JSON_OBJECT(JSON_TEXT("type", "object"), JSON_TAKE("properties", json_object()),
                       JSON_TAKE("required", json_array()));
}

static json_t *default_schema(struct word name)
{
    size_t n = strlen("_ms");
    bool is_time = name.len > n && memcmp(name.text + name.len - n, "_ms", n) == 0;
    return JSON_OBJECT(JSON_TEXT("type", is_time ? "integer" : "string"));
}

static json_t *read_members(struct shape_reader *r)
{
    json_t *schema = object_schema();
    json_t *required = json_object_get(schema, "required");
    if (shape_accept(r, "}")) {
        return schema;
    }
    do {
        const struct word name = read_name(r);
        if (!shape_accept(r, "?")) {
            require(r, json_array_append_new(required, json_stringn(name.text, name.len)) == 0);
        }
        json_t *member = shape_accept(r, ":") ? shape_read(r) : default_schema(name);
        add_unique(r, json_object_get(schema, "properties"), name, member);
    } while (shape_accept(r, ","));
    require(r, shape_accept(r, "}"));
    return schema;
}

static json_t *read_primary(struct shape_reader *r)
{
    static const char *const types[][2] = {{"string", "string"}, {"int", "integer"},
                                           {"number", "number"}, {"bool", "boolean"},
                                           {"null", "null"},     {"object", "object"}};
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (shape_accept(r, types[i][0])) {
            return JSON_OBJECT(JSON_TEXT("type", types[i][1]));
        }
    }
    if (shape_accept(r, "{")) {
        return read_members(r);
    }
    if (shape_accept(r, "'")) {
        const struct word value = read_until(r, "'");
        require(r, shape_accept(r, "'"));
        return JSON_OBJECT(
            JSON_TEXT("type", "string"),
            JSON_TAKE("enum", JSON_LIST(JSON_TAKE(NULL, json_stringn(value.text, value.len)))));
    }
    if (shape_accept(r, "Dict<")) {
        json_t *values = shape_read(r);
        require(r, shape_accept(r, ">"));
        return JSON_OBJECT(JSON_TEXT("type", "object"), JSON_TAKE("additionalProperties", values));
    }
    const struct word name = read_name(r);
    require(r, json_object_getn(r->schemas, name.text, name.len) != NULL);
    return JSON_OBJECT(JSON_TAKE("$ref", json_sprintf(SCHEMAS "%.*s", (int)name.len, name.text)));
}

/* Takes `part`. Unlike allOf, a flat object lets a validator find members that no part has. */
static void merge(struct shape_reader *r, json_t *whole, json_t *part)
{
    const char *ref = json_string_value(json_object_get(part, "$ref"));
    const json_t *from = ref != NULL ? json_object_get(r->schemas, ref + strlen(SCHEMAS)) : part;
    require(r, json_object_update(json_object_get(whole, "properties"),
                                  json_object_get(from, "properties")) == 0);
    require(r, json_array_extend(json_object_get(whole, "required"),
                                 json_object_get(from, "required")) == 0);
    json_decref(part);
}

static json_t *read_alternative(struct shape_reader *r)
{
    json_t *schema = read_primary(r);
    if (shape_accept(r, "[]")) {
        return JSON_OBJECT(JSON_TEXT("type", "array"), JSON_TAKE("items", schema));
    }
    while (shape_accept(r, "&")) {
        json_t *whole = object_schema();
        merge(r, whole, schema);
        merge(r, whole, read_primary(r));
        schema = whole;
    }
    return schema;
}

/* Takes both. */
static json_t *either(json_t *schema, json_t *other)
{
    if (json_array_extend(json_object_get(schema, "enum"), json_object_get(other, "enum")) == 0) {
        json_decref(other);
        return schema;
    }
    json_t *choices = json_object_get(schema, "anyOf");
    if (choices != NULL) {
        return json_unless_failed(schema, json_array_append_new(choices, other));
    }
    return JSON_OBJECT(
        JSON_TAKE("anyOf", JSON_LIST(JSON_TAKE(NULL, schema), JSON_TAKE(NULL, other))));
}

json_t *shape_read(struct shape_reader *r)
{
    json_t *schema = read_alternative(r);
    while (shape_accept(r, "|")) {
        schema = either(schema, read_alternative(r));
    }
    require(r, schema != NULL);
    return schema;
}

bool shape_define(struct shape_reader *r)
{
    const struct word about = shape_accept(r, "// ") ? read_until(r, "\n") : (struct word){0};
    if (*r->at == '\0') {
        return false;
    }
    const struct word name = read_name(r);
    require(r, shape_accept(r, "="));
    json_t *schema = shape_read(r);
    require(r, shape_accept(r, ";"));
    if (about.len > 0) {
        schema = json_with_field(schema, "description", json_stringn(about.text, about.len));
    }
    add_unique(r, r->schemas, name, schema);
    return !r->failed;
}
