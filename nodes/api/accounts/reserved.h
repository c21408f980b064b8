/* Names that a new channel or user can't take. Pure. */
#ifndef NODES_API_ACCOUNTS_RESERVED_H
#define NODES_API_ACCOUNTS_RESERVED_H

#include <stdbool.h>
#include <stddef.h>

/* Sorted by byte value. It never grows, because scripts may create a channel of any other name. */
extern const char *const api_page_names[];
extern const size_t api_n_page_names;

/* Nobody's channel can have it. */
bool api_name_is_page(const char *name);
/* The same, or it looks official or is a newer route, and is left to operators. */
bool api_name_is_reserved(const char *name);

#endif
