/* Shared by the files of the chat fold. Functions return 0, a verdict, or a negative error of the
 * store. They return a verdict before they change anything. */
#ifndef VIEWS_CHAT_FOLD_H
#define VIEWS_CHAT_FOLD_H

#include "views/chat/erasure.h"
#include "views/chat/nonces.h"
#include "views/text.h"

struct chat_fold {
    struct fold_txn *txn;
    const struct fold_record *record;
    const char *room;
    int64_t now_ms; /* the record's append time */
    struct chat_outcome *outcome;
    int64_t detail; /* view_event.detail */
};

static inline int chat_refuse(struct chat_fold *f, enum verdict verdict, int64_t detail)
{
    f->detail = detail;
    return (int)verdict;
}

int chat_fold_message(struct chat_fold *f, const Weir__ChatMessage *m);
int chat_fold_ban(struct chat_fold *f, const Weir__ChatBan *m);
int chat_fold_unban(struct chat_fold *f, const Weir__ChatUnban *m);
int chat_fold_delete(struct chat_fold *f, const Weir__ChatDelete *m);
int chat_fold_notice(struct chat_fold *f, const Weir__ChatNotice *m);
int chat_fold_slow(struct chat_fold *f, const Weir__ChatSlow *m);
int chat_fold_restore(struct chat_fold *f, const Weir__ChatRestore *m);
int chat_fold_set(struct chat_fold *f, const Weir__ChatSet *m);
int chat_fold_pin(struct chat_fold *f, const Weir__ChatPin *m);
int chat_fold_purge(struct chat_fold *f, const Weir__ChatPurge *m);
int chat_fold_review(struct chat_fold *f, const Weir__ChatReview *m);
int chat_fold_filter(struct chat_fold *f, const Weir__ChatFilter *m);
int chat_fold_stage_action(struct chat_fold *f, const Weir__ChatStageAction *m);
int chat_fold_ban_list(struct chat_fold *f, const Weir__ChatBanList *m);
int chat_fold_emote(struct chat_fold *f, const Weir__ChatEmote *m);
int chat_fold_undo(struct chat_fold *f, const Weir__ChatUndo *m);
int chat_fold_contest(struct chat_fold *f, const Weir__ChatContest *m);
int chat_fold_vote(struct chat_fold *f, const Weir__ChatVote *m);
int chat_fold_decide(struct chat_fold *f, const Weir__ChatDecide *m);
int chat_fold_tally(struct chat_fold *f, const Weir__ChatTally *m);
int chat_fold_watch(struct chat_fold *f, const Weir__ChatWatch *m);
int chat_fold_raid(struct chat_fold *f, const Weir__ChatRaid *m);
int chat_fold_copy(struct chat_fold *f, const Weir__ChatCopy *m);
int chat_fold_erase(struct chat_fold *f, const Weir__ChatErase *m);
int chat_fold_erase_user(struct chat_fold *f, const Weir__ChatEraseUser *m);
int chat_fold_expire(struct chat_fold *f, const Weir__ChatExpire *m);
int chat_fold_drop_replay(struct chat_fold *f, const Weir__ChatDropReplay *m);
int chat_fold_combined(struct chat_fold *f, const Weir__ChatCombined *m);

/* --- keep.c */
/* Makes `r` the room's event at this offset, with the outcome's badge and flags. */
int chat_show(struct chat_fold *f, const Weir__ChatRecord *r);
/* The same with the room as it is stored. A message's nonce gets the tag, or else a key. */
int chat_show_in(struct chat_fold *f, const Weir__ChatRecord *r, struct chat_room *room,
                 uint32_t free_tag);
/* Closes the room's open block, if it has one. */
int chat_close_block(struct chat_fold *f);
/* Deletes a message's digest, unless a later message has it too. */
int chat_forget_digest(struct chat_fold *f, const struct chat_item *item);

