#include "nodes/site/audience/standing.h"

#include "views/chat/chat.h"
#include "views/stop/stop.h"

static enum access_ban read_ban(struct views *views, const char *channel, const char *user,
                                int64_t now_ms)
{
    struct chat_ban ban;
    if (views_stop_of_key(views, VIEW_CHAT, channel) != NULL) {
        return ACCESS_BAN_UNKNOWN;
    }
    int rc = chat_ban_of(views, channel, user, now_ms, &ban);
    if (rc == WEIR_ENOTFOUND) {
        return ACCESS_NOT_BANNED;
    }
    return rc == 0 ? ACCESS_BANNED : ACCESS_BAN_UNKNOWN;
}

int standing_of_user(struct views *views, const char *channel, const char *user, int64_t now_ms,
                     struct access_user *ret_user)
{
    enum account_role role = ACCOUNT_NONE;
    *ret_user = (struct access_user){.is_logged_in = user[0] != '\0',
                                     .state = accounts_user_state(views, user)};
    int rc = accounts_role(views, channel, user, &role);
    if (rc != 0) {
        return rc;
    }
    ret_user->given_role = role;
    if (access_ban_suspends(role)) {
        ret_user->ban = read_ban(views, channel, user, now_ms);
    }
    return 0;
}
