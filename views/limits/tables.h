/* The tables of reservations, in the views `accounts` and `lifecycle`. */
#ifndef VIEWS_LIMITS_TABLES_H
#define VIEWS_LIMITS_TABLES_H

#include "views/schema/table.h"

extern const struct view_table account_reservations, account_reservation_ends,
    lifecycle_reservations, lifecycle_reservation_ends;

#endif
