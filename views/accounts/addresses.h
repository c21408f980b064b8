/* Further addresses of channels. A channel keeps its name as its id. An address is reserved for
 * good, in the partition in which a channel of that name would be, so the log decides between
 * them. Errors are as in accounts.h. */
#ifndef VIEWS_ACCOUNTS_ADDRESSES_H
#define VIEWS_ACCOUNTS_ADDRESSES_H

#include "views/views.h"

#define ADDRESS_RULES VIEW_RULES_10

/* The channel that has claimed this address. A channel's own name is not found. */
int accounts_address(struct views *views, const char *address, char ret_channel[NAME_LEN_MAX + 1]);

#endif
