/* Each limit uses the generic cell rate algorithm: its slot has the time at which the whole burst
 * is available again. */
#include "nodes/chat/admission/pace.h"

#include <sys/param.h>

#define TOTAL_RATE_MS 50
#define TOTAL_BURST   200
#define NS_PER_MS     UINT64_C(1000000)
#define MESSAGE       "send"

struct limit {
    uint64_t hash;
    struct pace pace;
};

static uint64_t total_hash(const struct chat *chat, const char *type, const char *user)
{
    return chat_hash(chat, user) * 31 + chat_hash(chat, type);
}

static uint64_t room_hash(const struct chat *chat, const char *type, const char *user,
                          const char *room)
{
    return total_hash(chat, type, user) * 31 + chat_hash(chat, room);
}

static struct pace viewer_pace(const struct chat *chat)
{
    return (struct pace){.interval_ms = chat->node->config->chat_rate_ms, .burst = 1};
}

static bool has_team_pace(struct chat *chat, const struct pace_sender *sender)
{
    struct views *views = chat->views;
    return sender->role >= ACCOUNT_VIP &&
           views_rules(views, VIEW_CHAT, chat_partition(views, sender->room)) >= CHAT_TEAM_RULES;
}

static struct limit total_limit(const struct chat *chat, const char *type, const char *user)
{
    uint32_t interval_ms = MIN(chat->node->config->chat_rate_ms, TOTAL_RATE_MS);
    return (struct limit){total_hash(chat, type, user), {interval_ms, TOTAL_BURST}};
}

/* The team has its own slot, so a user who leaves it does not wait for its whole burst here. */
static struct limit message_limit(struct chat *chat, const struct pace_sender *sender)
{
    struct limit limit = {room_hash(chat, MESSAGE, sender->user, sender->room), viewer_pace(chat)};
    if (has_team_pace(chat, sender)) {
        limit.hash++;
        limit.pace.interval_ms = MIN(limit.pace.interval_ms, CHAT_TEAM_RATE_MS);
        limit.pace.burst = CHAT_TEAM_MESSAGES;
    }
    return limit;
}

static int64_t wait_ms_of(struct chat *chat, struct limit limit)
{
    const struct rate_slot *slot = chat_rate_slot(chat, limit.hash);
    uint64_t tolerance_ns = NS_PER_MS * limit.pace.interval_ms * (limit.pace.burst - 1);
    uint64_t allowed_ns = env_now_ns(chat->env) + tolerance_ns;
    if (slot->user != limit.hash || slot->next_ns <= allowed_ns) {
        return 0;
    }
    return (int64_t)((slot->next_ns - allowed_ns) / NS_PER_MS) + 1;
}

static void count(struct chat *chat, struct limit limit, uint64_t address)
{
    struct rate_slot *slot = chat_rate_slot(chat, limit.hash);
    uint64_t from_ns = env_now_ns(chat->env);
    if (slot->user == limit.hash && slot->next_ns > from_ns) {
        from_ns = slot->next_ns;
    }
    *slot = (struct rate_slot){.user = limit.hash,
                               .next_ns = from_ns + NS_PER_MS * limit.pace.interval_ms,
                               .address = address};
}

static struct limit stricter(struct chat *chat, struct limit in_room, struct limit total)
{
    return wait_ms_of(chat, total) > wait_ms_of(chat, in_room) ? total : in_room;
}

static struct limit strictest_for_message(struct chat *chat, const struct pace_sender *sender)
{
    return stricter(chat, message_limit(chat, sender), total_limit(chat, MESSAGE, sender->user));
}

int64_t pace_message_wait_ms(struct chat *chat, const struct pace_sender *sender)
{
    return wait_ms_of(chat, strictest_for_message(chat, sender));
}

struct pace pace_exceeded(struct chat *chat, const struct pace_sender *sender)
{
    return strictest_for_message(chat, sender).pace;
}

void pace_count_message(struct chat *chat, const struct pace_sender *sender, uint64_t address)
{
    count(chat, total_limit(chat, MESSAGE, sender->user), 0);
    count(chat, message_limit(chat, sender), address);
}

const struct rate_slot *pace_last_message(struct chat *chat, const char *user, const char *room)
{
    uint64_t as_viewer = room_hash(chat, MESSAGE, user, room);
    const struct rate_slot *slot = chat_rate_slot(chat, as_viewer);
    if (slot->user == as_viewer) {
        return slot;
    }
    slot = chat_rate_slot(chat, as_viewer + 1);
    return slot->user == as_viewer + 1 ? slot : NULL;
}

struct pace pace_advised(struct chat *chat, const struct pace_sender *sender)
{
    if (has_team_pace(chat, sender)) {
        return (struct pace){.interval_ms = CHAT_TEAM_RATE_MS, .burst = CHAT_TEAM_MESSAGES};
    }
    struct pace pace = viewer_pace(chat);
    pace.interval_ms = MAX(pace.interval_ms, CHAT_RATE_MS);
    return pace;
}

int64_t pace_take_request(struct chat *chat, const struct pace_sender *sender, const char *type)
{
    const struct limit total = total_limit(chat, type, sender->user);
    const struct limit in_room = {room_hash(chat, type, sender->user, sender->room),
                                  viewer_pace(chat)};
    int64_t wait_ms = wait_ms_of(chat, stricter(chat, in_room, total));
    if (wait_ms == 0) {
        count(chat, total, 0);
        count(chat, in_room, 0);
    }
    return wait_ms;
}
