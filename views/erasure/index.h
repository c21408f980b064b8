/* An index from users and channels to the entries that the engine erases with them.
 *
 * It covers the rows that say ERASED_FROM with rules level 15 or later. Their keys must have the
 * part "user" or "channel". The writers of views/schema/entry.h maintain it, and a migration adds
 * older entries. Each partition indexes its own entries, in the table engine_erasure_index. */
#ifndef VIEWS_ERASURE_INDEX_H
#define VIEWS_ERASURE_INDEX_H

#include "views/migrate.h"

#define ERASURE_RULES VIEW_RULES_15

/* Stored: never renumber. */
enum owner_kind { OWNER_USER, OWNER_CHANNEL, OWNER_KINDS };

struct entry_owner {
    enum owner_kind kind;
    const char *name;
};

/* The part of a key that has the owner's name. */
extern const char *const owner_parts[OWNER_KINDS];

const struct erasure_rule *erasure_rule_of(const struct view_table *table, enum owner_kind kind);
bool erasure_indexes(const struct view_table *table, enum owner_kind kind, uint32_t level);
bool erasure_indexes_any(const struct view_table *table, uint32_t level);
/* True if `level` indexes a table of the topic that `old_level` does not. */
bool erasure_index_grows(enum view_topic topic, uint32_t old_level, uint32_t level);
extern const struct view_migration erasure_index_migration;

/* Call it when the entry is written or deleted. */
int erasure_index_set(struct fold_txn *txn, const struct table_key *key, bool present);
/* WEIR_ENOTFOUND: the entry is not indexed. */
int erasure_index_find(struct fold_txn *txn, const struct table_key *key, enum owner_kind kind);
/* The key that an entry of the index refers to. False: it is malformed. */
bool erasure_index_target(enum view_topic topic, const struct table_key *in_index,
                          struct decoded_key *ret_key);

struct indexed_entry {
    struct stored_key kv;
    const struct table_key *in_index;
    int64_t written; /* the offset of its last indexed write */
};
typedef int (*indexed_entry_cb)(void *data, const struct indexed_entry *entry);
/* As view_scan. It begins behind the key `after`, which may be NULL or empty. */
int erasure_index_scan(struct fold_txn *txn, struct entry_owner owner,
                       const struct key_bytes *after, indexed_entry_cb cb, void *data);
/* The same from the first entry of `table` on. */
int erasure_index_scan_from(struct fold_txn *txn, struct entry_owner owner,
                            const struct table_key *table, indexed_entry_cb cb, void *data);

#endif
