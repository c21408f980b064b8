/* JSON as text. Any thread. */
#ifndef NET_JSON_TEXT_H
#define NET_JSON_TEXT_H

#include <jansson.h>

/* Replaces json_dumps, which ignores an allocation that fails while it writes a key, and then
 * returns broken text. The flags are the same. The caller frees the text. NULL: out of memory, or
 * `value` is NULL. */
char *json_to_text(const json_t *value, size_t flags);

#endif
