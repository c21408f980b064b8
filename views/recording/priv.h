/* Shared by the files of recordings. Folds return a verdict, or a negative error of the store.
 *
 * Pictures and clips are also effects of their broadcast (views/effects.h), which cuts
 * invalidate. */
#ifndef VIEWS_RECORDING_PRIV_H
#define VIEWS_RECORDING_PRIV_H

#include "views/effects.h"
#include "views/lifecycle/priv.h"
#include "views/recording/recording.h"
#include "views/recording/tables.h"
#include "views/text.h"
#include "views/user_index.h"

#define RECORDING_SAME_US       1000 /* renditions round their times from the same ticks */
#define RECORDING_SPAN_BYTES    64
#define RECORDING_DEPENDENT_MAX 16 /* segments without a key frame that go with a cut or gap */

/* --- recording.c --- */
int recording_load(struct fold_txn *txn, const char *channel, uint64_t id, struct recording *ret);
/* For a record about it; fills in the outcome. */
int recording_of_record(struct lifecycle_fold *f, uint64_t id, struct recording *ret);
int recording_save(const struct recording *r);
/* Saves it after a cut or a deletion, and asks for the erasure of its bytes. */
int recording_removed(struct lifecycle_fold *f, struct recording *r);
/* True if only the bucket has that rendition. */
bool recording_has_moved(const struct recording *r, uint32_t rendition);
void recording_span_put(struct bytes *b, const struct recording_span *span);
void recording_span_take(struct cursor *c, struct recording_span *ret_span);
struct recording_actor {
    char name[18];
};
/* Of a broadcast's pictures or clips. Stored. */
struct recording_actor recording_actor(uint64_t broadcast, const struct view_table *table);
static inline int recording_verdict(int rc)
{
    return rc == WEIR_ENOTFOUND ? VERDICT_NOT_FOUND : rc;
}

/* --- seek.c --- */
struct recording_row recording_row_of(const struct lifecycle_segment *s);
int recording_read_rendition(const struct recording *r, uint32_t id,
                             struct lifecycle_rendition *ret_rendition);
int recording_read_segment(const struct recording *r, uint32_t rendition, int64_t msn,
                           struct lifecycle_segment **ret_segment);
int recording_row(const struct recording *r, uint32_t rendition, int64_t msn,
                  struct recording_row *ret_row);
/* The first segment from that number on: pauses and incomplete journals skip numbers. */
int recording_row_from(const struct recording *r, uint32_t rendition, int64_t msn,
                       struct recording_row *ret_row);
/* The source's last segment below that number. */
int recording_row_before(const struct recording *r, int64_t msn, struct recording_row *ret_row);
/* True if cuts have all of its numbers. Gaps do not count. */
bool recording_is_all_cut(const struct recording *r, struct recording_span span);
/* Of all renditions, including cuts. */
int recording_span_bytes(struct recording *r, const struct recording_span *span,
                         int64_t *ret_bytes);
/* The same for the renditions with these ids, a bit for each. */
int recording_span_bytes_of(const struct recording *r, uint32_t ids,
                            const struct recording_span *span, int64_t *ret_bytes);
/* True if these two count that segment, of any rendition, for a cut. */
bool recording_counts_as_cut(const struct recording *r, struct recording_span segment);

/* --- cut.c --- */
int recording_fold_cut(struct lifecycle_fold *f, const Weir__BroadcastCut *m);
/* Cuts the segments of a rerun that touch a range of its timeline. It may be deleted or in the
 * trash. 0, or an error. */
int recording_cut_copy(struct lifecycle_fold *f, uint64_t id, int64_t from_us, int64_t to_us);
/* Applies and saves a cut that can't be refused. 0, or an error. */
int recording_force_cut(struct lifecycle_fold *f, struct recording *r, struct recording_span cut);
/* Sets `removed`, and clears the nodes of a moved segment. */
int recording_apply(const struct recording *r, uint32_t rendition, struct lifecycle_segment *s);
bool recording_cuts_segment(const struct recording *r, uint32_t rendition,
                            const struct lifecycle_segment *s);
/* Applies the cuts to a live channel in memory. */
int recording_apply_live(struct fold_txn *txn, struct lifecycle_channel *c);
/* A cut also takes later parts of its segments. It ends with its session. */
int recording_on_part(struct lifecycle_fold *f, const struct lifecycle_rendition *of,
                      int64_t added_bytes);
int recording_on_claim(struct lifecycle_fold *f);
/* 1: this segment of the live source is cut, or will be. */
int recording_cuts_msn(struct lifecycle_fold *f, int64_t msn);

/* --- cut_ahead.c: 0, or an error --- */
void recording_cuts_ahead_put(struct bytes *b, const struct recording *r);
int recording_cuts_ahead_take(struct cursor *c, struct recording *r);
/* Where the source of the running broadcast continues. An open segment counts as complete. */
struct recording_point recording_live_end(const struct lifecycle_channel *c);
/* Saves `r`, the running broadcast. */
int recording_add_cut_ahead(struct lifecycle_fold *f, struct recording *r,
                            struct recording_cut_ahead cut);
