/* The scheduled event that a channel streams, from the views. Only at a home of the channel. Loop
 * thread. */
#ifndef NODES_SITE_SCHEDULE_ON_AIR_H
#define NODES_SITE_SCHEDULE_ON_AIR_H

#include "nodes/runtime/role.h"
#include "nodes/site/schedule/match.h"
#include "nodes/site/schedule/zones.h"
#include "views/accounts/accounts.h"

/* WEIR_EUNAVAILABLE below rules level 15. Errors of the views. */
int on_air_match(const struct node *node, struct zones *zones, const struct lifecycle_channel *live,
                 struct match *ret_match);
/* For notices of a start, which may be faster than the record that changes the title. Replaces the
 * present title of a live channel with the one that it is about to get. */
void on_air_expect_title(const struct node *node, struct zones *zones, const char *channel,
                         char title[ACCOUNT_TITLE_MAX + 1]);

#endif
