/* Problems (nodes/homes/problems.h) as JSON: each is {kind, subject, text, failure}. */
#ifndef NODES_RUNTIME_JSON_PROBLEMS_H
#define NODES_RUNTIME_JSON_PROBLEMS_H

#include <jansson.h>

#include "nodes/homes/problems.h"
#include "proto/frame.h"

/* An array. NULL: out of memory. */
json_t *problems_json(const struct problems *list);
/* Adds a broker's reply to an object that has such an array for each node's name. Takes the
 * object, and returns it or NULL. */
json_t *problems_json_merge(json_t *by_node, const struct frame *reply);
/* The problems of such an object in one array, each with the field `node`. They are sorted by node,
 * kind and subject. NULL: out of memory. */
json_t *problems_json_rows(json_t *by_node);
/* The text of the first problem of an array that is a fault; NULL: there is none. */
const char *problems_json_first_fault(const json_t *problems);

#endif
