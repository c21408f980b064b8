#include "views/schema/print.h"

#include <inttypes.h>

#include "proto/print.h"
#include "views/schema/entry.h"

#define HIDDEN "\"(hidden)\""

static void print_part(struct bytes *out, const struct key_part *part,
                       const struct key_value *value)
{
    if (part->type == KEY_HASH || part->type == KEY_BYTES || part->is_secret) {
        bytes_printf(out, HIDDEN);
    } else if (value->data != NULL) {
        print_string(out, value->data);
    } else if (part->is_id) {
        bytes_printf(out, "\"%016" PRIx64 "\"", value->number);
    } else {
        bytes_printf(out, "%" PRId64, (int64_t)value->number);
    }
}

void stored_print_key(struct bytes *out, const struct table_key *key)
{
    unsigned n = 0;
    bytes_put_u8(out, '{');
    for (const struct key_part *part = key->table->key; n < key->n_values; part++) {
        if (part->type != KEY_FIXED) {
            bytes_printf(out, "%s\"%s\":", n > 0 ? "," : "", part->name);
            print_part(out, part, &key->values[n++]);
        }
    }
    bytes_put_u8(out, '}');
}

static void print_bytes(struct bytes *out, const uint8_t *data, size_t len)
{
    bytes_printf(out, "{\"ascii\":\"");
    for (size_t i = 0; i < len; i++) {
        bool is_plain = data[i] >= ' ' && data[i] <= '~' && data[i] != '"' && data[i] != '\\';
        bytes_put_u8(out, is_plain ? data[i] : '.');
    }
    bytes_printf(out, "\",\"hex\":");
    print_hex(out, data, len);
    bytes_put_u8(out, '}');
}

void stored_print_value(struct bytes *out, const struct stored_key *kv)
{
    const struct view_table *table = kv->parts->table;
    const ProtobufCMessage *message = NULL;
    if (table->is_secret) {
        bytes_printf(out, HIDDEN);
    } else if (table->value.type == VALUE_MESSAGE && stored_message(kv, &message) == 0) {
        print_protobuf(out, message);
    } else if (table->value.type == VALUE_NUMBER && kv->value_len == sizeof(int64_t)) {
        bytes_printf(out, "%" PRId64, (int64_t)load_be64(kv->value));
    } else if (kv->value_len == 0) {
        bytes_printf(out, "null");
    } else {
        print_bytes(out, kv->value, kv->value_len);
    }
}
