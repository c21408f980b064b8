/* Channels in the trash. Errors and callbacks are as in accounts.h. */
#ifndef VIEWS_ACCOUNTS_TRASH_H
#define VIEWS_ACCOUNTS_TRASH_H

#include "views/accounts/accounts.h"

struct trashed_channel {
    struct account_channel channel;
    int64_t since_ms, until_ms;
};
typedef int (*trashed_channel_cb)(void *data, const struct trashed_channel *trashed);

/* By partition and name, after that name; "": from the start. */
int accounts_trash_after(struct views *views, const char *after, trashed_channel_cb cb, void *data);
/* WEIR_ENOTFOUND: it is not in the trash. */
int accounts_trashed(struct views *views, const char *name, struct trashed_channel *ret_trashed);

#endif
