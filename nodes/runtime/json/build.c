#include "nodes/runtime/json/build.h"

json_t *json_with_field(json_t *object, const char *name, json_t *value)
{
    if (json_object_set_new(object, name, value) != 0) {
        json_decref(object);
        return NULL;
    }
    return object;
}

json_t *json_with_element(json_t *list, json_t *element)
{
    if (json_array_append_new(list, element) != 0) {
        json_decref(list);
        return NULL;
    }
    return list;
}
