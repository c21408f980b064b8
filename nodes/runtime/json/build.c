#include "nodes/runtime/json/build.h"

json_t *json_object_of(const struct json_field *fields)
{
    json_t *object = json_object();
    for (const struct json_field *field = fields; !field->is_end; field++) {
        if (!field->is_absent) {
            object = json_with_field(object, field->name, field->value);
        }
    }
    return object;
}

json_t *json_array_of(const struct json_field *elements)
{
    json_t *list = json_array();
    for (const struct json_field *element = elements; !element->is_end; element++) {
        if (!element->is_absent) {
            list = json_with_element(list, element->value);
        }
    }
    return list;
}

json_t *json_text_or_null(const char *text)
{
    return text != NULL ? json_string(text) : json_null();
}

struct json_field json_text_if_any(const char *name, const char *text)
{
    return JSON_WHEN(text != NULL, JSON_TEXT(name, text));
}
