#include "base/limits/shares.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"

#define SHARES 8

static struct share_slot *slot_of(struct list *link)
{
    return list_entry(link, struct share_slot, link);
}

void shares_init(struct shares *shares, const struct share_kind *kind, unsigned max)
{
    *shares = (struct shares){.kind = kind, .max = max};
    list_init(&shares->slots);
}

unsigned shares_count(struct shares *shares, const char *account)
{
    LIST_FOREACH(it, &shares->slots)
    {
        if (strcmp(slot_of(it)->account, account) == 0) {
            return slot_of(it)->n_of_account;
        }
    }
    return 0;
}

static void set_count(struct shares *shares, const char *account, unsigned n)
{
    LIST_FOREACH(it, &shares->slots)
    {
        if (strcmp(slot_of(it)->account, account) == 0) {
            slot_of(it)->n_of_account = n;
        }
    }
}

static bool is_idle(struct share_slot *slot)
{
    const struct share_kind *kind = slot->shares->kind;
    return kind->is_idle != NULL && kind->is_idle(slot);
}

/* The slots that an account with `n_own` others could displace. Both may be NULL. */
struct candidates {
    struct share_slot *idle, *used;
    bool is_any_idle;
};

static struct candidates find_candidates(struct shares *shares, unsigned n_own)
{
    struct candidates c = {0};
    LIST_FOREACH(it, &shares->slots)
    {
        struct share_slot *slot = slot_of(it);
        struct share_slot **best = is_idle(slot) ? &c.idle : &c.used;
        c.is_any_idle |= best == &c.idle;
        if (slot->n_of_account >= (*best != NULL ? (*best)->n_of_account : n_own + 2)) {
            *best = slot;
        }
    }
    const unsigned share = MAX(shares->max / SHARES, 1);
    if (c.used != NULL && (c.used->n_of_account <= shares->max / 2 || n_own >= share)) {
        c.used = NULL;
    }
    return c;
}

/* NULL: the account may displace none. */
static struct share_slot *choose_displaced(struct shares *shares, const char *account)
{
    if (account[0] == '\0') {
        return NULL;
    }
    const struct candidates c = find_candidates(shares, shares_count(shares, account));
    return c.is_any_idle || shares->trial != NULL ? c.idle : c.used;
}

static void displace(struct shares *shares, struct share_slot *slot)
{
    share_release(slot);
    if (shares->kind->displaced != NULL) {
        shares->kind->displaced(slot);
    }
}

bool shares_have_room(struct shares *shares, const char *account)
{
    return shares->n < shares->max || choose_displaced(shares, account) != NULL;
}

bool shares_take(struct shares *shares, struct share_slot *slot, const char *account)
{
    struct share_slot *displaced = NULL;
    assert(!share_is_held(slot));
    (void)!str_copy(slot->account, sizeof(slot->account), account); /* too long: unknown */
    if (shares->n >= shares->max) {
        displaced = choose_displaced(shares, slot->account);
        if (displaced == NULL) {
            return false;
        }
    }
    unsigned n_own = shares_count(shares, slot->account);
    slot->shares = shares;
    list_push_back(&shares->slots, &slot->link);
    shares->n++;
    set_count(shares, slot->account, n_own + 1);
    if (displaced == NULL) {
        return true;
    }
    const bool must_wait = shares->kind->is_idle != NULL && !is_idle(displaced);
    if (must_wait || displaced == shares->trial) {
        shares->trial = slot;
    }
    if (!must_wait) {
        displace(shares, displaced);
    }
    return true;
}

void shares_check_trial(struct shares *shares)
{
    struct share_slot *trial = shares->trial;
    if (trial == NULL || is_idle(trial)) {
        return;
    }
    const struct candidates c = find_candidates(shares, trial->n_of_account - 1);
    struct share_slot *other = c.idle != NULL ? c.idle : c.used;
    displace(shares, other != NULL ? other : trial);
}

bool share_is_held(const struct share_slot *slot)
{
    return slot->shares != NULL;
}

void share_release(struct share_slot *slot)
{
    struct shares *shares = slot->shares;
    if (shares == NULL) {
        return;
    }
    assert(shares->n > 0 && slot->n_of_account > 0);
    slot->shares = NULL;
    list_remove(&slot->link);
    shares->n--;
    if (shares->n <= shares->max || shares->trial == slot) {
        shares->trial = NULL;
    }
    set_count(shares, slot->account, slot->n_of_account - 1);
}