/* After a part of the source is stored. */
int recording_reach_cuts_ahead(struct lifecycle_fold *f, const struct lifecycle_segment *s);
/* The journal is closed, so their segments will not come. */
int recording_end_cuts_ahead(struct lifecycle_fold *f);

/* --- gaps.c: 0, or an error. The folds are about the running broadcast --- */
int recording_load_gaps(struct recording *r);
/* After its newest segment has changed. */
int recording_note_gaps(struct lifecycle_fold *f, const struct lifecycle_rendition *of);
/* No disk has its newest init segment. */
int recording_note_unstored_init(struct lifecycle_fold *f, const struct lifecycle_rendition *of);
int recording_note_stored_init(const struct recording *r, uint32_t rendition, uint32_t init);
/* After the skip of numbers: an unknown length of video is lost behind the source's end. */
int recording_add_open_gap(struct lifecycle_fold *f);
/* A pending segment of any broadcast has become a gap. */
int recording_add_late_gap(struct lifecycle_fold *f, struct recording *r, uint32_t rendition,
                           const struct lifecycle_segment *s);
/* Some video is not recorded, but may have left files. */
int recording_note_loss(struct lifecycle_fold *f);
/* At its end: asks for the erasure of the files of its gaps. */
int recording_discard_gaps(struct lifecycle_fold *f);
/* 1: it has gaps, and no other video. */
int recording_is_all_gaps(const struct recording *of);

/* --- marks.c --- */
int recording_add_picture(struct lifecycle_fold *f, const struct lifecycle_thumbnail *t);
int recording_decode_picture(const uint8_t *value, size_t len, struct lifecycle_thumbnail *ret,
                             bool *ret_optional);
/* The last one up to that segment; size 0: none. */
int recording_last_picture(const struct recording *r, int64_t msn, struct lifecycle_thumbnail *ret);
int recording_drop_pictures(struct recording *r, int64_t from_msn, int64_t to_msn);

/* --- chapters.c --- */
int recording_fold_chapter_delete(struct lifecycle_fold *f, const Weir__ChapterDelete *m);
int recording_replace_chapters(struct lifecycle_fold *f, struct recording *r,
                               const Weir__RecordingEdit *m);
/* If a cut has taken the last chapter, its texts in `info` give way to those of the one before. */
int recording_hide_cut_texts(struct recording *r, struct lifecycle_info *info);
/* A title that a person has chosen counts, even if a cut chapter has the same one. */
int recording_on_rename(struct fold_txn *txn, const char *channel, uint64_t id);
/* It replaces one with the same start. */
int recording_put_chapter(struct lifecycle_fold *f, uint64_t id, int64_t at_ms, const char *title,
                          const char *category);
int recording_add_chapter(struct lifecycle_fold *f, const Weir__BroadcastInfo *m);

/* --- clip.c --- */
extern const struct user_index recording_clips_index;
int recording_fold_clip(struct lifecycle_fold *f, const Weir__ClipCreate *m);
int recording_fold_clip_delete(struct lifecycle_fold *f, const Weir__ClipDelete *m);
/* Shortens or deletes the clips that start in a cut. */
int recording_cut_clips(struct recording *r, const struct recording_span *cut);
int recording_clips(const struct recording *r, clip_cb cb, void *data);
/* 1: a clip has the segment that starts at this time. */
int recording_in_clip(const struct recording *r, int64_t us);

/* --- clip_bytes.c; these change `limits`, which the caller stores --- */
/* Sets a new clip's size. */
int clip_bytes_measure(struct recording *r, struct clip *clip);
/* Adds a new clip's size, and writes nothing. */
int clip_bytes_add(struct recording *r, const struct clip *clip, Weir__ChannelLimits *limits);
/* For that clip once it is accepted, before it is stored. */
int clip_bytes_hold(struct recording *r, struct clip *clip);
/* The clip loses its segments before `to_msn`. */
int clip_bytes_release(struct recording *r, const struct clip *clip, int64_t to_msn,
                       Weir__ChannelLimits *limits);
/* A cached rendition of that segment is added or removed. This one stores the limits itself. */
int clip_bytes_change(const struct recording *r, int64_t msn, int64_t bytes);

/* --- trash.c --- */
int recording_fold_trash(struct lifecycle_fold *f, const Weir__BroadcastTrash *m);
/* As recording_apply, for viewers: of a recording in the trash, they get only the clips. */
int recording_apply_served(const struct recording *r, uint32_t rendition,
                           struct lifecycle_segment *s);

/* --- limits.c --- */
int recording_fold_limits(struct lifecycle_fold *f, const Weir__ChannelLimits *m);
int recording_limits_get(struct fold_txn *txn, const char *channel,
                         Weir__ChannelLimits *ret_limits);
int recording_note_removal(struct lifecycle_fold *f, uint64_t broadcast);

/* --- task.c --- */
int recording_fold_task(struct lifecycle_fold *f, const Weir__TaskStep *m);
int recording_fold_restore(struct lifecycle_fold *f, const Weir__RecordingRestore *m);
int recording_request(struct recording *r, enum task_kind kind, bool erases);
/* The export is outdated from this offset on. One that is being made starts again. */
int recording_drop_export(struct recording *r, int64_t offset);

#endif
