/* Finds what a caller may have meant as a duration. Requests ignore unknown fields, so a ban whose
 * duration has a wrong name would be permanent. Pure. */
#ifndef NODES_RUNTIME_JSON_DURATION_H
#define NODES_RUNTIME_JSON_DURATION_H

#include <jansson.h>
#include <stdbool.h>

/* The name of a member, at any depth, whose name or value suggests a duration or an end. NULL:
 * there is none. The object's own members in `known`, which ends with NULL, are left out. */
const char *duration_find(const json_t *object, const char *const *known);

/* True for "60", "600 spam", "1h30m spam" and "2 days", but not for "3 strikes". */
bool duration_begins(const char *text);

#endif
