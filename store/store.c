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
#include "store/file.h"
#include "store/pack.h"

#define BROADCAST_HEX  16
#define NAME_MAX_BYTES 64
#define NAME_CHARS     "0123456789abcdefghijklmnopqrstuvwxyz._-"
#define HEX_DIGITS     "0123456789abcdef"
#define PREPARED       1024 /* broadcasts written at a time, roughly */
#define COMPLAINTS_NS  UINT64_C(60000000000)

/* An object with requests or a descriptor. Idle ones are closed, oldest first. */
struct file {
    struct store *store;
    struct map_link link; /* in the store, until it is being closed */
    struct list idle;     /* in the store, while it has no requests */
    struct list puts;     /* in flight */
    unsigned n_inflight;
    struct env_call closing;
    struct store_file disk; /* while there are requests, only they use its state */
};

struct request {
    struct env_call call;
    env_call_fn run;
    env_call_cb end;
    struct env_defer defer; /* of a get that needs no disk */
    struct list link;       /* of a put, in its file */
    struct store *store;
    struct file *file; /* NULL: it needs no disk */
    struct store_change change;
    uint64_t position, size, started_ns;
    uint8_t *buf;
    struct http_body *body;
    bool quiet;
    uint64_t *ret_bytes; /* of store_pack */
    store_put_cb cb;     /* or, of a get: */
    store_get_cb get_cb;
    void *data;
};

struct store {
    struct env *env;
    struct store_options options;
    struct store_cache *cache;
    struct map files;
    struct list idle;
    unsigned n_idle, n_inflight;
    char prepared[PREPARED][BROADCAST_HEX + 1]; /* broadcasts with existing folders */
    struct env_defer close_defer;
    void (*close_cb)(void *data);
    void *close_data;
    void (*watch)(void *data, const char *object);
    void *watch_data;
    bool closing;
    struct log_throttle complaints;
    struct metric *put_bytes, *put_errors, *cache_hits, *disk_reads;
    struct metric_histogram *put_us;
    char dir[];
};

