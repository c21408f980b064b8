/* What the owner, or an uploaded file, says about a recording. The date is only for people:
 * retention, audiences and the chat use the broadcast's own times. Loop thread of the views. */
#ifndef VIEWS_RECORDING_DETAILS_H
#define VIEWS_RECORDING_DETAILS_H

#include "views/recording/recording.h"

#define DETAILS_RULES       VIEW_RULES_15
#define DETAILS_DATE_MS_MIN INT64_C(-5364662400000) /* the year 1800 */

/* Bits of RecordingEdit.which. */
enum { DETAIL_DATE = 1 << 1 };

/* False for the future, beyond what time zones explain. */
bool recording_date_valid(int64_t date_ms, int64_t now_ms);
/* 0: it has none of its own, or the view can't be read. */
int64_t recording_date_ms(struct views *views, const char *channel, uint64_t id);

/* --- For folds; they return a verdict or an error of the store --- */

int recording_fold_edit(struct lifecycle_fold *f, const Weir__RecordingEdit *m);
int recording_set_date(struct lifecycle_fold *f, uint64_t id, int64_t date_ms);

#endif
