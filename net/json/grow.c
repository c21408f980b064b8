#include "net/json/grow.h"

json_t *json_unless_failed(json_t *json, int rc)
{
    if (rc != 0) {
        json_decref(json);
        return NULL;
    }
    return json;
}

json_t *json_with_field(json_t *object, const char *name, json_t *value)
{
    return json_unless_failed(object, json_object_set_new(object, name, value));
}

json_t *json_with_fields(json_t *object, json_t *fields)
{
    return json_unless_failed(object, json_object_update_new(object, fields));
}

json_t *json_with_element(json_t *list, json_t *element)
{
    return json_unless_failed(list, json_array_append_new(list, element));
}

json_t *json_with_elements(json_t *list, json_t *elements)
{
    const int rc = json_array_extend(list, elements);
    json_decref(elements);
    return json_unless_failed(list, rc);
}
