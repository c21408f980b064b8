/* Reads and changes the entries of tables. Only for views/.
 *
 * Results are in the txn's memory. A `ret_message` is the address of a pointer of the row's type. A
 * key that can't be encoded is absent, and writing it fails with WEIR_ETOOBIG. */
#ifndef VIEWS_SCHEMA_ENTRY_H
#define VIEWS_SCHEMA_ENTRY_H

#include "proto/messages.h"
#include "views/fold.h"
#include "views/schema/key.h"

/* These four fail with WEIR_ENOTFOUND. */
int view_find(struct fold_txn *txn, const struct table_key *key);
int view_read(struct fold_txn *txn, const struct table_key *key, struct cursor *ret_value);
int view_read_number(struct fold_txn *txn, const struct table_key *key, int64_t *ret_number);
/* For large values: resets and fills `out`. */
int view_read_into(struct fold_txn *txn, const struct table_key *key, struct bytes *out);
/* An absent key gives a message with default values. */
int view_get(struct fold_txn *txn, const struct table_key *key, void *ret_message);
/* An absent key gives -1. */
int view_get_number(struct fold_txn *txn, const struct table_key *key, int64_t *ret_number);

int view_write(struct fold_txn *txn, const struct table_key *key, const void *value, size_t len);
/* Stores and closes `value`; its error is returned instead. */
int view_put_bytes(struct fold_txn *txn, const struct table_key *key, struct bytes *value);
int view_put(struct fold_txn *txn, const struct table_key *key, const ProtobufCMessage *message);
int view_put_number(struct fold_txn *txn, const struct table_key *key, int64_t number);
/* Adds or deletes an entry of a table without values. */
int view_set(struct fold_txn *txn, const struct table_key *key, bool present);
int view_delete(struct fold_txn *txn, const struct table_key *key);
/* These three are faster for entries that change with most records. Only in a buffered view.
 * A NULL value deletes the entry. */
int view_replace(struct fold_txn *txn, const struct table_key *key, const void *value, size_t len);
/* An absent entry counts as empty. Returns the value's new length, or an error. */
int view_append(struct fold_txn *txn, const struct table_key *key, const void *data, size_t len);
/* Replaces a number by the result of `next`. An absent entry counts as -1. */
int view_update_number(struct fold_txn *txn, const struct table_key *key,
                       int64_t (*next)(void *data, int64_t number), void *data);
/* As view_replace with a value, but the engine's erasure may miss the entry. The caller has its own
 * index, and writes the entry again when its owner is deleted. */
int view_replace_unindexed(struct fold_txn *txn, const struct table_key *key, const void *value,
                           size_t len);

/* For messages inside custom values. */
int value_pack(struct fold_txn *txn, const ProtobufCMessage *message,
               ProtobufCBinaryData *ret_bytes);
int value_unpack(struct fold_txn *txn, const uint8_t *data, size_t len,
                 const ProtobufCMessageDescriptor *type, void *ret_message);

/* --- Scans ---
 *
 * Entries come in the order of their stored keys. A non-zero result of cb ends the scan and is
 * returned. The callback may put and delete; entries that it adds may or may not appear. */

struct view_range {
    const struct table_key *prefix; /* a KEY_TAIL matches all texts that begin with it */
    const struct table_key *from;   /* may be a prefix itself; NULL: the first or last entry */
    bool skip_from;                 /* an entry with exactly that key is omitted */
    bool reverse;
};
int view_scan_range(struct fold_txn *txn, struct view_range range, fold_iter_cb cb, void *data);
int view_scan(struct fold_txn *txn, const struct table_key *prefix, fold_iter_cb cb, void *data);
/* Continues at a result of key_position; other bytes do no harm. `len` 0: at the start. */
int view_scan_behind(struct fold_txn *txn, const struct table_key *prefix, const uint8_t *position,
                     size_t len, fold_iter_cb cb, void *data);
/* view_scan_range in a read of its own. */
int views_scan_range(struct views *views, enum view_topic topic, uint32_t partition,
                     struct view_range range, fold_iter_cb cb, void *data);

int view_delete_all(struct fold_txn *txn, const struct table_key *prefix);
/* The same, and counts `left` down. 1: it is 0, and there are more entries. */
int view_delete_some(struct fold_txn *txn, const struct table_key *prefix, unsigned *left);

/* A part of a found key, by its name in the row. */
const char *stored_text(const struct stored_key *kv, const char *part);
const uint8_t *stored_hash(const struct stored_key *kv, const char *part);
int64_t stored_number(const struct stored_key *kv, const char *part);
/* Copies a text. False: it is too long for a name. */
bool stored_name(const struct stored_key *kv, const char *part, char ret_name[NAME_LEN_MAX + 1]);
int stored_message(const struct stored_key *kv, void *ret_message);

#endif
