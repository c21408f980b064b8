/* What the owner, or an uploaded file, says about a recording, and how often it was viewed. The
 * date is only for people: retention, audiences and the chat use the broadcast's own times. Errors
 * as in recording.h. Loop thread of the views. */
#ifndef VIEWS_RECORDING_DETAILS_H
#define VIEWS_RECORDING_DETAILS_H

#include "views/recording/recording.h"

#define DETAILS_RULES              VIEW_RULES_15
#define DETAILS_DATE_MS_MIN        INT64_C(-5364662400000) /* the year 1800 */
#define DETAILS_DESCRIPTION_POINTS 5000
#define DETAILS_DESCRIPTION_MAX    20000 /* bytes */
#define DETAILS_CHAPTERS_MAX       200
#define DETAILS_COUNTED_MAX        256 /* recordings of one RecordingViews */

/* Bits of RecordingEdit.which. */
enum {
    DETAIL_DATE = 1 << 1,
    DETAIL_DESCRIPTION = 1 << 2,
    DETAIL_THUMBNAIL = 1 << 3,
    DETAIL_CHAPTERS = 1 << 4,
};

/* False for the future, beyond what time zones explain. */
bool recording_date_valid(int64_t date_ms, int64_t now_ms);
/* 0: it has none of its own, or the view can't be read. */
int64_t recording_date_ms(struct views *views, const char *channel, uint64_t id);
/* Its own date, or else its start. */
int64_t recording_shown_ms(struct views *views, const char *channel,
                           const struct lifecycle_broadcast *broadcast);
/* The result belongs to `r`. */
int recording_details_get(const struct recording *r, Weir__RecordingDetails **ret_details);
/* For the chapter that starts there. 1: an editor or an uploaded file has written it. 0: it is a
 * stream's title, or older than VIEW_RULES_16. In chapters.c. */
int recording_chapter_is_authored(const struct recording *r, int64_t at_ms);
/* Without the viewers of the live broadcast. */
int recording_views(const struct recording *r, uint64_t *ret_views);
/* The chosen frame, unless a cut has it. Otherwise the one after a third of the video, or the
 * newest of a running broadcast. In marks.c. */
int recording_thumbnail(struct recording *r, struct lifecycle_thumbnail *ret_thumbnail);

/* --- For folds; they return a verdict or an error of the store --- */

int recording_fold_edit(struct lifecycle_fold *f, const Weir__RecordingEdit *m);
int recording_fold_views(struct lifecycle_fold *f, const Weir__RecordingViews *m);
int recording_set_date(struct lifecycle_fold *f, uint64_t id, int64_t date_ms);
/* These two leave out the edit's broadcast and its chapters. */
bool recording_edit_valid(const Weir__RecordingEdit *m, int64_t now_ms);
int recording_store_details(struct lifecycle_fold *f, uint64_t id, const Weir__RecordingEdit *m);
/* These two are in chapters.c. Late chapters start at the broadcast's end, or after it. */
bool recording_chapters_valid(Weir__Chapter *const *chapters, size_t n);
int recording_drop_late_chapters(struct lifecycle_fold *f, uint64_t id);
/* Before its entries are deleted. Requests TASK_ERASE_THUMBNAIL if it has an image. */
int recording_details_on_delete(const struct recording *r, int64_t now_ms);

#endif
