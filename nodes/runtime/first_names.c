#include "nodes/runtime/first_names.h"

#include <assert.h>
#include <string.h>

#include "base/text/strbuf.h"

/* The index of the first name that is not below this one. */
static size_t place_of(const struct first_names *names, const char *name)
{
    size_t low = 0, high = names->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(names->sorted[middle], name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void first_names_offer(struct first_names *names, const char *name)
{
    assert(names->limit >= 1 && names->limit <= FIRST_NAMES_MAX);
    const size_t at = place_of(names, name);
    if (at == names->limit || (at < names->n && strcmp(names->sorted[at], name) == 0)) {
        return;
    }
    char *copy = names->n < names->limit ? names->memory[names->n] : names->sorted[--names->n];
    (void)str_shorten(copy, NAME_LEN_MAX + 1, "%s", name);
    memmove(&names->sorted[at + 1], &names->sorted[at], (names->n - at) * sizeof(char *));
    names->sorted[at] = copy;
    names->n++;
}
