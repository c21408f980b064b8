/* An S3 bucket as a target: one request at a time. */
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/text/strbuf.h"
#include "clients/backup/bucket_address.h"
#include "clients/backup/lease.h"
#include "net/transfer.h"
#include "store/s3.h"

#define TRIES        3
#define BYTES_PER_MS 250
#define ERROR_MAX    65536 /* bytes of an answer that is no file */
#define LISTING_MAX  (4u << 20)
#define LISTING_PAGE "1000"
#define KEY_MAX      (BUCKET_FOLDER_MAX + 2 + TARGET_NAME_MAX)
#define ENCODED_MAX  (3 * KEY_MAX)
#define PLAIN        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~"
/* The size of a whole file is not known before, so it is read in pieces with their own timeouts. */
#define FIRST_PIECE (256u << 10)
#define LATER_PIECE (16u << 20)

struct bucket_target {
    struct target base;
    struct env_loop *loop;
    struct bucket_address address;
    struct transfers *transfers;
    struct transfer_lane *lane;
    struct lease lease;
    bool silent; /* the last request got no answer */
    bool warned_of_versions;
};

struct request {
    const char *method, *name; /* the latter for messages, too */
    bool listing;
    const char *query;
    const void *body;
    size_t len;
    uint64_t position, size; /* size 0: no range */
    /* The result */
    bool done;
    int error;
    long status;
    bool versioned;
    struct bytes answer;
    char reason[TRANSFER_REASON_MAX];
};

static struct bucket_target *bucket_of(struct target *t)
{
    return container_of(t, struct bucket_target, base);
}

/* The key of a file, percent-encoded. In a path, slashes stay. */
static void encode_key(const struct bucket_target *b, const char *name, bool in_path,
                       char ret_text[ENCODED_MAX])
{
    char key[KEY_MAX];
    size_t n = 0;
    (void)snprintf(key, sizeof(key), "%s%.*s", b->address.folder, TARGET_NAME_MAX - 1, name);
    for (const char *at = key; *at != '\0'; at++) {
        if (strchr(PLAIN, *at) != NULL || (in_path && *at == '/')) {
            ret_text[n++] = *at;
        } else {
            n += str_print(ret_text + n, 4, "%%%02X", (unsigned char)*at);
        }
    }
    ret_text[n] = '\0';
}

/* --- Requests --- */

static void on_done(struct transfer *t)
{
    struct request *r = t->data;
    r->done = true;
    r->error = t->error;
    r->status = t->status;
    r->versioned = t->header[0] != '\0' && strcmp(t->header, "null") != 0;
    r->answer = t->answer;
    bytes_init(&t->answer, 0);
    memcpy(r->reason, t->reason, sizeof(r->reason));
}

static void address_and_sign(const struct bucket_target *b, const struct request *r,
                             struct transfer *t)
{
    const struct bucket_address *a = &b->address;
    char key[ENCODED_MAX], path[sizeof(a->bucket) + ENCODED_MAX + 2];
    char headers[S3_HEADERS][S3_HEADER_MAX];
    encode_key(b, r->name, true, key);
    (void)snprintf(path, sizeof(path), "/%s%s%s", a->bucket, r->listing ? "" : "/",
                   r->listing ? "" : key);
    const struct s3_request signed_part = {.method = r->method,
                                           .host = strrchr(a->origin, '/') + 1,
                                           .path = path,
                                           .query = r->listing ? r->query : "",
                                           .region = a->region,
                                           .key = a->key,
                                           .secret = a->secret,
                                           .now_ms = env_wall_ms(b->base.env),
                                           .body = r->body,
                                           .len = r->len};
    s3_sign(&signed_part, headers);
    transfer_header(t, "Expect:"); /* removes them */
    transfer_header(t, "Content-Type:");
    for (unsigned i = 0; i < S3_HEADERS; i++) {
        transfer_header(t, "%s", headers[i]);
    }
    if (!str_format(t->url, sizeof(t->url), "%s%s%s%s", a->origin, path, r->listing ? "?" : "",
                    signed_part.query)) {
        t->incomplete = true;
    }
}

