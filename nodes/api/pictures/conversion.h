/* Converts an uploaded file in a sandboxed process of its own (media/image/picture.h). */
#ifndef NODES_API_PICTURES_CONVERSION_H
#define NODES_API_PICTURES_CONVERSION_H

#include "nodes/api/request.h"
#include "nodes/runtime/children/child.h"

struct conversion_kind {
    enum child_kind child;
    size_t result_max;
    const char *too_big, *unreadable; /* error texts */
};

/* Converts the request's body, waits for that, and charges the result to a budget
 * (budget/budget.h). The result belongs to the request. False: the request is answered. */
bool conversion_run(struct api_request *req, const struct conversion_kind *kind,
                    ProtobufCBinaryData *ret_result);
/* The same for a file that is no picture, without the charge. Errors have this code, and call it by
 * this noun. */
bool conversion_run_of(struct api_request *req, const struct conversion_kind *kind,
                       const char *argument, const char *code, const char *noun,
                       ProtobufCBinaryData *ret_result);

#endif
