#include "nodes/site/audience/related.h"

#include <string.h>
#include <sys/param.h>

#include "views/accounts/audience_index.h"
#include "views/accounts/subscriptions.h"
#include "views/text.h"

struct search {
    struct views *views;
    struct related_channels *found;
};

/* 1: the list is full. */
static int add_channel(void *data, const char *channel)
{
    struct related_channels *found = data;
    if (channel[0] == '\0') { /* a role in the cluster */
        return 0;
    }
    for (size_t i = 0; i < found->n; i++) {
        if (strcmp(found->names[i], channel) == 0) {
            return 0;
        }
    }
    if (found->n == RELATED_CHANNELS_MAX) {
        found->is_incomplete = true;
        return 1;
    }
    text_copy(found->names[found->n++], sizeof(found->names[0]), channel);
    return 0;
}

static int add_of_group(void *data, const struct account_group *group)
{
    const struct search *search = data;
    return accounts_channels_admitting(search->views, group->id, add_channel, search->found);
}

/* Ties that strangers can make come last, so that they displace no others. */
static int add_tied(struct views *views, const char *user, struct related_channels *found)
{
    int rc = accounts_channels_of(views, user, add_channel, found);
    if (rc != 0) {
        return rc;
    }
    rc = accounts_subscribed_channels(views, user, add_channel, found);
    if (rc != 0) {
        return rc;
    }
    rc = accounts_memberships(views, user, add_of_group, &(struct search){views, found});
    if (rc != 0) {
        return rc;
    }
    rc = accounts_roles_of(views, user, add_channel, found);
    return rc != 0 ? rc : accounts_channels_inviting(views, user, add_channel, found);
}

int watch_related_channels(struct views *views, const char *user, struct related_channels *ret)
{
    ret->n = 0;
    ret->is_incomplete = false;
    int rc = add_tied(views, user, ret);
    ret->n_tied = ret->n;
    return MIN(rc, 0);
}

int watch_add_untied_channels(struct views *views, const char *user, struct related_channels *found)
{
    enum account_role role = ACCOUNT_NONE;
    int rc = accounts_role(views, "", user, &role);
    if (rc != 0) {
        return rc;
    }
    uint64_t group = role >= ACCOUNT_STAFF ? AUDIENCE_OF_STAFF : AUDIENCE_OF_USERS;
    rc = accounts_channels_admitting(views, group, add_channel, found);
    return MIN(rc, 0);
}
