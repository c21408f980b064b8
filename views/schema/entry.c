#include "views/schema/entry.h"

#include <assert.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "views/erasure/index.h"
#include "views/priv.h"
#include "views/schema/catalog.h"
#include "views/schema/raw.h"
#include "views/text.h"

static bool encode_whole(const struct table_key *key, struct key_bytes *ret_bytes)
{
    if (!key_encode(key, ret_bytes)) {
        return false;
    }
    assert(ret_bytes->is_whole);
    return true;
}

/* --- Reading --- */

int value_unpack(struct fold_txn *txn, const uint8_t *data, size_t len,
                 const ProtobufCMessageDescriptor *type, void *ret_message)
{
    void *m = protobuf_c_message_unpack(type, fold_allocator(txn), len, data);
    memcpy(ret_message, (const void *)&m, sizeof(m));
    if (m != NULL) {
        return 0;
    }
    return fold_unpack_failed(txn) != 0 ? WEIR_ENOMEM : WEIR_ECORRUPT;
}

int view_read(struct fold_txn *txn, const struct table_key *key, struct cursor *ret_value)
{
    struct key_bytes k;
    *ret_value = (struct cursor){0};
    if (!encode_whole(key, &k)) {
        return WEIR_ENOTFOUND;
    }
    return fold_read(txn, k.data, k.len, &ret_value->data, &ret_value->len);
}

int view_read_into(struct fold_txn *txn, const struct table_key *key, struct bytes *out)
{
    struct key_bytes k;
    return encode_whole(key, &k) ? fold_get(txn, k.data, k.len, out) : WEIR_ENOTFOUND;
}

int view_find(struct fold_txn *txn, const struct table_key *key)
{
    struct cursor unused;
    return view_read(txn, key, &unused);
}

int view_get(struct fold_txn *txn, const struct table_key *key, void *ret_message)
{
    struct cursor value;
    assert(key->table->value.type == VALUE_MESSAGE);
    int rc = view_read(txn, key, &value);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    return value_unpack(txn, value.data, rc == 0 ? value.len : 0, key->table->value.message,
                        ret_message);
}

static int read_number(struct fold_txn *txn, const struct key_bytes *k, int64_t *ret_number)
{
    struct cursor value;
    int rc = fold_read(txn, k->data, k->len, &value.data, &value.len);
    if (rc != 0) {
        return rc;
    }
    if (value.len != sizeof(*ret_number)) {
        return WEIR_ECORRUPT;
    }
    *ret_number = (int64_t)load_be64(value.data);
    return 0;
}

int view_read_number(struct fold_txn *txn, const struct table_key *key, int64_t *ret_number)
{
    struct key_bytes k;
    return encode_whole(key, &k) ? read_number(txn, &k, ret_number) : WEIR_ENOTFOUND;
}

