/* A video's chapters and captions, as the rows that a search matches. All terms of a query must be
 * in one row.
 *
 * A row of captions has the cues of one language that start within 30 s. It repeats the next few
 * cues, so that a phrase across two rows is found. A row's key is unique in its video:
 *
 *   bits 27..31  the slot: 0 for chapters, else 1 + the language's place in captions_languages
 *   bits 0..26   the number of the chapter, or of those 30 s
 *
 * Errors are as in views/recording/recording.h. Loop thread of the views. */
#ifndef NODES_SERVICES_TRANSCRIPTS_ROWS_H
#define NODES_SERVICES_TRANSCRIPTS_ROWS_H

#include "views/captions/captions.h"

#define TRANSCRIPT_ROW_MS       30000
#define TRANSCRIPT_NUMBER_BITS  27
#define TRANSCRIPT_KEY_BITS     32
#define TRANSCRIPT_KEYS_END     (INT64_C(1) << TRANSCRIPT_KEY_BITS)
#define TRANSCRIPT_CHAPTER_SLOT 0
/* A cue can be part of rows that begin so much earlier. */
#define TRANSCRIPT_REACH_MS 100000

static inline int64_t transcript_key(unsigned slot, int64_t number)
{
    return ((int64_t)slot << TRANSCRIPT_NUMBER_BITS) + number;
}
static inline unsigned transcript_slot_of(int64_t key)
{
    return (unsigned)(key >> TRANSCRIPT_NUMBER_BITS);
}
static inline int64_t transcript_number_of(int64_t key)
{
    return key % transcript_key(1, 0);
}

struct transcript_row {
    int64_t number;
    struct bytes cues; /* a list of base/text/cues.h */
};
void transcript_row_init(struct transcript_row *row);
void transcript_row_close(struct transcript_row *row);
/* Reads the track's first row from that number on. WEIR_ENOTFOUND: it has none. */
int transcript_row_read(const struct caption_track *track, int64_t number,
                        struct transcript_row *row);

/* The newest DETAILS_CHAPTERS_MAX chapters, newest first. An only chapter at the start is left out,
 * unless a person has written it. Every stream has that one, with a title that the video either
 * still has, or has lost on purpose. */
int transcript_chapters(struct recording *r, recording_chapter_cb cb, void *data);

/* What a video has to index. */
struct transcript_outline {
    bool has_text;
    uint32_t slots; /* a hash of its languages */
    /* The same one means the same rows, on any node and after a restore. 0: that can't be told,
     * because the fold keeps no checksums of tracks yet. */
    uint64_t stamp;
};
int transcript_outline_read(struct views *views, struct recording *r,
                            struct transcript_outline *ret_outline);

#endif
