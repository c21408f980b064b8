/* One upstream request for an entry. It continues when its waiters leave. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_call.h"
#include "base/map.h"
#include "base/system/call_keys.h"
#include "net/http/relayed.h"
#include "nodes/upstream/cache/cache_priv.h"
#include "nodes/upstream/cache/ffmpeg.h"
#include "nodes/upstream/forward/headers.h"

#define TIMEOUT_MS 15000
/* A node holds a blocking request for three target durations. */
#define BLOCKING_TIMEOUT_MS 45000
#define FAR_RELOADS_MAX     64
/* The server compresses smaller texts itself, on the loop. */
#define LARGE_TEXT_BYTES (128u << 10)
#define GUNZIP_MAX       (1u << 20) /* bytes; a live playlist has a few thousand */

struct cache_fetch {
    struct cache *cache;
    struct cache_entry *entry;       /* NULL: cancelled during the compression */
    struct outbound *outbound;       /* NULL: the answer is complete */
    struct cache_response *earlier;  /* to be confirmed; NULL: none */
    struct cache_response *response; /* NULL: no head yet */
    struct bytes body;
    size_t reserved, earlier_size; /* its shares of arriving_bytes */
    uint64_t started, started_ns;
    bool is_live, is_far, is_unchecked, is_compressing;
    struct env_call compression;
    struct http_body *gzip;
};

static bool may_block(const struct cache_object *object)
{
    return object->reload.has_msn || cache_object_is(object, EDGE_PART);
}

static void fetch_free(struct cache_fetch *f)
{
    cache_response_unref(f->earlier);
    cache_response_unref(f->response);
    bytes_close(&f->body);
    free(f);
}

void cache_fetch_cancel(struct cache_fetch *f)
{
    if (f == NULL) {
        return;
    }
    if (f->outbound != NULL) {
        outbound_cancel(f->outbound);
    }
    cache_unreserve(f->cache, f->reserved + f->earlier_size);
    f->cache->n_fetches--;
    f->entry->channel->n_far_reloads -= f->is_far;
    f->entry->fetch = NULL;
    f->entry = NULL;
    if (!f->is_compressing) {
        fetch_free(f);
    }
}

/* The whole playlist of a broadcast that has not ended. A client that has just learnt of the end
 * must not get it: it would take the recording for a live stream, and begin near its end. Delta
 * updates are left out, because only a player that already follows the playlist asks for them. */
static bool is_of_running_broadcast(const struct cache_object *object,
                                    const struct cache_response *r)
{
    static const char end[] = "#EXT-X-ENDLIST\n";
    const size_t n = sizeof(end) - 1;
    if (!cache_object_is(object, EDGE_VOD_PLAYLIST) || object->reload.skip || r->status != 200) {
        return false;
    }
    return r->body->len < n || memcmp(r->body->data + r->body->len - n, end, n) != 0;
}

static void finish(struct cache_fetch *f, int code)
{
    struct cache *cache = f->cache;
    struct cache_entry *entry = f->entry;
    struct cache_response *response = code == 0 ? cache_response_ref(f->response) : NULL;
    uint64_t started = f->started;
    if (response != NULL && cache->options.revalidates_running &&
        is_of_running_broadcast(&entry->object, response)) {
        response->lifetime_ns = 0;
    }
    cache_fetch_cancel(f);
    cache_complete(cache, entry, response, code, started);
    cache_response_unref(response);
}

/* An object that is too large for the cache is forwarded. */
static int reserve(struct cache_fetch *f, uint64_t n)
{
    if (f->reserved + n > f->body.max) {
        return WEIR_EINVAL;
    }
    if (!cache_reserve(f->cache, n, f->is_live)) {
        return WEIR_EBUSY;
    }
    f->reserved += n;
    return 0;
}

static void on_head(void *data, const struct http_head *head)
{
    struct cache_fetch *f = data;
    const struct cache_object *object = &f->entry->object;
    uint64_t since_ns = may_block(object) ? env_now_ns(f->cache->options.env) : f->started_ns;
    cache_response_unref(f->response);
    f->response = NULL;
    bytes_close(&f->body);
    bytes_init(&f->body, f->cache->options.bytes_max / CACHE_OBJECT_SHARE);
    cache_unreserve(f->cache, f->reserved);
    f->reserved = 0;
    int rc = cache_response_new(object, head, outbound_is_at_parent(f->outbound), f->earlier,
                                since_ns, &f->response);
    if (rc == 0 && head->framing == HTTP_BODY_LENGTH) {
        rc = reserve(f, head->content_length);
    }
    if (rc != 0) {
        finish(f, rc);
    } else if (f->reserved > 0) {
        bytes_expect(&f->body, f->reserved);
    }
}

