/* The values in a script: JSON whose strings may hold any bytes.
 *
 *   "${name}"              a variable; by itself, it keeps its type
 *   "${300*ab}"            300 times "ab"
 *   "${%00ff}"             these bytes
 *   [{"$times": 9}, ...]   the other elements nine times; "${#}" counts from 0
 *   {"$join": [...]}       the texts of the elements, as one
 *   {"$base64": ...}       its text in base64url
 */
#ifndef TESTS_FUZZ_NODE_VALUE_H
#define TESTS_FUZZ_NODE_VALUE_H

#include <jansson.h>

#include "base/bytes.h"

#define VALUE_BYTES_MAX (4U << 20) /* expansion ends there */

/* A new value without any of these forms. */
json_t *value_expand(json_t *value);
/* About the bytes of the expansion, at most VALUE_BYTES_MAX. */
size_t value_cost(json_t *value);
/* Appends a string as it is, NULL as nothing, and anything else as JSON. */
void value_put_text(struct bytes *out, json_t *value);
/* The same as a new string. */
json_t *value_as_text(json_t *value);
/* Keeps invalid UTF-8. */
void value_put_json(struct bytes *out, json_t *value);
json_t *value_of_bytes(const void *data, size_t n);
/* An empty buffer for any value or message. */
struct bytes value_buffer(void);

/* Members of an object, with a default for those that are missing or of another type. */
const char *get_text(const json_t *object, const char *name, const char *otherwise);
int64_t get_number(const json_t *object, const char *name, int64_t otherwise);
/* A number, moved into 0 to `max`. */
uint64_t get_up_to(const json_t *object, const char *name, uint64_t otherwise, uint64_t max);
bool get_flag(const json_t *object, const char *name);

/* The variables of the running site, by name. */
json_t *variables(void);
/* Takes ownership of the value. */
void variable_set(const char *name, json_t *value);
/* "": there is no such text. */
const char *variable_text(const char *name);

#endif
