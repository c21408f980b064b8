/* Any bytes as an Idempotency-Key, and as a stored response. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/idempotency/key.h"
#include "nodes/api/idempotency/response.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_key(const uint8_t *data, size_t size)
{
    char key[IDEMPOTENCY_KEY_MAX + 1];
    char *header = strndup((const char *)data, size);
    if (header != NULL && idempotency_key_parse(header, key)) {
        assert(key[0] != '\0');
        assert(header[0] == '"' || strcmp(header, key) == 0);
    }
    free(header);
}

static void try_response(const uint8_t *data, size_t size)
{
    struct stored_response r;
    if (stored_response_parse(data, size, &r) && r.is_complete) {
        assert(4 + strlen(r.content_type) + 1 + strlen(r.headers) + 1 + r.len == size);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    try_key(data, size);
    try_response(data, size);
    return 0;
}
