/* The tables of the origins of reruns. */
#ifndef VIEWS_ORIGIN_TABLES_H
#define VIEWS_ORIGIN_TABLES_H

#include "views/schema/table.h"

extern const struct view_table rerun_cues, copy_origins, copy_ranges, copy_index, copy_pending_cuts;

#endif
