/* Creates, lists and revokes invitations (views/accounts/invites.h). joining.h uses them. */
#ifndef NODES_API_GROUPS_INVITATIONS_H
#define NODES_API_GROUPS_INVITATIONS_H

#include "nodes/api/request.h"
#include "views/accounts/invites.h"

/* The key of its records. A `group` with the id 0 is none. */
void invitation_key(const struct account_group *group, const uint8_t hash[ACCOUNT_HASH_SIZE],
                    char ret_key[ACCOUNT_INVITE_KEY]);
/* True if it allows a sign-up, whatever the site's policy is. */
bool invitation_opens_signup(const struct node *node, const struct account_invite *invite);
/* True if its holder can sign up with a password. */
bool invitation_signs_up(const struct node *node, const struct account_invite *invite);
/* True if the channel exists, and can admit the group. */
bool invitation_may_open(struct views *views, const struct account_group *group,
                         const char *channel);
/* Those of a group that have not expired. */
json_t *invitations_json(struct api_request *req, uint64_t group);

#endif
