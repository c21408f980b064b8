/* Builds a JSON value in steps, with one check at the end. Any thread.
 *
 * Each function takes over both values, and returns the first. It returns NULL if one of them is
 * NULL, or if memory runs out. */
#ifndef NODES_RUNTIME_JSON_BUILD_H
#define NODES_RUNTIME_JSON_BUILD_H

#include <jansson.h>

json_t *json_with_field(json_t *object, const char *name, json_t *value);
json_t *json_with_element(json_t *list, json_t *element);

#endif
