/* Describes all fields of an OpenAPI or AsyncAPI document from a glossary (glossary.h). */
#ifndef NODES_API_OPENAPI_DESCRIPTIONS_H
#define NODES_API_OPENAPI_DESCRIPTIONS_H

#include "nodes/api/request.h"

/* The text of the files in fields/. */
extern const char api_glossary[];

/* With `req`, it works in slices (nodes/api/slices.h). Without, it prints the fields that have no
 * description and the descriptions that have no field to stderr. False: it has failed, or the
 * request was answered. */
bool descriptions_add(json_t *document, const char *glossary, struct api_request *req);

#endif
