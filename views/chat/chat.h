/* Chat: recent messages, bans and badges of every room, from the topic `chat`. The fold decides at
 * a message's offset whether it counts; gateways only check in advance to answer fast. Answers are
 * copies, or borrowed during a callback. Loop thread of the views.
 *
 * A message is rejected when
 * - its author is banned at that offset (VERDICT_BANNED);
 * - the same user sent the same nonce within the kept history (VERDICT_DUPLICATE), or from
 *   VIEW_RULES_16 on has used it for another message (VERDICT_NONCE_USED);
 * - it comes sooner after its author's last one than the room's slow mode allows (VERDICT_SLOW; not
 *   the owner's);
 * - another setting of the room forbids it (settings.h);
 * - it comes too fast (VERDICT_RATE): GCRA on append time, one message per CHAT_RATE_MS with a
 *   tolerance of CHAT_BURST messages. The tolerance absorbs jitter between a gateway's clock and
 *   the partition's. A user on several gateways still gets one user's rate. Exempt authors have a
 *   higher one.
 *
 * A ban is rejected when the current one ends later (VERDICT_EXISTS; since VIEW_RULES_2): only an
 * unban shortens it. Bans and slow mode use append time. Slow mode counts from the author's last
 * accepted message, even one sent before it was on. The producer checks who may ban or set slow
 * mode, and whose messages are exempt: channel owners are in another partition, in another order.
 *
 * A record with the mark of a request that has acted is a VERDICT_DUPLICATE (receipts/receipts.h).
 *
 * An event's detail, for the submitter of the record:
 *
 *   VERDICT_DUPLICATE           the offset that counts; -1 when it is no longer kept
 *   VERDICT_OK                  1: a message is held, or an undo or erasure must be repeated
 *   VERDICT_RATE, VERDICT_SLOW  ms to wait
 *   VERDICT_BANNED, and VERDICT_EXISTS of a ban   when the ban in force ends, ms; 0: permanent
 *
 * Queries: 0, WEIR_ENOTFOUND where mentioned, WEIR_EUNAVAILABLE (topic still unknown), or an error
 * of the store. */
#ifndef VIEWS_CHAT_CHAT_H
#define VIEWS_CHAT_CHAT_H

#include "views/views.h"

#define CHAT_NOTICE_TIP          "tip" /* kind of a notice that moderators can delete */
#define CHAT_TEXT_CODEPOINTS_MAX 500
#define CHAT_TEXT_MAX            2000 /* bytes */
#define CHAT_NONCE_MAX           64   /* bytes; an empty nonce is never a duplicate */
#define CHAT_REASON_MAX          500  /* bytes */
#define CHAT_NOTICE_TEXT_MAX     500  /* bytes */
#define CHAT_BAN_SECONDS_MAX     (366u * 86400u)
#define CHAT_SLOW_SECONDS_MAX    3600u
#define CHAT_RATE_MS             1000
#define CHAT_BURST               3
/* The rate of exempt authors, from CHAT_TEAM_RULES on: so many messages at once, and then one in
 * each interval. */
#define CHAT_TEAM_MESSAGES 100
#define CHAT_TEAM_RATE_MS  300
#define CHAT_TEAM_RULES    VIEW_RULES_16
/* A room keeps at least CHAT_KEPT_MIN of its newest accepted records of every kind, so that clients
 * can resume, and at most CHAT_KEPT_MAX; older ones are in the log. */
#define CHAT_KEPT_MIN 10000
#define CHAT_KEPT_MAX 11000

/* Subscriber badge; tier 0: none. Valid until expires_ms. */
struct chat_badge {
    uint32_t tier, months;
    int64_t expires_ms;
};

