#include "base/system/majority.h"

#include <assert.h>
#include <string.h>

const void *majority_of(const void *votes, unsigned n, size_t size, unsigned n_voters)
{
    const char *first = votes;
    assert(n <= n_voters);
    for (unsigned i = 0; i < n; i++) {
        unsigned n_same = 0;
        for (unsigned k = i; k < n; k++) {
            n_same += memcmp(first + i * size, first + k * size, size) == 0;
        }
        if (n_same >= 2 && n_same > n_voters / 2) {
            return first + i * size;
        }
    }
    return NULL;
}