static void on_body(void *data, const uint8_t *bytes, size_t n)
{
    struct cache_fetch *f = data;
    int rc = f->body.len + n > f->reserved ? reserve(f, n) : 0; /* without a length */
    if (rc == 0) {
        bytes_put(&f->body, bytes, n);
        rc = bytes_error(&f->body);
    }
    if (rc != 0) {
        finish(f, rc);
    }
}

static int compress(struct env_call *call)
{
    struct cache_fetch *f = call->data;
    f->gzip = http_gzip(f->response->body->data, f->response->body->len);
    return 0;
}

static void on_compressed(struct env_call *call, int status)
{
    struct cache_fetch *f = call->data;
    f->is_compressing = false;
    http_body_set_gzip(f->response->body, f->gzip);
    if (f->entry != NULL) {
        finish(f, status);
    } else {
        fetch_free(f);
    }
}

/* NULL: out of memory. */
static struct http_body *take_body(struct cache_fetch *f)
{
    struct bytes taken = f->body;
    if (taken.len == 0 || taken.len < taken.cap) {
        return http_body_copy(taken.data, taken.len);
    }
    f->body = (struct bytes){0};
    return http_body_new(taken.data, taken.len);
}

/* As at a node: a recording's delta playlist is small, but requested every two seconds. */
static void compress_if_delta(const struct cache_object *object, struct cache_response *r)
{
    if (r->is_text && cache_object_is(object, EDGE_VOD_PLAYLIST) && object->reload.skip) {
        (void)http_body_gzip(r->body, true);
    }
}

/* Viewers get the hop's compressed bytes, which saves compressing them again. An answer that can't
 * be unpacked is not shared. */
static int unpack(struct cache_response *r)
{
    struct http_body *plain = http_gunzip(r->body->data, r->body->len, GUNZIP_MAX);
    if (plain == NULL) {
        return WEIR_EINVAL;
    }
    http_body_set_gzip(plain, r->body);
    r->body = plain;
    r->tag = http_body_tag(plain); /* as a node computes it */
    return 0;
}

static void on_done(void *data, int status)
{
    struct cache_fetch *f = data;
    struct cache_response *r = f->response;
    f->outbound = NULL;
    if (status < 0) {
        finish(f, status == WEIR_ETIMEOUT ? status : WEIR_EUNAVAILABLE);
        return;
    }
    if (r->body != NULL) { /* a 304 */
        finish(f, 0);
        return;
    }
    r->body = take_body(f);
    if (r->body == NULL) {
        finish(f, WEIR_ENOMEM);
    } else if (r->arrives_as_gzip) {
        finish(f, unpack(r));
    } else if (r->is_text && r->body->len > LARGE_TEXT_BYTES) {
        f->is_compressing = true;
        f->compression.data = f;
        env_call_start(f->cache->options.env, call_key_thread(CALL_THREAD_COMPRESSION),
                       &f->compression, compress, on_compressed);
    } else {
        compress_if_delta(&f->entry->object, r);
        finish(f, 0);
    }
}

static const char *routing_key_of(const struct cache_entry *entry, const struct http_exchange *ex)
{
    bool is_list_of_site = entry->object.kind == CACHE_STATE && entry->channel->name[0] == '\0';
    if (entry->object.kind == CACHE_PAGE || is_list_of_site) {
        return http_destination(ex);
    }
    return entry->channel->name[0] != '\0' ? entry->channel->name : entry->text;
}

