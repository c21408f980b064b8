#include "nodes/api/idempotency/attempt.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "net/http/hold.h"
#include "nodes/api/idempotency/key.h"
#include "nodes/api/idempotency/response.h"
#include "nodes/runtime/await.h"
#include "views/idempotency/attempts.h"

#define LEASE_MS     10000
#define RENEWAL_US   2500000
#define END_TRIES    4
#define END_PAUSE_US 1000000
#define HEAD_MAX     65536

static_assert(STORED_RESPONSE_MAX + 1024 <= ATTEMPT_RESPONSE_MAX, "a sealed response fits");

struct attempt {
    struct api *api;
    struct request_identity identity;
    uint64_t number;
    unsigned n_owners;   /* the request, and the fiber */
    struct fiber *fiber; /* NULL: it does not run */

    bool has_returned; /* the handler, and all its operations */
    bool may_have_acted;

    struct http_hold hold;
    struct http_exchange *ex; /* NULL: there is nobody to respond to */
    int status;               /* 0: the handler has not responded */
    struct bytes head;        /* the content type and the header lines, each with a NUL */
    struct http_body *body;   /* NULL: out of memory */
};

static void release(void *attempt)
{
    struct attempt *a = attempt;
    if (--a->n_owners > 0) {
        return;
    }
    struct api *api = a->api;
    bytes_close(&a->head);
    http_body_unref(a->body);
    sodium_memzero(a, sizeof(*a));
    free(a);
    api_release(api);
}

static void wake(const struct attempt *a)
{
    if (a->fiber != NULL) {
        fiber_wake(a->fiber);
    }
}

static Weir__AttemptClaim renewal_of(struct attempt *a)
{
    Weir__AttemptClaim m = WEIR__ATTEMPT_CLAIM__INIT;
    m.id = a->identity.id;
    m.attempt = a->number;
    m.lease_ms = LEASE_MS;
    return m;
}

/* --- The response --- */

static void on_response(struct http_hold *hold, const struct http_held *response)
{
    struct attempt *a = container_of(hold, struct attempt, hold);
    a->status = response->status;
    bytes_put(&a->head, response->content_type, strlen(response->content_type) + 1);
    bytes_put(&a->head, response->headers, strlen(response->headers));
    bytes_put(&a->head, response->more, strlen(response->more) + 1);
    a->body =
        http_body_copy(response->len > 0 ? response->body : (const uint8_t *)"", response->len);
    wake(a);
}

static struct stored_response response_of(const struct attempt *a)
{
    struct stored_response r = {.status = a->status};
    if (a->body != NULL && bytes_error(&a->head) == 0) {
        r.is_complete = true;
        r.content_type = (const char *)a->head.data;
        r.headers = r.content_type + strlen(r.content_type) + 1;
        r.body = a->body->data;
        r.len = a->body->len;
    }
    return r;
}

static void seal_response(const struct attempt *a, struct bytes *out)
{
    const struct stored_response response = response_of(a);
    struct bytes plain;
    bytes_init(&plain, ATTEMPT_RESPONSE_MAX);
    stored_response_put(&response, &plain);
    out->error = bytes_error(&plain);
    if (out->error == 0) {
        seal_put(&a->identity.seal, plain.data, plain.len, out);
    }
    bytes_close(&plain);
}

static void send_response(struct attempt *a, const char *status_line)
{
    const struct stored_response r = response_of(a);
    struct http_exchange *ex = a->ex;
    a->ex = NULL;
    if (ex == NULL) {
        return;
    }
    http_add_header(ex, status_line);
    if (r.is_complete) {
        http_respond(ex, r.status, r.content_type, r.headers, http_body_ref(a->body));
    } else {
        http_respond_json(ex, 500, "{\"error\":\"internal\",\"message\":\"out of memory\"}");
    }
}

/* --- The fiber --- */

static bool has_succeeded(const struct attempt *a)
{
    return a->status != 0 && a->status < 400;
}

/* After an error, operations that are under way may still store something. */
static bool is_decided(const struct attempt *a)
{
    return has_succeeded(a) || (a->has_returned && (a->status != 0 || a->ex == NULL));
}

static int submit(const struct attempt *a, const ProtobufCMessage *m, enum verdict *ret_verdict)
{
    return await_submit(a->api->node->views, VIEW_LIFECYCLE, a->identity.owner, m, ret_verdict);
}

static void renew_until_decided(struct attempt *a)
{
    const Weir__AttemptClaim renewal = renewal_of(a);
    enum verdict verdict = VERDICT_OK;
    while (!is_decided(a)) {
        (void)fiber_sleep(RENEWAL_US);
        if (!is_decided(a) && !a->api->stopping) {
            (void)submit(a, &renewal.base, &verdict);
        }
    }
}

