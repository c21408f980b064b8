/* Adds to JSON values, with one check at the end. Any thread.
 *
 *     list = json_with_element(list, json_string(name));
 *
 * Each of these takes over both values, and returns the first one. If either is NULL, or memory
 * runs out, it releases both and returns NULL. So the caller must own the container: one that is
 * borrowed, or part of another value, needs a checked call of Jansson instead. */
#ifndef NET_JSON_GROW_H
#define NET_JSON_GROW_H

#include <jansson.h>

json_t *json_with_field(json_t *object, const char *name, json_t *value);
/* Fields of the same name are replaced. */
json_t *json_with_fields(json_t *object, json_t *fields);
json_t *json_with_element(json_t *list, json_t *element);
json_t *json_with_elements(json_t *list, json_t *elements);
/* For the result of a call that has changed `json` or a part of it. Other than 0 is a failure. */
json_t *json_unless_failed(json_t *json, int rc);

#endif
