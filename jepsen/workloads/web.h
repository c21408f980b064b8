/* Requests to the nodes' HTTP interface, with operator rights. Relays get no secret. Loop thread. */
#ifndef JEPSEN_WORKLOADS_WEB_H
#define JEPSEN_WORKLOADS_WEB_H

#include <jansson.h>

#include "jepsen/workloads/workload.h"

struct http_body; /* net/http.h */

#define WEB_TIMEOUT_MS 5000

struct web;
int web_open(struct run *run, struct web **ret_web, struct error *err);
/* Drops open requests. NULL is allowed. */
void web_close(struct web *web);

/* `status`: the HTTP status, or negative: no answer, the outcome is unknown. `answer`: NULL when it
 * was not JSON; borrowed. */
typedef void (*web_cb)(void *data, int status, json_t *answer);
/* `body` (may be NULL) is freed. */
void web_ask(struct web *web, const struct host *host, const char *method, const char *path,
             json_t *body, web_cb cb, void *data);
/* The same as the user with this token, without a body. */
void web_ask_as(struct web *web, const struct host *host, const char *token, const char *method,
                const char *path, web_cb cb, void *data);
/* A report as Stripe signs it, without other rights. `body` is freed. */
void web_report(struct web *web, const struct host *host, const char *path, json_t *body,
                const char *secret, web_cb cb, void *data);
/* Raw bytes, as viewers receive them. `body`: borrowed; NULL when there was no answer. */
typedef void (*web_bytes_cb)(void *data, int status, struct http_body *body);
void web_get(struct web *web, const struct host *host, const char *path, uint32_t timeout_ms,
             web_bytes_cb cb, void *data);
/* The result for the history: HISTORY_OK; HISTORY_FAIL, certainly not executed; HISTORY_INFO.
 * *ret_error: a few words, borrowed. */
enum history_type web_outcome(int status, json_t *answer, const char **ret_error);

#endif
