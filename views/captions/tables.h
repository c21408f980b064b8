/* The tables of captions. */
#ifndef VIEWS_CAPTIONS_TABLES_H
#define VIEWS_CAPTIONS_TABLES_H

#include "views/schema/table.h"

extern const struct view_table caption_tracks, caption_cues, caption_pieces, caption_streams,
    caption_live_cues, caption_heard, caption_transcriptions, caption_usage;

#endif
