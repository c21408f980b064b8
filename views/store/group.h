/* Groups of keys. A key's group is its start up to the first NUL behind the kind: in the chat view,
 * one kind of key of one room. A key without such a NUL is a group of its own. All keys of a group
 * are adjacent in the order of keys. Pure; any thread. */
#ifndef VIEWS_STORE_GROUP_H
#define VIEWS_STORE_GROUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Borrows the key. */
struct grouped_key {
    const uint8_t *data;
    size_t len, group_len;
    uint32_t hash, group_hash;
    bool has_nul; /* the group is exactly the keys that start with it */
};

struct grouped_key grouped_key_of(const void *key, size_t len);

#endif
