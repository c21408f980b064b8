/* Parses the JSON of frequent requests. */
#ifndef NODES_RUNTIME_JSON_LOAD_H
#define NODES_RUNTIME_JSON_LOAD_H

#include <jansson.h>

/* The same result as json_loadb with JSON_REJECT_DUPLICATES. It is faster for an object of strings
 * without escapes. `ret_error` may be NULL, and is valid only after a failure. */
json_t *json_load_request(const void *text, size_t n, json_error_t *ret_error);

#endif
