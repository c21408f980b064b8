#include "views/recording/copies.h"

#include <sys/param.h>

#include "views/recording/priv.h"

#define TRIES_MAX 16 /* segments that are gaps or pending */

/* 0: no disk has it. */
static unsigned copies_of(const struct lifecycle_segment *s)
{
    if (s->unrecorded != GAP_NONE || lifecycle_segment_is_pending(s)) {
        return 0;
    }
    unsigned fewest = LIFECYCLE_NODES_MAX;
    for (unsigned i = 0; i < s->n_parts; i++) {
        fewest = MIN(fewest, s->extents[s->parts[i].extent].n_nodes);
    }
    return fewest;
}

unsigned recording_newest_copies(struct recording *r)
{
    struct recording_row row;
    if (recording_whole(r, &row.span) != 0) {
        return 0;
    }
    int64_t end_msn = row.span.to.msn;
    for (unsigned i = 0; i < TRIES_MAX && recording_row_before(r, end_msn, &row) == 0; i++) {
        struct lifecycle_segment *s = NULL;
        end_msn = row.span.from.msn;
        const unsigned copies = recording_read_segment(r, 0, end_msn, &s) == 0 ? copies_of(s) : 0;
        lifecycle_segment_free(s);
        if (copies > 0) {
            return copies;
        }
    }
    return 0;
}
