/* Which partition a piece of work belongs to. role.h has what this node serves. Front loop. */
#ifndef NODES_RUNTIME_SERVING_H
#define NODES_RUNTIME_SERVING_H

#include "nodes/runtime/role.h"

/* The HTTP status of a node that does not serve the partition. It has done nothing. */
#define HOME_MISDIRECTED 421

/* A name with this prefix (at most 16 characters) in a partition of the homes: a task of that name
 * is run by its homes. */
void home_name_in(const struct node *node, const char *prefix, uint32_t partition,
                  char ret_name[NAME_LEN_MAX + 1]);

#endif
