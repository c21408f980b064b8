/* The channels that a user follows. The homes of the user's name have them. */
#include "nodes/api/follows/follows.h"
#include "nodes/api/homes.h"
#include "views/follows/follows.h"

static int add_follow(void *list, const char *channel, int64_t since_ms)
{
    json_t *o = json_pack("{s:s, s:I}", "channel", channel, "since_ms", (json_int_t)since_ms);
    return json_array_append_new(list, o) == 0 ? 0 : WEIR_ENOMEM;
}

static void read_list(struct api_request *req)
{
    json_t *answer = api_own_json(req, json_pack("{s:[]}", "follows"));
    json_t *list = json_object_get(answer, "follows");
    int rc =
        list != NULL ? follows_of_user(req->views, req->user.name, add_follow, list) : WEIR_ENOMEM;
    if (api_check(req, rc, "follows")) {
        req->remote = answer;
    }
}

/* Another home may have decided the user's last change. */
static void read_current_list(struct api_request *req)
{
    API_STEPS(req, read_list);
    api_catch_up(req, VIEW_LIFECYCLE, req->user.name);
}

static void prepare_list(struct api_request *req)
{
    api_prepare(req, 200, json_incref(req->remote));
}

static void list_at_home(struct api_request *req)
{
    API_STEPS(req, read_current_list, prepare_list);
}

const struct api_home_step home_follows = {.name = "follows", .run = list_at_home};

void follows_fetch(struct api_request *req)
{
    if (!follows_are_divided(req->views, req->user.name)) {
        read_list(req);
    } else if (node_serves_channel(req->node, req->user.name)) {
        read_current_list(req);
    } else {
        api_ask_home(req, &home_follows, req->user.name);
    }
}

static void reply_list(struct api_request *req)
{
    api_reply(req, 200, json_incref(req->remote));
}

static void get_follows(struct api_request *req)
{
    if (api_find_self(req)) {
        API_STEPS(req, follows_fetch, reply_list);
    }
}

const struct endpoint api_follows_list[] = {
    API_ROW("GET", "/api/me/follows", API_USER, AT_ANY, UNCACHED, get_follows, "", "Follows",
            "the channels that the user follows"),
    {0},
};