int view_get_number(struct fold_txn *txn, const struct table_key *key, int64_t *ret_number)
{
    *ret_number = -1;
    int rc = view_read_number(txn, key, ret_number);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- Writing --- */

/* Every change begins here. Most tables have no index, and need no call. */
static int begin_change(struct fold_txn *txn, const struct table_key *key, bool present,
                        struct key_bytes *ret_bytes)
{
    const struct view_table *table = key->table;
#ifdef __SANITIZE_ADDRESS__
    /* Erasure and splits would miss a table that its view does not list. */
    assert(!present || schema_index(txn->prefix[0], table) < SCHEMA_TABLES_MAX);
#endif
    if (!encode_whole(key, ret_bytes)) {
        return WEIR_ETOOBIG;
    }
    if (table->with_user.level < ERASURE_RULES && table->with_channel.level < ERASURE_RULES) {
        return 0;
    }
    return erasure_index_set(txn, key, present);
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

int view_write(struct fold_txn *txn, const struct table_key *key, const void *value, size_t len)
{
    struct key_bytes k;
    assert(key->table->value.type != VALUE_EMPTY || len == 0);
    assert(key->table->value.type != VALUE_NUMBER || len == sizeof(int64_t));
    int rc = begin_change(txn, key, true, &k);
    return rc == 0 ? fold_put(txn, k.data, k.len, value, len) : rc;
}

int view_put_bytes(struct fold_txn *txn, const struct table_key *key, struct bytes *value)
{
    int rc = bytes_error(value);
    if (rc == 0) {
        rc = view_write(txn, key, value->data, value->len);
    }
    bytes_close(value);
    return rc;
}

int view_put(struct fold_txn *txn, const struct table_key *key, const ProtobufCMessage *message)
{
    ProtobufCBinaryData packed;
    assert(key->table->value.message == message->descriptor);
    int rc = value_pack(txn, message, &packed);
    return rc == 0 ? view_write(txn, key, packed.data, packed.len) : rc;
}

int view_put_number(struct fold_txn *txn, const struct table_key *key, int64_t number)
{
    uint8_t value[8];
    store_be64(value, (uint64_t)number);
    return view_write(txn, key, value, sizeof(value));
}

int view_set(struct fold_txn *txn, const struct table_key *key, bool present)
{
    return present ? view_write(txn, key, "", 0) : view_delete(txn, key);
}

int view_delete(struct fold_txn *txn, const struct table_key *key)
{
    struct key_bytes k;
    int rc = begin_change(txn, key, false, &k);
    if (rc != 0) {
        return rc == WEIR_ETOOBIG ? 0 : rc;
    }
    return fold_delete(txn, k.data, k.len);
}

int view_replace(struct fold_txn *txn, const struct table_key *key, const void *value, size_t len)
{
    struct key_bytes k;
    int rc = begin_change(txn, key, value != NULL, &k);
    return rc == 0 ? fold_replace(txn, k.data, k.len, value, len) : rc;
}

int view_replace_unindexed(struct fold_txn *txn, const struct table_key *key, const void *value,
                           size_t len)
{
    struct key_bytes k;
    return encode_whole(key, &k) ? fold_replace(txn, k.data, k.len, value, len) : WEIR_ETOOBIG;
}

int view_append(struct fold_txn *txn, const struct table_key *key, const void *data, size_t len)
{
    struct key_bytes k;
    int rc = begin_change(txn, key, true, &k);
    return rc == 0 ? fold_append(txn, k.data, k.len, data, len) : rc;
}

int view_update_number(struct fold_txn *txn, const struct table_key *key,
                       int64_t (*next)(void *data, int64_t number), void *data)
{
    struct key_bytes k;
    uint8_t value[8];
    int64_t number = -1;
    int rc = begin_change(txn, key, true, &k);
    rc = rc == 0 ? read_number(txn, &k, &number) : rc;
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    store_be64(value, (uint64_t)next(data, number));
    return fold_replace(txn, k.data, k.len, value, sizeof(value));
}

/* --- Scans --- */

struct table_scan {
    const struct view_table *table;
    const struct key_bytes *skipped; /* may be NULL */
    fold_iter_cb cb;
    void *data;
};

static bool shares_its_tag(const struct view_table *table)
{
    for (const struct key_part *part = table->key; part->type != KEY_END; part++) {
        if (part->type == KEY_FIXED) {
            return true;
        }
    }
    return false;
}

static int visit(void *data, const struct raw_entry *raw)
{
    const struct table_scan *scan = data;
    struct decoded_key decoded;
    if (scan->skipped != NULL && raw->key_len == scan->skipped->len &&
        memcmp(raw->key, scan->skipped->data, raw->key_len) == 0) {
        return 0;
    }
    if (!key_decode(scan->table, raw->key, raw->key_len, &decoded)) {
        return shares_its_tag(scan->table) ? 0 : WEIR_ECORRUPT;
    }
    const struct stored_key kv = {
        .txn = raw->txn, .parts = &decoded.key, .value = raw->value, .value_len = raw->value_len};
    return scan->cb(scan->data, &kv);
}

int view_scan_range(struct fold_txn *txn, struct view_range range, fold_iter_cb cb, void *data)
{
    struct table_scan scan = {.table = range.prefix->table, .cb = cb, .data = data};
    struct key_bytes prefix, from;
    if (!key_encode(range.prefix, &prefix)) {
        return 0;
    }
    if (range.from == NULL) {
        return fold_scan(txn, prefix.data, prefix.len, range.reverse, visit, &scan);
    }
    assert(range.from->table == scan.table);
    if (!key_encode(range.from, &from)) {
        return WEIR_ETOOBIG;
    }
    scan.skipped = range.skip_from ? &from : NULL;
    return fold_scan_from(txn, prefix.data, prefix.len, from.data, from.len, range.reverse, visit,
                          &scan);
}

int view_scan(struct fold_txn *txn, const struct table_key *prefix, fold_iter_cb cb, void *data)
{
    return view_scan_range(txn, (struct view_range){.prefix = prefix}, cb, data);
}

int view_scan_behind(struct fold_txn *txn, const struct table_key *prefix, const uint8_t *position,
                     size_t len, fold_iter_cb cb, void *data)
{
    struct key_bytes all, from = {.len = len};
    struct table_scan scan = {.table = prefix->table, .skipped = &from, .cb = cb, .data = data};
    assert(len <= sizeof(from.data));
    if (len == 0 || !key_encode(prefix, &all)) {
        return view_scan(txn, prefix, cb, data);
    }
    memcpy(from.data, position, len);
    return fold_scan_from(txn, all.data, all.len, from.data, from.len, false, visit, &scan);
}

int views_scan_range(struct views *views, enum view_topic topic, uint32_t partition,
                     struct view_range range, fold_iter_cb cb, void *data)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_begin(views, topic, partition, &txn);
    if (rc == 0) {
        rc = view_scan_range(txn, range, cb, data);
        views_read_end(txn);
    }
    return rc;
}

static int delete_one(void *data, const struct stored_key *kv)
{
    unsigned *left = data;
    if (*left == 0) {
        return 1;
    }
    (*left)--;
    return view_delete(kv->txn, kv->parts);
}

int view_delete_some(struct fold_txn *txn, const struct table_key *prefix, unsigned *left)
{
    return view_scan(txn, prefix, delete_one, left);
}

int view_delete_all(struct fold_txn *txn, const struct table_key *prefix)
{
    return view_delete_some(txn, prefix, &(unsigned){UINT32_MAX});
}

const uint8_t *stored_hash(const struct stored_key *kv, const char *part)
{
    const struct key_value *value = key_find(kv->parts, part);
    assert(value != NULL && value->data != NULL);
    return value->data;
}

const char *stored_text(const struct stored_key *kv, const char *part)
{
    return (const char *)stored_hash(kv, part);
}

int64_t stored_number(const struct stored_key *kv, const char *part)
{
    const struct key_value *value = key_find(kv->parts, part);
    assert(value != NULL && value->data == NULL);
    return (int64_t)value->number;
}

bool stored_name(const struct stored_key *kv, const char *part, char ret_name[NAME_LEN_MAX + 1])
{
    return str_copy(ret_name, NAME_LEN_MAX + 1, stored_text(kv, part));
}

int stored_message(const struct stored_key *kv, void *ret_message)
{
    const struct table_value *value = &kv->parts->table->value;
    assert(value->type == VALUE_MESSAGE);
    return value_unpack(kv->txn, kv->value, kv->value_len, value->message, ret_message);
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
