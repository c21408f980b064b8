/* Queries of the chat view beyond messages and bans: moderation, polls, points. Errors and
 * callbacks are as in chat.h. */
#ifndef VIEWS_CHAT_ROOM_H
#define VIEWS_CHAT_ROOM_H

#include "views/chat/record.h"

#define CHAT_HELD_MAX            500 /* per room */
#define CHAT_HELD_PER_USER_MAX   3
#define CHAT_FILTERS_MAX         200
#define CHAT_REGEXES_MAX         20
#define CHAT_PATTERN_MAX         200 /* bytes, also of an exception */
#define CHAT_EXCEPTIONS_MAX      10
#define CHAT_BAN_LISTS_MAX       10
#define CHAT_EMOTES_MAX          100
#define CHAT_EMOTE_NAME_MAX      20
#define CHAT_QUESTION_MAX        400 /* bytes */
#define CHAT_OPTION_MAX          160 /* bytes */
#define CHAT_OPTIONS_MAX         10
#define CHAT_CONTEST_SECONDS_MAX 1800
#define CHAT_STAKE_MAX           250000
#define CHAT_WATCH_MS            300000
#define CHAT_WATCH_POINTS        10
#define CHAT_CARD_MESSAGES       50

struct chat_state {
    const Weir__ChatPin *pin;             /* NULL: none */
    const Weir__ChatContest *contests[2]; /* the newest poll and prediction; id 0: none */
    const Weir__ChatStanding *standing;
    int64_t erased; /* the room was emptied at this offset; 0: never */
};
/* `user` may be "". */
int chat_state(struct views *views, const char *room, const char *user,
               void (*cb)(void *data, const struct chat_state *state), void *data);
/* When the user has last earned points by watching; 0: never. It reads only one entry. */
int chat_earned_ms(struct views *views, const char *room, const char *user, int64_t *ret_ms);
/* The caller frees it. */
int chat_policy(struct views *views, const char *room, Weir__ChatPolicy **ret_policy);

enum chat_list { CHAT_LOG, CHAT_HELD };
struct chat_listing {
    enum chat_list list;
    const char *room;
    const char *user; /* only log entries about this user; "": all */
    int64_t before;   /* an offset */
    int (*cb)(void *data, int64_t offset, const Weir__ChatAction *action);
    void *data;
};
/* Newest first. */
int chat_list(struct views *views, const struct chat_listing *listing);
/* A user's newest CHAT_CARD_MESSAGES kept messages, newest first. */
int chat_messages_of(struct views *views, const char *room, const char *user, chat_item_cb cb,
                     void *data);
/* A banned user whose name resembles this one; "": none. */
int chat_banned_look_alike(struct views *views, const char *room, const char *user, int64_t now_ms,
                           char ret_other[NAME_LEN_MAX + 1]);
/* True when the room has accepted this event of an outbox. */
int chat_copy_seen(struct views *views, const Weir__ChatRecord *copy, bool *ret_seen);
/* An open poll, or a prediction that is neither resolved nor cancelled. Pure. */
bool chat_contest_is_undecided(const Weir__ChatContest *c);
/* The fold's rule for filters, without the author. Pure. */
bool chat_filter_valid(const Weir__ChatFilter *filter);

#endif
