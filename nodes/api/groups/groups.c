#include "nodes/api/groups/groups.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "nodes/api/field_error.h"
#include "nodes/api/groups/invitations.h"
#include "nodes/api/limits.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/gate/text.h"
#include "views/text.h"

static bool is_admin_route(const struct api_request *req)
{
    return req->endpoint->right == API_OPERATOR;
}

bool group_is_operator(const struct api_request *req)
{
    return is_admin_route(req) || (req->who.role == ACCOUNT_OPERATOR && req->who.session);
}

bool group_catch_up(struct api_request *req)
{
    return api_catch_up(req, VIEW_ACCOUNTS, NULL);
}

bool group_find(struct api_request *req, uint64_t id, struct account_group *ret)
{
    if (is_admin_route(req)) {
        return api_check(req, accounts_group(req->views, id, ret), "group");
    }
    return api_find_self(req) &&
           api_check(req, accounts_owned_group(req->views, req->user.name, id, ret), "group");
}

void group_refuse_full(struct api_request *req)
{
    api_error(req, 409, "group_full", "a group has at most %d members, and a user's groups %d",
              USER_GROUP_MEMBERS_MAX, GROUP_OWNER_MEMBERS_MAX);
}

void group_start_record_action(struct api_request *req, const struct account_group *group)
{
    char id[ENDPOINT_ID_SIZE];
    if (group->owner[0] != '\0' && strcmp(group->owner, req->who.user) != 0) {
        (void)snprintf(id, sizeof(id), "%016" PRIx64, group->id);
        staff_start_record(req, "change_group", group->owner, "", id);
    }
}

/* --- Reading --- */

json_t *group_id_json(uint64_t id)
{
    return json_sprintf("%016" PRIx64, id);
}

static json_t *group_json(const struct account_group *group)
{
    return JSON_OBJECT(JSON_TAKE("id", group_id_json(group->id)), JSON_TEXT("name", group->name),
                       JSON_TEXT("owner", group->owner), JSON_INT("size", group->n_members),
                       JSON_INT("created_ms", group->created_ms));
}

int group_add_json(void *array, const struct account_group *group)
{
    return json_array_append_new(array, group_json(group)) == 0 ? 0 : WEIR_ENOMEM;
}

static json_t *details_json(struct api_request *req, const struct account_group *group)
{
    json_t *json = group_json(group);
    json_t *members = json_array();
    (void)api_check(req, accounts_group_members(req->views, group, api_add_name, members), "group");
    json_t *lists = JSON_OBJECT(JSON_TAKE("members", members),
                                JSON_TAKE("invitations", invitations_json(req, group->id)));
    (void)api_check(req, json_object_update_new(json, lists) == 0 ? 0 : WEIR_ENOMEM, "group");
    return json;
}

json_t *group_details(struct api_request *req)
{
    struct account_group group;
    return group_find(req, node_id_parse(req->id), &group) ? details_json(req, &group) : NULL;
}

void group_reply(struct api_request *req)
{
    api_reply(req, 200, group_details(req));
}

static void get_group(struct api_request *req)
{
    if (group_catch_up(req)) {
        group_reply(req);
    }
}

struct group_export {
    struct api_request *req;
    json_t *groups;
};

static int export_group(void *data, const struct account_group *group)
{
    const struct group_export *x = data;
    return json_array_append_new(x->groups, details_json(x->req, group)) == 0 ? 0 : WEIR_ENOMEM;
}

json_t *groups_export(struct api_request *req)
{
    struct group_export x = {req, json_array()};
    (void)api_check(req, accounts_groups_of(req->views, req->user.name, export_group, &x),
                    "export");
    return x.groups;
}

/* Sets req->user, whose name stays "" for the site. */
static bool find_owner(struct api_request *req)
{
    char name[NAME_LEN_MAX + 1];
    if (!is_admin_route(req)) {
        return api_find_self(req);
    }
    const char *given = req->body != NULL ? api_text(req, "owner") : api_query_text(req, "owner");
    if (given == NULL || given[0] == '\0') {
        return !req->answered;
    }
    api_name_parse(given, name);
    return api_find_user(req, name);
}

static void list_groups(struct api_request *req)
{
    if (find_owner(req)) {
        json_t *groups = json_array();
        int rc = accounts_groups_of(req->views, req->user.name, group_add_json, groups);
        api_reply_query(req, rc, "groups", JSON_OBJECT(JSON_TAKE("groups", groups)));
    }
}

static void get_groups(struct api_request *req)
{
    if (group_catch_up(req)) {
        list_groups(req);
    }
}

/* --- Changing --- */

