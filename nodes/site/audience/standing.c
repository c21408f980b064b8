#include "nodes/site/audience/standing.h"

#include "views/accounts/sso.h"
#include "views/chat/chat.h"
#include "views/stop/stop.h"

enum access_ban standing_ban(struct views *views, const char *channel, const char *user,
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
                     struct user_standing *ret_user)
{
    enum account_role role = ACCOUNT_NONE;
    *ret_user = (struct user_standing){.is_logged_in = user[0] != '\0',
                                       .state = accounts_user_state(views, user)};
    if (ret_user->state == ACCOUNT_ACTIVE && accounts_is_locked(views, user)) {
        ret_user->state = ACCOUNT_SUSPENDED;
    }
    int rc = accounts_role(views, channel, user, &role);
    if (rc != 0) {
        return rc;
    }
    ret_user->given_role = role;
    if (access_ban_suspends(role)) {
        ret_user->ban = standing_ban(views, channel, user, now_ms);
    }
    return 0;
}

int standing_role(struct views *views, const char *channel, const char *user, int64_t now_ms,
                  enum account_role *ret_role)
{
    struct user_standing standing;
    int rc = standing_of_user(views, channel, user, now_ms, &standing);
    *ret_role = access_role(&standing);
    return standing.ban == ACCESS_BAN_UNKNOWN ? WEIR_EUNAVAILABLE : rc;
}

bool standing_hides_title(struct views *views, const char *channel, const char *user,
                          int64_t written_ms)
{
    const int64_t after_all_timeouts_ms = INT64_MAX;
    struct chat_ban ban;
    return accounts_hides_author(views, user, written_ms) ||
           chat_ban_of(views, channel, user, after_all_timeouts_ms, &ban) == 0;
}
