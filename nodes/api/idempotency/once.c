#include "nodes/api/idempotency/once.h"

#include <stdio.h>
#include <string.h>

#include "base/metrics.h"
#include "net/http/hold.h"
#include "nodes/api/idempotency/attempt.h"
#include "nodes/api/idempotency/key.h"
#include "nodes/api/idempotency/lookup.h"
#include "nodes/api/idempotency/response.h"

#define PATIENCE_NS    UINT64_C(2000000000) /* of a repeat, while the first attempt runs */
#define FIRST_PAUSE_US 20000
#define LAST_PAUSE_US  320000
#define RETRY_MS       1000
#define READABLE       "Access-Control-Allow-Origin: *\r\n"

METRIC_STATIC(counter, replays, "weir_api_replays_total",
              "Repeats with an Idempotency-Key that got the response of their first attempt.");
METRIC_STATIC(counter, unknown_outcomes, "weir_api_unknown_outcomes_total",
              "Repeats with an Idempotency-Key whose first attempt has stored no response.");

static void set_status(const struct api_request *req, const char *line)
{
    if (req->ex != NULL) {
        http_add_header(req->ex, line);
    }
}

/* --- Responses to repeats --- */

static void send_replay(struct api_request *req, const struct stored_response *r)
{
    /* The first attempt may have had the cookie, and this one its pass. */
    const bool becomes_readable =
        api_header(req, "authorization") != NULL && strstr(r->headers, READABLE) == NULL;
    const size_t size = strlen(r->headers) + 128;
    char *headers = api_alloc(req, size);
    struct http_body *body = http_body_copy(r->body, r->len);
    if (!api_check(req, body != NULL ? 0 : WEIR_ENOMEM, "response")) {
        http_body_unref(body);
        return;
    }
    (void)snprintf(headers, size, "%s%sIdempotent-Replayed: true\r\n", r->headers,
                   becomes_readable ? READABLE : "");
    metric_add(replays, 1);
    set_status(req, IDEMPOTENCY_STATUS("replayed"));
    http_respond(api_take_exchange(req), r->status, r->content_type, headers, body);
}

static void replay(struct api_request *req, const struct request_identity *identity,
                   const struct key_lookup *found)
{
    struct stored_response response;
    struct bytes plain;
    bytes_init(&plain, ATTEMPT_RESPONSE_MAX);
    const bool is_open = seal_open(&identity->seal, found->sealed, found->sealed_len, &plain) &&
                         stored_response_parse(plain.data, plain.len, &response);
    if (!api_check(req, bytes_error(&plain), "response")) {
        bytes_close(&plain);
        return;
    }
    set_status(req, IDEMPOTENCY_STATUS("unknown"));
    if (!is_open) {
        api_error(req, 409, "response_lost",
                  "this request has run before, but the site's key has changed since; read the "
                  "current state");
    } else if (!response.is_complete) {
        api_error(req, 409, "response_lost",
                  "this request has got status %d before, with a response that is too large to "
                  "store; read the current state",
                  response.status);
    } else {
        send_replay(req, &response);
    }
    bytes_close(&plain);
}

static void refuse_for_now(struct api_request *req, int64_t wait_ms)
{
    api_error_for(req, wait_ms, 429, "rate_limited",
                  "at most %u requests with an Idempotency-Key in %u minutes", ATTEMPTS_MAX,
                  ATTEMPT_KEEP_MIN_MS / 60000);
}

static void refuse_running(struct api_request *req)
{
    set_status(req, IDEMPOTENCY_STATUS("running"));
    api_error_for(
        req, RETRY_MS, 409, "in_progress",
        "the first request with this Idempotency-Key has not ended; repeat it in a moment");
}

static void refuse_silent(struct api_request *req)
{
    metric_add(unknown_outcomes, 1);
    set_status(req, IDEMPOTENCY_STATUS("unknown"));
    api_error(req, 409, "unknown_outcome",
              "the node of the first request with this Idempotency-Key has failed, so the change "
              "may or may not have been made; read the current state, and use a new key if the "
              "change is missing");
}

static void refuse_reuse(struct api_request *req)
{
    set_status(req, IDEMPOTENCY_STATUS("refused"));
    api_error(req, 422, "key_reused",
              "this Idempotency-Key was used for another request, or with another token; use a new "
              "key for each change");
}

