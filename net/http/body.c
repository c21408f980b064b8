#include <stdlib.h>
#include <string.h>

#include "net/http/file.h"
#include "net/http/in_place.h"

#define GZIP_MIN 860    /* smaller ones fit a packet uncompressed */
#define GZIP_MAX 131072 /* compressing it blocks the loop for about a millisecond */

struct http_body *http_body_new(uint8_t *data, size_t len)
{
    struct http_body *body = malloc(sizeof(*body));
    if (body == NULL) {
        free(data);
        return NULL;
    }
    *body = (struct http_body){.refs = 1, .len = len, .data = data};
    return body;
}

struct http_body *http_body_copy(const void *data, size_t len)
{
    uint8_t *copy = malloc(len > 0 ? len : 1);
    if (copy == NULL) {
        return NULL;
    }
    if (len > 0) {
        memcpy(copy, data, len);
    }
    return http_body_new(copy, len);
}

static void slice_free(struct http_body *body)
{
    http_body_unref(body->whole);
    free(body);
}

struct http_body *http_body_slice(struct http_body *whole, size_t offset, size_t size)
{
    if (offset == 0 && size == whole->len) {
        return http_body_ref(whole);
    }
    struct http_body *slice = malloc(sizeof(*slice));
    if (slice == NULL) {
        return NULL;
    }
    *slice = (struct http_body){.refs = 1,
                                .len = size,
                                .data = whole->data + offset,
                                .free_cb = slice_free,
                                .whole = http_body_ref(whole)};
    return slice;
}

struct http_body *http_body_ref(struct http_body *body)
{
    body->refs++;
    return body;
}

void http_body_unref(struct http_body *body)
{
    if (body == NULL || --body->refs > 0) {
        return;
    }
    http_body_unref(body->gzip);
    if (body->file != NULL) {
        http_file_free(body->file);
    }
    if (body->free_cb != NULL) {
        body->free_cb(body);
        return;
    }
    free(body->data);
    free(body);
}

/* Eight bytes a step. Not cryptographic: it only distinguishes states of one resource. */
uint64_t http_body_tag(struct http_body *body)
{
    const uint64_t prime = 0x9e3779b97f4a7c15;
    uint64_t h = body->len * prime + 1;
    size_t i = 0;
    if (body->tag != 0) {
        return body->tag;
    }
    for (; i + 8 <= body->len; i += 8) {
        h = (h ^ load_le64(body->data + i)) * prime;
        h ^= h >> 29;
    }
    for (; i < body->len; i++) {
        h = (h ^ body->data[i]) * prime;
        h ^= h >> 29;
    }
    body->tag = h != 0 ? h : 1;
    return body->tag;
}

void http_body_set_gzip(struct http_body *body, struct http_body *gzip)
{
    http_body_unref(body->gzip);
    body->gzip = gzip;
    body->gzip_asked = true;
}

struct http_body *http_body_gzip(struct http_body *body, bool small_too)
{
    bool wanted = body->len <= GZIP_MAX && (small_too || body->len >= GZIP_MIN);
    if (body->gzip == NULL && wanted && (small_too || !body->gzip_asked)) {
        http_body_set_gzip(body, http_gzip(body->data, body->len));
    }
    bool smaller = body->gzip != NULL && body->gzip->len < body->len;
    return smaller || small_too ? body->gzip : NULL;
}
