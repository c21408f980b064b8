/* JSON for clients. Any thread. */
#ifndef NODES_RUNTIME_JSON_DUMP_H
#define NODES_RUNTIME_JSON_DUMP_H

#include <jansson.h>

/* Compact text, with an escape for each character of utf8_is_control: they could act in a terminal.
 * The caller frees it. NULL: out of memory, or `value` is NULL. */
char *json_dump_printable(const json_t *value);

#endif
