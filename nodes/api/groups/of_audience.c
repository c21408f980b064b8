#include "nodes/api/groups/of_audience.h"

#include <assert.h>

#include "nodes/api/groups/groups.h"
#include "nodes/api/groups/list_request.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"

static bool is_usable(struct api_request *req, uint64_t id)
{
    struct account_channel channel;
    struct account_group group;
    int rc = accounts_channel(req->views, req->name, &channel);
    if (rc == 0) {
        rc = accounts_usable_group(req->views, channel.owner, id, &group);
    }
    return rc != WEIR_ENOTFOUND && api_check(req, rc, "group");
}

json_t *audience_groups_json(struct api_request *req, const struct group_ids *groups)
{
    json_t *ids = json_array();
    for (uint32_t i = 0; i < groups->n; i++) {
        if (is_usable(req, groups->ids[i])) {
            ids = json_with_element(ids, group_id_json(groups->ids[i]));
        }
    }
    return ids;
}

static void add_once(Weir__AudienceSet *record, uint64_t id)
{
    for (size_t i = 0; i < record->n_groups; i++) {
        if (record->groups[i] == id) {
            return;
        }
    }
    assert(record->n_groups < AUDIENCE_GROUPS_MAX);
    record->groups[record->n_groups++] = id;
}

/* A client of 0.4 does not know groups, so they stay while it edits an audience. But it means
 * nobody else when it names the guests of another level, or asks for a private test. */
static void keep_groups(struct api_request *req, const struct account_audience *old,
                        Weir__AudienceSet *record)
{
    bool is_test = record->level == AUDIENCE_INVITED && record->n_guests == 0;
    if (api_has(req, "guests") && (is_test || record->level != old->level)) {
        return;
    }
    for (uint32_t i = 0; i < old->groups.n; i++) {
        if (is_usable(req, old->groups.ids[i])) {
            add_once(record, old->groups.ids[i]);
        }
    }
}

void audience_groups_read(struct api_request *req, const struct account_audience *old,
                          Weir__AudienceSet *record)
{
    char *given[AUDIENCE_GROUPS_MAX];
    record->n_groups = 0;
    record->groups = api_alloc(req, sizeof(old->groups.ids));
    if (record->groups == NULL) {
        return;
    }
    if (!api_has(req, "groups")) {
        keep_groups(req, old, record);
        return;
    }
    size_t n = api_texts(req, "groups", given);
    if (n > 0 && !api_require_rules(req, VIEW_ACCOUNTS, req->name, GROUP_RULES)) {
        return;
    }
    for (size_t i = 0; i < n; i++) {
        uint64_t id = node_id_parse(given[i]);
        if (!is_usable(req, id)) {
            api_refuse(req, "groups", "unknown_group",
                       "groups: entry %zu is no id of a group of the owner or the site", i + 1);
            return;
        }
        add_once(record, id);
    }
}

/* --- For the audience form --- */

static void get_groups(struct api_request *req)
{
    struct account_channel channel;
    if (!group_catch_up(req) || !api_find_channel(req, &channel)) {
        return;
    }
    json_t *groups = json_array();
    int rc = accounts_groups_of(req->views, channel.owner, group_add_json, groups);
    if (rc == 0) {
        rc = accounts_groups_of(req->views, "", group_add_json, groups);
    }
    api_reply_query(req, rc, "groups", JSON_OBJECT(JSON_TAKE("groups", groups)));
}

static void post_guest_list(struct api_request *req)
{
    if (!group_catch_up(req)) {
        return;
    }
    const struct user_list *list = user_list_of_body(req, AUDIENCE_GUESTS_MAX);
    if (list == NULL) {
        return;
    }
    json_t *guests = json_array();
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < list->n_users; i++) {
        rc = api_add_name(guests, list->users[i]);
    }
    api_reply_query(req, rc, "guests", JSON_OBJECT(JSON_TAKE("guests", guests)));
}

const struct endpoint api_audience_groups[] = {
    API_ROW("GET", "/api/channels/NAME/groups", API_OWNER, AT_HOME, UNCACHED, get_groups, NULL,
            "GroupList", "the groups that the channel's audiences can admit"),
    API_ROW("POST", "/api/me/guest-list", API_USER, AT_ANY, NO_PURGE, post_guest_list,
            TAKES(USER_LIST_FILE), "GuestList",
            "turns a list or a CSV file into the `guests` of an audience; it stores nothing",
            .limit = LIMIT_GROUP_CHANGES, .ignores_private = true, .scopes = "channel"),
    {0},
};
