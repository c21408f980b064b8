/* Numbers that a node has derived from its views, and keeps across restarts. They are in the store,
 * but in no view, hash or snapshot. Loop thread, outside folds and listeners.
 *
 * A crash may leave an earlier value. All notes are deleted whenever a view drops a partition's
 * state, because they may depend on it. views_resets then grows.
 *
 *   0xff "note" name   le64; a note whose meaning changes needs another name */
#ifndef VIEWS_STORE_NOTES_H
#define VIEWS_STORE_NOTES_H

#include "views/views.h"

#define VIEW_NOTE_NAME_SIZE 64

/* 0: there is none, or the store has failed. */
int64_t views_note(struct views *views, const char *name);
/* After a failure, the views open their store again. */
void views_set_note(struct views *views, const char *name, int64_t number);
int views_delete_notes(struct views *views, struct error *err);

#endif
