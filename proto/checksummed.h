/* A message behind its checksum:
 *
 *    0  4   crc32c of bytes 4..end, little endian
 *    4  ..  the message
 */
#ifndef PROTO_CHECKSUMMED_H
#define PROTO_CHECKSUMMED_H

#include <stdbool.h>

#include "base/bytes.h"

#define CHECKSUMMED_HEAD 4

/* `out` is empty. The caller appends the message between these two. Errors stick in `out`. */
void checksummed_begin(struct bytes *out);
void checksummed_end(struct bytes *out);

/* True: the message begins at CHECKSUMMED_HEAD. */
bool checksummed_is_intact(const uint8_t *data, size_t len);

#endif
