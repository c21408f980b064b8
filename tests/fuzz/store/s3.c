/* Listings and errors of an S3 server. */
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
    struct s3_place place = {0};
    struct s3_error error;
    (void)s3_listing(data, size, &place, take, NULL);
    s3_error_parse(data, size, &error);
    return 0;
}
