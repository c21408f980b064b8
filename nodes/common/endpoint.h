/* The HTTP interface of all roles as tables: an endpoint is a row with its required right. Routes,
 * /api/openapi.json and `weir node --help-api` are made from the rows. Loop thread. */
#ifndef NODES_COMMON_ENDPOINT_H
#define NODES_COMMON_ENDPOINT_H

#include "nodes/common/role.h"

/* What a request needs. The roles in a channel are those of NAME in the path. The cluster secret in
 * X-Weir-Secret is enough for everything. */
enum api_right {
    API_ANYONE,
    API_USER,
    API_VIP,
    API_MODERATOR,
    API_EDITOR,
    API_OWNER,
    API_STAFF,
    API_OPERATOR,
    API_RIGHTS
};
const char *api_right_name(enum api_right right);

#define ENDPOINT_ID_SIZE     41
#define ENDPOINT_BODY_MAX    16384
#define ENDPOINT_FILE_MAX    (8u << 20)
#define ENDPOINT_WEBHOOK_MAX (256u << 10) /* a file from anyone */

struct endpoint_call {
    void *role; /* its state */
    const struct endpoint *endpoint;
    struct http_exchange *ex;
    char name[NAME_LEN_MAX + 1], id[ENDPOINT_ID_SIZE]; /* NAME and ID of the path, in lower case */
};

struct api_request;
struct endpoint {
    const char *method;
    const char *path; /* a word in capitals is a parameter */
    enum api_right right;
    /* The first step of a request to the role `api`, which checks the right
     * (nodes/api/request.h). */
    void (*run)(struct api_request *req);
    /* Members of the body or the query; "?": optional. "": none. In parentheses: the body is a
     * file, and the others are in the query. */
    const char *takes;
    const char *about;
    /* Instead of `run`, for anyone. Without both, the row describes what another route serves. */
    void (*serve)(const struct endpoint_call *call);
};
#define API_ROW(method, path, right, run, takes, about)                                            \
    {method, path, right, run, takes, about, NULL}
#define PUBLIC_GET(path, serve, takes, about) {"GET", path, API_ANYONE, NULL, takes, about, serve}

/* A table ends with an empty row, and a list of tables with NULL. */
#define ENDPOINT_FOREACH(e, tables)                                                                \
    for (const struct endpoint *const *table_ = (tables); *table_ != NULL; table_++)               \
        for (const struct endpoint *e = *table_; e->path != NULL; e++)

/* How a role takes the rows with `run`. */
struct endpoint_runner {
    /* Before the body of a request with a right is read. False: it has answered. */
    bool (*admit)(void *role, const struct endpoint *endpoint, struct http_exchange *ex);
    void (*run)(const struct endpoint_call *call);
};
/* Adds the routes. Free *ret_routes, also after a failure, once the servers are drained. */
int endpoints_add(const struct node *node, const struct endpoint *const *tables, void *role,
                  const struct endpoint_runner *runner, void **ret_routes, struct error *err);
/* True when NAME is a channel, outside /api/admin/. While that is suspended, such a row for anyone
 * answers 404. */
bool endpoint_is_of_channel(const struct endpoint *endpoint);
/* Prints the rows of a role in Markdown, by right. */
void endpoints_print(const struct role *role);

/* The parameters of a paged list. */
struct endpoint_page {
    uint64_t limit;    /* 1 to the maximum; unchanged without the parameter */
    const char *after; /* NULL: from the start */
    bool given;        /* the request has one of them */
};
/* False: `limit` is no whole number from 1 to `max`. */
bool endpoint_page_parse(struct http_exchange *ex, uint64_t max, struct endpoint_page *page);

#endif
