#include "store/pieces.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/blocks.h"

#define ALIGNED_MIN (8 * (size_t)BLOCKS_SIZE) /* below it, the padding would waste too much */

void store_pieces_add(struct store_pieces *p, struct http_body *body)
{
    assert(p->n < STORE_PIECES_MAX);
    p->at[p->n++] = body;
    p->len += body->len;
}

void store_pieces_ref(const struct store_pieces *p)
{
    for (unsigned i = 0; i < p->n; i++) {
        (void)http_body_ref(p->at[i]);
    }
}

void store_pieces_unref(const struct store_pieces *p)
{
    for (unsigned i = 0; i < p->n; i++) {
        http_body_unref(p->at[i]);
    }
}

struct http_body *store_pieces_join(const struct store_pieces *p)
{
    if (p->n == 1) {
        return http_body_ref(p->at[0]);
    }
    struct http_body *all = store_body_new(0, p->len);
    size_t at = 0;
    for (unsigned i = 0; all != NULL && i < p->n; i++) {
        memcpy(all->data + at, p->at[i]->data, p->at[i]->len);
        at += p->at[i]->len;
    }
    return all;
}

static bool is_same(const struct http_body *a, const struct http_body *b)
{
    return a == b || (a->len == b->len && memcmp(a->data, b->data, a->len) == 0);
}

bool store_pieces_equal(const struct store_pieces *a, const struct store_pieces *b)
{
    bool is_equal = a->n == b->n;
    for (unsigned i = 0; is_equal && i < a->n; i++) {
        is_equal = is_same(a->at[i], b->at[i]);
    }
    return is_equal;
}

static void free_body(struct http_body *body)
{
    free(body);
}

struct http_body *store_body_new(uint64_t position, size_t size)
{
    size_t alignment = size >= ALIGNED_MIN ? BLOCKS_SIZE : 1;
    struct http_body *body = malloc(sizeof(*body) + alignment - 1 + size);
    if (body == NULL) {
        return NULL;
    }
    uint8_t *data = (uint8_t *)(body + 1);
    data += (position - (uintptr_t)data) % alignment;
    *body = (struct http_body){.refs = 1, .len = size, .data = data, .free_cb = free_body};
    return body;
}
