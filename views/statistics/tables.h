/* The tables of statistics. */
#ifndef VIEWS_STATISTICS_TABLES_H
#define VIEWS_STATISTICS_TABLES_H

#include "views/schema/table.h"

extern const struct view_table statistics_by_broadcast, statistics_by_month, statistics_video_views;

#endif
