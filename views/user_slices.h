/* What a user has in all channels, in slices. Each function visits the next entries of one
 * partition, at most `max`, and advances `place`. A partition whose index is still being built is
 * visited at once. 0: that was the end; 1: call again. `cb` returns 0 or an error. */
#ifndef VIEWS_USER_SLICES_H
#define VIEWS_USER_SLICES_H

#include "views/ledger/ledger.h"

/* Starts zeroed, and stays valid while the view changes. */
struct user_index_place {
    uint32_t partition;
    char channel[NAME_LEN_MAX + 1]; /* last visited; "": none in this partition yet */
    int64_t number;
};

struct user_slice {
    const char *user;
    struct user_index_place *place;
    unsigned max;
};

/* As ledger_entries_paid_by and clips_of_user; and the rooms in which the user may be banned. */
int user_slice_payments(struct views *views, struct user_slice slice, ledger_entry_cb cb,
                        void *data);
int user_slice_clips(struct views *views, struct user_slice slice,
                     int (*cb)(void *data, const char *channel, int64_t id), void *data);
int user_slice_bans(struct views *views, struct user_slice slice,
                    int (*cb)(void *data, const char *room, int64_t unused), void *data);
/* The rooms in which the user has written, unless views/erasure/index.h has the member. */
int user_slice_rooms(struct views *views, struct user_slice slice,
                     int (*cb)(void *data, const char *room, int64_t unused), void *data);

/* Only for views/: the same for any index. */
struct user_index;
int user_index_slice(struct views *views, enum view_topic topic, const struct user_index *index,
                     struct user_slice slice,
                     int (*cb)(void *data, const char *channel, int64_t number), void *data);

#endif
