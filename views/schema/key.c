#include "views/schema/key.h"

#include <assert.h>
#include <string.h>

#include "base/bytes.h"

const struct key_value *key_find(const struct table_key *key, const char *part)
{
    const struct key_part *p = key->table->key;
    for (unsigned i = 0; i < key->n_values; p++) {
        if (p->type == KEY_FIXED) {
            continue;
        }
        if (strcmp(p->name, part) == 0) {
            return &key->values[i];
        }
        i++;
    }
    return NULL;
}

/* --- Encoding --- */

static bool append(struct key_bytes *out, const void *data, size_t len)
{
    if (len > sizeof(out->data) - out->len) {
        return false;
    }
    /* GCC would inline a memcpy of a bounded length with instructions that are slow to start. */
    memmove(out->data + out->len, data, len);
    out->len += len;
    return true;
}

static bool append_number(struct key_bytes *out, enum key_type type, uint64_t number)
{
    uint8_t bytes[8];
    store_be64(bytes, number);
    if (type == KEY_U8) {
        return number <= UINT8_MAX && append(out, bytes + 7, 1);
    }
    if (type == KEY_U32) {
        return number <= UINT32_MAX && append(out, bytes + 4, 4);
    }
    assert(type == KEY_U64);
    return append(out, bytes, 8);
}

static bool append_value(struct key_bytes *out, enum key_type type, const struct key_value *value)
{
    if (value->data == NULL) {
        return append_number(out, type, value->number);
    }
    if (type == KEY_BYTES) {
        return append(out, value->data, value->number);
    }
    if (type == KEY_HASH) {
        return append(out, value->data, KEY_HASH_SIZE);
    }
    assert(type == KEY_TEXT || type == KEY_TAIL);
    return append(out, value->data, strlen(value->data) + (type == KEY_TEXT));
}

bool key_encode(const struct table_key *key, struct key_bytes *ret_bytes)
{
    const struct key_part *part = key->table->key;
    unsigned n = 0;
    ret_bytes->len = 0;
    bool fits = append(ret_bytes, key->table->tag, key->table->tag_len);
    for (; fits && (n < key->n_values || part->type == KEY_FIXED); part++) {
        if (part->type == KEY_FIXED) {
            fits = append(ret_bytes, &part->fixed, 1);
        } else {
            fits = append_value(ret_bytes, part->type, &key->values[n++]);
        }
    }
    ret_bytes->is_whole = part->type == KEY_END;
    return fits;
}

size_t key_position(const struct table_key *key, uint8_t *ret_position, size_t size)
{
    struct key_bytes k;
    if (!key_encode(key, &k) || k.len > size) {
        return 0;
    }
    memset(ret_position, 0xff, size);
    memcpy(ret_position, k.data, k.len);
    return k.is_whole ? k.len : size;
}

/* --- Decoding --- */

static struct key_value take_value(struct cursor *c, enum key_type type, char tail[FOLD_KEY_MAX])
{
    const char *rest = (const char *)c->data + c->pos;
    size_t left = c->len - c->pos;
    switch (type) {
    case KEY_TEXT:
        return key_value_of_data(cursor_take(c, strnlen(rest, left) + 1));
    case KEY_TAIL:
        memmove(tail, rest, left);
        tail[left] = '\0';
        c->pos += strlen(tail);
        return key_value_of_data(tail);
    case KEY_HASH:
        return key_value_of_data(cursor_take(c, KEY_HASH_SIZE));
    case KEY_BYTES:
        return (struct key_value){.data = cursor_take(c, left), .number = left};
    case KEY_U32:
        return key_value_of_unsigned(cursor_be32(c));
    case KEY_U64:
        return key_value_of_unsigned(cursor_be64(c));
    default:
        return key_value_of_unsigned(cursor_u8(c));
    }
}

bool key_decode(const struct view_table *table, const uint8_t *data, size_t len,
                struct decoded_key *ret_key)
{
    if (len < table->tag_len || len > FOLD_KEY_MAX ||
        memcmp(data, table->tag, table->tag_len) != 0) {
        return false;
    }
    struct cursor c = {.data = data, .len = len, .pos = table->tag_len};
    ret_key->key = (struct table_key){.table = table, .values = ret_key->values};
    for (const struct key_part *part = table->key; part->type != KEY_END; part++) {
        struct key_value value = take_value(&c, part->type, ret_key->tail);
        if (part->type != KEY_FIXED) {
            ret_key->values[ret_key->key.n_values++] = value;
        } else if (value.number != part->fixed) {
            return false;
        }
    }
    return cursor_ok(&c) && c.pos == len;
}
