/* Where a channel's recordings show the appearances (appearances.h).
 *
 * A speaker without an account has no deletion that would erase their name. So such an appearance
 * is erased when somebody cuts or deletes the last of its video. A recording in the trash still
 * counts. Loop thread. */
#ifndef VIEWS_STAGE_RECORDED_H
#define VIEWS_STAGE_RECORDED_H

#include "views/recording/recording.h"
#include "views/stage/appearances.h"

/* The positions between which a cut removes that time on air. WEIR_ENOTFOUND: there are none. */
int appearance_positions(struct recording *r, int64_t start_ms, int64_t end_ms,
                         int64_t *ret_from_ms, int64_t *ret_to_ms);

/* --- For the fold. They erase the appearances that have ended, and whose last video is gone --- */

/* After the recording was saved with the cut. */
int appearances_on_cut(const struct recording *r, const struct recording_span *cut);
/* After the broadcast has left the channel's list. */
int appearances_on_delete(const struct recording *r);

#endif