static void put_headers(const struct cache_fetch *f, const struct http_exchange *ex,
                        struct bytes *out)
{
    if (f->entry->object.kind == CACHE_PAGE) {
        headers_put_viewer(ex, out);
    } else {
        bytes_printf(out, "X-Forwarded-Proto: https\r\n"); /* else a node may redirect it */
    }
    if (f->entry->object.kind == CACHE_VIDEO || f->entry->object.is_for_admitted) {
        bytes_printf(out, RIGHTS_HEADER ": " RIGHTS_KEEPS "\r\n");
    }
    if (f->entry->object.is_for_ffmpeg) {
        bytes_printf(out, "User-Agent: " CACHE_FFMPEG_AGENT "\r\n");
    }
    if (f->is_unchecked) {
        bytes_printf(out, RIGHTS_UNCHECKED_LINE);
    }
    if (f->earlier != NULL) {
        bytes_printf(out, "If-None-Match: \"%016" PRIx64 "\"\r\n", f->earlier->tag);
    } else if (f->entry->object.reload.has_msn) {
        bytes_printf(out, "Accept-Encoding: gzip\r\n");
    }
    bytes_put_u8(out, 0);
}

/* The media of one quality has about the same size in all channels. */
static uint32_t kind_of(const struct cache_object *object)
{
    if (!cache_object_is(object, EDGE_PART) && !cache_object_is(object, EDGE_SEGMENT)) {
        return 0;
    }
    return map_hash(object->path.rendition, strlen(object->path.rendition)) | 1;
}

static struct outbound *send_request(struct cache_fetch *f, const struct http_exchange *ex)
{
    static const struct outbound_events events = {on_head, on_body, on_done, NULL};
    const struct cache_entry *entry = f->entry;
    struct outbound *outbound = NULL;
    struct bytes headers;
    bytes_init(&headers, HTTP_HEAD_MAX);
    put_headers(f, ex, &headers);
    const struct outbound_request request = {
        .key = routing_key_of(entry, ex),
        .method = "GET",
        .target = entry->text + entry->object.target_at,
        .headers = (const char *)headers.data,
        .timeout_ms = may_block(&entry->object) ? BLOCKING_TIMEOUT_MS : TIMEOUT_MS,
        .kind = kind_of(&entry->object),
        .is_live = f->is_live,
        .is_fetch = true};
    if (bytes_error(&headers) == 0) {
        outbound = outbound_start(f->cache->options.outbounds, &request, &events, f);
    }
    bytes_close(&headers);
    return outbound;
}

/* The stale answer moves into the fetch, where no eviction can remove it before a 304. */
static void take_earlier(struct cache_fetch *f)
{
    struct cache_response *stale = f->entry->response;
    if (stale == NULL || stale->status != 200 || stale->tag == 0) {
        return;
    }
    size_t size = cache_response_size(stale);
    (void)cache_response_ref(stale);
    cache_entry_store(f->cache, f->entry, NULL);
    if (cache_reserve(f->cache, size, f->is_live)) {
        f->earlier = stale;
        f->earlier_size = size;
    } else {
        cache_response_unref(stale);
    }
}

int cache_fetch_start(struct cache *cache, struct cache_entry *entry,
                      const struct http_exchange *ex, bool is_unchecked)
{
    bool is_far = cache_live_is_far(entry);
    if (is_far && entry->channel->n_far_reloads == FAR_RELOADS_MAX) {
        return WEIR_ETOOBIG;
    }
    bool is_live = cache_live_has(cache, entry->text, &entry->object);
    if (cache->n_fetches >= forward_limit(CACHE_FETCHES_MAX, is_live)) {
        return WEIR_EBUSY;
    }
    struct cache_fetch *f = malloc(sizeof(*f));
    if (f == NULL) {
        return WEIR_ENOMEM;
    }
    *f = (struct cache_fetch){.cache = cache,
                              .entry = entry,
                              .started = ++cache->sequence,
                              .started_ns = env_now_ns(cache->options.env),
                              .is_live = is_live,
                              .is_far = is_far,
                              .is_unchecked = is_unchecked};
    entry->fetch = f;
    entry->channel->n_far_reloads += is_far;
    cache->n_fetches++;
    take_earlier(f);
    f->outbound = send_request(f, ex);
    if (f->outbound == NULL) {
        cache_fetch_cancel(f);
        return WEIR_ENOMEM;
    }
    return 0;
}

void cache_prefetch(struct cache *cache, const char *path)
{
    struct cache_key key;
    struct cache_entry *entry =
        cache_key_of_video(path, &key) ? cache_entry_get(cache, &key) : NULL;
    if (entry == NULL || entry->response != NULL || cache_entry_is_filling(entry)) {
        return;
    }
    if (cache_fetch_start(cache, entry, NULL, false) != 0) {
        cache_entry_release(cache, entry);
    }
}