/* Flags of items and members. They are stored; 1 marks a deleted item. */
enum {
    CHAT_FIRST = 2, /* the author's first message in the room */
    CHAT_GIFTER = 4,
    CHAT_DIGESTED = 8, /* written while messages had to be unique */
    CHAT_FOLLOWED = 16,
    CHAT_REPLAYED = 32, /* kept for replays (replay.h) */
    CHAT_WRITER = 64,   /* the member is in the index of writers (erasure.h) */
    CHAT_PINNED = 128,  /* kept, because a pin refers to it */
};

/* A ChatCombined record is accepted even if entries are refused. Bit i of its event's detail is set
 * if entry i is refused. */
#define CHAT_COMBINED_MAX 64
struct chat_entry_result {
    enum verdict verdict;
    int64_t detail;
};

/* Extra data for listeners of VIEW_CHAT. */
struct chat_outcome {
    const char *room;
    struct chat_badge badge; /* message: the author's at this offset; notice: the new one */
    uint8_t flags;
    const void *shown;    /* the Weir__ChatRecord that the room sees and keeps; NULL: none */
    bool for_moderators;  /* the moderation log or the held messages have changed */
    const char *reviewed; /* of a review: the message's author */
    const struct chat_entry_result *entries; /* of an accepted ChatCombined: one for each entry */
};

/* A kept record. */
struct chat_item {
    int64_t offset;
    int64_t append_ms;
    const void *record; /* Weir__ChatRecord with any body; borrowed during the callback */
    struct chat_badge badge;
    const char *deleted_by; /* of a message; NULL: not deleted */
    uint8_t flags;
};
/* A non-zero result ends the walk and is returned. */
typedef int (*chat_item_cb)(void *data, const struct chat_item *item);
/* At most n items with offset < before (INT64_MAX: the newest), newest first. */
int chat_before(struct views *views, const char *room, int64_t before, unsigned n, chat_item_cb cb,
                void *data);
/* At most n items with offset >= from, oldest first. */
int chat_from(struct views *views, const char *room, int64_t from, unsigned n, chat_item_cb cb,
              void *data);
/* The item at this offset; cb does not run if it is not kept. */
int chat_at(struct views *views, const char *room, int64_t offset, chat_item_cb cb, void *data);
/* Items at or above *ret_offset are all kept; older ones are only in the log. 0 when nothing was
 * dropped. */
int chat_kept_from(struct views *views, const char *room, int64_t *ret_offset);
/* The partition of a room's records. */
uint32_t chat_partition(const struct views *views, const char *room);

struct chat_ban {
    char user[NAME_LEN_MAX + 1], by[NAME_LEN_MAX + 1];
    char reason[CHAT_REASON_MAX + 1];
    int64_t at_ms, until_ms; /* until 0: permanent */
};
/* WEIR_ENOTFOUND: no ban at now_ms. */
int chat_ban_of(struct views *views, const char *room, const char *user, int64_t now_ms,
                struct chat_ban *ret_ban);
typedef int (*chat_ban_cb)(void *data, const struct chat_ban *ban);
/* At most n bans that are in force at now_ms, of users after `after` ("": from the first), by name.
 * *ret_next is the `after` of the next page, "" when there is none; a page may have fewer than n,
 * or none. */
int chat_bans_after(struct views *views, const char *room, int64_t now_ms, const char *after,
                    unsigned n, chat_ban_cb cb, void *data, char ret_next[NAME_LEN_MAX + 1]);
/* The badge at now_ms; tier 0 when there is none. */
int chat_badge_of(struct views *views, const char *room, const char *user, int64_t now_ms,
                  struct chat_badge *ret_badge);
/* True when the notice made from this source record counts already, or is too old for the room to
 * know. */
int chat_notice_seen(struct views *views, const char *room, const char *source_topic,
                     uint32_t source_partition, int64_t source_offset, bool *ret_seen);

/* Valid UTF-8 without control characters, 1..CHAT_TEXT_CODEPOINTS_MAX code points: the fold's rule
 * for messages. */
bool chat_text_valid(const char *text);

#endif
