#include "views/store/group.h"

#include <string.h>

#include "base/map.h"
#include "views/store.h"

#define NAME_START (VIEW_PREFIX_SIZE + 1)

struct grouped_key grouped_key_of(const void *key, size_t len)
{
    struct grouped_key k = {.data = key, .len = len, .group_len = len};
    const uint8_t *nul = len > NAME_START ? memchr(k.data + NAME_START, 0, len - NAME_START) : NULL;
    if (nul != NULL) {
        k.has_nul = true;
        k.group_len = (size_t)(nul - k.data) + 1;
    }
    k.group_hash = map_hash(k.data, k.group_len);
    k.hash = k.group_hash + map_hash(k.data + k.group_len, len - k.group_len);
    return k;
}
