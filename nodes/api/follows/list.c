/* The channels that a user follows. The homes of the user's name have them. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "net/json/text.h"
#include "nodes/api/follows/follows.h"
#include "nodes/api/homes.h"
#include "nodes/runtime/json/build.h"
#include "views/follows/follows.h"

#define RECENT_MS 60000
#define KEY_SIZE  (NAME_LEN_MAX + sizeof(" -9223372036854775808"))

static int add_follow(void *list, const char *channel, int64_t since_ms)
{
    json_t *o = JSON_OBJECT(JSON_TEXT("channel", channel), JSON_INT("since_ms", since_ms));
    return json_array_append_new(list, o) == 0 ? 0 : WEIR_ENOMEM;
}

/* NULL: the request is answered. */
static json_t *read_list(struct api_request *req)
{
    json_t *answer = api_own_json(req, JSON_OBJECT(JSON_TAKE("follows", json_array())));
    json_t *list = json_object_get(answer, "follows");
    int rc =
        list != NULL ? follows_of_user(req->views, req->user.name, add_follow, list) : WEIR_ENOMEM;
    return api_check(req, rc, "follows") ? answer : NULL;
}

/* Another home may have decided the user's last change. */
static void list_at_home(struct api_request *req)
{
    if (api_try_catch_up(req, VIEW_LIFECYCLE, req->user.name)) {
        api_prepare(req, 200, json_incref(read_list(req)));
    }
}

const struct api_home_step home_follows = {.name = "follows", .run = list_at_home};

/* The next account of the name has another key. */
static const char *key_of(const struct api_request *req, char ret_key[KEY_SIZE])
{
    (void)snprintf(ret_key, KEY_SIZE, "%s %" PRId64, req->user.name, req->user.created_ms);
    return ret_key;
}

static uint64_t steady_ms(const struct api_request *req)
{
    return env_now_ns(req->node->env) / 1000000;
}

/* Returns a home's answer, which may be NULL or JSON's null. NULL: the request is answered. */
static json_t *remember_list(struct api_request *req, json_t *answer)
{
    char key[KEY_SIZE];
    if (!json_is_object(answer)) {
        return answer;
    }
    char *text = json_to_text(answer, JSON_COMPACT);
    if (api_check(req, text != NULL ? 0 : WEIR_ENOMEM, "follows")) {
        memo_put(&req->api->follow_lists, key_of(req, key), text, steady_ms(req), RECENT_MS);
    }
    free(text);
    return req->answered ? NULL : answer;
}

/* Such a node has folded each change that it has answered, also one that it has forwarded. */
static bool has_list(const struct api_request *req)
{
    return !follows_are_divided(req->views, req->user.name) ||
           node_serves_channel(req->node, req->user.name);
}

json_t *follows_fetch(struct api_request *req)
{
    if (has_list(req)) {
        return read_list(req);
    }
    return remember_list(req, api_ask_home(req, &home_follows, req->user.name));
}

/* NULL: a home must be asked, or the request is answered. */
static json_t *read_recent(struct api_request *req)
{
    char key[KEY_SIZE];
    if (has_list(req)) {
        return read_list(req);
    }
    const char *text = memo_get(&req->api->follow_lists, key_of(req, key), steady_ms(req), NULL);
    if (text == NULL) {
        return NULL;
    }
    json_t *list = api_own_json(req, json_loads(text, 0, NULL));
    (void)api_check(req, list != NULL ? 0 : WEIR_ENOMEM, "follows");
    return req->answered ? NULL : list;
}

json_t *follows_fetch_recent(struct api_request *req)
{
    json_t *list = read_recent(req);
    if (list != NULL || req->answered) {
        return list;
    }
    return follows_fetch(req);
}

json_t *follows_try_recent(struct api_request *req)
{
    json_t *list = read_recent(req);
    if (list != NULL || req->answered) {
        return list;
    }
    return remember_list(req, api_try_home(req, &home_follows, req->user.name));
}

static void get_follows(struct api_request *req)
{
    json_t *list = api_find_self(req) ? follows_fetch(req) : NULL;
    if (list != NULL) {
        api_reply(req, 200, json_incref(list));
    }
}

const struct endpoint api_follows_list[] = {
    API_ROW("GET", "/api/me/follows", API_USER, AT_ANY, UNCACHED, get_follows, NULL, "Follows",
            "the channels that the user follows"),
    {0},
};
