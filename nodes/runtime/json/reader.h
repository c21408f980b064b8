/* Parses a large JSON object a piece at a time. A piece is an element of an array, or a member that
 * is no array or object. It does not check the commas. Any thread. */
#ifndef NODES_RUNTIME_JSON_READER_H
#define NODES_RUNTIME_JSON_READER_H

#include <jansson.h>

#define JSON_READER_DEPTH 4 /* deeper values are one piece */

struct json_reader {
    const char *at, *end;
    json_t *open[JSON_READER_DEPTH];
    unsigned depth;
};

/* Both are borrowed. The text ends with a NUL behind `len`; `object` gets its members. */
struct json_reader json_reader_of(const char *text, size_t len, json_t *object);
/* 1: call again; 0: complete; WEIR_EPROTO, also when memory is short. */
int json_reader_step(struct json_reader *r);

#endif