static bool store_name(struct api_request *req, const struct account_group *group, bool creates)
{
    Weir__GroupSet m = WEIR__GROUP_SET__INIT;
    m.owner = message_text(group->owner);
    m.group = group->id;
    m.creates = creates;
    m.name = api_line(req, api_text(req, "name"));
    if (req->answered || !api_check_text(req, "name", m.name)) {
        return false;
    }
    const char *fault = text_fault(m.name);
    if (fault != NULL) {
        API_MALFORMED(req, "name", "%s", fault);
        return false;
    }
    group_start_record_action(req, group);
    if (!api_submit(req, "group", VIEW_ACCOUNTS, account_group_key(m.owner), &m.base,
                    ACCEPT(DUPLICATE) | ACCEPT(EXISTS) | ACCEPT(LIMIT))) {
        return false;
    }
    if (req->verdict == VERDICT_EXISTS) {
        api_field_error(req, "name", 409, "group_exists", "another group has this name");
    } else if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "at most %d groups; delete one first", USER_GROUPS_MAX);
    }
    return !req->answered;
}

static int stop_at_channel(void *data, const char *channel)
{
    (void)data;
    (void)channel;
    return 1;
}

static void post_group(struct api_request *req)
{
    if (!group_catch_up(req) || !find_owner(req) ||
        !api_require_rules(req, VIEW_ACCOUNTS, account_group_key(req->user.name), GROUP_RULES)) {
        return;
    }
    if (!is_admin_route(req) &&
        accounts_channels_of(req->views, req->user.name, stop_at_channel, NULL) <= 0) {
        api_error(req, 403, "forbidden", "only the owner of a channel can create groups");
        return;
    }
    struct account_group group = {.id = env_random_u64(req->node->env) | 1U};
    text_copy(group.owner, sizeof(group.owner), req->user.name);
    (void)snprintf(req->id, sizeof(req->id), "%016" PRIx64, group.id);
    if (store_name(req, &group, true)) {
        api_reply(req, 201, group_details(req));
    }
}

static void put_group(struct api_request *req)
{
    struct account_group group;
    if (group_catch_up(req) && group_find(req, node_id_parse(req->id), &group) &&
        store_name(req, &group, false)) {
        group_reply(req);
    }
}

static void delete_group(struct api_request *req)
{
    Weir__GroupDelete m = WEIR__GROUP_DELETE__INIT;
    struct account_group group;
    if (!group_catch_up(req) || !group_find(req, node_id_parse(req->id), &group)) {
        return;
    }
    m.owner = group.owner;
    m.group = group.id;
    group_start_record_action(req, &group);
    if (api_submit(req, "group", VIEW_ACCOUNTS, account_group_key(m.owner), &m.base,
                   ACCEPT(NOT_FOUND))) {
        api_reply(req, 200, group_json(&group));
    }
}

#define NAME_FIELD                                                                                 \
    REQUIRED("name", TEXT, .min = 1, .max = USER_GROUP_NAME_CHARACTERS, PRINTABLE, DEFERRED)

const struct endpoint api_groups[] = {
    API_ROW("GET", "/api/me/groups", API_USER, AT_ANY, UNCACHED, list_groups, NULL, "GroupList",
            "the groups that the user owns", .ignores_private = true),
    API_ROW("POST", "/api/me/groups", API_USER, AT_ANY, NO_PURGE, post_group, TAKES(NAME_FIELD),
            "201 GroupDetails", "creates a group for all of the user's channels",
            .limit = LIMIT_GROUP_CHANGES, .ignores_private = true),
    API_ROW("GET", "/api/admin/groups", API_OPERATOR, AT_ANY, UNCACHED, get_groups,
            TAKES(OPTIONAL("owner", STRING)), "GroupList", "the site's groups, or a user's"),
    API_ROW("POST", "/api/admin/groups", API_OPERATOR, AT_ANY, NO_PURGE, post_group,
            TAKES(NAME_FIELD, OPTIONAL("owner", STRING)), "201 GroupDetails",
            "creates a group for the site, or for a user"),
    GROUP_ROWS("GET", "/groups/ID", UNCACHED, get_group, NULL, "GroupDetails",
               "a group with its members and invitations"),
    GROUP_ROWS("PUT", "/groups/ID", NO_PURGE, put_group, TAKES(NAME_FIELD), "GroupDetails",
               "renames a group", .limit = LIMIT_GROUP_CHANGES),
    GROUP_ROWS("DELETE", "/groups/ID", NO_PURGE, delete_group, NULL, "Group",
               "deletes a group; its members lose their access"),
    {0},
};
