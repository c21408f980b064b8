/* A channel's collections: ordered lists of its recordings. A list may name recordings that are
 * deleted or in the trash, so one that is restored keeps its place. Readers skip them, and the fold
 * drops the deleted ones when it needs room. Errors and callbacks as in recording.h. Loop thread of
 * the views. */
#ifndef VIEWS_RECORDING_COLLECTIONS_H
#define VIEWS_RECORDING_COLLECTIONS_H

#include "views/recording/details.h"

#define COLLECTIONS_MAX       200 /* of a channel */
#define COLLECTION_VIDEOS_MAX 2000
#define COLLECTION_CHANGE_MAX 200 /* recordings of one record */

/* Bits of CollectionEdit.which. */
enum { COLLECTION_TITLE = 1 << 1, COLLECTION_DESCRIPTION = 1 << 2 };

typedef int (*collection_cb)(void *data, uint64_t id, const Weir__Collection *collection);
/* In the owner's order. */
int collections_each(struct views *views, const char *channel, collection_cb cb, void *data);
/* WEIR_ENOTFOUND: cb does not run. */
int collection_find(struct views *views, const char *channel, uint64_t id, collection_cb cb,
                    void *data);
bool collection_has(const Weir__Collection *collection, uint64_t broadcast);

/* --- For folds; they return a verdict or an error of the store --- */

int collection_fold_edit(struct lifecycle_fold *f, const Weir__CollectionEdit *m);
int collection_fold_videos(struct lifecycle_fold *f, const Weir__CollectionVideos *m);
int collection_fold_delete(struct lifecycle_fold *f, const Weir__CollectionDelete *m);

#endif
