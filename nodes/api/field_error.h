/* Errors about a field whose value is well-formed, such as a name that is taken. */
#ifndef NODES_API_FIELD_ERROR_H
#define NODES_API_FIELD_ERROR_H

#include "nodes/api/request.h"

/* As api_error, with `field`, at which a form shows it. For a broken rule, see api_refuse. */
void api_field_error(struct api_request *req, const char *field, int status, const char *code,
                     const char *fmt, ...) __attribute__((format(printf, 5, 6)));

#endif
