#include "nodes/site/private_test.h"

#include "views/accounts/audience.h"

static int stop_at_guest(void *data, const char *user)
{
    (void)data;
    (void)user;
    return 1;
}

static bool is_only_team(struct views *views, const char *channel,
                         const struct account_audience *audience)
{
    return audience->level == AUDIENCE_INVITED &&
           accounts_guests(views, audience, stop_at_guest, NULL) <= 0 &&
           !accounts_any_group_counts(views, channel, &audience->groups);
}

bool private_test_is_chosen(struct views *views, const char *channel)
{
    struct account_audience of_channel, live;
    if (accounts_audience(views, channel, &of_channel) != 0 ||
        accounts_live_audience(views, channel, &live) != 0) {
        return true;
    }
    return is_only_team(views, channel, &of_channel) || is_only_team(views, channel, &live);
}
