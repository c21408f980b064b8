#include "nodes/site/audience/decision.h"

static bool is_active(const struct user_standing *user)
{
    return user->is_logged_in && user->state == ACCOUNT_ACTIVE;
}

bool access_ban_suspends(enum account_role role)
{
    return role != ACCOUNT_NONE && role < ACCOUNT_OWNER;
}

enum account_role access_role(const struct user_standing *user)
{
    bool is_suspended = user->ban != ACCESS_NOT_BANNED && access_ban_suspends(user->given_role);
    return is_active(user) && !is_suspended ? user->given_role : ACCOUNT_NONE;
}

static bool is_member(const struct user_standing *user, const struct access_audience *audience)
{
    if (!is_active(user)) {
        return false;
    }
    return audience->level == AUDIENCE_USERS || access_role(user) != ACCOUNT_NONE ||
           audience->is_guest || (audience->level == AUDIENCE_SUBSCRIBERS && audience->has_paid);
}

/* Knowing a URL or a password lets a visitor watch, but adds nothing to a list. */
static bool passes_audience(const struct user_standing *user,
                            const struct access_audience *audience, bool is_for_list)
{
    if (audience->level == AUDIENCE_PUBLIC || is_member(user, audience)) {
        return true;
    }
    if (is_for_list) {
        return false;
    }
    return audience->level == AUDIENCE_UNLISTED || audience->has_address ||
           (audience->level == AUDIENCE_PASSWORD && audience->has_password);
}

static bool passes_channel(const struct access_facts *facts)
{
    bool is_for_list = facts->purpose == ACCESS_LIST_ON_SITE;
    switch (facts->channel_state) {
    case ACCOUNT_ACTIVE:
        return passes_audience(&facts->user, &facts->channel, is_for_list);
    case ACCOUNT_SUSPENDED:
        return !is_for_list && access_role(&facts->user) >= ACCOUNT_STAFF;
    case ACCOUNT_CLOSED:
        return false;
    }
    return false;
}

static bool passes_video(const struct access_facts *facts, const struct access_video *video)
{
    bool is_for_list = facts->purpose != ACCESS_WATCH;
    if (video->is_draft) {
        return access_role(&facts->user) >= ACCOUNT_EDITOR ||
               (!is_for_list && video->audience.has_address);
    }
    return passes_audience(&facts->user, &video->audience, is_for_list);
}

static bool may_speak(const struct access_facts *facts)
{
    const struct user_standing *user = &facts->user;
    if (facts->channel_state != ACCOUNT_ACTIVE) {
        return false;
    }
    return !user->is_logged_in || (is_active(user) && user->ban == ACCESS_NOT_BANNED);
}

bool access_is_allowed(const struct access_facts *facts)
{
    if (facts->purpose == ACCESS_SPEAK) {
        return may_speak(facts);
    }
    return passes_channel(facts) && passes_video(facts, &facts->video) &&
           passes_video(facts, &facts->origin);
}
