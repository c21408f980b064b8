/* Writing JSON text into a buffer. Errors stick in the buffer. */
#ifndef NODES_RUNTIME_JSON_OUT_H
#define NODES_RUNTIME_JSON_OUT_H

#include "base/bytes.h"

/* Text that is JSON already. */
void json_put_raw(struct bytes *out, const char *text);
/* A string in quotes, escaped. `text` is UTF-8. */
void json_put_string(struct bytes *out, const char *text);
/* ,"name":"text" */
void json_put_member(struct bytes *out, const char *name, const char *text);
/* Before an element of a list: a comma, unless it is the first. */
void json_put_comma(struct bytes *out);
/* ,"name":value */
void json_put_number(struct bytes *out, const char *name, int64_t value);

#endif
