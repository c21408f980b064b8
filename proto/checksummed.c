#include "proto/checksummed.h"

#include <assert.h>

#include "base/crc32c.h"

static uint32_t checksum_of(const uint8_t *data, size_t len)
{
    return crc32c(0, data + CHECKSUMMED_HEAD, len - CHECKSUMMED_HEAD);
}

void checksummed_begin(struct bytes *out)
{
    assert(out->len == 0);
    bytes_put_le32(out, 0);
}

void checksummed_end(struct bytes *out)
{
    if (bytes_error(out) == 0) {
        store_le32(out->data, checksum_of(out->data, out->len));
    }
}

bool checksummed_is_intact(const uint8_t *data, size_t len)
{
    return len >= CHECKSUMMED_HEAD && load_le32(data) == checksum_of(data, len);
}
