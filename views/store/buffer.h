/* Changes that RocksDB does not have yet. A random insert into its memtable takes several
 * microseconds, and an insert in the order of keys a tenth of that. So changes are collected in a
 * hash table, and are sorted only when a cursor or the writer needs them.
 *
 * A value that changes often is edited in place instead, unless a cursor has its entry. Entries are
 * never freed before the buffer. Only the loop thread changes a buffer.
 * Once it has stopped doing so, other threads may call buffer_collect too. */
#ifndef VIEWS_STORE_BUFFER_H
#define VIEWS_STORE_BUFFER_H

#include "views/store/group.h"

struct buffer;

struct buffer_entry {
    struct buffer_entry *next; /* among the staged entries, then among its group's unsorted ones */
    struct buffer_group *group;
    uint32_t hash, value_len, value_cap;
    uint16_t key_len;
    bool is_deletion, is_replaced, is_edited;
    bool is_sorted;  /* a cursor may have it */
    uint8_t bytes[]; /* key, then value */
};

/* Zeroed at first. Its owner frees `at`. */
struct buffer_entries {
    const struct buffer_entry **at;
    size_t n, cap;
};

/* With one reference. NULL: out of memory. */
struct buffer *buffer_new(void);
/* Both accept NULL, on any thread. The last reference frees the buffer. */
struct buffer *buffer_ref(struct buffer *b);
void buffer_unref(struct buffer *b);
/* Of entries and groups, including replaced and discarded ones. */
size_t buffer_bytes(const struct buffer *b);

/* Prepares a change, which readers don't see yet. A NULL value deletes the key. WEIR_ENOMEM. */
int buffer_stage(struct buffer *b, const struct grouped_key *key, const void *value, size_t len);
/* These apply to all staged changes, and can't fail. */
void buffer_commit(struct buffer *b);
void buffer_discard(struct buffer *b);

/* True if the entry may get a value of this length in place. */
bool buffer_may_edit(const struct buffer *b, const struct buffer_entry *e, size_t len);
/* An entry that may be edited, with the key's present value and space for `cap` bytes. Nothing may
 * be staged. NULL: out of memory. */
struct buffer_entry *buffer_make_space(struct buffer *b, const struct grouped_key *key,
                                       const void *value, size_t len, size_t cap);
/* Replaces the value from byte `at` on, visibly at once. NULL deletes the key. WEIR_ENOMEM. */
int buffer_edit(struct buffer *b, struct buffer_entry *e, size_t at, const void *data, size_t len);
/* One of these follows the edits, when all cursors that have seen them are freed. False: there was
 * nothing to undo. */
void buffer_keep_edits(struct buffer *b);
bool buffer_undo_edits(struct buffer *b);

/* The newest change of the key; NULL: none. */
struct buffer_entry *buffer_find(const struct buffer *b, const struct grouped_key *key);
/* Appends the newest change of each key with the prefix, in the order of keys. The entries
 * stay unchanged while the caller has a reference of its own. WEIR_ENOMEM. */
int buffer_collect(struct buffer *b, const void *prefix, size_t prefix_len,
                   struct buffer_entries *out);
/* The number of sorted entries below the key, or also equal to it. */
size_t buffer_entries_below(const struct buffer_entries *entries, const uint8_t *key, size_t len,
                            bool or_equal);

#endif