/* The client waits only for the first try. */
static void end(struct attempt *a, const struct bytes *sealed)
{
    Weir__AttemptEnd m = WEIR__ATTEMPT_END__INIT;
    enum verdict verdict = VERDICT_OK;
    m.id = a->identity.id;
    m.attempt = a->number;
    m.response = (ProtobufCBinaryData){sealed->len, sealed->data};
    int rc = submit(a, &m.base, &verdict);
    if (sealed->len == 0) {
        send_response(a, IDEMPOTENCY_STATUS("free"));
    } else if (rc == 0 && verdict == VERDICT_OK) {
        send_response(a, IDEMPOTENCY_STATUS("stored"));
    } else {
        send_response(a, IDEMPOTENCY_STATUS("unknown"));
    }
    for (unsigned tries = 1; rc != 0 && tries < END_TRIES && !a->api->stopping; tries++) {
        (void)fiber_sleep(END_PAUSE_US);
        rc = submit(a, &m.base, &verdict);
    }
    if (rc != 0) {
        log_warn("record_lost", "what=\"%s\" reason=\"%s\"", "end of an attempt", error_name(rc));
    }
}

static void conclude(struct attempt *a)
{
    struct bytes sealed;
    bytes_init(&sealed, ATTEMPT_RESPONSE_MAX);
    if (has_succeeded(a) || a->may_have_acted) {
        seal_response(a, &sealed);
    }
    if (bytes_error(&sealed) == 0) {
        end(a, &sealed);
    } else {
        send_response(a, IDEMPOTENCY_STATUS("unknown"));
    }
    bytes_close(&sealed);
}

static void accompany(void *attempt)
{
    struct attempt *a = attempt;
    a->fiber = fiber_current();
    a->n_owners++;
    if (fiber_sleep(0) == 0) { /* only a fiber's first sleep can fail, and it does so at once */
        renew_until_decided(a);
        conclude(a);
    }
    a->fiber = NULL;
    release(a);
}

/* --- The request --- */

/* It belongs to the request. NULL: that is answered. */
static struct attempt *attempt_new(struct api_request *req, const struct request_identity *identity)
{
    struct attempt *a = calloc(1, sizeof(*a));
    if (a == NULL) {
        (void)api_check(req, WEIR_ENOMEM, "request");
        return NULL;
    }
    a->api = req->api;
    a->identity = *identity;
    a->number = env_random_u64(req->node->env) | 1;
    a->n_owners = 1;
    a->hold.on_response = on_response;
    bytes_init(&a->head, HEAD_MAX);
    api_hold(a->api);
    return api_own(req, a, release);
}

/* Returns the verdict, or an error. */
static int claim(struct api_request *req, struct attempt *a, bool takes_over)
{
    Weir__AttemptClaim m = renewal_of(a);
    int result = 0;
    m.fingerprint = a->identity.fingerprint;
    m.takes_over = takes_over;
    api_start_submit_noted(req, VIEW_LIFECYCLE, a->identity.owner, &m.base, &result);
    api_await(req, "record");
    return result;
}

/* False: the request is answered, now or before. */
static bool start_fiber(struct api_request *req, struct attempt *a)
{
    int rc = fiber_start(req->node->env, accompany, a);
    return api_check(req, rc == 0 && a->fiber == NULL ? WEIR_ENOMEM : rc, "request");
}

static void run_handler(struct api_request *req, struct attempt *a, api_handler handler)
{
    a->ex = req->ex;
    http_hold_response(a->ex, &a->hold);
    req->may_have_stored = false; /* the claim does not count */
    req->may_have_acted = false;
    api_run(req, handler);
    a->may_have_acted =
        (req->may_have_stored || req->may_have_acted) && !req->endpoint->detects_repeats;
}

bool attempt_run(struct api_request *req, const struct request_identity *identity, bool takes_over,
                 api_handler handler)
{
    struct attempt *a = attempt_new(req, identity);
    if (a == NULL) {
        return true;
    }
    const int result = claim(req, a, takes_over);
    if (result == VERDICT_EXISTS || result == VERDICT_LIMIT) {
        return false;
    }
    if (result != VERDICT_OK) {
        api_error(req, 503, "unavailable",
                  "Idempotency-Key: the log has not taken it, so the request has not run; try "
                  "again");
    }
    /* Without a handler, the fiber frees a key that this attempt may hold. */
    const bool may_hold_key = result == VERDICT_OK || result == WEIR_EUNKNOWN;
    if (may_hold_key && start_fiber(req, a) && req->ex != NULL) {
        run_handler(req, a, handler);
    }
    a->has_returned = true;
    wake(a);
    return true;
}
