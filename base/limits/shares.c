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

/* NULL: the account may displace none. */
static struct share_slot *choose_displaced(struct shares *shares, const char *account)
{
    if (account[0] == '\0') {
        return NULL;
    }
    const unsigned share = MAX(shares->max / SHARES, 1);
    const unsigned n_own = shares_count(shares, account);
    struct share_slot *idle = NULL;
    struct share_slot *used = NULL;
    bool has_idle = false;
    LIST_FOREACH(it, &shares->slots)
    {
        struct share_slot *slot = slot_of(it);
        bool is_idle = shares->kind->is_idle != NULL && shares->kind->is_idle(slot);
        struct share_slot **best = is_idle ? &idle : &used;
        has_idle = has_idle || is_idle;
        if (slot->n_of_account >= (*best != NULL ? (*best)->n_of_account : n_own + 2)) {
            *best = slot;
        }
    }
    if (has_idle) {
        return idle;
    }
    return used != NULL && used->n_of_account > shares->max / 2 && n_own < share ? used : NULL;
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
        share_release(displaced);
    }
    unsigned n_own = shares_count(shares, slot->account);
    slot->shares = shares;
    list_push_back(&shares->slots, &slot->link);
    shares->n++;
    set_count(shares, slot->account, n_own + 1);
    if (displaced != NULL && shares->kind->displaced != NULL) {
        shares->kind->displaced(displaced);
    }
    return true;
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
    set_count(shares, slot->account, slot->n_of_account - 1);
}
