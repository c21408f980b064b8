/* Unicode's normal forms for text from outside. Pure. */
#ifndef NODES_SITE_GATE_UNICODE_H
#define NODES_SITE_GATE_UNICODE_H

#include <utf8proc.h>

/* The result of utf8proc_map_custom, whose time grows with the square of the combining marks in a
 * row. `options` have UTF8PROC_COMPOSE or UTF8PROC_DECOMPOSE. `replace` may be NULL. The caller
 * frees the result. NULL: out of memory, or no UTF-8. */
char *unicode_map(const char *text, utf8proc_option_t options, utf8proc_custom_func replace);

#endif
