/* The API of groups (views/accounts/groups.h). Each route exists twice: under /api/me for the
 * user's own groups, and under /api/admin for the site's and everybody else's. */
#ifndef NODES_API_GROUPS_GROUPS_H
#define NODES_API_GROUPS_GROUPS_H

#include "nodes/api/request.h"
#include "views/accounts/groups.h"

/* The arguments behind the path are those of API_ROW, from `caching` on. */
#define GROUP_ROWS(method, path, ...)                                                              \
    API_ROW(method, "/api/me" path, API_USER, AT_ANY, __VA_ARGS__, .ignores_private = true),       \
        API_ROW(method, "/api/admin" path, API_OPERATOR, AT_ANY, __VA_ARGS__)

/* False for an operator's token without the scope `admin`. */
bool group_is_operator(const struct api_request *req);
/* Waits until this node knows all groups and users. */
bool group_catch_up(struct api_request *req);
/* A group that the request may manage. False: it was answered. */
bool group_find(struct api_request *req, uint64_t id, struct account_group *ret);
/* The group ID, its members and its invitations. NULL: the request was answered. */
json_t *group_details(struct api_request *req);
/* Responds with those. */
void group_reply(struct api_request *req);
/* req->user leaves the group, and can't be added again. */
bool group_leave(struct api_request *req, const struct account_group *group);
void group_refuse_full(struct api_request *req);
/* Records an operator's change of another user's group, in parallel with that change. */
void group_start_record_action(struct api_request *req, const struct account_group *group);

json_t *group_id_json(uint64_t id);
/* Appends a group to an array: a callback for the views. */
int group_add_json(void *array, const struct account_group *group);
/* The groups of req->user, for the export. */
json_t *groups_export(struct api_request *req);

#endif
