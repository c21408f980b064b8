/* The members of a group, as its owner changes them and as they see it themselves. */
#include "nodes/api/groups/groups.h"
#include "nodes/api/groups/list_request.h"
#include "nodes/api/limits.h"
#include "views/accounts/standing.h"

#define CHANGE(name)    WEIR__MEMBERS_CHANGE__CHANGE__##name
#define MEMBERSHIPS_MAX 1000 /* in a response */

static void check_room(struct api_request *req)
{
    if (req->verdict == VERDICT_LIMIT) {
        group_refuse_full(req);
    }
}

/* It is one record, so a change applies completely or not at all. */
static void submit_change(struct api_request *req, const struct account_group *group,
                          Weir__MembersChange__Change change, char **users, size_t n_users)
{
    Weir__MembersChange m = WEIR__MEMBERS_CHANGE__INIT;
    m.owner = message_text(group->owner);
    m.group = group->id;
    m.change = change;
    m.users = users;
    m.n_users = n_users;
    group_record_action(req, group);
    API_STEPS(req, check_room);
    api_submit(req, "group", VIEW_ACCOUNTS, account_group_key(m.owner), &m.base, ACCEPT(LIMIT));
}

static void remove_user(struct api_request *req, const struct account_group *group,
                        Weir__MembersChange__Change change, char *user)
{
    int64_t added_ms = 0;
    if (api_check(req, accounts_group_entry(req->views, group, user, &added_ms), "member")) {
        submit_change(req, group, change, &user, 1);
    }
}

/* --- The owner --- */

static void apply_list(struct api_request *req, Weir__MembersChange__Change change)
{
    struct account_group group;
    char *users[USER_LIST_MAX];
    if (!group_find(req, node_id_parse(req->id), &group)) {
        return;
    }
    struct user_list *list = user_list_of_body(req, USER_LIST_MAX);
    if (list == NULL) {
        return;
    }
    if (list->n_users == 0) { /* a failed export must not empty a group */
        api_error(req, 400, "empty_list", "the list names no user; nothing was changed");
        return;
    }
    for (size_t i = 0; i < list->n_users; i++) {
        users[i] = list->users[i];
    }
    API_STEPS(req, group_reply);
    submit_change(req, &group, change, users, list->n_users);
}

static void add_members(struct api_request *req)
{
    apply_list(req, CHANGE(ADD));
}

static void post_members(struct api_request *req)
{
    group_catch_up(req, add_members);
}

static void replace_members(struct api_request *req)
{
    apply_list(req, CHANGE(REPLACE));
}

static void put_members(struct api_request *req)
{
    group_catch_up(req, replace_members);
}

static void remove_member(struct api_request *req)
{
    struct account_group group;
    if (group_find(req, node_id_parse(req->id), &group)) {
        API_STEPS(req, group_reply);
        remove_user(req, &group, CHANGE(REMOVE), req->name);
    }
}

static void delete_member(struct api_request *req)
{
    group_catch_up(req, remove_member);
}

/* --- A member --- */

struct memberships {
    struct views *views;
    json_t *list;
};

/* The texts of a suspended user are hidden. */
static int add_membership(void *data, const struct account_group *group)
{
    const struct memberships *m = data;
    bool is_shown =
        group->owner[0] == '\0' || accounts_user_state(m->views, group->owner) == ACCOUNT_ACTIVE;
    if (json_array_size(m->list) == MEMBERSHIPS_MAX) {
        return 1;
    }
    json_t *json = json_pack("{s:o, s:s, s:s}", "id", group_id_json(group->id), "name",
                             is_shown ? group->name : "", "owner", group->owner);
    return json_array_append_new(m->list, json) == 0 ? 0 : WEIR_ENOMEM;
}

static void list_memberships(struct api_request *req)
{
    if (api_find_self(req)) {
        struct memberships m = {req->views, json_array()};
        int rc = accounts_memberships(req->views, req->user.name, add_membership, &m);
        api_reply_query(req, rc, "groups",
                        json_pack("{s:o, s:b}", "memberships", m.list, "more", rc > 0));
    }
}

static void get_memberships(struct api_request *req)
{
    group_catch_up(req, list_memberships);
}

static void leave_group(struct api_request *req)
{
    struct account_group group;
    if (api_find_self(req) &&
        api_check(req, accounts_group(req->views, node_id_parse(req->id), &group), "member")) {
        API_STEPS(req, list_memberships);
        remove_user(req, &group, CHANGE(LEAVE), req->user.name);
    }
}

static void delete_membership(struct api_request *req)
{
    group_catch_up(req, leave_group);
}

const struct endpoint api_group_members[] = {
    GROUP_ROWS("POST", "/groups/ID/members", NO_PURGE, post_members, TAKES(USER_LIST_FILE),
               "GroupDetails", "adds the users of a list or a CSV file",
               .limit = LIMIT_GROUP_CHANGES),
    GROUP_ROWS("PUT", "/groups/ID/members", NO_PURGE, put_members, TAKES(USER_LIST_FILE),
               "GroupDetails", "replaces the members with the users of a list or a CSV file",
               .limit = LIMIT_GROUP_CHANGES),
    GROUP_ROWS("DELETE", "/groups/ID/members/NAME", NO_PURGE, delete_member, NULL, "GroupDetails",
               "removes a member"),
    API_ROW("GET", "/api/me/memberships", API_USER, AT_ANY, UNCACHED, get_memberships, NULL,
            "Memberships", "the groups that the user is in", .ignores_private = true),
    API_ROW("DELETE", "/api/me/memberships/ID", API_USER, AT_ANY, NO_PURGE, delete_membership, NULL,
            "Memberships", "leaves a group", .ignores_private = true),
    {0},
};
