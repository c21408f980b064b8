/* The messages of a page that broadcasts. Each one follows a byte with its length. */
#include <assert.h>

#include "nodes/ingest/browser/messages.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct browser_reader reader;
    int rc = 0;
    browser_reader_init(&reader);
    for (size_t at = 0; rc >= 0 && at < size && data[at] < size - at; at += 1U + data[at]) {
        struct browser_message m = {0};
        rc = browser_read(&reader, data + at + 1, data[at], &m);
        assert(m.len == 0 || (m.len < size && m.body[m.len - 1] == data[at + data[at]]));
    }
    browser_reader_close(&reader);
    return 0;
}
