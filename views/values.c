#include "views/values.h"

#include <assert.h>
#include <string.h>

#include "base/text/strbuf.h"

void view_key_bytes(struct view_key *k, const void *data, size_t n)
{
    assert(k->len + n <= sizeof(k->data));
    memcpy(k->data + k->len, data, n);
    k->len += n;
}

void view_key_text(struct view_key *k, const char *text)
{
    view_key_bytes(k, text, strlen(text) + 1);
}

void view_key_u8(struct view_key *k, uint32_t number)
{
    assert(number <= UINT8_MAX && k->len < sizeof(k->data));
    k->data[k->len++] = (uint8_t)number;
}

void view_key_u32(struct view_key *k, uint32_t number)
{
    uint8_t b[4];
    store_be32(b, number);
    view_key_bytes(k, b, sizeof(b));
}

void view_key_number(struct view_key *k, int64_t number)
{
    uint8_t b[8];
    store_be64(b, (uint64_t)number);
    view_key_bytes(k, b, sizeof(b));
}

void view_key_init(struct view_key *k, char kind)
{
    k->data[0] = (uint8_t)kind;
    k->len = 1;
}

void view_key_begin(struct view_key *k, char kind, const char *text)
{
    view_key_init(k, kind);
    view_key_text(k, text);
}

struct view_key view_key_of(char kind, const void *data, size_t n)
{
    struct view_key k;
    view_key_init(&k, kind);
    view_key_bytes(&k, data, n);
    return k;
}

struct cursor stored_key_rest(const struct stored_key *kv)
{
    return (struct cursor){.data = kv->key, .len = kv->key_len, .pos = kv->prefix_len};
}

bool stored_key_name(const struct stored_key *kv, char ret_name[NAME_LEN_MAX + 1])
{
    return str_copy_n(ret_name, NAME_LEN_MAX + 1, (const char *)kv->key + kv->prefix_len,
                      kv->key_len - kv->prefix_len);
}

int64_t stored_key_number(const struct stored_key *kv)
{
    return (int64_t)load_be64(kv->key + kv->key_len - 8);
}

int value_read(struct fold_txn *txn, const struct view_key *k, struct cursor *ret_value)
{
    *ret_value = (struct cursor){0};
    return fold_read(txn, k->data, k->len, &ret_value->data, &ret_value->len);
}

int value_find(struct fold_txn *txn, const struct view_key *k)
{
    struct cursor unused;
    return value_read(txn, k, &unused);
}

static int delete_one(void *data, const struct stored_key *kv)
{
    unsigned *left = data;
    if (*left == 0) {
        return 1;
    }
    (*left)--;
    return fold_delete(kv->txn, kv->key, kv->key_len);
}

int value_delete_some(struct fold_txn *txn, const struct view_key *prefix, unsigned *left)
{
    return fold_scan(txn, prefix->data, prefix->len, false, delete_one, left);
}

int value_delete_all(struct fold_txn *txn, const struct view_key *prefix)
{
    return value_delete_some(txn, prefix, &(unsigned){UINT32_MAX});
}

int value_pack(struct fold_txn *txn, const ProtobufCMessage *message,
               ProtobufCBinaryData *ret_bytes)
{
    uint8_t *data = fold_alloc(txn, protobuf_c_message_get_packed_size(message) + 1);
    if (data == NULL) {
        return WEIR_ENOMEM;
    }
    *ret_bytes = (ProtobufCBinaryData){protobuf_c_message_pack(message, data), data};
    return 0;
}

int value_unpack(struct fold_txn *txn, const uint8_t *data, size_t len,
                 const ProtobufCMessageDescriptor *type, void *ret_message)
{
    void *m = protobuf_c_message_unpack(type, fold_allocator(txn), len, data);
    memcpy(ret_message, &m, sizeof(m));
    return m != NULL ? 0 : fold_unpack_failed(txn) != 0 ? WEIR_ENOMEM : WEIR_ECORRUPT;
}

int value_get(struct fold_txn *txn, const struct view_key *k,
              const ProtobufCMessageDescriptor *type, void *ret_message)
{
    const uint8_t *data = NULL;
    size_t len = 0;
    int rc = fold_read(txn, k->data, k->len, &data, &len);
    return rc == 0 || rc == WEIR_ENOTFOUND
               ? value_unpack(txn, data, rc == 0 ? len : 0, type, ret_message)
               : rc;
}

int value_put(struct fold_txn *txn, const struct view_key *k, const ProtobufCMessage *message)
{
    ProtobufCBinaryData packed;
    int rc = value_pack(txn, message, &packed);
    return rc == 0 ? fold_put(txn, k->data, k->len, packed.data, packed.len) : rc;
}

int value_put_bytes(struct fold_txn *txn, const struct view_key *k, struct bytes *value)
{
    int rc = bytes_error(value);
    if (rc == 0) {
        rc = fold_put(txn, k->data, k->len, value->data, value->len);
    }
    bytes_close(value);
    return rc;
}

int value_get_number(struct fold_txn *txn, const struct view_key *k, int64_t *ret_number)
{
    const uint8_t *data = NULL;
    size_t len = 0;
    int rc = fold_read(txn, k->data, k->len, &data, &len);
    *ret_number = rc == 0 && len == 8 ? (int64_t)load_be64(data) : -1;
    return rc == WEIR_ENOTFOUND ? 0 : rc == 0 && len != 8 ? WEIR_ECORRUPT : rc;
}

int value_put_number(struct fold_txn *txn, const struct view_key *k, int64_t number)
{
    uint8_t b[8];
    store_be64(b, (uint64_t)number);
    return fold_put(txn, k->data, k->len, b, sizeof(b));
}

int views_read_key(struct views *views, enum view_topic topic, const char *key,
                   struct fold_txn **ret_txn)
{
    return views_read_begin(views, topic, views_partition(views, topic, key), ret_txn);
}

int views_read_name(struct views *views, enum view_topic topic, const char *name,
                    struct fold_txn **ret_txn)
{
    return name_valid(name) ? views_read_key(views, topic, name, ret_txn) : WEIR_ENOTFOUND;
}

int views_scan(struct views *views, enum view_topic topic, uint32_t partition,
               const struct view_key *from, size_t prefix_len, bool reverse, fold_iter_cb cb,
               void *data)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_begin(views, topic, partition, &txn);
    if (rc == 0) {
        rc = fold_scan_from(txn, from->data, prefix_len, from->data, from->len, reverse, cb, data);
        views_read_end(txn);
    }
    return rc;
}
