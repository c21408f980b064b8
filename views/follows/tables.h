/* The tables of follows. */
#ifndef VIEWS_FOLLOWS_TABLES_H
#define VIEWS_FOLLOWS_TABLES_H

#include "views/schema/table.h"

extern const struct view_table follows_by_user, follows_ended_by_user, follows_user_totals,
    follows_deliveries, follows_by_channel, follows_ended_by_channel, follows_channel_totals,
    follows_by_time, follows_sweeps;

#endif