bool store_object_valid(const char *object)
{
    size_t i = strspn(object, HEX_DIGITS);
    /* A leading dot would allow "." and "..". */
    if (i != BROADCAST_HEX || object[i] != '/' || object[i + 1] == '.') {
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
    s->put_bytes = metric_counter("weir_store_put_bytes_total", "", "Bytes stored durably.");
    s->put_errors =
        metric_counter("weir_store_put_errors_total", "", "Parts that could not be stored.");
    s->cache_hits = metric_counter("weir_store_cache_hits_total", "", "Reads from memory.");
    s->disk_reads = metric_counter("weir_store_disk_reads_total", "", "Reads from disk.");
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

static void close_idle(struct file *f);

static void close_when_done(struct store *s)
{
    while (s->closing && !list_empty(&s->idle)) {
        close_idle(list_entry(s->idle.next, struct file, idle));
    }
    if (s->closing && s->n_inflight == 0) {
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

/* --- Files --- */

static struct file *file_find(struct store *s, const char *name)
{
    return MAP_GET(&s->files, name, struct file, disk.name);
}

void store_folder(const struct store *s, const char *object, char path[STORE_PATH_MAX])
{
    (void)snprintf(path, STORE_PATH_MAX, "%s/%.2s/%.16s", s->dir, object, object);
}

/* Uses the last digits: an id is random, except for its lowest bit. */
static char *prepared_slot(struct store *s, const char *object)
{
    uint64_t id = strtoull(object, NULL, 16); /* ends at the slash */
    return s->prepared[(id >> 1) % PREPARED];
}

void store_watch(struct store *s, void (*cb)(void *data, const char *object), void *data)
{
    s->watch = cb;
    s->watch_data = data;
}

/* Closing can wait for the disk too, for example when it frees a deleted file. */
static int run_close(struct env_call *call)
{
    store_file_close(&((struct file *)call->data)->disk);
    return 0;
}

static void on_closed(struct env_call *call, int status)
{
    struct file *f = call->data;
    struct store *s = f->store;
    (void)status;
    free(f);
    store_release(s);
}

static void close_idle(struct file *f)
{
    struct store *s = f->store;
    assert(f->n_inflight == 0);
    list_remove(&f->idle);
    s->n_idle--;
    map_remove(&s->files, &f->link);
    f->closing.data = f;
    env_call_start(store_hold(s), map_hash_text(f->disk.name), &f->closing, run_close, on_closed);
}

/* Counts one more request for the object. NULL: out of memory. */
static struct file *file_take(struct store *s, const char *object)
{
    struct file *f = file_find(s, object);
    if (f == NULL) {
        f = calloc(1, sizeof(*f));
        if (f == NULL) {
            return NULL;
        }
        f->store = s;
        f->disk.env = s->env;
        f->disk.dir = s->dir;
        memcpy(f->disk.name, object, strlen(object) + 1);
        list_init(&f->idle);
        list_init(&f->puts);
        map_add(&s->files, &f->link, map_hash_text(object));
    } else if (f->n_inflight == 0) {
        list_remove(&f->idle);
        s->n_idle--;
    }
    f->n_inflight++;
    return f;
}

static void file_release(struct file *f)
{
    struct store *s = f->store;
    if (--f->n_inflight > 0) {
        return;
    }
    f->disk.uses_pack = false;
    if (f->disk.handle == NULL) {
        map_remove(&s->files, &f->link);
        free(f);
        return;
    }
    list_push_back(&s->idle, &f->idle);
    if (++s->n_idle > STORE_FILES_IDLE_MAX) {
        close_idle(list_entry(s->idle.next, struct file, idle));
    }
}

/* --- Requests --- */

static int request_new(struct store *s, const char *object, void *data,
                       struct request **ret_request, struct error *err)
{
    if (s->closing) {
        return error_set(err, WEIR_ECLOSED, "store: closing");
    }
    if (!store_object_valid(object)) {
        return error_set(err, WEIR_EINVAL, "store: bad object name");
    }
    if (s->n_inflight >= STORE_INFLIGHT_MAX) {
        return error_set(err, WEIR_EBUSY, "store: too many requests");
    }
    struct request *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return error_set(err, WEIR_ENOMEM, "object %s: out of memory", object);
    }
    r->store = s;
    r->data = data;
    r->call.data = r->defer.data = r;
    r->change.free_bytes_min = s->options.free_bytes_min;
    r->change.folder_ready = strncmp(prepared_slot(s, object), object, BROADCAST_HEX) == 0;
    list_init(&r->link);
    *ret_request = r;
    return 0;
}

static void request_free(struct request *r)
{
    http_body_unref(r->body);
    free(r->buf);
    free(r);
}

/* Its callback may use the store again. */
static void request_end(struct env_call *call, int status)
{
    struct request *r = call->data;
    struct store *s = r->store;
    if (r->change.created && r->change.folder_ready) {
        memcpy(prepared_slot(s, r->file->disk.name), r->file->disk.name, BROADCAST_HEX);
    }
    if (r->change.created && s->watch != NULL) {
        s->watch(s->watch_data, r->file->disk.name);
    }
    list_remove(&r->link);
    if (r->file != NULL) {
        file_release(r->file);
    }
    s->n_inflight--;
    if (r->get_cb != NULL) {
        r->get_cb(r->data, status, r->body);
    } else {
        r->cb(r->data, status);
    }
    request_free(r);
    close_when_done(s);
}

/* Once a request has moved to the pack's queue, all later ones follow, and keep their order. */
static int run_on_own_queue(struct env_call *call)
{
    struct request *r = call->data;
    return r->file->disk.uses_pack ? STORE_FILE_USES_PACK : r->run(call);
}

static void on_own_queue_done(struct env_call *call, int status)
{
    struct request *r = call->data;
    if (status == STORE_FILE_USES_PACK) {
        env_call_start(r->store->env, store_pack_key(r->file->disk.name), call, r->run, r->end);
    } else {
        r->end(call, status);
    }
}

/* The requests for one object run in order. After a failure, `r` is gone. */
static int request_start(struct request *r, const char *object, env_call_fn run, env_call_cb end,
                         struct error *err)
{
    r->file = file_take(r->store, object);
    if (r->file == NULL) {
        request_free(r);
        return error_set(err, WEIR_ENOMEM, "object %s: out of memory", object);
    }
    r->run = run;
    r->end = end;
    env_call_start(store_hold(r->store), map_hash_text(object), &r->call, run_on_own_queue,
                   on_own_queue_done);
    return 0;
}

/* --- Put --- */

static int run_put(struct env_call *call)
{
    struct request *r = call->data;
    return store_file_write(&r->file->disk, &r->change, r->position, r->body);
}

static void put_end(struct env_call *call, int status)
{
    struct request *r = call->data;
    struct store *s = r->store;
    uint64_t now_ns = env_now_ns(s->env);
    if (status != 0) {
        metric_add(s->put_errors, 1);
    } else {
        metric_add(s->put_bytes, (int64_t)r->body->len);
        metric_observe_us(s->put_us, (now_ns - r->started_ns) / 1000);
    }
    if (status == 0 && !r->quiet) {
        store_cache_offer(s->cache, r->file->disk.name, r->position, r->body, now_ns);
    }
    request_end(call, status);
}

static int put_start(struct store *s, const char *object, uint64_t position,
                     struct http_body *bytes, bool quiet, store_put_cb cb, void *data,
                     struct error *err)
{
    struct request *r = NULL;
    size_t n = bytes->len;
    if (n == 0) {
        return error_set(err, WEIR_EINVAL, "object %s: empty put", object);
    }
    if (n > STORE_PUT_MAX || position > STORE_OBJECT_MAX || position + n > STORE_OBJECT_MAX) {
        return error_set(err, WEIR_ETOOBIG, "object %s: %zu bytes at %" PRIu64, object, n,
                         position);
    }
    int rc = request_new(s, object, data, &r, err);
    if (r == NULL) {
        return rc;
    }
    r->cb = cb;
    r->quiet = quiet;
    r->body = http_body_ref(bytes);
    r->position = position;
    r->started_ns = env_now_ns(s->env);
    rc = request_start(r, object, run_put, put_end, err);
    if (rc == 0) {
        list_push_back(&r->file->puts, &r->link);
    }
    return rc;
}

int store_put(struct store *s, const char *object, uint64_t position, struct http_body *bytes,
              store_put_cb cb, void *data, struct error *err)
{
    /* No viewer reads the pieces of an upload, and they would displace live parts. */
    bool is_quiet = strstr(object, "/upload-") != NULL;
    return put_start(s, object, position, bytes, is_quiet, cb, data, err);
}

int store_put_quiet(struct store *s, const char *object, uint64_t position, struct http_body *bytes,
                    store_put_cb cb, void *data, struct error *err)
{
    return put_start(s, object, position, bytes, true, cb, data, err);
}

/* --- Get --- */

/* Size 0: to the end. */
static bool being_written(const struct file *f, uint64_t position, uint64_t size)
{
    LIST_FOREACH(it, &f->puts)
    {
        const struct request *put = list_entry(it, struct request, link);
        if ((size == 0 || put->position < position + size) &&
            position < put->position + put->body->len) {
            return true;
        }
    }
    return false;
}

static int allocate_rest(struct request *r)
{
    uint64_t end = 0;
    int rc = store_file_size(&r->file->disk, &end);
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

static int run_get(struct env_call *call)
{
    struct request *r = call->data;
    int rc = r->size == 0 ? allocate_rest(r) : 0;
    return rc == 0 ? store_file_read(&r->file->disk, r->position, r->buf, r->size) : rc;
}

/* The bytes are not cached, because they are unchecked. store_fetch caches those that match their
 * CRC. */
static void get_end(struct env_call *call, int status)
{
    struct request *r = call->data;
    metric_add(r->store->disk_reads, status != WEIR_ENOTFOUND);
    if (status == 0) {
        r->body = http_body_new(r->buf, r->size);
        r->buf = NULL;
        status = r->body == NULL ? WEIR_ENOMEM : 0;
    }
    request_end(call, status);
}

static void get_deferred(struct env_defer *defer)
{
    struct request *r = defer->data;
    request_end(&r->call, r->body != NULL ? 0 : WEIR_ENOTFOUND);
}

static int get_start(struct store *s, const char *object, uint64_t position, uint64_t size,
                     bool quiet, store_get_cb cb, void *data, struct error *err)
{
    struct request *r = NULL;
    if (size > STORE_PUT_MAX || position > STORE_OBJECT_MAX) {
        return error_set(err, WEIR_ETOOBIG, "object %s: %" PRIu64 " bytes at %" PRIu64, object,
                         size, position);
    }
    int rc = request_new(s, object, data, &r, err);
    if (r == NULL) {
        return rc;
    }
    const struct file *f = file_find(s, object);
    r->get_cb = cb;
    r->position = position;
    r->size = size;
    r->body = quiet ? NULL : store_cached(s, object, position, size);
    if (r->body != NULL || (f != NULL && being_written(f, position, size))) {
        env_defer(store_hold(s), &r->defer, get_deferred);
        return 0;
    }
    /* On the loop, so that the cache's memory is not spread over the heaps of all io threads. */
    if (size > 0 && (r->buf = malloc(size)) == NULL) {
        request_free(r);
        return error_set(err, WEIR_ENOMEM, "object %s: out of memory", object);
    }
    return request_start(r, object, run_get, get_end, err);
}

int store_get(struct store *s, const char *object, uint64_t position, uint64_t size,
              store_get_cb cb, void *data, struct error *err)
{
    return get_start(s, object, position, size, false, cb, data, err);
}

int store_get_quiet(struct store *s, const char *object, uint64_t position, uint64_t size,
                    store_get_cb cb, void *data, struct error *err)
{
    return get_start(s, object, position, size, true, cb, data, err);
}

struct http_body *store_cached(struct store *s, const char *object, uint64_t position,
                               uint64_t size)
{
    struct http_body *body = store_cache_get(s->cache, object, position, size);
    metric_add(s->cache_hits, body != NULL ? 1 : 0);
    return body;
}

void store_cache_keep(struct store *s, const char *object, uint64_t position,
                      struct http_body *body)
{
    store_cache_put(s->cache, object, position, body);
}

/* --- Replicas that are repaired in the background --- */

static int run_suspect(struct env_call *call)
{
    struct request *r = call->data;
    return store_file_suspect(&r->file->disk, &r->change);
}

static int run_trust(struct env_call *call)
{
    return store_file_trust(&((struct request *)call->data)->file->disk);
}

static int change_start(struct store *s, const char *object, env_call_fn run, env_call_cb end,
                        store_put_cb cb, void *data)
{
    struct request *r = NULL;
    int rc = request_new(s, object, data, &r, NULL);
    if (r == NULL) {
        return rc;
    }
    r->cb = cb;
    return request_start(r, object, run, end, NULL);
}

int store_suspect(struct store *s, const char *object, store_put_cb cb, void *data)
{
    return change_start(s, object, run_suspect, request_end, cb, data);
}

int store_trust(struct store *s, const char *object, store_put_cb cb, void *data)
{
    return change_start(s, object, run_trust, request_end, cb, data);
}

static int run_remove(struct env_call *call)
{
    struct request *r = call->data;
    return store_file_remove(&r->file->disk, &r->change);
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
static void remove_end(struct env_call *call, int status)
{
    const struct request *r = call->data;
    if (r->change.pack_failed) {
        complain_of_pack(r->store, r->file->disk.name, status);
    }
    store_cache_forget(r->store->cache, r->file->disk.name);
    request_end(call, status);
}

int store_remove(struct store *s, const char *object, store_put_cb cb, void *data)
{
    const struct file *f = file_find(s, object);
    if (f != NULL && !list_empty(&f->puts)) {
        return WEIR_EBUSY;
    }
    return change_start(s, object, run_remove, remove_end, cb, data);
}

/* --- Packs --- */

static int run_pack(struct env_call *call)
{
    struct request *r = call->data;
    return store_file_pack(&r->file->disk, &r->change, &r->size);
}

static void pack_end(struct env_call *call, int status)
{
    const struct request *r = call->data;
    if (status == 0) {
        *r->ret_bytes = r->size;
    }
    request_end(call, status);
}

int store_pack(struct store *s, const char *object, uint64_t *ret_bytes, store_put_cb cb,
               void *data)
{
    struct request *r = NULL;
    int rc = store_can_pack(object) ? request_new(s, object, data, &r, NULL) : WEIR_EINVAL;
    if (r == NULL) {
        return rc;
    }
    r->cb = cb;
    r->ret_bytes = ret_bytes;
    return request_start(r, object, run_pack, pack_end, NULL);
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
    if (s->closing || i != BROADCAST_HEX || broadcast[i] != 0) {
        return s->closing ? WEIR_ECLOSED : WEIR_EINVAL;
    }
    MAP_FOREACH(it, &s->files)
    {
        struct file *f = container_of(it, struct file, link);
        if (strncmp(f->disk.name, broadcast, BROADCAST_HEX) != 0) {
            continue;
        }
        if (f->n_inflight > 0) {
            return WEIR_EBUSY;
        }
        close_idle(f);
    }
    store_cache_drop(s->cache, broadcast);
    prepared_slot(s, broadcast)[0] = 0;
    (void)snprintf(ret_path, size, "%s/%.2s/%s", s->dir, broadcast, broadcast);
    return 0;
}

struct env *store_hold(struct store *s)
{
    s->n_inflight++;
    return s->env;
}

void store_release(struct store *s)
{
    s->n_inflight--;
    close_when_done(s);
}
