/* What the description says about a row beyond its columns: its id, its subject, and exceptions.
 * The subjects are the tags of /api/openapi.json and the pages of docs/reference/api/. Pure. */
#ifndef NODES_API_OPENAPI_OPERATIONS_H
#define NODES_API_OPENAPI_OPERATIONS_H

#include "nodes/runtime/endpoint.h"

/* Whose credentials the handler takes. */
enum operation_callers {
    CALLERS_OF_ROW,    /* as the row's right and guard say */
    CALLERS_ANONYMOUS, /* nobody's, although the row has a guard */
    CALLERS_WATCHERS,  /* anybody may call, and a user is recognised */
    CALLERS_ANY_TOKEN, /* the row is for anyone, but the handler demands a token */
    CALLERS_LOGGED_IN, /* api_require_session */
    CALLERS_SECRET,    /* only the cluster secret */
    CALLERS_ENCODERS,  /* a stream key, or a user's token */
};

/* Headers that only this operation reads or writes (headers.c). */
enum operation_headers {
    HEADERS_COMMON,
    HEADERS_TUS_OPTIONS,
    HEADERS_TUS_CREATE,
    HEADERS_TUS_STATE,
    HEADERS_TUS_APPEND,
    HEADERS_TUS_CANCEL,
    HEADERS_TUS_CONVERT,
    HEADERS_WHIP_OFFER,
    HEADERS_STRIPE,
    HEADER_SETS
};

struct operation {
    const char *method, *path; /* of its row */
    const char *id;
    enum operation_callers callers;
    enum operation_headers headers;
};

struct subject {
    const char *tag, *title, *about;
    const struct operation *operations; /* the last one is empty */
};
/* The last one is empty. */
extern const struct subject openapi_subjects[];

/* NULL: the table lacks this row. */
const struct operation *operation_find(const struct endpoint *endpoint,
                                       const struct subject **ret_subject);

#endif
