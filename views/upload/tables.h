/* The tables of uploads. */
#ifndef VIEWS_UPLOAD_TABLES_H
#define VIEWS_UPLOAD_TABLES_H

#include "views/schema/table.h"

extern const struct view_table upload_states, upload_results, upload_pieces, recording_sources,
    source_index;

#endif