/* --- erasure.c. Below its level, these do nothing. */
#define CHAT_WRITES_MAX 1000 /* by one of its records */

static inline bool chat_erases(const struct chat_fold *f)
{
    return fold_rules(f->txn) >= CHAT_ERASURE_RULES;
}
/* Adds the user to the index of writers. */
int chat_note_writer(struct chat_fold *f, const char *user);
/* True when only chat_items_by_user finds this item by its author. */
bool chat_needs_author_index(const struct chat_fold *f, const struct chat_item *item);
int chat_author_index(struct chat_fold *f, const struct chat_item *item, bool present);
/* Keeps the item for a pin. */
int chat_keep_pinned(struct chat_fold *f, const struct chat_item *item);
/* Stores an item again, with its record packed anew. */
int chat_item_rewrite(struct chat_fold *f, const struct chat_item *item);
/* Removes the text of a deleted item. */
int chat_blank(struct chat_fold *f, const struct chat_item *item);
/* True for a deleted item whose text was removed. */
bool chat_is_blank(const struct chat_fold *f, const struct chat_item *item);
/* After a deletion: removes the item's text now, or lets it expire. */
int chat_settle(struct chat_fold *f, int64_t offset);
/* Lets the text in the log entry of a rejection expire. */
int chat_note_rejection(struct chat_fold *f, const char *user, int64_t offset);

/* --- migrate.c */
extern const struct view_migration *const chat_migrations[];

/* --- replay.c */
/* Counts a shown record, and adds CHAT_REPLAYED if it stays. */
int chat_replay_add(struct chat_fold *f, const Weir__ChatRecord *r, uint8_t *flags);
/* Adds such an item to the indexes. The caller stores the room. */
int chat_replay_index(struct chat_fold *f, struct chat_room *room, const struct chat_item *item,
                      bool is_in_block);
/* The items of an entry of chat_replay_times. A non-zero result of cb is returned. */
typedef int (*chat_run_cb)(void *data, int64_t ms, int64_t offset);
int chat_run_each(const struct stored_key *kv, bool reverse, chat_run_cb cb, void *data);
/* The number of messages and notices in the step that has this time. */
int chat_step_count(struct chat_fold *f, int64_t ms, int64_t *ret_count);

/* --- message.c */
/* Takes a held message out of the queue. VERDICT_NOT_FOUND. */
int chat_release(struct chat_fold *f, int64_t offset, Weir__ChatMessage **ret_message);

/* --- repeated.c */
/* The verdict of a message whose nonce the kept or held message at `first` has. */
int chat_judge_used_nonce(struct chat_fold *f, const Weir__ChatMessage *m, int64_t first);
/* Before the text of a deleted item is removed. */
int chat_note_removed_text(struct chat_fold *f, const struct chat_item *item);

/* --- target.c. A target is what a moderator's record sets: a user's ban, a message's deletion,
 * a setting, the pin, or an entry of the policy. */
void chat_target_name(const Weir__ChatRecord *r, char *out, size_t size);
/* Describes the present state of r's target as a record of `by`, made at *ret_ms. */
int chat_target_get(struct chat_fold *f, const Weir__ChatRecord *r, const char *by,
                    struct chat_draft *ret_state, int64_t *ret_ms);
/* Sets the target as if `r` was accepted at `ms`. VERDICT_LIMIT: the policy is full. */
int chat_target_set(struct chat_fold *f, const Weir__ChatRecord *r, int64_t ms);
int chat_ban_index(struct chat_fold *f, const char *user, bool banned);

/* --- undo.c */
/* Sets r's target so that it can be undone. */
int chat_effect(struct chat_fold *f, const Weir__ChatRecord *r);
/* Adds an entry to the moderation log. `user`: whose card shows it, or "". */
int chat_log(struct chat_fold *f, const Weir__ChatRecord *r, const char *user);
Weir__ChatAction chat_action(const Weir__ChatRecord *r, int64_t ms);

#endif
