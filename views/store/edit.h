/* Changes a buffered value in place (buffer.h), which is much cheaper than a put. Edits belong to
 * the store's next write, and must precede its puts and deletes. Readers see them at once. */
#ifndef VIEWS_STORE_EDIT_H
#define VIEWS_STORE_EDIT_H

#include "views/store.h"

/* A NULL value deletes the key. WEIR_ENOTFOUND: the change needs a put or a delete. */
int view_store_replace(struct view_store *s, const void *key, size_t key_len, const void *value,
                       size_t len);
/* An absent key counts as empty. Returns the value's new length, or an error as view_store_get. */
int view_store_append(struct view_store *s, const void *key, size_t key_len, const void *data,
                      size_t len, struct error *err);
/* Undoes the edits since the last write. A write that fails does so too. */
void view_store_undo_edits(struct view_store *s);

#endif
