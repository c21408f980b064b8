/* The fold of uploads. Functions return a verdict, or a negative error of the store. */
#ifndef VIEWS_UPLOAD_PRIV_H
#define VIEWS_UPLOAD_PRIV_H

#include "views/recording/priv.h"
#include "views/upload/tables.h"
#include "views/upload/upload.h"

int upload_fold_create(struct lifecycle_fold *f, const Weir__UploadCreate *m);
int upload_fold_piece(struct lifecycle_fold *f, const Weir__UploadPiece *m);
int upload_fold_media(struct lifecycle_fold *f, const Weir__UploadMedia *m);
int upload_fold_end(struct lifecycle_fold *f, const Weir__UploadEnd *m);
/* Deletes its state and its task, but not its broadcast and its pieces. */
int upload_forget(struct lifecycle_fold *f, uint64_t id);
/* Erases the recording's original, if it has one, because that contains the cut video. */
int upload_on_cut(struct lifecycle_fold *f, uint64_t id);

/* --- contents.c --- */

/* Unlike other changes of an upload, this leaves its task alone. */
int upload_put(struct lifecycle_fold *f, const Weir__Upload *u);
bool upload_losses_valid(Weir__UploadLoss *const *losses, size_t n);
/* For a record with tags, an audio track, a chapter, captions, a description or a cover. */
int upload_fold_contents(struct lifecycle_fold *f, Weir__Upload *u, const Weir__UploadMedia *m);
/* These two are for the details that come with a creation. `edit` may be NULL. */
bool upload_edit_valid(const struct lifecycle_fold *f, const Weir__RecordingEdit *edit);
int upload_store_edit(struct lifecycle_fold *f, uint64_t id, const Weir__RecordingEdit *edit);

/* --- sources.c --- */

/* VERDICT_EXISTS: another broadcast of the channel has its source. */
int upload_source_check(struct lifecycle_fold *f, const Weir__UploadCreate *m);
int upload_source_add(struct lifecycle_fold *f, const Weir__UploadCreate *m);
/* Before the broadcast's entries are deleted. */
int upload_source_on_delete(const struct recording *r);
int upload_source_fold_progress(struct lifecycle_fold *f, const Weir__SourceProgress *m);

/* --- query.c --- */

/* In the txn's memory. WEIR_ENOTFOUND. */
int upload_load(struct fold_txn *txn, const char *channel, uint64_t id, Weir__Upload **ret_upload);
/* 1: another piece has that offset, so no record can name this file any more. */
int upload_piece_has_lost(const struct recording *r, const char *file, int64_t offset);
/* After the conversion. 1: the file is no part of a kept original. */
int upload_piece_is_unused(const struct recording *r, const char *file, int64_t offset);
/* Adds the channel's unfinished uploads and kept originals. */
int upload_count_open(struct fold_txn *txn, const char *channel, struct upload_room *room);

#endif
