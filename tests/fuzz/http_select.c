/* Header fields that select a part or form of a resource: ranges always lie inside it, and a value
 * split into two lines of a field means the same. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "net/http/select.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_ranges(const char *value, uint64_t size)
{
    struct http_range r[HTTP_RANGES_MAX];
    int n = http_ranges_parse(value, size, r);
    uint64_t total = 0;
    assert(n <= HTTP_RANGES_MAX);
    for (int i = 0; i < n; i++) {
        assert(r[i].len > 0 && r[i].from < size && r[i].len <= size - r[i].from);
        total += r[i].len;
    }
    assert(total <= size);
}

static void check_accept(char *value)
{
    struct http_accept whole = HTTP_ACCEPT_INIT, cut = HTTP_ACCEPT_INIT;
    http_accept_put(&whole, value);
    char *comma = strchr(value, ',');
    if (comma != NULL) {
        *comma = '\0';
        http_accept_put(&cut, value);
        http_accept_put(&cut, comma + 1);
        assert(memcmp(&whole, &cut, sizeof(whole)) == 0);
    }
    assert(!http_accept_prefers_gzip(&whole) || http_accept_gzip(&whole));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *value = size > 0 ? malloc(size) : NULL;
    if (value == NULL) {
        return 0;
    }
    memcpy(value, data + 1, size - 1);
    value[size - 1] = '\0';
    check_ranges(value, (uint64_t)data[0] + 1);
    assert(http_tags_have(value, "a", false) || !http_tags_have(value, "a", true));
    check_accept(value);
    free(value);
    return 0;
}
