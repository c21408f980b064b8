/* Adjacent bytes of an object that lie in several bodies, such as the parts of a segment. They are
 * written without being joined. Loop thread; io threads may read them. */
#ifndef STORE_PIECES_H
#define STORE_PIECES_H

#include "net/http.h"

#define STORE_PIECES_MAX 32

/* Zeroed, it is empty. */
struct store_pieces {
    unsigned n;
    size_t len; /* of all */
    struct http_body *at[STORE_PIECES_MAX];
};

/* It takes no reference. There must be room. */
void store_pieces_add(struct store_pieces *p, struct http_body *body);
void store_pieces_ref(const struct store_pieces *p);
void store_pieces_unref(const struct store_pieces *p);
/* The caller gets a reference. NULL: out of memory. */
struct http_body *store_pieces_join(const struct store_pieces *p);
/* True if they have the same bytes, divided in the same way. */
bool store_pieces_equal(const struct store_pieces *a, const struct store_pieces *b);

/* A body for the caller to fill, which reaches that position of a file without a copy. NULL: out of
 * memory. */
struct http_body *store_body_new(uint64_t position, size_t size);

#endif
