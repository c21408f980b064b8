/* Removes deleted text from the chat view, from rules level 9 on.
 *
 * The view has a message's text once: in its item, among the held messages, or in the log entry of
 * its rejection. Pins, restores, undos and effects only refer to the item.
 *
 *   deleted by                 the text is removed
 *   its author                 at once
 *   an author who moderates    by ChatExpire, after CHAT_UNDO_MS: the page offers to undo it
 *   a moderator                by ChatExpire, after the age in that record
 *   the end of the account     by ChatEraseUser
 *
 * Each such record changes at most 1,000 keys. nodes/maintenance/eraser.c writes them. Errors are
 * as in chat.h. */
#ifndef VIEWS_CHAT_ERASURE_H
#define VIEWS_CHAT_ERASURE_H

#include "views/chat/chat.h"

#define CHAT_ERASURE_RULES VIEW_RULES_9
#define CHAT_DELETED_MS    (7 * 86400000u) /* the longest age that Weir writes */
#define CHAT_UNDO_MS       60000

/* How long deleted text is kept. Old values leave the store's files within 3/7 of that time
 * (views/compact.c). */
void views_set_retention(struct views *views, int64_t retain_ms);

/* The append time from which a ChatExpire with this age has work. WEIR_ENOTFOUND: no text waits. */
int chat_expiry_due(struct views *views, uint32_t partition, int64_t age_ms, int64_t *ret_ms);
/* A room that may have words of the user. WEIR_ENOTFOUND: none, or the migration is not there
 * yet. Only in the partitions that this node holds. */
int chat_room_of_writer_in(struct views *views, uint32_t partition, const char *user,
                           char ret_room[NAME_LEN_MAX + 1]);
/* 1: the room has entries that a ChatErase would delete; else 0 or an error. */
int chat_room_needs_erasure(struct views *views, const char *room);
/* Below rules level 15, points have no index. This looks in the next room with points, and advances
 * `room`, which starts empty. 1: call again; 0: that was the end; WEIR_EEXISTS: the user has points
 * or a vote there. */
int chat_search_points(struct views *views, uint32_t partition, const char *user,
                       char room[NAME_LEN_MAX + 1]);

#endif
