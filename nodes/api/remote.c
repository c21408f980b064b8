/* Requests that wait for a provider or for another node. */
#include <errno.h>
#include <stdarg.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "config/redact.h"
#include "nodes/api/request.h"

METRIC_STATIC_ARRAY(
    counter, payment_requests, "weir_payments_provider_requests_total",
    "Requests to the payment provider. Failed: it is unavailable, or refuses the key.",
    API_OUTCOME_LABELS(""));

#define FETCH_MS       8000
#define ASK_MS         1000 /* a node that takes longer counts as down: a person waits */
#define ASK_ANSWER_MAX 65536

static json_t *parse(struct api_request *req, const uint8_t *data, size_t len)
{
    return api_own_json(req, json_loadb((const char *)data, len, 0, NULL));
}

/* --- Providers --- */

struct transfer *api_transfer(struct api_request *req, struct transfer_lane *lane, const char *fmt,
                              ...)
{
    struct transfer *t = req->answered ? NULL : transfer_new(lane, 0);
    va_list args;
    if (t == NULL) {
        (void)api_check(req, WEIR_ENOMEM, "provider");
        return NULL;
    }
    va_start(args, fmt);
    t->incomplete = !str_vformat(t->url, sizeof(t->url), fmt, args);
    va_end(args);
    t->data = req;
    t->timeout_ms = FETCH_MS;
    return t;
}

void api_count_payment_request(const struct transfer *t)
{
    bool is_key_refused = t->status == 401 || t->status == 403;
    enum api_outcome outcome = API_REFUSED;
    if (t->error != 0 || is_key_refused || t->status == 429 || t->status >= 500) {
        outcome = API_FAILED;
    } else if (t->status == 200) {
        outcome = API_SUCCEEDED;
    }
    metric_add(payment_requests[outcome], 1);
}

static void on_fetched(struct transfer *t)
{
    struct api_request *req = t->data;
    if (t->lane == req->api->payment_provider) {
        api_count_payment_request(t);
    }
    if (t->error != 0) {
        config_redact(t->url);
        log_warn("fetch_failed", "url=\"%s\" reason=\"%s\"", t->url, t->reason);
    }
    req->remote_status = t->error != 0 ? t->error : (int)t->status;
    req->remote = parse(req, t->answer.data, t->answer.len);
    api_resume(req);
}

void api_fetch(struct api_request *req, struct transfer *t)
{
    req->remote = NULL;
    req->remote_status = transfer_start(t, on_fetched);
    if (req->remote_status == 0 && !api_wait(req)) {
        transfer_cancel(t);
    }
}

/* --- Nodes --- */

struct question {
    struct api_request *req;
    api_ask_cb cb;
    void *data;
};

static void on_answered(void *data, int status, struct http_body *body)
{
    const struct question *q = data;
    json_t *json = status == 200 && body != NULL ? parse(q->req, body->data, body->len) : NULL;
    q->req->remote_status = status;
    q->req->remote = json;
    if (q->cb != NULL) {
        q->cb(q->data, status, json);
    }
    api_resume(q->req);
}

void api_ask(struct api_request *req, const struct config_node *node, const char *path,
             api_ask_cb cb, void *data)
{
    struct question *q = api_alloc(req, sizeof(*q));
    struct http_call *call = NULL;
    if (q == NULL || !api_wait(req)) {
        return;
    }
    *q = (struct question){req, cb, data};
    const struct http_call_options options =
        node_request(req->node, node, path, ASK_MS, ASK_ANSWER_MAX);
    int rc = http_call(req->node->http_client, &options, on_answered, q, &call, NULL);
    if (rc != 0) {
        on_answered(q, rc, NULL);
    }
}

const char *api_ask_reason(int status)
{
    if (status == WEIR_ETIMEOUT) {
        return "it does not answer; check the machine and its network";
    }
    if (status == -ECONNREFUSED) {
        return "weir does not run there; start it";
    }
    if (status > 0) {
        return "it has no figures: it runs another version, or not the role api";
    }
    return error_name(status);
}
