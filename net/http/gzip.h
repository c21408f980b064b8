/* Joins gzip pieces one at a time, for a body that is too large for http_gzip_join. */
#ifndef NET_HTTP_GZIP_H
#define NET_HTTP_GZIP_H

#include "base/bytes.h"
#include "net/http.h"

struct http_gzip_joint {
    struct bytes out; /* ends with the data of the last piece; bytes_close abandons it */
    uint32_t crc32;
    size_t n; /* bytes before compression */
};

/* `expected` is a guess of the pieces' total length. */
void http_gzip_begin(struct http_gzip_joint *joint, size_t expected);
/* Copies the piece. An error shows at the end. */
void http_gzip_append(struct http_gzip_joint *joint, const struct http_gzip_piece *piece);
/* Closes the joint. NULL: out of memory. */
struct http_body *http_gzip_end(struct http_gzip_joint *joint);

#endif
