/* Pictures of users. `weir picture` reads one from its socket and writes a small square JPEG, in its
 * sandbox (sandbox.h): nothing else of Weir decodes them. */
#ifndef MEDIA_IMAGE_PICTURE_H
#define MEDIA_IMAGE_PICTURE_H

#include "base/bytes.h"

#define PICTURE_SIDE       192        /* of the result, pixels */
#define PICTURE_BYTES_MAX  (8u << 20) /* of the input */
#define PICTURE_RESULT_MAX (32u << 10)

/* A JPEG, PNG, WebP or GIF becomes a JPEG. WEIR_EINVAL: it is none, or damaged; WEIR_ETOOBIG: more
 * than 50 megapixels, or more than four times as long as wide. */
int picture_convert(const uint8_t *data, size_t n, struct bytes *out);

/* Input and output: le32 length, then the bytes. Does not return; the exit status is 0, 1 for
 * WEIR_EINVAL, or 2 for WEIR_ETOOBIG. */
int media_picture_main(unsigned long memory_bytes,
                       int (*convert)(const uint8_t *data, size_t n, struct bytes *out));

#endif