static int exchange(struct bucket_target *b, struct request *r)
{
    struct http_body *body = r->len > 0 ? http_body_copy(r->body, r->len) : NULL;
    struct transfer *t = r->len == 0 || body != NULL ? transfer_new(b->lane, 0) : NULL;
    if (t == NULL) {
        http_body_unref(body);
        return WEIR_ENOMEM;
    }
    address_and_sign(b, r, t);
    t->shared_body = body;
    t->data = r;
    t->method = r->method;
    t->wanted_header = "x-amz-version-id";
    t->tries = TRIES;
    t->timeout_ms = (uint32_t)(b->address.timeout_ms + (r->len + r->size) / BYTES_PER_MS);
    t->answer.max = r->listing ? LISTING_MAX : r->size + ERROR_MAX;
    if (r->size > 0) {
        transfer_header(t, "Range: bytes=%" PRIu64 "-%" PRIu64, r->position,
                        r->position + r->size - 1);
    }
    int rc = transfer_start(t, on_done);
    if (rc == 0) {
        env_loop_run_until(b->loop, &r->done);
    }
    return rc;
}

static int refusal(struct bucket_target *b, const struct request *r, struct error *err)
{
    const char *path = target_path(&b->base, r->name);
    struct cursor xml;
    char code[64];
    cursor_init(&xml, r->answer.data, r->answer.len);
    (void)s3_element(&xml, "Code", code, sizeof(code));
    code[strspn(code, PLAIN)] = '\0';
    if (r->status == 404 && strcmp(code, "NoSuchKey") == 0 && !r->listing) {
        return error_set(err, WEIR_ENOTFOUND, "%s: not found", path);
    }
    if (r->status == 404) {
        return error_set(err, WEIR_ECONFIG,
                         "%s has no bucket '%s'; create it, and write the target as "
                         "https://SERVER/BUCKET/FOLDER",
                         b->address.origin, b->address.bucket);
    }
    if (r->status == 507 || strstr(code, "Quota") != NULL || strstr(code, "StorageFull") != NULL) {
        return error_set(err, WEIR_ENOSPC,
                         "%s: the target is full (%s); free space, or lower "
                         "backup.keep_days",
                         path, code);
    }
    if (r->status == 401 || r->status == 403) {
        return error_set(err, WEIR_EAUTH,
                         "%s: refused (%s); check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and "
                         "AWS_REGION",
                         path, code);
    }
    return error_set(err, WEIR_EUNAVAILABLE, "%s: %s was answered with status %ld %s", path,
                     r->method, r->status, code);
}

/* The caller closes r->answer. */
static int ask(struct bucket_target *b, struct request *r, struct error *err)
{
    int rc = exchange(b, r);
    if (rc == 0 && r->error == WEIR_ETIMEOUT) { /* transfers repeat only other failures */
        bytes_close(&r->answer);
        r->done = false;
        rc = exchange(b, r);
    }
    if (rc != 0) {
        return error_set(err, rc, "%s: %s", target_path(&b->base, r->name), error_name(rc));
    }
    b->silent = r->error != 0;
    if (r->error != 0) {
        return error_set(err, r->error, "%s: %s", target_path(&b->base, r->name), r->reason);
    }
    if (r->status == 416 && r->size > 0) { /* the range begins behind the end */
        r->answer.len = 0;
        return 0;
    }
    if (r->status / 100 != 2) {
        return refusal(b, r, err);
    }
    if (r->versioned && r->len > 0 && !b->warned_of_versions) {
        b->warned_of_versions = true;
        log_warn("s3_keeps_versions", "reason=" LOG_Q,
                 "expired backups stay in the bucket unless a lifecycle rule removes old versions");
    }
    return 0;
}

/* --- Files --- */

/* Appends to `out`. */
static int get_range(struct target *t, const char *name, uint64_t position, uint64_t size,
                     struct bytes *out, struct error *err)
{
    struct request r = {.method = "GET", .name = name, .position = position, .size = size};
    int rc = ask(bucket_of(t), &r, err);
    if (rc == 0 && r.answer.len > 0) {
        bytes_put(out, r.answer.data, r.answer.len);
        rc = bytes_error(out);
        if (rc != 0) {
            (void)error_set(err, rc, "%s: %s", target_path(t, name), error_name(rc));
        }
    }
    bytes_close(&r.answer);
    return rc;
}

static int bucket_get(struct target *t, const char *name, uint64_t position, uint64_t size,
                      struct bytes *out, struct error *err)
{
    if (size > 0) {
        return get_range(t, name, position, size, out, err);
    }
    uint64_t asked = FIRST_PIECE;
    int rc = get_range(t, name, 0, asked, out, err);
    while (rc == 0 && out->len == asked) {
        rc = get_range(t, name, asked, LATER_PIECE, out, err);
        asked += LATER_PIECE;
    }
    return rc;
}