/* --- Deciding --- */

struct keyed_request {
    struct api_request *req;
    const struct request_identity *identity;
    api_handler handler;
    bool is_current; /* the look-up has caught up with the log */
    bool may_wait;   /* it still waits for a running attempt */
};

static bool try_to_run(const struct keyed_request *k, const struct key_lookup *found)
{
    if (found->status.wait_ms > 0) {
        refuse_for_now(k->req, found->status.wait_ms);
        return true;
    }
    return attempt_run(k->req, k->identity, found->status.state != ATTEMPT_FREE, k->handler);
}

/* False: the key must be looked up again. An outdated FREE is harmless, as the fold decides. */
static bool decide(const struct keyed_request *k, const struct key_lookup *found)
{
    struct api_request *req = k->req;
    const enum attempt_state state = found->status.state;
    if (state == ATTEMPT_DONE) {
        replay(req, k->identity, found);
        return true;
    }
    if (state == ATTEMPT_FREE) {
        return try_to_run(k, found);
    }
    if (!k->is_current || (state == ATTEMPT_RUNNING && k->may_wait)) {
        return false;
    }
    if (state == ATTEMPT_OF_OTHER_REQUEST) {
        refuse_reuse(req);
    } else if (req->endpoint->detects_repeats) {
        return try_to_run(k, found);
    } else if (state == ATTEMPT_RUNNING) {
        refuse_running(req);
    } else {
        refuse_silent(req);
    }
    return true;
}

static void run_or_replay(struct keyed_request *k)
{
    struct api_request *req = k->req;
    const uint64_t deadline_ns = env_now_ns(req->node->env) + PATIENCE_NS;
    uint64_t pause_us = FIRST_PAUSE_US;
    struct key_lookup found;
    while (key_look_up(req, k->identity, k->is_current, &found) && req->ex != NULL) {
        k->may_wait = env_now_ns(req->node->env) < deadline_ns;
        if (decide(k, &found)) {
            return;
        }
        if (k->is_current && !k->may_wait) {
            refuse_running(req); /* other attempts keep getting the key first */
            return;
        }
        if (k->is_current) {
            api_sleep(req, pause_us);
            pause_us = pause_us < LAST_PAUSE_US ? 2 * pause_us : pause_us;
        }
        k->is_current = true;
    }
}

bool api_honours_keys(const struct views *views)
{
    return views_support_all(views, VIEW_ACCOUNTS, ATTEMPT_RULES);
}

/* The pieces of an upload have their offsets. */
static bool takes_key(const struct endpoint *e)
{
    return e->right != API_ANYONE && !(strcmp(e->method, "PATCH") == 0 && endpoint_takes_file(e));
}

/* A node that is behind the log must not ignore a key that the others honour. False also if the
 * request was answered. */
static bool is_finalized(struct api_request *req)
{
    const char *owner = api_author(req);
    if (views_support(req->views, VIEW_ACCOUNTS, owner, ATTEMPT_RULES)) {
        return true;
    }
    if (!views_caught_up(req->views, VIEW_ACCOUNTS, owner)) {
        api_error(req, 503, "unavailable", "this node is starting");
    }
    return false;
}

void api_run_once(struct api_request *req, api_handler handler)
{
    const bool is_change = strcmp(req->endpoint->method, "GET") != 0;
    const char *header = is_change ? api_header(req, "Idempotency-Key") : NULL;
    char key[IDEMPOTENCY_KEY_MAX + 1];
    if (header == NULL) {
        api_run(req, handler);
        return;
    }
    if (!takes_key(req->endpoint) || !is_finalized(req)) {
        set_status(req, IDEMPOTENCY_STATUS("ignored"));
        api_run(req, handler);
        return;
    }
    if (!idempotency_key_parse(header, key)) {
        set_status(req, IDEMPOTENCY_STATUS("refused"));
        api_error(req, 400, "malformed",
                  "Idempotency-Key: expected 1 to %u printable ASCII characters, bare or in quotes",
                  IDEMPOTENCY_KEY_MAX);
        return;
    }
    struct keyed_request keyed = {req, request_identify(req, key), handler, false, true};
    if (keyed.identity != NULL) {
        run_or_replay(&keyed);
    }
}
