#include "store/store.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_call.h"
#include "base/logging.h"
#include "base/map.h"
#include "base/metrics.h"
#include "base/system/call_keys.h"
#include "store/cache.h"
#include "store/pack.h"
#include "store/queue.h"

#define NAME_MAX_BYTES 64
#define NAME_CHARS     "0123456789abcdefghijklmnopqrstuvwxyz._-"
#define HEX_DIGITS     "0123456789abcdef"
#define INIT_BYTES_MAX 16384
#define COMPLAINTS_NS  UINT64_C(60000000000)

bool store_object_valid(const char *object)
{
    size_t i = strspn(object, HEX_DIGITS);
    /* A leading dot would allow "." and "..". */
    if (i != STORE_BROADCAST_HEX || object[i] != '/' || object[i + 1] == '.') {
        return false;
    }
    const char *name = object + i + 1;
    size_t n = strspn(name, NAME_CHARS);
    return n > 0 && n <= NAME_MAX_BYTES && name[n] == 0 && !media_pack_is_file_name(name);
}

bool store_can_pack(const char *object)
{
    struct media_pack_name pack;
    unsigned slot = 0;
    return store_object_valid(object) && media_pack_name_of(object, &pack, &slot);
}

uint64_t store_pack_key(const char *object)
{
    struct media_pack_name pack;
    unsigned slot = 0;
    bool has_pack = media_pack_name_of(object, &pack, &slot);
    assert(has_pack);
    return call_key_slow(map_hash_text(pack.first));
}

static void store_metrics(struct store *s)
{
    s->put_bytes =
        metric_counter("weir_store_put_bytes_total", "", "Bytes of media stored durably.");
    s->put_errors =
        metric_counter("weir_store_put_errors_total", "", "Parts that could not be stored.");
    s->cache_hits = metric_counter("weir_store_cache_hits_total", "",
                                   "Reads of media that were served from memory.");
    s->disk_reads =
        metric_counter("weir_store_disk_reads_total", "", "Reads of media from this node's disk.");
    s->put_us = metric_histogram("weir_store_put_seconds", "", "Time to store a part durably.");
}

int store_open(struct env *env, const struct store_options *options, struct store **ret_store,
               struct error *err)
{
    size_t n = strlen(options->dir);
    if (n == 0 || n > STORE_DIR_MAX) {
        return error_set(err, WEIR_EINVAL, "store folder: name too long");
    }
    int rc = env_dir_make(env, options->dir, err);
    if (rc != 0) {
        return rc;
    }
    struct store *s = calloc(1, sizeof(*s) + n + 1);
    if (s == NULL || store_cache_new(options->cache_bytes_max, &s->cache) != 0) {
        free(s);
        return error_set(err, WEIR_ENOMEM, "store: out of memory");
    }
    memcpy(s->dir, options->dir, n + 1);
    s->env = env;
    s->options = *options;
    s->options.dir = s->dir;
    list_init(&s->idle);
    for (unsigned i = 0; i < STORE_QUEUES; i++) {
        list_init(&s->queues[i].files);
    }
    store_metrics(s);
    *ret_store = s;
    return 0;
}

static void close_run(struct env_defer *defer)
{
    struct store *s = defer->data;
    store_cache_free(s->cache);
    void (*cb)(void *data) = s->close_cb;
    void *data = s->close_data;
    free(s);
    cb(data);
}

static void close_when_done(struct store *s)
{
    if (s->closing) {
        store_close_idle_files(s);
    }
    if (s->closing && s->n_users == 0) {
        s->close_defer.data = s;
        env_defer(s->env, &s->close_defer, close_run);
    }
}

void store_close(struct store *s, void (*cb)(void *data), void *data)
{
    assert(!s->closing);
    s->closing = true;
    s->close_cb = cb;
    s->close_data = data;
    close_when_done(s);
}

void store_folder(const struct store *s, const char *object, char path[STORE_PATH_MAX])
{
    (void)snprintf(path, STORE_PATH_MAX, "%s/%.2s/%.16s", s->dir, object, object);
}

