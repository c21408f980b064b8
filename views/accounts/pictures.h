/* References to pictures in the view `private`: users' pictures, artwork and emotes
 * (docs/internals/pictures.md). Loop thread of the views.
 *
 * The view stores such a record with a reference in place of the picture's bytes. So a result of
 * private_get has no picture, and must not be written to the log. Events have the whole record. */
#ifndef VIEWS_ACCOUNTS_PICTURES_H
#define VIEWS_ACCOUNTS_PICTURES_H

#include "views/accounts/private.h"

struct picture_ref {
    Weir__PrivateRecord__BodyCase kind;
    char name[PRIVATE_NAME_MAX + 1]; /* of its record: "OWNER" or "OWNER.MORE" */
    uint32_t partition;
    int64_t offset;
    uint32_t size, crc32c;
};

/* Detached views have no log to read a picture from, so they store whole records, as nodes before
 * 0.4 do. This makes them store references. Call it before their first record. */
void picture_refs_enable(struct views *views);
/* Results as private_get. Only for views with references. */
int picture_ref_get(struct views *views, Weir__PrivateRecord__BodyCase kind, const char *name,
                    struct picture_ref *ret_ref);
bool picture_ref_matches(const struct picture_ref *ref, const uint8_t *bytes, size_t len);
/* NULL: the record is of another kind. Empty: it erases the picture. */
ProtobufCBinaryData *picture_bytes(const Weir__PrivateRecord *record);

/* For the fold: the value to store for any record, valid for the batch. 0 or WEIR_ENOMEM. */
struct fold_record;
struct fold_txn;
int picture_ref_substitute(struct fold_txn *txn, const struct fold_record *record,
                           const uint8_t **ret_value, size_t *ret_len);

#endif
