/* Requests to the nodes' HTTP API, JSON in both directions; the first node that answers counts. */
#ifndef CLIENTS_CLI_WEB_H
#define CLIENTS_CLI_WEB_H

#include <jansson.h>

#include "clients/cli/cli.h"

#define WEB_ANSWER_MAX (256u << 20) /* the largest export of an account */

struct web_ask {
    const char *method, *path; /* path with query, percent-encoded */
    json_t *body;              /* borrowed; NULL: none */
    /* The request may be retried when its outcome is unknown. */
    bool repeatable;
    bool takes_incomplete; /* the command says what a response with `incomplete` lacks */
    int node;              /* only this node; -1: any */
    /* Without `body`; both may be NULL. */
    const char *headers;
    struct http_body *bytes;
};
/* 0 for a status below 300, with the answer's JSON (call json_decref); else the reason is on
 * stderr. */
enum cli_exit web_ask(const struct cli_cluster *cluster, const struct web_ask *ask,
                      json_t **ret_answer);
/* The same for a request with a Range header; unref the bytes. */
enum cli_exit web_ask_bytes(const struct cli_cluster *cluster, const struct web_ask *ask,
                            struct http_body **ret_bytes);
/* GET from one node; prints nothing on stderr. Returns the HTTP status, or a negative code. The
 * answer's JSON (call json_decref) is NULL when there is none. */
int web_get(const struct cli_cluster *cluster, const struct config_address *at, const char *path,
            json_t **ret_answer);
/* The same for any request. */
int web_ask_quietly(const struct cli_cluster *cluster, const struct config_address *at,
                    const struct web_ask *ask, json_t **ret_answer);

#endif
