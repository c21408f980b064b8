/* For fuzzers of an index's file. The input changes a copy of the golden file, which is then used
 * as at a node's start. Its first byte chooses how:
 *
 *   even  damage: le16 bytes to cut off, then pairs of a be24 place and a byte to XOR there.
 *         Each answer is an error, or that of the golden file.
 *   odd   values with right checksums: a column, a length and a value, repeatedly.
 *         Any answer is allowed. */
#ifndef TESTS_FUZZ_SEARCH_STORED_H
#define TESTS_FUZZ_SEARCH_STORED_H

#include <stdlib.h>

#include "nodes/services/search/file.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

struct stored_index {
    const struct search_file_kind *kind;
    const char *golden_name;         /* in tests/golden/search, without its version */
    const char *const (*columns)[2]; /* tables and their columns */
    size_t n_columns;
    /* Its first call has the golden file. */
    void (*use)(const struct search_file *file, bool must_be_right);
};

void stored_index_try(const struct stored_index *target, const uint8_t *data, size_t size);

static inline void require(bool condition)
{
    if (!condition) {
        abort();
    }
}

#endif