void store_watch(struct store *s, void (*cb)(void *data, const char *object), void *data)
{
    s->watch = cb;
    s->watch_data = data;
}

/* --- Put --- */

static int run_put(struct store_request *r, struct store_file *file)
{
    return store_file_write(file, &r->change, &r->write);
}

static int put_end(struct store_request *r, const char *object, int status)
{
    struct store *s = r->store;
    uint64_t now_ns = env_now_ns(s->env);
    if (status != 0) {
        metric_add(s->put_errors, 1);
        return status;
    }
    metric_add(s->put_bytes, (int64_t)r->write.bytes.len);
    metric_observe_us(s->put_us, (now_ns - r->started_ns) / 1000);
    if (r->quiet) {
        return 0;
    }
    uint64_t position = r->write.position;
    for (unsigned i = 0; i < r->write.bytes.n; i++) {
        struct http_body *body = r->write.bytes.at[i];
        if (r->kind != STORE_LIVE_PUTS) {
            store_cache_offer(s->cache, object, position, body, now_ns);
        } else if (!store_held_mark_on_disk(s, object, position, body->len)) {
            store_cache_offer_live(s->cache, object, position, body, now_ns);
        }
        position += body->len;
    }
    return 0;
}

int store_put_pieces(struct store *s, const struct store_access *a,
                     const struct store_pieces *bytes, store_put_cb cb, void *data,
                     struct store_request **ret_request, struct error *err)
{
    struct store_request *r = NULL;
    size_t n = bytes->len;
    if (n == 0) {
        return error_set(err, WEIR_EINVAL, "object %s: empty put", a->object);
    }
    if (n > STORE_PUT_MAX || a->position > STORE_OBJECT_MAX - n) {
        return error_set(err, WEIR_ETOOBIG, "object %s: %zu bytes at %" PRIu64, a->object, n,
                         a->position);
    }
    bool is_upload = strstr(a->object, "/upload-") != NULL; /* no viewer reads its pieces */
    bool is_live = a->priority == STORE_LIVE && !is_upload;
    int rc =
        store_request_new(s, is_live ? STORE_LIVE_PUTS : STORE_CHANGES, a->object, data, &r, err);
    if (r == NULL) {
        return rc;
    }
    r->run = run_put;
    r->end = put_end;
    r->cb = cb;
    r->quiet = a->is_quiet || is_upload;
    r->free_bytes_min += is_live || a->is_quiet ? 0 : s->options.reserve_bytes;
    if (is_live && n <= INIT_BYTES_MAX && strstr(a->object, "/init-") != NULL) {
        r->free_bytes_min = 0; /* the recording needs it once there is space again */
    }
    r->write = (struct store_write){.position = a->position, .bytes = *bytes};
    store_pieces_ref(bytes);
    r->started_ns = env_now_ns(s->env);
    rc = store_request_start(r, a->object, err);
    if (rc == 0 && ret_request != NULL) {
        *ret_request = r;
    }
    return rc;
}

int store_put_start(struct store *s, const struct store_access *a, struct http_body *bytes,
                    store_put_cb cb, void *data, struct store_request **ret_request,
                    struct error *err)
{
    struct store_pieces pieces = {0};
    store_pieces_add(&pieces, bytes);
    return store_put_pieces(s, a, &pieces, cb, data, ret_request, err);
}

int store_put(struct store *s, const char *object, uint64_t position, struct http_body *bytes,
              store_put_cb cb, void *data, struct error *err)
{
    const struct store_access access = {.object = object, .position = position};
    return store_put_start(s, &access, bytes, cb, data, NULL, err);
}

int store_put_quiet(struct store *s, const char *object, uint64_t position, struct http_body *bytes,
                    store_put_cb cb, void *data, struct error *err)
{
    const struct store_access access = {.object = object, .position = position, .is_quiet = true};
    return store_put_start(s, &access, bytes, cb, data, NULL, err);
}

/* --- Get --- */

