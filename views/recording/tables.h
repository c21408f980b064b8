/* The tables of recordings and clips. */
#ifndef VIEWS_RECORDING_TABLES_H
#define VIEWS_RECORDING_TABLES_H

#include "views/schema/table.h"

extern const struct view_table recording_edits, recording_gaps, recording_unstored_inits,
    recording_ladders, recording_incomplete, recording_pictures, recording_chapter_marks,
    recording_export_pieces, recording_trash, recording_quotas, recording_removal_log, clip_details,
    clip_order, clip_counts, clip_segments, recording_details, recording_view_counts,
    collection_contents, collection_order;

#endif
