#include "nodes/runtime/disk_space.h"

#include <stddef.h>

static struct disk_space newest;
static bool known;

void disk_space_set(const struct disk_space *space)
{
    known = space != NULL;
    if (known) {
        newest = *space;
    }
}

bool disk_space_get(struct disk_space *ret_space)
{
    if (known) {
        *ret_space = newest;
    }
    return known;
}