static int allocate_rest(struct store_request *r, struct store_file *file)
{
    uint64_t end = 0;
    int rc = store_file_size(file, &end);
    if (rc != 0 || r->position >= end) {
        return rc != 0 ? rc : WEIR_ENOTFOUND;
    }
    r->size = end - r->position;
    if (r->size > STORE_PUT_MAX) {
        return WEIR_ETOOBIG;
    }
    r->buf = malloc(r->size);
    return r->buf != NULL ? 0 : WEIR_ENOMEM;
}

static int run_get(struct store_request *r, struct store_file *file)
{
    int rc = r->size == 0 ? allocate_rest(r, file) : 0;
    return rc == 0 ? store_file_read(file, r->position, r->buf, r->size) : rc;
}

/* The bytes are not cached, because they are unchecked. store_fetch caches those that match their
 * CRC. */
static int get_end(struct store_request *r, const char *object, int status)
{
    (void)object;
    metric_add(r->store->disk_reads, status != WEIR_ENOTFOUND);
    if (status != 0) {
        return status;
    }
    r->body = http_body_new(r->buf, r->size);
    r->buf = NULL;
    return r->body == NULL ? WEIR_ENOMEM : 0;
}

/* After a failure, `r` is gone. */
static int get_from_disk(struct store_request *r, const char *object, struct error *err)
{
    /* On the loop, so that the cache's memory is not spread over the heaps of all io threads. */
    if (r->size > 0 && (r->buf = malloc(r->size)) == NULL) {
        store_request_free(r);
        return error_set(err, WEIR_ENOMEM, "object %s: out of memory", object);
    }
    r->run = run_get;
    r->end = get_end;
    return store_request_start(r, object, err);
}

int store_get_start(struct store *s, const struct store_access *a, uint64_t size, store_get_cb cb,
                    void *data, struct store_request **ret_request, struct error *err)
{
    struct store_request *r = NULL;
    if (size > STORE_PUT_MAX || a->position > STORE_OBJECT_MAX) {
        return error_set(err, WEIR_ETOOBIG, "object %s: %" PRIu64 " bytes at %" PRIu64, a->object,
                         size, a->position);
    }
    enum store_queue_kind kind = a->priority == STORE_LIVE ? STORE_LIVE_READS : STORE_READS;
    int rc = store_request_new(s, kind, a->object, data, &r, err);
    if (r == NULL) {
        return rc;
    }
    r->get_cb = cb;
    r->position = a->position;
    r->size = size;
    r->body = a->is_quiet ? NULL : store_cached(s, a->object, a->position, size);
    if (r->body != NULL || store_is_being_written(s, a->object, a->position, size)) {
        store_request_answer_later(r, r->body != NULL ? 0 : WEIR_ENOTFOUND);
    } else {
        rc = get_from_disk(r, a->object, err);
    }
    if (rc == 0 && ret_request != NULL) {
        *ret_request = r;
    }
    return rc;
}

int store_get(struct store *s, const char *object, uint64_t position, uint64_t size,
              store_get_cb cb, void *data, struct error *err)
{
    const struct store_access access = {.object = object, .position = position};
    return store_get_start(s, &access, size, cb, data, NULL, err);
}

int store_get_quiet(struct store *s, const char *object, uint64_t position, uint64_t size,
                    store_get_cb cb, void *data, struct error *err)
{
    const struct store_access access = {.object = object, .position = position, .is_quiet = true};
    return store_get_start(s, &access, size, cb, data, NULL, err);
}

struct http_body *store_cached(struct store *s, const char *object, uint64_t position,
                               uint64_t size)
{
    struct http_body *body = store_cache_get(s->cache, object, position, size);
    if (body == NULL) {
        body = store_held_read(s, object, position, size);
    }
    metric_add(s->cache_hits, body != NULL ? 1 : 0);
    return body;
}

void store_cache_keep(struct store *s, const char *object, uint64_t position,
                      struct http_body *body)
{
    store_cache_age(s->cache, env_now_ns(s->env));
    store_cache_put(s->cache, object, position, body);
}

void store_cache_keep_live(struct store *s, const char *object, uint64_t position,
                           struct http_body *body)
{
    store_cache_put_live(s->cache, object, position, body, env_now_ns(s->env));
}

