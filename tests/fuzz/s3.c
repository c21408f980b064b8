/* Listings of an S3 server. */
#include "store/s3.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int take(void *data, const char *key, uint64_t size)
{
    (void)data;
    return strlen(key) == size ? -1 : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    (void)s3_listing(data, size, take, NULL);
    return 0;
}
