/* Keys made of parts, and protobuf messages as values. Only for views/. */
#ifndef VIEWS_VALUES_H
#define VIEWS_VALUES_H

#include "proto/messages.h"
#include "views/fold.h"

/* Texts end with NUL; integers are big endian. All parts must fit. */
struct view_key {
    size_t len;
    uint8_t data[FOLD_KEY_MAX];
};
/* A kind and `n` bytes. */
struct view_key view_key_of(char kind, const void *data, size_t n);
/* Starts a key with a kind, and with a kind and a text. */
void view_key_init(struct view_key *k, char kind);
void view_key_begin(struct view_key *k, char kind, const char *text);
void view_key_bytes(struct view_key *k, const void *data, size_t n);
void view_key_text(struct view_key *k, const char *text);
void view_key_u8(struct view_key *k, uint32_t number);
void view_key_u32(struct view_key *k, uint32_t number);
void view_key_number(struct view_key *k, int64_t number);

/* Results are in the txn's memory. `ret_message` is the address of a pointer of the type. */
int value_pack(struct fold_txn *txn, const ProtobufCMessage *message,
               ProtobufCBinaryData *ret_bytes);
int value_unpack(struct fold_txn *txn, const uint8_t *data, size_t len,
                 const ProtobufCMessageDescriptor *type, void *ret_message);
/* An absent key gives a message with default values. */
int value_get(struct fold_txn *txn, const struct view_key *k,
              const ProtobufCMessageDescriptor *type, void *ret_message);
int value_put(struct fold_txn *txn, const struct view_key *k, const ProtobufCMessage *message);
/* Stores and closes `value`; its error is returned instead. */
int value_put_bytes(struct fold_txn *txn, const struct view_key *k, struct bytes *value);
/* An absent key gives -1. */
int value_get_number(struct fold_txn *txn, const struct view_key *k, int64_t *ret_number);
int value_put_number(struct fold_txn *txn, const struct view_key *k, int64_t number);

#endif
