/* Keys of tables, and their stored bytes. Pure.
 *
 *     KEY(chat_members, room, user)   one entry
 *     KEY(chat_members, room)         a prefix: all entries of the room
 *     KEY(chat_members)               the whole table
 *
 * KEY is a pointer that is valid until the end of its block. It borrows its texts and hashes. The
 * types of the values must be those of the row. */
#ifndef VIEWS_SCHEMA_KEY_H
#define VIEWS_SCHEMA_KEY_H

#include "views/schema/table.h"

#define FOLD_KEY_MAX 500

struct key_value {
    const void *data; /* a text or a hash; NULL: it is a number */
    uint64_t number;  /* of KEY_BYTES: their length */
};

struct table_key {
    const struct view_table *table;
    unsigned n_values;
    const struct key_value *values;
};

static inline struct key_value key_value_of_data(const void *data)
{
    return (struct key_value){.data = data};
}

static inline struct key_value key_value_of_signed(int64_t number)
{
    return (struct key_value){.number = (uint64_t)number};
}

static inline struct key_value key_value_of_unsigned(uint64_t number)
{
    return (struct key_value){.number = number};
}

#define KEY_VALUE(x)                                                                               \
    _Generic((x),                                                                                  \
        char *: key_value_of_data,                                                                 \
        const char *: key_value_of_data,                                                           \
        uint8_t *: key_value_of_data,                                                              \
        const uint8_t *: key_value_of_data,                                                        \
        uint64_t: key_value_of_unsigned,                                                           \
        default: key_value_of_signed)(x)

#define KEY_OF(table, n, ...)                                                                      \
    (&(const struct table_key){&(table), n, (const struct key_value[]){__VA_ARGS__}})
#define KEY_OF_0(t)             (&(const struct table_key){.table = &(t)})
#define KEY_OF_1(t, a)          KEY_OF(t, 1, KEY_VALUE(a))
#define KEY_OF_2(t, a, b)       KEY_OF(t, 2, KEY_VALUE(a), KEY_VALUE(b))
#define KEY_OF_3(t, a, b, c)    KEY_OF(t, 3, KEY_VALUE(a), KEY_VALUE(b), KEY_VALUE(c))
#define KEY_OF_4(t, a, b, c, d) KEY_OF(t, 4, KEY_VALUE(a), KEY_VALUE(b), KEY_VALUE(c), KEY_VALUE(d))
#define KEY_OF_5(t, a, b, c, d, e)                                                                 \
    KEY_OF(t, 5, KEY_VALUE(a), KEY_VALUE(b), KEY_VALUE(c), KEY_VALUE(d), KEY_VALUE(e))
#define KEY_CHOOSE(t, a, b, c, d, e, macro, ...) macro
#define KEY(...)                                                                                   \
    KEY_CHOOSE(__VA_ARGS__, KEY_OF_5, KEY_OF_4, KEY_OF_3, KEY_OF_2, KEY_OF_1, KEY_OF_0,            \
               0)(__VA_ARGS__)

/* The key's first `n_values`, as a prefix. */
#define KEY_PREFIX(key, n_values) (&(const struct table_key){(key)->table, n_values, (key)->values})

/* The value of the part with this name. NULL: the key has none. */
const struct key_value *key_find(const struct table_key *key, const char *part);

/* The position behind an entry, or behind all entries of a prefix, for view_scan_behind. Clients
 * keep these bytes. Returns their length; 0: they don't fit. */
size_t key_position(const struct table_key *key, uint8_t *ret_position, size_t size);

/* --- Only for the engine --- */

struct key_bytes {
    size_t len;
    bool is_whole; /* else it is a prefix */
    uint8_t data[FOLD_KEY_MAX];
};
/* False: the texts are too long or a number is too large, so no entry has this key. */
bool key_encode(const struct table_key *key, struct key_bytes *ret_bytes);

struct decoded_key {
    struct table_key key;
    struct key_value values[KEY_PARTS_MAX];
    char tail[FOLD_KEY_MAX];
};
/* False: the bytes are no key of this table. The result points into them, and into itself. */
bool key_decode(const struct view_table *table, const uint8_t *data, size_t len,
                struct decoded_key *ret_key);

#endif
