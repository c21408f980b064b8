#include "views/chat/settings.h"

#include <string.h>

#include "base/fault.h"
#include "views/chat/state.h"

#define UNIQUE_MS 600000

#define X(id, number, name, max, level) [id] = {name, max, level},
const struct chat_setting_info chat_setting_infos[CHAT_SETTINGS] = {CHAT_SETTING_MAP(X)};
#undef X

enum chat_setting chat_setting_find(const char *name)
{
    unsigned i = 0;
    while (i < CHAT_SETTINGS && strcmp(chat_setting_infos[i].name, name) != 0) {
        i++;
    }
    return (enum chat_setting)i;
}

/* --- Rules: the author's wait for a setting's value; 0: none, -1: permanent --- */

/* Append times never go back within a partition, so nobody waits longer than the slow mode. */
static int64_t slow_wait_ms(const struct chat_attempt *a, uint32_t seconds)
{
    int64_t due_ms = a->member->message_ms + (int64_t)seconds * 1000;
    return due_ms > a->now_ms ? due_ms - a->now_ms : 0;
}

static int64_t subscriber_wait_ms(const struct chat_attempt *a, uint32_t on)
{
    (void)on;
    return a->member->badge.expires_ms > a->now_ms ? 0 : -1;
}

/* 1 admits every follower. */
static int64_t follower_wait_ms(const struct chat_attempt *a, uint32_t seconds)
{
    int64_t since_ms = a->message->follows_ms,
            needed_ms = seconds == 1 ? 0 : (int64_t)seconds * 1000;
    if (since_ms <= 0) {
        return -1;
    }
    int64_t age_ms = since_ms < a->now_ms ? a->now_ms - since_ms : 0;
    return age_ms < needed_ms ? needed_ms - age_ms : 0;
}

static int64_t emotes_wait_ms(const struct chat_attempt *a, uint32_t on)
{
    (void)on;
    return a->message->only_emotes ? 0 : -1;
}

static int64_t unique_wait_ms(const struct chat_attempt *a, uint32_t on)
{
    (void)on;
    return a->said_ms >= 0 && a->now_ms - a->said_ms < UNIQUE_MS ? -1 : 0;
}

static int64_t link_wait_ms(const struct chat_attempt *a, uint32_t on)
{
    (void)on;
    return a->message->has_link && !fault_on("mode_ignored") ? -1 : 0;
}

static int64_t paused_wait_ms(const struct chat_attempt *a, uint32_t on)
{
    (void)on;
    (void)a;
    return -1;
}

static const struct chat_rule {
    enum chat_setting setting;
    enum verdict verdict;
    int64_t (*wait_ms)(const struct chat_attempt *attempt, uint32_t value);
    const char *reason;
} rules[] = {
    {CHAT_PAUSED, VERDICT_PAUSED, paused_wait_ms, "the chat is paused"},
    {CHAT_SUBSCRIBERS, VERDICT_SUBSCRIBERS, subscriber_wait_ms, "only subscribers may write"},
    {CHAT_FOLLOWERS, VERDICT_FOLLOWERS, follower_wait_ms, "followers-only mode is on"},
    {CHAT_EMOTES, VERDICT_EMOTES, emotes_wait_ms, "only emotes and emoji are allowed"},
    {CHAT_NO_LINKS, VERDICT_LINK, link_wait_ms, "links are not allowed"},
    {CHAT_UNIQUE, VERDICT_REPEATED, unique_wait_ms, "this was already said"},
    {CHAT_SLOW, VERDICT_SLOW, slow_wait_ms, "slow mode is on"},
};

#define RULES (sizeof(rules) / sizeof(rules[0]))

enum verdict chat_settings_judge(const uint32_t settings[CHAT_SETTINGS],
                                 const struct chat_attempt *attempt, int64_t *ret_wait_ms)
{
    *ret_wait_ms = 0;
    for (size_t i = 0; i < RULES; i++) {
        uint32_t value = settings[rules[i].setting];
        int64_t wait_ms = value == 0 ? 0 : rules[i].wait_ms(attempt, value);
        if (wait_ms != 0) {
            *ret_wait_ms = wait_ms > 0 ? wait_ms : 0;
            return rules[i].verdict;
        }
    }
    return VERDICT_OK;
}

const char *chat_settings_reason(enum verdict verdict)
{
    for (size_t i = 0; i < RULES; i++) {
        if (rules[i].verdict == verdict) {
            return rules[i].reason;
        }
    }
    return NULL;
}
