/* A reference, from version 5 of the view on. RocksDB checksums it.
 *
 *    0  le64  offset of the record in its partition
 *    8  le32  size of the picture
 *   12  le32  CRC-32C of the picture */
#include "views/accounts/pictures.h"

#include <assert.h>

#include "base/crc32c.h"
#include "views/priv.h"
#include "views/text.h"

#define REF_SIZE 16

ProtobufCBinaryData *picture_bytes(const Weir__PrivateRecord *record)
{
    switch (record->body_case) {
    case PRIVATE_BODY(PICTURE):
        return &record->picture->jpeg;
    case PRIVATE_BODY(ARTWORK):
        return &record->artwork->webp;
    case PRIVATE_BODY(EMOTE):
        return &record->emote->webp;
    default:
        return NULL;
    }
}

void picture_refs_enable(struct views *views)
{
    views->has_picture_refs = true;
}

int picture_ref_substitute(struct fold_txn *txn, const struct fold_record *record,
                           const uint8_t **ret_value, size_t *ret_len)
{
    ProtobufCBinaryData *field = picture_bytes(record->message);
    if (field == NULL || !txn->views->has_picture_refs) {
        *ret_value = record->value;
        *ret_len = record->len;
        return 0;
    }
    const ProtobufCBinaryData picture = *field;
    uint8_t ref[REF_SIZE];
    store_le64(ref, (uint64_t)record->offset);
    store_le32(ref + 8, (uint32_t)picture.len);
    store_le32(ref + 12, crc32c(0, picture.data, picture.len));

    *field = (ProtobufCBinaryData){sizeof(ref), ref};
    uint8_t *value = fold_alloc(txn, weir__private_record__get_packed_size(record->message));
    if (value != NULL) {
        *ret_len = weir__private_record__pack(record->message, value);
        *ret_value = value;
    }
    *field = picture; /* listeners get this message */
    return value != NULL ? 0 : WEIR_ENOMEM;
}

int picture_ref_get(struct views *views, Weir__PrivateRecord__BodyCase kind, const char *name,
                    struct picture_ref *ret_ref)
{
    Weir__PrivateRecord *record = NULL;
    assert(views->has_picture_refs);
    int rc = private_get(views, kind, name, &record);
    if (rc != 0) {
        return rc;
    }
    const ProtobufCBinaryData *ref = picture_bytes(record);
    bool is_valid = ref != NULL && ref->len == REF_SIZE;
    if (is_valid) {
        char key[PRIVATE_KEY_MAX];
        private_key(kind, name, key);
        *ret_ref = (struct picture_ref){.kind = kind,
                                        .partition = views_partition(views, VIEW_PRIVATE, key),
                                        .offset = (int64_t)load_le64(ref->data),
                                        .size = load_le32(ref->data + 8),
                                        .crc32c = load_le32(ref->data + 12)};
        text_copy(ret_ref->name, sizeof(ret_ref->name), name);
    }
    weir__private_record__free_unpacked(record, NULL);
    return is_valid ? 0 : WEIR_ECORRUPT;
}

bool picture_ref_matches(const struct picture_ref *ref, const uint8_t *bytes, size_t len)
{
    return len == ref->size && crc32c(0, bytes, len) == ref->crc32c;
}
