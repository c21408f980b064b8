#include "nodes/site/hold.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define VERSION "1 "
#define NUMBER  "%" PRIx64 " "

/* Each pause of OBS is about 1.5 times the last one, up to 15 minutes. One attempt may get lost. */
#define PAUSE_FACTOR   4
#define PAUSE_MS_MAX   (INT64_C(16) * 60000)
#define HOLD_MS_MAX    (INT64_C(35) * 60000)
#define RECORD_EACH_MS 5000

const struct channel_setting hold_setting = {
    .name = "hold", .type = SETTING_LINE, .rules = VIEW_RULES_10};
const struct channel_setting hold_attempts_setting = {
    .name = "hold_attempts", .type = SETTING_LINE, .rules = VIEW_RULES_10};

/* --- Storage --- */

uint64_t hold_key_id(const struct account_channel *channel)
{
    uint64_t id = 0;
    for (size_t i = 0; i < sizeof(id); i++) {
        id = id << 8 | channel->key_hash[i];
    }
    return id;
}

void hold_encode(const struct hold *hold, struct setting_value *ret_value)
{
    ret_value->by_operator = false;
    (void)snprintf(ret_value->text, sizeof(ret_value->text), VERSION NUMBER NUMBER NUMBER "%d %d ",
                   hold->broadcast, (uint64_t)hold->ended_ms, hold->key_id, hold->by_staff,
                   hold->is_lifted);
}

static void store_attempts(const struct node *node, const char *channel, const struct hold *hold)
{
    struct setting_value value = {0};
    (void)snprintf(value.text, sizeof(value.text), VERSION NUMBER NUMBER NUMBER "%d ",
                   hold->broadcast, (uint64_t)hold->tried_ms, (uint64_t)hold->longest_pause_ms,
                   hold->is_expired);
    channel_setting_store(node, &hold_attempts_setting, channel, &value);
}

static bool parse_numbers(const char *text, size_t n, uint64_t *ret_numbers)
{
    if (strncmp(text, VERSION, strlen(VERSION)) != 0) {
        return false;
    }
    text += strlen(VERSION);
    for (size_t i = 0; i < n; i++) {
        char *end = NULL;
        ret_numbers[i] = strtoull(text, &end, 16);
        if (end == text || *end != ' ') {
            return false;
        }
        text = end + 1;
    }
    return true;
}

bool hold_is_known(const struct node *node, const char *channel)
{
    if (views_ready(node->views)) {
        return true;
    }
    return channel_setting_is_caught_up(node, &hold_setting, channel) &&
           channel_setting_is_caught_up(node, &hold_attempts_setting, channel);
}

bool hold_decode(const char *text, const char *attempts, struct hold *ret_hold)
{
    uint64_t numbers[5];
    if (!parse_numbers(text, 5, numbers) || numbers[1] > INT64_MAX) {
        return false;
    }
    *ret_hold = (struct hold){.broadcast = numbers[0],
                              .ended_ms = (int64_t)numbers[1],
                              .tried_ms = (int64_t)numbers[1],
                              .key_id = numbers[2],
                              .by_staff = numbers[3] != 0,
                              .is_lifted = numbers[4] != 0};
    if (parse_numbers(attempts, 4, numbers) && numbers[0] == ret_hold->broadcast &&
        numbers[1] <= INT64_MAX) {
        ret_hold->tried_ms = (int64_t)numbers[1];
        ret_hold->longest_pause_ms = (int64_t)MIN(numbers[2], (uint64_t)HOLD_MS_MAX);
        ret_hold->is_expired = numbers[3] != 0;
    }
    return true;
}

bool hold_get(const struct node *node, const char *channel, struct hold *ret_hold)
{
    struct setting_value value, attempts;
    channel_setting_get(node, &hold_setting, channel, &value);
    channel_setting_get(node, &hold_attempts_setting, channel, &attempts);
    return hold_decode(value.text, attempts.text, ret_hold);
}

/* --- Rules --- */

