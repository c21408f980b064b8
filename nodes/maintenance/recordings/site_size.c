/* The site's size limit. It takes the trash first, and always from the account that is the largest
 * at that point. So an account loses a recording only when no larger one has any left to lose. */
#include <stdlib.h>
#include <string.h>

#include "nodes/maintenance/recordings/recordings_priv.h"
#include "views/accounts/accounts.h"

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

static int trash_first(const struct old *a, const struct old *b)
{
    return COMPARE(b->trash_offset != 0, a->trash_offset != 0);
}

/* In the order in which each account gives them up. */
static int by_account(const void *x, const void *y)
{
    const struct old *a = x, *b = y;
    int order = strcmp(a->owner, b->owner);
    if (order == 0) {
        order = trash_first(a, b);
    }
    return order != 0 ? order : COMPARE(a->ended_ms, b->ended_ms);
}

static int by_turn(const void *x, const void *y)
{
    const struct old *a = x, *b = y;
    int order = trash_first(a, b);
    if (order == 0) {
        order = COMPARE(b->account_bytes, a->account_bytes);
    }
    return order != 0 ? order : COMPARE(a->ended_ms, b->ended_ms);
}

void site_size_choose(struct old *list, size_t n, uint64_t bytes_max)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < n; i++) {
        list[i].account_bytes = list[i].deletes ? 0 : list[i].bytes;
        bytes += list[i].account_bytes;
    }
    if (bytes_max == 0 || bytes <= bytes_max) {
        return;
    }
    qsort(list, n, sizeof(*list), by_account);
    for (size_t i = n - 1; i > 0; i--) {
        if (strcmp(list[i - 1].owner, list[i].owner) == 0) {
            list[i - 1].account_bytes += list[i].account_bytes;
        }
    }
    qsort(list, n, sizeof(*list), by_turn);
    for (size_t i = 0; i < n && bytes > bytes_max; i++) {
        struct old *o = &list[i];
        if (o->is_of_clips) { /* they stay, but smaller accounts must not pay for them */
            bytes -= o->bytes;
        } else if (!o->deletes && o->ended_ms != RETENTION_IN_USE) {
            bytes -= o->bytes;
            o->deletes = true;
        }
    }
}

void site_size_find_owner(const struct node *node, struct old *o)
{
    struct account_channel channel;
    const bool is_known = accounts_channel(node->views, o->channel, &channel) == 0;
    memcpy(o->owner, is_known ? channel.owner : o->channel, sizeof(o->owner));
}
