/* For readers of the log, which also has the records that the fold has refused. */
#ifndef VIEWS_ACCOUNTS_CHANNELS_H
#define VIEWS_ACCOUNTS_CHANNELS_H

#include <stdbool.h>

#include "proto/accounts.pb-c.h"

/* False: the fold refuses it as malformed. */
bool account_channel_update_is_valid(const Weir__ChannelUpdate *m);

#endif
