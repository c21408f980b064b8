/* Indexes from a user to what they have in channels, so that the cost of finding it follows the
 * user's own data. Each partition indexes its own channels. Only for views/.
 *
 *   FF "user" u8 kind, user, channel, u64 number   (empty) */
#ifndef VIEWS_USER_INDEX_H
#define VIEWS_USER_INDEX_H

#include "views/fold.h"

#define USER_INDEX_RULES VIEW_RULES_8

/* Stored: never renumber. */
enum user_index {
    INDEX_CHANNELS, /* that the user owns */
    INDEX_ROLES,
    INDEX_BANS,
    INDEX_CLIPS,    /* number: the clip's id */
    INDEX_PAYMENTS, /* number: the entry's offset */
};

/* Does nothing below its level, or for the user "". */
int user_index_set(struct fold_txn *txn, enum user_index kind, const char *user,
                   const char *channel, int64_t number, bool present);

/* A non-zero result ends the walk and is returned. */
typedef int (*user_index_cb)(void *data, const char *channel, int64_t number);
/* Omits partitions below the level. */
int user_index_each(struct views *views, enum view_topic topic, enum user_index kind,
                    const char *user, user_index_cb cb, void *data);
bool user_index_complete(const struct views *views, enum view_topic topic);

#endif
