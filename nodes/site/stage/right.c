#include "nodes/site/stage/right.h"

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

bool stage_may_broadcast(const struct node *node, const struct speaker *speaker)
{
    enum account_role role = ACCOUNT_NONE;
    const char *channel = speaker->broadcasts_to;
    return channel[0] != '\0' &&
           accounts_channel_state_of(node->views, channel) == ACCOUNT_ACTIVE &&
           accounts_channel_role(node->views, channel, speaker->user, &role) == 0 &&
           role == ACCOUNT_OWNER;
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
