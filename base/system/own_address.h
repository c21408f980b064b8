/* Finds the address on which this machine can listen under a name. */
#ifndef BASE_SYSTEM_OWN_ADDRESS_H
#define BASE_SYSTEM_OWN_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/error.h"

/* False for a numeric address, and for "", which is every address. */
bool own_address_is_name(const char *host);

/* Replaces the name in `host` by its numeric address. Blocks for the look-up. WEIR_ENOTFOUND: the
 * name does not resolve, or leads to another machine. */
int own_address_resolve(char *host, size_t size, struct error *err);

#endif
