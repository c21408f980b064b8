/* Names that a new channel or user can't take. Pure. */
#ifndef NODES_API_ACCOUNTS_RESERVED_H
#define NODES_API_ACCOUNTS_RESERVED_H

#include <stdbool.h>

/* Nobody's channel can have it. */
bool api_name_is_page(const char *name);
/* The same, or it looks official, and is left to operators. */
bool api_name_is_reserved(const char *name);

#endif
