/* Indexes from a user to what they have in channels, so that the cost of finding it follows the
 * user's own data. Each partition indexes its own channels. Only for views/. */
#ifndef VIEWS_USER_INDEX_H
#define VIEWS_USER_INDEX_H

#include "views/migrate.h"

#define USER_INDEX_RULES VIEW_RULES_8

/* Stored: never renumber. */
enum user_index_kind {
    INDEX_CHANNELS, /* that the user owns */
    INDEX_ROLES,
    INDEX_BANS,
    INDEX_CLIPS,    /* number: the clip's id */
    INDEX_PAYMENTS, /* number: the entry's offset */
    INDEX_WRITERS,  /* rooms that may have the user's words; from rules level 9 on */
};

struct user_index_entry {
    char user[NAME_LEN_MAX + 1], channel[NAME_LEN_MAX + 1];
    int64_t number;
};

/* An index of a table. Its migration adds the entries that are older than the index. */
struct user_index {
    struct view_migration migration;
    enum user_index_kind kind;
    /* Leaves the user "" for a key without an entry. */
    int (*describe)(const struct stored_key *stored, struct user_index_entry *ret_entry);
};
#define USER_INDEX(name, table, describe)                                                          \
    {{MIGRATION_##name, USER_INDEX_RULES, table, user_index_add}, INDEX_##name, describe}
int user_index_add(const struct view_migration *migration, const struct stored_key *stored);

/* Does nothing below its level, or for the user "". */
int user_index_set(struct fold_txn *txn, enum user_index_kind kind, const char *user,
                   const char *channel, int64_t number, bool present);
/* The offset at which INDEX_WRITERS last noted the user. -1: never, or below rules level 15. */
int user_index_writer_since(struct fold_txn *txn, const char *user, const char *room,
                            int64_t *ret_offset);

/* A non-zero result ends the walk and is returned. */
typedef int (*user_index_cb)(void *data, const char *channel, int64_t number);
/* The entries of one partition, as they are. */
int user_index_scan(struct fold_txn *txn, enum user_index_kind kind, const char *user,
                    user_index_cb cb, void *data);
/* Omits partitions below the level. Reads all keys of a partition whose migration is pending. */
int user_index_each(struct views *views, enum view_topic topic, const struct user_index *index,
                    const char *user, user_index_cb cb, void *data);
/* True when no partition is omitted. */
bool user_index_complete(const struct views *views, enum view_topic topic);

#endif
