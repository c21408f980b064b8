/* Who is in a room. No view knows that, so each request asks all nodes. */
#include "nodes/api/request.h"
#include "nodes/runtime/first_names.h"
#include "nodes/runtime/json/build.h"
#include "proto/calls/chat.pb-c.h"

#define PAGE     100
#define PAGE_MAX (FIRST_NAMES_MAX - 1)

struct gathering {
    struct first_names users;
    bool may_have_old_nodes;
    bool is_incomplete;
};

static void take_reply(void *data, uint32_t node, int rc, const void *message)
{
    struct gathering *g = data;
    const Weir__ChatChattersReply *reply = message;
    (void)node;
    if (rc != 0) {
        bool has_no_chat = rc == CALL_NOT_SERVED && !g->may_have_old_nodes;
        g->is_incomplete |= !has_no_chat;
        return;
    }
    g->is_incomplete |= reply->is_incomplete;
    for (size_t i = 0; i < reply->n_users; i++) {
        first_names_offer(&g->users, reply->users[i]);
    }
}

static void reply_page(struct api_request *req, const struct gathering *g, size_t limit)
{
    json_t *users = json_array();
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < g->users.n && i < limit; i++) {
        rc = api_add_name(users, g->users.sorted[i]);
    }
    const char *next = g->users.n > limit ? g->users.sorted[limit - 1] : NULL;
    api_reply_query(req, rc, "chatters",
                    JSON_OBJECT(JSON_TAKE("users", users), JSON_TEXT_OR_NULL("next", next),
                                JSON_FLAG("incomplete", g->is_incomplete)));
}

static void get_chatters(struct api_request *req)
{
    Weir__ChatChattersRequest m = WEIR__CHAT_CHATTERS_REQUEST__INIT;
    const char *after = api_query_text(req, "after");
    const uint32_t limit = (uint32_t)api_query_number(req, "limit", PAGE);
    struct gathering *g = api_alloc(req, sizeof(*g));
    if (g == NULL || !api_find_channel(req, NULL)) {
        return;
    }
    m.room = req->name;
    m.after = message_text(after != NULL ? after : "");
    m.limit = limit + 1;
    g->users.limit = m.limit;
    g->may_have_old_nodes = !views_support_all(req->views, VIEW_ACCOUNTS, VIEW_RULES_16);
    if (api_fanout(req, &m.base, (struct fanout_events){.data = g, .each = take_reply})) {
        reply_page(req, g, limit);
    }
}

const struct endpoint api_chatters[] = {
    API_ROW("GET", "/api/channels/NAME/chatters", API_MODERATOR, AT_HOME, UNCACHED, get_chatters,
            TAKES(OPTIONAL("after", STRING, .max = NAME_LEN_MAX), LIMIT_FIELD(PAGE_MAX)),
            "ChatterList", "the logged-in users who are in the chat now, by name",
            .scopes = "chat read moderate"),
    {0},
};
