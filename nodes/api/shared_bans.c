#include "nodes/api/shared_bans.h"

#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/site/gate/gate.h"
#include "views/chat/record.h"
#include "views/chat/room.h"

struct shared_bans {
    json_t *lists; /* by the names of banned users */
};

/* --- At the list's home --- */

static void answer_bans(struct api_request *req)
{
    const json_t *users = json_object_get(req->body, "users");
    json_t *banned = json_array();
    for (size_t i = 0; i < json_array_size(users); i++) {
        json_t *user = json_array_get(users, i);
        const struct gate_request request = {
            .env = req->node->env, .views = req->views, .user = json_string_value(user)};
        if (request.user != NULL && name_valid(request.user) &&
            gate_is_on_ban_list(&request, req->name)) {
            banned = json_with_element(banned, json_incref(user));
        }
    }
    api_reply(req, 200, JSON_OBJECT(JSON_TAKE("banned", banned)));
}

const struct api_home_step home_shared_ban = {
    .name = "shared_ban", .run = answer_bans, .freshness = FRESH_PARTITION};

/* --- Asking --- */

/* Homes that are known to be down would only delay the request. */
static bool is_list_to_ask(const struct node *node, const Weir__ChatRecord *entry)
{
    return entry->body_case == CHAT_BODY(BAN_LIST) &&
           !node_serves_channel(node, entry->ban_list->channel) &&
           home_is_running(node, homes_partition(node->homes, entry->ban_list->channel));
}

static void release_policy(void *policy)
{
    weir__chat_policy__free_unpacked(policy, NULL);
}

/* NULL: the room has no list to ask. The gate reports an error of the view. */
static Weir__ChatPolicy *policy_with_lists(const struct node *node, const char *room)
{
    Weir__ChatPolicy *policy = NULL;
    if (!name_valid(room) || chat_policy(node->views, room, &policy) != 0) {
        return NULL;
    }
    for (size_t i = 0; i < policy->n_entries; i++) {
        if (is_list_to_ask(node, policy->entries[i])) {
            return policy;
        }
    }
    release_policy(policy);
    return NULL;
}

bool shared_bans_are_away(const struct node *node, const char *room)
{
    Weir__ChatPolicy *policy = policy_with_lists(node, room);
    bool are_away = policy != NULL;
    release_policy(policy);
    return are_away;
}

/* req->body has the question. */
static void ask_list(struct api_request *req, const char *list)
{
    const json_t *banned = json_object_get(api_try_home(req, &home_shared_ban, list), "banned");
    for (size_t i = 0; i < json_array_size(banned); i++) {
        const char *user = json_string_value(json_array_get(banned, i));
        if (json_object_set_new(req->shared_bans->lists, user, json_string(list)) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "shared bans");
        }
    }
}

/* The answers to earlier questions stay. False: the request is answered. */
static bool make_room_for_answers(struct api_request *req)
{
    if (req->shared_bans != NULL) {
        return true;
    }
    req->shared_bans = api_alloc(req, sizeof(*req->shared_bans));
    if (req->shared_bans == NULL) {
        return false;
    }
    req->shared_bans->lists = api_own_json(req, json_object());
    return true;
}

bool shared_bans_ask_about(struct api_request *req, const char *room, json_t *users)
{
    Weir__ChatPolicy *policy = api_own(req, policy_with_lists(req->node, room), release_policy);
    if (policy == NULL) {
        json_decref(users);
        return !req->answered;
    }
    json_t *question = api_own_json(req, JSON_OBJECT(JSON_TAKE("users", users)));
    if (!make_room_for_answers(req) ||
        !api_check(req, question != NULL ? 0 : WEIR_ENOMEM, "shared bans")) {
        return false;
    }
    json_t *own_body = req->body;
    req->body = question;
    for (size_t i = 0; i < policy->n_entries && !req->answered; i++) {
        if (is_list_to_ask(req->node, policy->entries[i])) {
            ask_list(req, policy->entries[i]->ban_list->channel);
        }
    }
    req->body = own_body;
    return !req->answered;
}

void shared_bans_ask(struct api_request *req)
{
    const struct endpoint *e = req->endpoint;
    bool adds = strcmp(e->method, "POST") == 0 || strcmp(e->method, "PUT") == 0;
    if (e->right == API_USER && adds) {
        shared_bans_ask_about(req, req->name, JSON_LIST(JSON_TEXT(NULL, req->who.user)));
    }
}

/* --- The answers --- */

const char *shared_bans_list_of(const struct api_request *req, const char *user)
{
    const struct shared_bans *s = req->shared_bans;
    return s != NULL ? json_string_value(json_object_get(s->lists, user)) : NULL;
}

bool shared_bans_refuse(const struct api_request *req, const char *room, const char *user)
{
    const struct gate_request request = {req->node->env, req->views, room, user,
                                         shared_bans_list_of(req, user)};
    struct gate_answer answer;
    return request.shared_ban != NULL && gate_check(&request, GATE_PURCHASE, "", &answer) == 0 &&
           answer.verdict != VERDICT_OK;
}