static int bucket_put(struct target *t, const char *name, const void *data, size_t len,
                      struct error *err)
{
    struct request r = {.method = "PUT", .name = name, .body = data, .len = len};
    int rc = ask(bucket_of(t), &r, err);
    bytes_close(&r.answer);
    return rc;
}

static int bucket_remove(struct target *t, const char *name, struct error *err)
{
    struct request r = {.method = "DELETE", .name = name};
    int rc = ask(bucket_of(t), &r, err);
    bytes_close(&r.answer);
    return rc;
}

struct listing {
    const char *folder;
    char after[TARGET_NAME_MAX];
    bool advanced;
    target_list_cb cb;
    void *data;
    int result; /* of cb */
};

static int list_one(void *data, const char *key, uint64_t size)
{
    struct listing *l = data;
    const char *slash = strrchr(key, '/');
    char name[TARGET_NAME_MAX];
    (void)size;
    if (slash == NULL || !str_format(name, sizeof(name), "%s%s", l->folder, slash) ||
        strcmp(name, l->after) <= 0) {
        return 0;
    }
    memcpy(l->after, name, sizeof(name));
    l->advanced = true;
    l->result = l->cb(l->data, name);
    return l->result;
}

/* 1: there is another page. */
static int list_page(struct bucket_target *b, const char *prefix, struct listing *l,
                     struct error *err)
{
    char after[ENCODED_MAX], query[2 * ENCODED_MAX + 64];
    struct request r = {.method = "GET", .name = l->folder, .listing = true, .query = query};
    encode_key(b, l->after, false, after);
    (void)snprintf(query, sizeof(query),
                   "list-type=2&max-keys=" LISTING_PAGE "&prefix=%s&start-after=%s", prefix, after);
    l->advanced = false;
    int rc = ask(b, &r, err);
    if (rc == 0) {
        rc = s3_listing(r.answer.data, r.answer.len, list_one, l);
        if (l->result == 0 && (rc < 0 || (rc == 1 && !l->advanced))) {
            rc = error_set(err, WEIR_EPROTO, "%s: the answer is no listing of a bucket",
                           target_path(&b->base, l->folder));
        }
    }
    bytes_close(&r.answer);
    return rc;
}

static int bucket_list(struct target *t, const char *folder, target_list_cb cb, void *data,
                       struct error *err)
{
    struct listing l = {.folder = folder, .cb = cb, .data = data};
    char prefix[ENCODED_MAX];
    int rc = 1;
    (void)snprintf(l.after, sizeof(l.after), "%s/", folder);
    encode_key(bucket_of(t), l.after, false, prefix);
    while (rc == 1 && l.result == 0) {
        rc = list_page(bucket_of(t), prefix, &l, err);
    }
    return rc;
}

/* --- The target --- */

static int bucket_lock(struct target *t, struct error *err)
{
    return lease_hold(&bucket_of(t)->lease, t, err);
}

static void on_freed(void *data)
{
    *(bool *)data = true;
}

static void bucket_close(struct target *t)
{
    struct bucket_target *b = bucket_of(t);
    bool freed = false;
    if (!b->silent) {
        lease_release(&b->lease, t);
    }
    if (b->transfers != NULL) {
        transfers_free(b->transfers, on_freed, &freed);
        env_loop_run_until(b->loop, &freed);
    }
    sodium_memzero(&b->address, sizeof(b->address));
    free(b);
}

static const struct target_ops bucket_ops = {.get = bucket_get,
                                             .put = bucket_put,
                                             .remove = bucket_remove,
                                             .list = bucket_list,
                                             .lock = bucket_lock,
                                             .close = bucket_close};

int target_bucket_open(const struct target_options *options, struct target **ret_target,
                       struct error *err)
{
    struct bucket_target *b = calloc(1, sizeof(*b));
    if (b == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    b->base = (struct target){.ops = &bucket_ops, .env = options->env, .remote = true};
    b->loop = options->loop;
    int rc = bucket_address_parse(options, &b->address, err);
    if (rc == 0) {
        rc = transfers_new(options->env, &b->transfers, err);
    }
    if (rc == 0) {
        b->lane = transfer_lane_new(b->transfers, 1, 1);
        rc = b->lane != NULL ? 0 : error_set(err, WEIR_ENOMEM, "out of memory");
    }
    if (rc != 0) {
        bucket_close(&b->base);
        return rc;
    }
    /* Only messages use it. */
    size_t len = str_shorten(b->base.root, sizeof(b->base.root), "%s/%s/%s", b->address.origin,
                             b->address.bucket, b->address.folder);
    b->base.root[len - 1] = '\0';
    *ret_target = &b->base;
    return 0;
}
