/* Only for this folder and nodes/runtime/legacy, as tools/tidy checks. Roles ask who serves a
 * partition instead. */
#ifndef NODES_HOMES_DIVISION_H
#define NODES_HOMES_DIVISION_H

#include <stdbool.h>

struct homes;

/* The table in force is the controller's. */
bool homes_are_divided(const struct homes *h);

#endif
