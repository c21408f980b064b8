/* Builds JSON values, with one check at the end. Any thread.
 *
 *     json_t *json = JSON_OBJECT(JSON_TEXT("name", c->name), JSON_INT("viewers", n),
 *                                JSON_WHEN(is_live, JSON_TAKE("stream", stream_json(c))));
 *
 * The compiler checks the type of each value. All of these take over their values. The result is
 * NULL if any part could not be made, so it is never partial. */
#ifndef NODES_RUNTIME_JSON_BUILD_H
#define NODES_RUNTIME_JSON_BUILD_H

#include <jansson.h>
#include <stdbool.h>

#include "net/json/grow.h"

struct json_field {
    const char *name;
    json_t *value; /* NULL: it has failed */
    bool is_absent, is_end;
};

#define JSON_TAKE(name, json)  ((struct json_field){(name), (json), false, false})
#define JSON_SHARE(name, json) JSON_TAKE(name, json_incref(json))
/* NULL and invalid UTF-8 are failures. */
#define JSON_TEXT(name, text)      JSON_TAKE(name, json_string(text))
#define JSON_INT(name, integer)    JSON_TAKE(name, json_integer(JSON_ONLY_INTEGER(integer)))
#define JSON_REAL(name, real)      JSON_TAKE(name, json_real(real))
#define JSON_FLAG(name, condition) JSON_TAKE(name, json_boolean(JSON_ONLY_INTEGER(condition) != 0))
#define JSON_NONE(name)            JSON_TAKE(name, json_null())
/* The field is evaluated, and part of the object, only if the condition holds. */
#define JSON_WHEN(condition, field) ((condition) ? (field) : (struct json_field){.is_absent = true})
/* These take a NULL text for null, or omit its field. */
#define JSON_TEXT_OR_NULL(name, text) JSON_TAKE(name, json_text_or_null(text))
#define JSON_TEXT_IF_ANY(name, text)  json_text_if_any(name, text)

#define JSON_OBJECT(...) json_object_of((const struct json_field[]){__VA_ARGS__, {.is_end = true}})
/* The names of its fields are NULL. */
#define JSON_LIST(...) json_array_of((const struct json_field[]){__VA_ARGS__, {.is_end = true}})

/* --- For the macros --- */

/* Pointers and reals don't compile. */
#define JSON_ONLY_INTEGER(x) ((json_int_t)((x) | 0))
json_t *json_object_of(const struct json_field *fields);
json_t *json_array_of(const struct json_field *elements);
json_t *json_text_or_null(const char *text);
struct json_field json_text_if_any(const char *name, const char *text);

#endif
