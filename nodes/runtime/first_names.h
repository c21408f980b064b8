/* The first distinct names in ascending order, of any number that are offered. Pure. */
#ifndef NODES_RUNTIME_FIRST_NAMES_H
#define NODES_RUNTIME_FIRST_NAMES_H

#include <stddef.h>

#include "views/name.h"

#define FIRST_NAMES_MAX 1001 /* the longest page, and the name that shows that another follows */

struct first_names {
    size_t limit; /* the caller sets it, from 1 to FIRST_NAMES_MAX, and zeroes the rest */
    size_t n;
    char *sorted[FIRST_NAMES_MAX];
    char memory[FIRST_NAMES_MAX][NAME_LEN_MAX + 1];
};

/* Copies the name, unless enough others precede it. */
void first_names_offer(struct first_names *names, const char *name);

#endif
