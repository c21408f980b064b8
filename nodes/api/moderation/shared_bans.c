/* In a divided cluster, a room may apply the bans of channels that have other homes. They are asked
 * before a request passes the gate. A list whose homes are down does not apply. */
#include "nodes/api/moderation/shared_bans.h"

#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/common/gate/gate.h"
#include "views/chat/record.h"
#include "views/chat/room.h"
#include "views/text.h"

struct search {
    Weir__ChatPolicy *policy;
    size_t next;      /* entry */
    const char *list; /* that is being asked */
};

static void answer_ban(struct api_request *req)
{
    const struct gate_request request = {
        .env = req->node->env, .views = req->views, .user = req->who.user};
    api_reply(req, 200, json_pack("{s:b}", "banned", gate_is_on_ban_list(&request, req->name)));
}

const struct api_home_step home_shared_ban = {
    .name = "shared_ban", .run = answer_ban, .freshness = FRESH_PARTITION};

static void ask_next_list(struct api_request *req)
{
    struct search *s = req->state;
    if (s->list != NULL && json_is_true(json_object_get(req->remote, "banned"))) {
        req->shared_ban = s->list;
    }
    while (req->shared_ban == NULL && s->next < s->policy->n_entries) {
        const Weir__ChatRecord *e = s->policy->entries[s->next++];
        if (e->body_case == CHAT_BODY(BAN_LIST) &&
            !node_serves_channel(req->node, e->ban_list->channel)) {
            s->list = e->ban_list->channel;
            API_STEPS(req, ask_next_list);
            api_try_home(req, &home_shared_ban, s->list);
            return;
        }
    }
    req->state = NULL;
}

static void release_policy(void *policy)
{
    weir__chat_policy__free_unpacked(policy, NULL);
}

void shared_bans_ask(struct api_request *req)
{
    const struct endpoint *e = req->endpoint;
    bool adds = strcmp(e->method, "POST") == 0 || strcmp(e->method, "PUT") == 0;
    Weir__ChatPolicy *policy = NULL;
    if (!api_is_divided(req) || e->right != API_USER || !adds || !name_valid(req->name) ||
        chat_policy(req->views, req->name, &policy) != 0) {
        return; /* the gate reports an error of the view */
    }
    struct search *s = api_state(req, sizeof(*s));
    if (api_own(req, policy, release_policy) != NULL && s != NULL) {
        s->policy = policy;
        ask_next_list(req);
    }
}
