/* The members of a group, as its owner changes them and as they see it themselves. */
#include "nodes/api/groups/groups.h"
#include "nodes/api/groups/list_request.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/standing.h"
#include "views/ties/ties.h"

#define CHANGE(name)    WEIR__MEMBERS_CHANGE__CHANGE__##name
#define MEMBERSHIPS_MAX 1000 /* in a response */

/* It is one record, so a change applies completely or not at all. */
static bool submit_change(struct api_request *req, const struct account_group *group,
                          Weir__MembersChange__Change change, char **users, size_t n_users)
{
    Weir__MembersChange m = WEIR__MEMBERS_CHANGE__INIT;
    m.owner = message_text(group->owner);
    m.group = group->id;
    m.change = change;
    m.users = users;
    m.n_users = n_users;
    group_start_record_action(req, group);
    if (!api_submit(req, "group", VIEW_ACCOUNTS, account_group_key(m.owner), &m.base,
                    ACCEPT(LIMIT))) {
        return false;
    }
    if (req->verdict == VERDICT_LIMIT) {
        group_refuse_full(req);
    }
    return !req->answered;
}

static bool remove_user(struct api_request *req, const struct account_group *group,
                        Weir__MembersChange__Change change, char *user)
{
    int64_t added_ms = 0;
    return api_check(req, accounts_group_entry(req->views, group, user, &added_ms), "member") &&
           submit_change(req, group, change, &user, 1);
}

/* --- The owner --- */

/* `skipped` has the users of the list who have left the group. */
static void reply_applied(struct api_request *req, const struct user_list *list)
{
    struct account_group group;
    if (!group_find(req, node_id_parse(req->id), &group)) {
        return;
    }
    json_t *skipped = api_own_json(req, json_array());
    for (size_t i = 0; i < list->n_users; i++) {
        if (tie_has_left(req->views, list->users[i], &group)) {
            (void)api_check(req, api_add_name(skipped, list->users[i]), "group");
        }
    }
    json_t *details = group_details(req);
    if (json_array_size(skipped) > 0) {
        details = json_with_field(details, "skipped", json_incref(skipped));
    }
    api_reply(req, 200, details);
}

static void apply_list(struct api_request *req, Weir__MembersChange__Change change)
{
    struct account_group group;
    char *users[USER_LIST_MAX];
    if (!group_catch_up(req) || !group_find(req, node_id_parse(req->id), &group)) {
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
    if (submit_change(req, &group, change, users, list->n_users)) {
        reply_applied(req, list);
    }
}

static void post_members(struct api_request *req)
{
    apply_list(req, CHANGE(ADD));
}

static void put_members(struct api_request *req)
{
    apply_list(req, CHANGE(REPLACE));
}

static void delete_member(struct api_request *req)
{
    struct account_group group;
    if (group_catch_up(req) && group_find(req, node_id_parse(req->id), &group) &&
        remove_user(req, &group, CHANGE(REMOVE), req->name)) {
        group_reply(req);
    }
}

/* --- A member --- */

struct memberships {
    struct views *views;
    const char *user;
    enum tie wanted;
    json_t *list;
};

/* Operators are no strangers. */
static enum tie membership_tie(const struct memberships *m, const struct account_group *group)
{
    return group->owner[0] == '\0' ? TIE_ACCEPTED : tie_to_group(m->views, m->user, group);
}

/* The texts of a suspended user are hidden. */
static int add_membership(void *data, const struct account_group *group)
{
    const struct memberships *m = data;
    if (membership_tie(m, group) != m->wanted) {
        return 0;
    }
    bool is_shown =
        group->owner[0] == '\0' || accounts_user_state(m->views, group->owner) == ACCOUNT_ACTIVE;
    if (json_array_size(m->list) == MEMBERSHIPS_MAX) {
        return 1;
    }
    json_t *json = JSON_OBJECT(
        JSON_TAKE("id", group_id_json(group->id)), JSON_TEXT("name", is_shown ? group->name : ""),
        JSON_TEXT("owner", group->owner), JSON_TEXT("tie", tie_names[m->wanted]));
    return json_array_append_new(m->list, json) == 0 ? 0 : WEIR_ENOMEM;
}

static void list_memberships(struct api_request *req)
{
    if (!api_find_self(req)) {
        return;
    }
    struct memberships m = {req->views, req->user.name, TIE_ACCEPTED, json_array()};
    int rc = accounts_memberships(req->views, m.user, add_membership, &m);
    if (rc == 0) {
        m.wanted = TIE_UNANSWERED;
        rc = accounts_memberships(req->views, m.user, add_membership, &m);
    }
    api_reply_query(req, rc, "groups",
                    JSON_OBJECT(JSON_TAKE("memberships", m.list), JSON_FLAG("more", rc > 0)));
}

static void get_memberships(struct api_request *req)
{
    if (group_catch_up(req)) {
        list_memberships(req);
    }
}

bool group_leave(struct api_request *req, const struct account_group *group)
{
    return remove_user(req, group, CHANGE(LEAVE), req->user.name);
}

static void delete_membership(struct api_request *req)
{
    struct account_group group;
    if (!group_catch_up(req) || !api_find_self(req)) {
        return;
    }
    const int rc = accounts_group(req->views, node_id_parse(req->id), &group);
    if (api_check(req, rc, "member") && group_leave(req, &group)) {
        list_memberships(req);
    }
}

const struct endpoint api_group_members[] = {
    GROUP_ROWS("POST", "/groups/ID/members", NO_PURGE, post_members, TAKES(USER_LIST_FILE),
               "ChangedGroup", "adds the users of a list or a CSV file",
               .limit = LIMIT_GROUP_CHANGES),
    GROUP_ROWS("PUT", "/groups/ID/members", NO_PURGE, put_members, TAKES(USER_LIST_FILE),
               "ChangedGroup", "replaces the members with the users of a list or a CSV file",
               .limit = LIMIT_GROUP_CHANGES),
    GROUP_ROWS("DELETE", "/groups/ID/members/NAME", NO_PURGE, delete_member, NULL, "GroupDetails",
               "removes a member"),
    API_ROW("GET", "/api/me/memberships", API_USER, AT_ANY, UNCACHED, get_memberships, NULL,
            "Memberships", "the groups that the user is in", .ignores_private = true),
    API_ROW("DELETE", "/api/me/memberships/ID", API_USER, AT_ANY, NO_PURGE, delete_membership, NULL,
            "Memberships", "leaves a group; its owner can't add the user again",
            .ignores_private = true),
    {0},
};
