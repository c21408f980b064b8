#include "store/bucket.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "store/s3.h"

METRIC_STATIC(counter, errors_total, "weir_s3_errors_total", "Requests to the bucket that failed.");

METRIC_STATIC(counter, requests_total, "weir_s3_requests_total", "Requests to the bucket.");

#define TRIES           3
#define CONNECTIONS_MAX 64
#define BYTES_PER_MS    250
#define TEXT_MAX        (1u << 20)
#define COMPLAIN_NS     5000000000ull
#define LETTERS         "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static const char *const methods[] = {"GET", "PUT", "DELETE", "GET"};

struct bucket {
    struct env *env;
    const struct config *config;
    struct transfer_lane *lane;
    char origin[CONFIG_URL_MAX], path[CONFIG_URL_MAX]; /* of s3.url, without a last slash */
    unsigned n_calls;
    bool warned_of_versions;
    struct log_throttle complaints;
    struct bucket_failure failure;
    void (*closed)(void *data);
    void *closed_data;
};

/* The context of a transfer. */
struct call {
    struct bucket *bucket;
    char object[STORE_OBJECT_NAME_MAX + 1], path[512], query[512];
    int64_t now_ms;
    store_get_cb cb;
};

/* On the transfers' thread, because it hashes the body. */
static bool sign(struct transfer *t)
{
    const struct call *c = t->context;
    const struct config *config = c->bucket->config;
    char headers[S3_HEADERS][S3_HEADER_MAX];
    const struct s3_request request = {.method = t->method,
                                       .host = strrchr(c->bucket->origin, '/') + 1,
                                       .path = c->path,
                                       .query = c->query,
                                       .region = config->s3_region,
                                       .key = config->s3_key,
                                       .secret = config->s3_secret,
                                       .now_ms = c->now_ms,
                                       .body = t->shared_body != NULL ? t->shared_body->data : NULL,
                                       .len = t->shared_body != NULL ? t->shared_body->len : 0};
    s3_sign(&request, headers);
    transfer_header(t, "Expect:"); /* removes them */
    transfer_header(t, "Content-Type:");
    for (unsigned i = 0; i < S3_HEADERS; i++) {
        transfer_header(t, "%s", headers[i]);
    }
    return true;
}

static void address(struct transfer *t, enum bucket_verb verb)
{
    struct call *c = t->context;
    const struct bucket *b = c->bucket;
    const char *folder = b->config->s3_folder;
    (void)snprintf(c->path, sizeof(c->path), "%s/%s/%s", b->path, folder, c->object);
    if (verb == BUCKET_LIST) {
        c->path[strlen(b->path) + (b->path[0] == '\0')] = '\0';
        (void)snprintf(
            c->query, sizeof(c->query),
            "list-type=2&max-keys=%d&prefix=%s%%2F%.16s%%2F&start-after=%s%%2F%.16s%%2F%s",
            BUCKET_PAGE, folder, c->object, folder, c->object, c->object + 17);
    }
    (void)snprintf(t->url, sizeof(t->url), "%s%s%s%s", b->origin, c->path,
                   c->query[0] != '\0' ? "?" : "", c->query);
}

/* Such a bucket keeps the bytes of a deleted object. "null" is the version where versioning is
 * suspended. */
static void warn_of_versions(struct bucket *b, const struct transfer *t)
{
    if (t->header[0] != '\0' && strcmp(t->header, "null") != 0 && !b->warned_of_versions) {
        b->warned_of_versions = true;
        log_warn("s3_keeps_versions", "reason=\"%s\"",
                 "erased video stays in the bucket unless a lifecycle rule removes old versions");
    }
}

