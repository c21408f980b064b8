/* The use of an invitation by req->user, at a sign-up or with an account. */
#ifndef NODES_API_GROUPS_JOINING_H
#define NODES_API_GROUPS_JOINING_H

#include "nodes/api/groups/invitations.h"

struct joining {
    struct account_invite invite;
    struct account_group group; /* id 0: it has none */
    char key[ACCOUNT_INVITE_KEY];
};

/* Waits until this node knows the code, if any node does. */
bool joining_catch_up(struct api_request *req, const char *code);
/* True if the code has uses left, and the operator lets it create accounts. */
bool joining_is_trusted(struct api_request *req, const char *code);
/* False: the request was answered. */
bool joining_find(struct api_request *req, const char *code, struct joining *ret);
/* Takes a use for a name whose account is about to be created. */
bool joining_reserve(struct api_request *req, struct joining *joining);
/* Adds the user to the group. A refusal does not end a tolerant request. */
bool joining_enter(struct api_request *req, struct joining *joining);
/* Whether the user is a member now, and the channel to open. */
json_t *joining_result(struct api_request *req, const struct joining *joining);

#endif
