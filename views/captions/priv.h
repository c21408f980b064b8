/* Shared by the files of captions. Folds return a verdict, or a negative error of the store. */
#ifndef VIEWS_CAPTIONS_PRIV_H
#define VIEWS_CAPTIONS_PRIV_H

#include "views/captions/speech.h"
#include "views/captions/tables.h"
#include "views/recording/priv.h"

/* --- track.c --- */
#define TRACK_KEY(table, track, ...)                                                               \
    KEY(table, (track)->recording->channel, (track)->recording->id, (track)->language,             \
        ##__VA_ARGS__)
/* True if both tags serve the same readers: regions don't count, but two different scripts do. */
bool captions_languages_match(const char *a, const char *b);
/* Visits the tracks whose language matches. A non-zero result ends that, and is returned. */
int captions_each_matching(struct recording *r, const char *language,
                           int (*visit)(struct caption_track *track));
/* Finds the track, or begins an empty one. VERDICT_LIMIT. */
int captions_track_begin(struct recording *r, const char *language, struct caption_track *ret);
int captions_track_save(const struct caption_track *track);
/* The list of the minute with that position; it may be empty. */
int captions_minute_read(const struct caption_track *track, int64_t ms, struct cursor *ret_list);
/* Scans the lists from that minute on. */
int captions_minutes_from(const struct caption_track *track, int64_t ms, fold_iter_cb cb,
                          void *data);
/* Closes `list`. */
int captions_minute_write(const struct caption_track *track, int64_t ms, struct bytes *list);
void captions_count(struct caption_track *track, const struct cue *cue, int64_t sign);
/* VERDICT_LIMIT: the track or the cue's minute would be too large after `freed` bytes have gone. */
int captions_check_room(const struct caption_track *track, const struct cue *cue, size_t freed);
/* Both save the track. Removing an absent cue changes nothing. */
int captions_insert(struct caption_track *track, const struct cue *cue);
int captions_remove(struct caption_track *track, const struct cue *cue);

/* --- recent.c --- */
int captions_stream_read(struct fold_txn *txn, const char *channel, struct caption_stream *ret);
int captions_stream_write(struct fold_txn *txn, const char *channel,
                          const struct caption_stream *stream);
/* A new stream has no languages. */
int captions_on_stream(struct lifecycle_fold *f);
/* In no order. */
int captions_recent_each(struct fold_txn *txn, const char *channel, live_cue_cb cb, void *data);
/* Gives it the stream's next version. It takes the slot of the oldest one. */
int captions_recent_write(struct fold_txn *txn, const char *channel, struct caption_stream *stream,
                          const struct live_cue *cue);
int captions_recent_delete(struct fold_txn *txn, const char *channel, const struct live_cue *cue);
/* With its texts in the memory of the txn. WEIR_ENOMEM. */
int captions_recent_copy(struct fold_txn *txn, const struct live_cue *cue, struct live_cue *ret);
/* As its track has it. */
struct cue captions_as_spoken(const struct live_cue *cue);
/* 1: as captions_has_live_author. */
int captions_find_author(struct fold_txn *txn, const struct lifecycle_channel *c,
                         const char *language);

/* --- heard.c --- */
/* 1: all of the range, or that position, needs no recognition. */
int heard_covers(const struct caption_track *track, struct speech_range range);
int heard_contains(const struct caption_track *track, int64_t ms);
int heard_add(const struct caption_track *track, struct speech_range range);

/* --- transcription.c --- */
int transcription_fold_request(struct lifecycle_fold *f, const Weir__TranscriptionRequest *m);
int transcription_fold_task(struct lifecycle_fold *f, const Weir__TaskStep *m);
int transcription_fold_speech(struct lifecycle_fold *f, const Weir__RecordedSpeech *m);
/* Adds to the recognised time of the running broadcast. */
int transcription_count_live(struct lifecycle_fold *f, uint32_t ms);
/* WEIR_ENOTFOUND unless the last request was for that track, and has this ending. */
int transcription_find(const struct caption_track *track, enum transcription_ending ending);
/* A person has replaced or deleted the track, which ends its task. */
int transcription_on_replace(const struct caption_track *track);
/* A file in that language has arrived, which ends a task in a matching one. */
int transcription_on_file(struct recording *r, const char *language);
/* The recording is deleted, or in the trash. */
int transcription_cancel_task(struct recording *r);
/* It has left the trash. */
int transcription_resume(struct recording *r);

/* --- live.c, upload.c, edit.c --- */
int captions_fold_edit(struct lifecycle_fold *f, const Weir__CaptionEdit *m);
int captions_fold_speech(struct lifecycle_fold *f, const Weir__LiveSpeech *m);
int captions_fold_cue(struct lifecycle_fold *f, const Weir__CaptionCue *m);
int captions_fold_track(struct lifecycle_fold *f, const Weir__CaptionTrack *m);
/* The same for an unfinished upload that has all its segments. */
int captions_fold_converted(struct lifecycle_fold *f, uint64_t id, const Weir__CaptionTrack *m);

/* --- erase.c --- */
bool captions_touch_cut(const struct recording *r, const struct cue *cue);
/* Erases the cues that touch a new or grown cut. */
int captions_on_cut(struct recording *r, const struct recording_span *cut);
/* Of a deleted recording: erases its live cues, and the cues between its clips. */
int captions_on_delete(struct recording *r);
/* Erases the recording's live cues in a language; NULL: in all. */
int captions_forget_recent(struct recording *r, const char *language);

#endif
