/* Decides which of several copies is right. Pure. */
#ifndef BASE_SYSTEM_MAJORITY_H
#define BASE_SYSTEM_MAJORITY_H

#include <stddef.h>

/* `votes` are n values of `size` bytes each, from different voters. Returns a value that more than
 * half of all `n_voters` have, and at least two. NULL: there is none. */
const void *majority_of(const void *votes, unsigned n, size_t size, unsigned n_voters);

#endif
