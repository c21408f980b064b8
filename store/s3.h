/* The texts of S3: signatures of version 4, and listings. Pure. */
#ifndef STORE_S3_H
#define STORE_S3_H

#include "base/bytes.h"

struct s3_request {
    const char *method, *host;
    const char *path, *query; /* percent-encoded; the query's names are sorted */
    const char *region, *key, *secret;
    int64_t now_ms;
    const uint8_t *body;
    size_t len;
};
#define S3_HEADERS    4
#define S3_HEADER_MAX 512
/* Header lines without their line ends. */
void s3_sign(const struct s3_request *r, char ret_headers[S3_HEADERS][S3_HEADER_MAX]);

/* The text of the next element with this name; advances the cursor. A text that does not fit is
 * shortened. False: there is none. */
bool s3_element(struct cursor *xml, const char *name, char *ret_text, size_t size);
typedef int (*s3_listed_cb)(void *data, const char *key, uint64_t size);
/* An answer to ListObjectsV2. 1: more keys follow; 0: none; WEIR_EPROTO; or an error of cb. */
int s3_listing(const uint8_t *xml, size_t len, s3_listed_cb cb, void *data);

#endif
