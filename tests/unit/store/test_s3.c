/* Signatures and listings of S3. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "store/s3.h"

/* The example "Get Bucket (List Objects)" of Amazon's S3 API reference. */
static void signature__equals_the_documented_one(void **state)
{
    char headers[S3_HEADERS][S3_HEADER_MAX];
    const struct s3_request r = {.method = "GET",
                                 .host = "examplebucket.s3.amazonaws.com",
                                 .path = "/",
                                 .query = "max-keys=2&prefix=J",
                                 .region = "us-east-1",
                                 .key = "example",
                                 .secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
                                 .now_ms = 1369353600000};
    (void)state;
    s3_sign(&r, headers);
    assert_string_equal(strrchr(headers[0], '=') + 1,
                        "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

static int add_size(void *data, const char *key, uint64_t size)
{
    *(uint64_t *)data += size * strlen(key);
    return 0;
}

static void listing__counts_only_when_it_is_complete(void **state)
{
    static const uint8_t xml[] =
        "<ListBucketResult><Contents><Key>a</Key><Size>7</Size></Contents><Contents><Size>10</"
        "Size><Key>bc</Key></Contents><IsTruncated>true</IsTruncated></ListBucketResult>";
    uint64_t sum = 0;
    (void)state;
    for (size_t n = 0; n < sizeof(xml); n++) {
        assert_int_equal(s3_listing(xml, n, add_size, &sum), n + 1 < sizeof(xml) ? WEIR_EPROTO : 1);
    }
    assert_int_equal(sum, 27);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(signature__equals_the_documented_one),
        cmocka_unit_test(listing__counts_only_when_it_is_complete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