/* --- Replicas that are repaired in the background --- */

static int run_suspect(struct store_request *r, struct store_file *file)
{
    return store_file_suspect(file, &r->change);
}

static int run_trust(struct store_request *r, struct store_file *file)
{
    (void)r;
    return store_file_trust(file);
}

static int change_start(struct store *s, const char *object, store_run_fn run, store_end_fn end,
                        store_put_cb cb, void *data)
{
    struct store_request *r = NULL;
    int rc = store_request_new(s, STORE_CHANGES, object, data, &r, NULL);
    if (r == NULL) {
        return rc;
    }
    r->run = run;
    r->end = end;
    r->cb = cb;
    return store_request_start(r, object, NULL);
}

int store_suspect(struct store *s, const char *object, store_put_cb cb, void *data)
{
    return change_start(s, object, run_suspect, NULL, cb, data);
}

int store_trust(struct store *s, const char *object, store_put_cb cb, void *data)
{
    return change_start(s, object, run_trust, NULL, cb, data);
}

static int run_remove(struct store_request *r, struct store_file *file)
{
    return store_file_remove(file, &r->change);
}

static void complain_of_pack(struct store *s, const char *object, int status)
{
    char path[STORE_PATH_MAX];
    if (media_pack_path(s->dir, object, path) &&
        log_throttle_pass(&s->complaints, env_now_ns(s->env), COMPLAINTS_NS)) {
        log_warn("store_pack_not_cleared", "path=" LOG_Q " error=" LOG_Q, path, error_name(status));
    }
}

/* Earlier reads have ended by now, and can't bring it back into memory. */
static int remove_end(struct store_request *r, const char *object, int status)
{
    if (r->change.pack_failed) {
        complain_of_pack(r->store, object, status);
    }
    store_cache_forget(r->store->cache, object);
    return status;
}

int store_remove(struct store *s, const char *object, store_put_cb cb, void *data)
{
    if (store_is_being_written(s, object, 0, 0)) {
        return WEIR_EBUSY;
    }
    return change_start(s, object, run_remove, remove_end, cb, data);
}

/* --- Packs --- */

static int run_pack(struct store_request *r, struct store_file *file)
{
    return store_file_pack(file, &r->change, &r->size);
}

static int pack_end(struct store_request *r, const char *object, int status)
{
    (void)object;
    if (status == 0) {
        *r->ret_bytes = r->size;
    }
    return status;
}

int store_pack(struct store *s, const char *object, uint64_t *ret_bytes, store_put_cb cb,
               void *data)
{
    struct store_request *r = NULL;
    int rc = store_can_pack(object) ? store_request_new(s, STORE_CHANGES, object, data, &r, NULL)
                                    : WEIR_EINVAL;
    if (r == NULL) {
        return rc;
    }
    r->cb = cb;
    r->ret_bytes = ret_bytes;
    r->run = run_pack;
    r->end = pack_end;
    return store_request_start(r, object, NULL);
}

/* --- For the store's other files --- */

struct env *store_env(const struct store *s)
{
    return s->env;
}

const char *store_dir(const struct store *s)
{
    return s->dir;
}

bool store_is_closing(const struct store *s)
{
    return s->closing;
}

int store_forget(struct store *s, const char *broadcast, char *ret_path, size_t size)
{
    size_t i = strspn(broadcast, HEX_DIGITS);
    if (s->closing || i != STORE_BROADCAST_HEX || broadcast[i] != 0) {
        return s->closing ? WEIR_ECLOSED : WEIR_EINVAL;
    }
    int rc = store_close_files_of(s, broadcast);
    if (rc != 0) {
        return rc;
    }
    store_cache_drop(s->cache, broadcast);
    (void)snprintf(ret_path, size, "%s/%.2s/%s", s->dir, broadcast, broadcast);
    return 0;
}

struct env *store_retain(struct store *s)
{
    s->n_users++;
    return s->env;
}

void store_release(struct store *s)
{
    s->n_users--;
    close_when_done(s);
}
