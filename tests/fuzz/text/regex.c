/* Any bytes as a name, a line feed and a regular expression. A match leaves nothing behind that
 * changes the next one. */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "nodes/broker/kafka/groups/pattern.h"
#include "nodes/broker/kafka/regex/regex.h"

#define NAME_BYTES_MAX 255

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[TOPIC_PATTERN_MAX] = "";
    struct regex *re = NULL;
    if (size == 0 || size >= sizeof(text)) {
        return 0;
    }
    memcpy(text, data, size);
    char *end = memchr(text, '\n', NAME_BYTES_MAX);
    if (end == NULL || regex_new(end + 1, &re) != 0) {
        return 0;
    }
    *end = '\0';
    int first = regex_match(re, text);
    (void)regex_match(re, "é.orders");
    int second = regex_match(re, text);
    assert(first >= 0 && second == first);
    regex_free(re);
    return 0;
}