static int status_of(const struct transfer *t)
{
    const struct call *c = t->context;
    struct bucket *b = c->bucket;
    struct cursor xml;
    char code[64];
    metric_add(requests_total, t->failures + 1);
    metric_add(errors_total, t->failures);
    if (t->error == 0 && t->status / 100 == 2) {
        warn_of_versions(b, t);
        return 0;
    }
    cursor_init(&xml, t->answer.data, t->answer.len);
    (void)s3_element(&xml, "Code", code, sizeof(code));
    code[strspn(code, LETTERS)] = '\0';
    if (t->status == 404 && strcmp(code, "NoSuchKey") == 0) {
        return WEIR_ENOTFOUND;
    }
    metric_add(errors_total, 1);
    b->failure.status = t->error == 0 ? t->status : 0;
    (void)str_shorten(b->failure.reason, sizeof(b->failure.reason), "%s",
                      t->error == 0 ? code : t->reason);
    if (t->error != WEIR_ECLOSED &&
        log_throttle_pass(&b->complaints, env_now_ns(b->env), COMPLAIN_NS)) {
        log_warn("s3_failed", "method=%s object=%s status=%ld reason=\"%s\"", t->method, c->object,
                 t->status, b->failure.reason);
    }
    return t->error == WEIR_ETIMEOUT ? WEIR_ETIMEOUT : WEIR_EUNAVAILABLE;
}

static void close_when_done(struct bucket *b)
{
    void (*cb)(void *data) = b->closed;
    void *data = b->closed_data;
    if (cb != NULL && b->n_calls == 0) {
        free(b);
        cb(data);
    }
}

static void on_done(struct transfer *t)
{
    const struct call *c = t->context;
    int status = status_of(t);
    struct http_body *body = http_body_new(t->answer.data, t->answer.len);
    bytes_init(&t->answer, 0);
    if (body == NULL) {
        status = WEIR_ENOMEM;
    }
    c->cb(t->data, status, status == 0 ? body : NULL);
    http_body_unref(body);
    c->bucket->n_calls--;
    close_when_done(c->bucket);
}

int bucket_ask(struct bucket *b, const struct bucket_request *r, store_get_cb cb, void *data)
{
    struct transfer *t = transfer_new(b->lane, sizeof(struct call));
    if (t == NULL) {
        return WEIR_ENOMEM;
    }
    struct call *c = t->context;
    *c = (struct call){.bucket = b, .now_ms = env_wall_ms(b->env), .cb = cb};
    (void)snprintf(c->object, sizeof(c->object), "%s", r->object);
    address(t, r->verb);
    size_t bytes = r->body != NULL ? r->body->len : r->size;
    t->data = data;
    t->method = methods[r->verb];
    t->prepare = sign;
    t->wanted_header = "x-amz-version-id";
    t->tries = TRIES;
    t->timeout_ms = (uint32_t)(b->config->s3_timeout_ms + bytes / BYTES_PER_MS);
    t->queue_ms = b->config->s3_timeout_ms;
    t->answer.max = r->size + TEXT_MAX;
    if (r->body != NULL) {
        t->shared_body = http_body_ref(r->body);
    } else if (r->verb == BUCKET_GET) {
        bytes_expect(&t->answer, r->size);
        transfer_header(t, "Range: bytes=%" PRIu64 "-%" PRIu64, r->position,
                        r->position + r->size - 1);
    }
    int rc = transfer_start(t, on_done);
    b->n_calls += rc == 0;
    return rc;
}

const struct bucket_failure *bucket_last_failure(const struct bucket *b)
{
    return &b->failure;
}

int bucket_open(struct env *env, struct transfers *transfers, const struct config *config,
                struct bucket **ret_bucket, struct error *err)
{
    const char *url = config->s3_url, *host = strstr(url, "://");
    *ret_bucket = NULL;
    if (host == NULL) {
        return 0;
    }
    struct transfer_lane *lane = transfer_lane_new(transfers, CONNECTIONS_MAX, UINT32_MAX);
    struct bucket *b = lane != NULL ? malloc(sizeof(*b)) : NULL;
    if (b == NULL) {
        return error_set(err, WEIR_ENOMEM, "s3: out of memory");
    }
    const char *path = strchrnul(host + 3, '/');
    *b = (struct bucket){.env = env, .config = config, .lane = lane};
    memcpy(b->origin, url, (size_t)(path - url));
    if (*path != '\0') {
        memcpy(b->path, path, strlen(path) - (url[strlen(url) - 1] == '/'));
    }
    *ret_bucket = b;
    return 0;
}

void bucket_abort(struct bucket *b)
{
    if (b != NULL) {
        transfer_lane_abort(b->lane);
    }
}

void bucket_close(struct bucket *b, void (*cb)(void *data), void *data)
{
    if (b == NULL) {
        cb(data);
        return;
    }
    bucket_abort(b);
    b->closed = cb;
    b->closed_data = data;
    close_when_done(b);
}
