#include "nodes/site/stage/right.h"

#include <string.h>

#include "nodes/site/audience/standing.h"
#include "nodes/site/channel_settings.h"
#include "views/stop/stop.h"

int stage_right_check(const struct node *node, const char *channel, const char *user)
{
    struct views *views = node->views;
    const int64_t now_ms = env_wall_ms(node->env);
    struct access_facts facts = {.purpose = ACCESS_SPEAK,
                                 .channel_state = accounts_channel_state_of(views, channel)};
    if (views_stop_of_key(views, VIEW_ACCOUNTS, channel) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    if (user[0] != '\0') {
        if (views_stop_of_key(views, VIEW_ACCOUNTS, user) != NULL ||
            standing_of_user(views, channel, user, now_ms, &facts.user) != 0) {
            return WEIR_EUNAVAILABLE;
        }
        facts.user.ban = standing_ban(views, channel, user, now_ms);
    }
    if (access_is_allowed(&facts)) {
        return 0;
    }
    return facts.user.ban == ACCESS_BAN_UNKNOWN ? WEIR_EUNAVAILABLE : WEIR_EAUTH;
}

int stage_broadcast_check(const struct node *node, const struct speaker *speaker)
{
    struct account_channel channel;
    const char *name = speaker->broadcasts_to;
    if (name[0] == '\0') {
        return WEIR_EAUTH;
    }
    if (views_stop_of_key(node->views, VIEW_ACCOUNTS, name) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    int rc = accounts_channel(node->views, name, &channel);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_ENOTFOUND : WEIR_EUNAVAILABLE;
    }
    const bool is_open = accounts_channel_state(node->views, &channel) == ACCOUNT_ACTIVE;
    return is_open && strcmp(channel.owner, speaker->user) == 0 ? 0 : WEIR_EAUTH;
}

bool stage_is_recorded(const struct node *node, const struct stage *stage)
{
    const char *names[STAGE_CHANNELS_MAX];
    const unsigned n = stage_channels(stage, names);
    for (unsigned i = 0; i < n; i++) {
        struct setting_value since;
        channel_setting_get(node, channel_setting_find("no_recording"), names[i], &since);
        if (since.text[0] == '\0') {
            return true;
        }
    }
    return false;
}
