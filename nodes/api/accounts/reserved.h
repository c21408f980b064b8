/* Names that a new channel or user can't take. Pure. */
#ifndef NODES_API_ACCOUNTS_RESERVED_H
#define NODES_API_ACCOUNTS_RESERVED_H

#include <stdbool.h>

bool api_name_is_reserved(const char *name);

#endif