/* After a deletion, the newest broadcast may be older than the hold's. */
bool hold_covers(const struct hold *hold, uint64_t broadcast, int64_t ended_ms)
{
    return broadcast == hold->broadcast || ended_ms <= hold->ended_ms;
}

bool hold_is_missing(const struct node *node, const char *channel, uint64_t broadcast,
                     int64_t ended_ms)
{
    struct hold hold;
    if (env_wall_ms(node->env) - ended_ms >= HOLD_MS_MAX) {
        return false;
    }
    return !hold_get(node, channel, &hold) || !hold_covers(&hold, broadcast, ended_ms);
}

static int64_t pause_limit_ms(const struct hold *hold)
{
    return MAX(PAUSE_FACTOR * hold->longest_pause_ms, HOLD_MS_MIN);
}

bool hold_is_locked(const struct hold *hold, int64_t now_ms)
{
    return hold->by_staff && !hold->is_lifted && llabs(now_ms - hold->ended_ms) < HOLD_MS_MIN;
}

static bool has_lapsed(const struct hold *hold, int64_t now_ms)
{
    int64_t pause_ms = now_ms - hold->tried_ms; /* negative if another node's clock is ahead */
    return pause_ms >= pause_limit_ms(hold) || llabs(pause_ms) >= HOLD_MS_MAX;
}

bool hold_applies(const struct hold *hold, const struct account_channel *channel, int64_t now_ms)
{
    if (hold_is_locked(hold, now_ms)) {
        return true;
    }
    if (hold->is_lifted || hold->is_expired || hold->key_id != hold_key_id(channel)) {
        return false;
    }
    return !has_lapsed(hold, now_ms);
}

bool hold_pauses(const struct hold *hold, int64_t configured_ms, int64_t now_ms)
{
    return hold_is_locked(hold, now_ms) || (!hold->is_lifted && configured_ms <= hold->ended_ms);
}

static void add_attempt(struct hold *hold, int64_t at_ms)
{
    hold->longest_pause_ms = MAX(hold->longest_pause_ms, at_ms - hold->tried_ms);
    hold->tried_ms = at_ms;
}

/* An encoder that tried throughout an outage is back within one pause. Its pauses have grown by no
 * more than the outage's length. */
static bool may_have_kept_trying(const struct hold *hold, int64_t available_since_ms,
                                 int64_t now_ms)
{
    int64_t missed_ms = available_since_ms - hold->tried_ms;
    if (missed_ms <= 0 || missed_ms >= HOLD_MS_MAX) {
        return false;
    }
    return now_ms - available_since_ms < MIN(pause_limit_ms(hold) + missed_ms, PAUSE_MS_MAX);
}

bool hold_attempt(const struct node *node, const struct hold *hold,
                  const struct account_channel *channel, int64_t available_since_ms)
{
    int64_t now_ms = env_wall_ms(node->env);
    struct hold next = *hold;
    if (may_have_kept_trying(hold, available_since_ms, now_ms)) {
        add_attempt(&next, available_since_ms);
    }
    if (!hold_applies(&next, channel, now_ms)) {
        if (!hold->is_expired) { /* or a restart would bring it back during the next broadcast */
            next.is_expired = true;
            store_attempts(node, channel->name, &next);
        }
        return false;
    }
    if (now_ms - hold->tried_ms >= RECORD_EACH_MS) {
        add_attempt(&next, now_ms);
        store_attempts(node, channel->name, &next);
    }
    return true;
}

bool hold_expire(const struct node *node, const char *channel, int64_t available_since_ms)
{
    int64_t now_ms = env_wall_ms(node->env);
    struct hold hold;
    if (!hold_get(node, channel, &hold) || hold.is_lifted || hold.is_expired) {
        return true;
    }
    if (!has_lapsed(&hold, now_ms) || may_have_kept_trying(&hold, available_since_ms, now_ms)) {
        return false;
    }
    hold.is_expired = true;
    store_attempts(node, channel, &hold);
    return true;
}
