/* Keys made of parts, their values, and the start of queries. Only for views/. */
#ifndef VIEWS_VALUES_H
#define VIEWS_VALUES_H

#include "proto/messages.h"
#include "views/fold.h"
#include "views/name.h"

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

/* What follows the prefix of the scan. */
struct cursor stored_key_rest(const struct stored_key *kv);
/* The same, if that is a name without NUL. False: it is too long. */
bool stored_key_name(const struct stored_key *kv, char ret_name[NAME_LEN_MAX + 1]);
/* The number that ends the key. */
int64_t stored_key_number(const struct stored_key *kv);

/* Both return the result of fold_read. */
int value_read(struct fold_txn *txn, const struct view_key *k, struct cursor *ret_value);
int value_find(struct fold_txn *txn, const struct view_key *k);
int value_delete_all(struct fold_txn *txn, const struct view_key *prefix);
/* The same, and counts `left` down. 1: it is 0, and there are more keys. */
int value_delete_some(struct fold_txn *txn, const struct view_key *prefix, unsigned *left);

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

/* views_read_begin for the partition of a record's key. */
int views_read_key(struct views *views, enum view_topic topic, const char *key,
                   struct fold_txn **ret_txn);
/* The same for a user or a channel. WEIR_ENOTFOUND: it is no name. */
int views_read_name(struct views *views, enum view_topic topic, const char *name,
                    struct fold_txn **ret_txn);
/* fold_scan_from in a read of its own. The prefix is the start of `from`. */
int views_scan(struct views *views, enum view_topic topic, uint32_t partition,
               const struct view_key *from, size_t prefix_len, bool reverse, fold_iter_cb cb,
               void *data);

#endif
