/* Reads and writes the values of the chat view's tables, for the fold and the queries. */
#ifndef VIEWS_CHAT_STATE_H
#define VIEWS_CHAT_STATE_H

#include "views/chat/block.h"
#include "views/chat/room.h"
#include "views/chat/settings.h"
#include "views/chat/tables.h"
#include "views/schema/entry.h"
#include "views/user_index.h"

#define CHAT_TOPIC_MAX 32
#define CHAT_KIND_MAX  16
#define CHAT_TIER_MAX  3

struct chat_room {
    uint32_t kept;
    int64_t kept_from; /* items from this offset on are kept */
    uint32_t settings[CHAT_SETTINGS];
    struct {
        int64_t end;        /* behind the newest item that is in a block */
        int64_t first_page; /* of tags */
        uint32_t n_pages;
        uint8_t n_open;             /* items in the open block */
        int64_t run_ms, run_offset; /* of the open run (replay.c); offset 0: none */
    } blocks;
};
static inline bool chat_room_has_blocks(const struct chat_room *room)
{
    return room->blocks.end > room->kept_from;
}
/* An unused room is all zeros. */
int chat_room_get(struct fold_txn *txn, const char *room, struct chat_room *ret_room);
int chat_room_put(struct fold_txn *txn, const char *room, const struct chat_room *value);

struct chat_member {
    int64_t tat_ms;
    int64_t message_ms;                   /* append time of the last accepted message; 0: none */
    struct chat_badge badge;              /* read it with chat_member_badge */
    int64_t tier_until_ms[CHAT_TIER_MAX]; /* as in ChatNotice */
    bool banned;
    int64_t at_ms, until_ms;
    const char *by, *reason; /* borrowed from the txn */
    uint8_t flags;           /* CHAT_GIFTER, CHAT_FOLLOWED */
    uint8_t held;            /* messages that wait for a moderator */
};
/* Erases all but a ban, and what a later ChatEraseUser needs. */
int chat_member_erase(const struct stored_key *kv);
/* A user unknown to the room is all zeros. */
int chat_member_get(struct fold_txn *txn, const char *room, const char *user,
                    struct chat_member *ret_member);
int chat_member_put(struct fold_txn *txn, const char *room, const char *user,
                    const struct chat_member *member);
/* With the tier of that time; zeroed after its end. */
struct chat_badge chat_member_badge(const struct chat_member *member, int64_t now_ms);
bool chat_member_banned(const struct chat_member *member, int64_t now_ms);

/* Unpacks the item's record into the txn's memory. */
int chat_item_decode(struct fold_txn *txn, const struct chat_entry *entry,
                     struct chat_item *ret_item);
/* Into the txn's memory. Ignores item->record: `raw` is the packed record. */
int chat_item_encode(struct fold_txn *txn, const struct chat_item *item, const uint8_t *raw,
                     size_t raw_len, struct chat_entry *ret_entry);
uint8_t chat_item_flags(const struct chat_entry *entry);
/* The packed record in an item's value. */
const uint8_t *chat_item_raw(const uint8_t *value, size_t len, size_t *ret_len);

/* Includes the payout of a prediction that has been decided (contest.c). */
int chat_standing_get(struct fold_txn *txn, const char *room, const char *user,
                      Weir__ChatStanding **ret_standing);

extern const struct user_index chat_bans_index;

/* For queries. WEIR_ENOTFOUND: an invalid name, which has no data. */
int chat_read_begin(struct views *views, const char *room, struct fold_txn **ret_txn);

/* Scans the entries that share the first part of `from`, beginning at `from`. */
int chat_scan_from(struct fold_txn *txn, const struct table_key *from, fold_iter_cb cb, void *data);
/* Scans an index whose values are offsets. */
typedef int (*chat_offset_cb)(void *data, int64_t offset);
int chat_offsets_scan(struct fold_txn *txn, const struct table_key *prefix, bool reverse,
                      chat_offset_cb cb, void *data);

int chat_notice_find(struct fold_txn *txn, const char *room, const char *topic, uint32_t partition,
                     int64_t offset, bool *ret_seen);

#endif
