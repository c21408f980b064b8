/* Divides a fixed number of slots among accounts.
 *
 * Any account may take any free slot, so a site with one account can use them all. When none is
 * free, an account displaces a slot of another one that has at least two more:
 *
 *   an idle slot      always
 *   a slot in use     only if no slot is idle, its account has more than half of all slots, and
 *                     the newcomer has less than its share, which is an eighth
 *
 * Accounts cost nothing, so filling the free slots from many must not end another one's work.
 * The largest account loses first, and it loses its newest slot.
 *
 * A newcomer may never use its slot. So where slots can be idle, it first gets a trial slot beyond
 * `max`, and displaces a slot in use only once it uses that. There is one trial slot.
 *
 * No allocation; a call visits all slots. One thread. */
#ifndef BASE_LIMITS_SHARES_H
#define BASE_LIMITS_SHARES_H

#include "base/list.h"

#define SHARES_ACCOUNT_SIZE 32

/* Embedded in its holder. Starts zeroed. */
struct share_slot {
    struct shares *shares; /* NULL: it is not held */
    struct list link;
    unsigned n_of_account;
    char account[SHARES_ACCOUNT_SIZE];
};

/* Both may be NULL. */
struct share_kind {
    bool (*is_idle)(struct share_slot *slot);
    /* The slot is released already. Its holder must stop, and may be freed. */
    void (*displaced)(struct share_slot *slot);
};

/* The owner may read all members, and change `max`. */
struct shares {
    const struct share_kind *kind;
    struct list slots;        /* the oldest first */
    struct share_slot *trial; /* NULL: there is none */
    unsigned n, max;
};

void shares_init(struct shares *shares, const struct share_kind *kind, unsigned max);
/* False: the account gets none. An unknown account is "", and displaces nothing. */
bool shares_take(struct shares *shares, struct share_slot *slot, const char *account);
/* Ends the trial if its slot is in use. Call it regularly if the kind has `is_idle`. */
void shares_check_trial(struct shares *shares);
/* What shares_take would return. */
bool shares_have_room(struct shares *shares, const char *account);
unsigned shares_count(struct shares *shares, const char *account);
bool share_is_held(const struct share_slot *slot);
/* No effect on a slot that is not held. */
void share_release(struct share_slot *slot);

#endif
