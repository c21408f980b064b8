/* Describes how the responses to changes name the fields that they have ignored. Pure. */
#ifndef NODES_API_OPENAPI_IGNORED_FIELDS_H
#define NODES_API_OPENAPI_IGNORED_FIELDS_H

#include <jansson.h>
#include <stdbool.h>

/* Completes a document that has its paths and schemas. False: out of memory. */
bool openapi_describe_ignored_fields(json_t *document);

#endif
