/* The settings of a room, and the rules that they impose on messages.
 *
 * A new chat mode is a row here and a row in settings.c. The gateway, the command line and the
 * page handle settings by name. Loop thread of the views. */
#ifndef VIEWS_CHAT_SETTINGS_H
#define VIEWS_CHAT_SETTINGS_H

#include "proto/chat.pb-c.h"
#include "views/chat/chat.h"

struct chat_member;

/* X(id, number, name, largest value, first level of fold rules). Numbers are stored: never
 * renumber. 0 is off. `slow` has its own record, ChatSlow. */
#define CHAT_SETTING_MAP(X)                                                                        \
    X(CHAT_SLOW, 0, "slow", CHAT_SLOW_SECONDS_MAX, VIEW_RULES_1)                                   \
    X(CHAT_SUBSCRIBERS, 1, "subscribers_only", 1, VIEW_RULES_2)                                    \
    X(CHAT_FOLLOWERS, 2, "followers_only", 90 * 86400, VIEW_RULES_6)                               \
    X(CHAT_EMOTES, 3, "emotes_only", 1, VIEW_RULES_6)                                              \
    X(CHAT_UNIQUE, 4, "unique", 1, VIEW_RULES_6)                                                   \
    X(CHAT_NO_LINKS, 5, "no_links", 1, VIEW_RULES_6)                                               \
    X(CHAT_PAUSED, 6, "paused", 1, VIEW_RULES_6)                                                   \
    X(CHAT_HOLD_FIRST, 7, "hold_first", 1, VIEW_RULES_6)                                           \
    X(CHAT_HOLD_LINKS, 8, "hold_links", 1, VIEW_RULES_6)                                           \
    X(CHAT_HOLD_SUSPECTS, 9, "hold_suspects", 1, VIEW_RULES_6)                                     \
    X(CHAT_SHARE_BANS, 10, "share_bans", 1, VIEW_RULES_6)                                          \
    X(CHAT_NO_RAIDS, 11, "no_raids", 1, VIEW_RULES_6)

#define X(id, number, name, max, level) id = number,
enum chat_setting { CHAT_SETTING_MAP(X) CHAT_SETTINGS };
#undef X

struct chat_setting_info {
    const char *name;
    uint32_t max, level;
};
extern const struct chat_setting_info chat_setting_infos[CHAT_SETTINGS];
/* CHAT_SETTINGS: unknown name. */
enum chat_setting chat_setting_find(const char *name);

/* A message to check against the rules. */
struct chat_attempt {
    const Weir__ChatMessage *message;
    const struct chat_member *member; /* its author */
    int64_t now_ms;
    int64_t said_ms; /* when the room last accepted the same text; -1: never */
};
/* VERDICT_OK, or the verdict of the first rule that refuses the message. *ret_wait_ms: how long it
 * stays refused, 0 when waiting does not help. */
enum verdict chat_settings_judge(const uint32_t settings[CHAT_SETTINGS],
                                 const struct chat_attempt *attempt, int64_t *ret_wait_ms);
/* For the author, without the room's name: "slow mode is on". NULL: another kind of verdict. */
const char *chat_settings_reason(enum verdict verdict);

/* --- Queries of the view; errors as in chat.h --- */

int chat_settings(struct views *views, const char *room, uint32_t ret_settings[CHAT_SETTINGS]);
/* Applies these settings, instead of the room's, to a message of a member of the room. */
int chat_judge_modes(struct views *views, const char *room, const uint32_t settings[CHAT_SETTINGS],
                     const Weir__ChatMessage *message, int64_t now_ms, enum verdict *ret_verdict);

/* What the fold would say to this message now, apart from its rate. A clock behind the log's
 * refuses nothing. */
struct chat_forecast {
    enum verdict verdict;
    int64_t detail;
    bool screened; /* it is the author's first one, and the room holds those of suspects */
};
/* Without `find_repeats`, the nonce is looked up only for a message that would be refused. */
int chat_forecast(struct views *views, const char *room, const Weir__ChatMessage *message,
                  int64_t now_ms, bool find_repeats, struct chat_forecast *ret_forecast);

#endif
